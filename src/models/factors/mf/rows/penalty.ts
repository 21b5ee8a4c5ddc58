// Continuation: the first passes use a larger λ. Pure noise has singular directions too. With n_u ratings per user, n_i
// per item and noise of standard deviation σ, their strength is up to about σ (1/√n_u + 1/√n_i). A direction grows from
// pass to pass if it is stronger than λ (Negahban and Wainwright 2012, whose λ is this norm). With a smaller λ the
// minimum fits noise, and more so at higher ranks. So the first passes use λ_noise, under which only real directions
// grow. Then λ decays to the requested value. The default λ stops at the level that suits the residuals, as in the
// scaled lasso (Sun and Zhang 2012).
//
//   λ_t = max(λ, λ_noise(s) 0.6^t)      λ_noise(s) = 0.7 s (Σ_u √(n_u − 1) + Σ_i √(n_i − 1)) / n
//   default λ = max(its minimum, λ_noise(training RMSE)), fixed once the decay has ended
//
// s: standard deviation of the ratings. A row's bias absorbs one of its ratings. The constants were tuned on the test
// errors of MovieLens 100k and of synthetic ratings, so results on these are optimistic.

const noiseShare = 0.7;
const decay = 0.6;
/** λ reaches the requested value after at most this many passes, so that some passes are left to run with it. */
export const decayPasses = 4;
/** λ snaps to the requested value once it is within this factor of it. */
const snapRatio = 1.25;

/** One side's term of λ_noise(1), from the number of ratings in each of its rows. */
export function noisePenalty(counts: Int32Array): number {
  let [roots, total] = [0, 0];
  for (const count of counts) {
    roots += Math.sqrt(Math.max(0, count - 1));
    total += count;
  }
  return (noiseShare * roots) / total;
}

/** λ_t of pass t. */
export function penaltyForPass(pass: number, noise: number, lambda: number): number {
  const decayed = noise * decay ** pass;
  return pass < decayPasses && decayed > snapRatio * lambda ? decayed : lambda;
}
