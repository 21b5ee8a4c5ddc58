// The score that a forest's split maximises. L_k: weight of class k on the left; L = Σ_k L_k; R_k and R likewise.
//
//   Gini      Σ_k φ(L_k) / L + Σ_k φ(R_k) / R                      φ(x) = x²
//   entropy   L + R + Σ_k φ(L_k) − φ(L) + Σ_k φ(R_k) − φ(R)        φ(x) = x log₂ x
//   squares   S_L² / L + S_R² / R                                  S_L = Σ_L w y
//   Poisson   S_L ln (S_L / L) + S_R ln (S_R / R)                  the entropy's counterpart for numbers
//
// It is the weighted decrease of the impurity, plus a constant. For one target, pure children score L + R.
import { log64x2 } from '../math';
import { ForestJob } from './job';

/** Type arguments that compile a loop once for each criterion. A call in a loop costs it its registers, even if it never runs. */
export type Squares = i32;
export type Entropy = f32;

@inline
export function usesEntropy<Criterion>(): i32 {
  return i32(isFloat<Criterion>());
}

/** x log₂ x + sign · y log₂ y. Rounding errors may leave x and y below 0. */
function addEntropyTerms(x: f64, sign: f64, y: f64): f64 {
  const both = f64x2.pmax(f64x2.splat(f64.MIN_NORMAL_VALUE), f64x2(x, y)), logs = log64x2(both);
  return Math.LOG2E * (max(x, 0) * f64x2.extract_lane(logs, 0) + sign * max(y, 0) * f64x2.extract_lane(logs, 1));
}

/** φ(sum + w) − φ(sum). */
// @ts-ignore: decorator
@inline
export function termChange(isEntropy: i32, sum: f64, w: f64): f64 {
  if (!isEntropy) return w * (sum + sum + w);
  return w == 0 ? 0 : addEntropyTerms(sum + w, -1, sum);
}

/** The score of a split from a = Σ φ(L_k) and b = Σ φ(R_k), over all targets. */
// @ts-ignore: decorator
@inline
export function scoreTerms(job: ForestJob, isEntropy: i32, a: f64, b: f64, L: f64, R: f64): f64 {
  return isEntropy ? L + R + a + b - <f64>max(job.targetCount, 1) * addEntropyTerms(L, 1, R) : a / L + b / R;
}

/** A side with a smaller share of Σ w y has only zeros, apart from rounding. */
const MIN_POISSON_SHARE: f64 = 1e-12;

/** No side may predict 0: a positive target would have an infinite deviance there. */
function scorePoisson(left: f64, right: f64, L: f64, R: f64): f64 {
  if (!(min(left, right) > MIN_POISSON_SHARE * (left + right))) return -Infinity;
  const logs = log64x2(f64x2(left / L, right / R));
  return left * f64x2.extract_lane(logs, 0) + right * f64x2.extract_lane(logs, 1);
}

/** The score of a split for one target. For numbers, a is Σ_L w y, and `sum` is Σ w y over both sides. */
// @ts-ignore: decorator
@inline
export function splitScore(job: ForestJob, isEntropy: i32, K: i32, a: f64, b: f64, sum: f64, L: f64, R: f64): f64 {
  if (K > 0) return scoreTerms(job, isEntropy, a, b, L, R);
  return isEntropy ? scorePoisson(a, sum - a, L, R) : a * a / L + (sum - a) * (sum - a) / R;
}

/** The decrease of the open node's weighted impurity by its best split. */
export function computeGain(job: ForestJob): f64 {
  const W = job.weight, terms = job.squares, isOneNumber = job.targetCount == 0 && job.classes == 0;
  let unsplit: f64;
  // Two equal halves score what the whole node does.
  if (isOneNumber) unsplit = job.isEntropy ? scorePoisson(terms / 2, terms / 2, W / 2, W / 2) : terms * terms / W;
  else unsplit = job.isEntropy ? scoreTerms(job, 1, terms, 0, W, 0) : terms / W;
  return max<f64>(0, job.score - unsplit);
}
