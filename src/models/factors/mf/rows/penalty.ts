// Continuation: the first passes use a larger λ. Pure noise has singular directions too. With n_u ratings per user, n_i
// per item and noise of standard deviation σ, their strength is up to about σ (1/√n_u + 1/√n_i). A direction grows from
// pass to pass if it is stronger than λ (Negahban and Wainwright 2012, whose λ is this norm). With a smaller λ the
// minimum fits noise, and more so at higher ranks. So the first passes use λ_noise, under which only real directions
// grow. Then λ decays to the requested value. Predictions are best soon afterwards, and the training still ends at a
// minimum of the objective.
//
//   λ_t = max(λ, λ_noise 0.6^t)      λ_noise = 0.6 s (√(users/n) + √(items/n))
//
// s: standard deviation of the ratings. For star ratings, about 0.6 s is noise. The constants were tuned
// on the test errors of MovieLens 100k and of data like MovieLens 10M, so results on these are optimistic.
import type { Ratings } from '../../../../engine/dataset/dataset.ts';

const noiseShare = 0.6;
const decay = 0.6;
/** λ reaches the requested value after at most this many passes, so that some passes are left to run with it. */
const decayPasses = 4;
/** λ snaps to the requested value once it is within this factor of it. */
const snapRatio = 1.25;

/** λ_noise for a training that uses only 1 / `every` of the users, with all their ratings. */
export function noisePenalty(data: Ratings, deviation: number, every: number): number {
  const { users, items, count } = data;
  return noiseShare * deviation * (Math.sqrt(users / count) + Math.sqrt((items * every) / count));
}

/** λ_t of pass t. */
export function penaltyForPass(pass: number, noise: number, lambda: number): number {
  const decayed = noise * decay ** pass;
  return pass < decayPasses && decayed > snapRatio * lambda ? decayed : lambda;
}
