// Operations on a row's α, which lies in the simplex α ≥ 0, Σ α = c, and on its class scores u. Each has K f64, padded
// to an even count. A class that scores far below the classes with α > 0 is deactivated, since no step would raise its
// α. Its α is then stored as INACTIVE, which stands for 0.
import { hsum64 } from '../simd';

export const INACTIVE: f64 = -1;

/** Padding value for a row of scores, lower than any real score. */
export const MIN_SCORE: f64 = -1e300;

// @ts-ignore: decorator
@inline
function largerLane(v: v128): f64 {
  return max<f64>(f64x2.extract_lane(v, 0), f64x2.extract_lane(v, 1));
}

/** z_k ← z_k + [k ≠ y]. Returns the largest z_k with k ≠ y. */
// @ts-ignore: decorator
@inline
export function addMargins(K: i32, bytes: usize, y: usize, z: usize): f64 {
  const labelScore = load<f64>(z + y), one = f64x2.splat(1);
  if (K & 1) store<f64>(z + (<usize>K << 3), MIN_SCORE);
  store<f64>(z + y, MIN_SCORE);
  let maxScore = f64x2.splat(MIN_SCORE);
  for (let k: usize = 0; k < bytes; k += 16) {
    const u = f64x2.add(v128.load(z + k), one);
    v128.store(z + k, u);
    maxScore = f64x2.pmax(maxScore, u);
  }
  store<f64>(z + y, labelScore);
  return largerLane(maxScore);
}

/** The smallest u of a class with α > 0. */
// @ts-ignore: decorator
@inline
export function minActiveScore(bytes: usize, u: usize, alpha: usize): f64 {
  const none = f64x2.splat(1e300), zero = f64x2.splat(0);
  let smallest = none;
  for (let k: usize = 0; k < bytes; k += 16) {
    const isUsed = f64x2.gt(v128.load(alpha + k), zero);
    smallest = f64x2.pmin(smallest, v128.bitselect(v128.load(u + k), none, isUsed));
  }
  return min<f64>(f64x2.extract_lane(smallest, 0), f64x2.extract_lane(smallest, 1));
}

/** Σ α (maxScore − u): the row's duality gap. */
// @ts-ignore: decorator
@inline
export function computeRowGap(bytes: usize, maxScore: f64, u: usize, alpha: usize): f64 {
  const top = f64x2.splat(maxScore), zero = f64x2.splat(0);
  let gap = zero;
  for (let k: usize = 0; k < bytes; k += 16) {
    const mass = f64x2.pmax(zero, v128.load(alpha + k));
    gap = f64x2.add(gap, f64x2.mul(mass, f64x2.sub(top, v128.load(u + k))));
  }
  return hsum64(gap);
}

/** u ← α + factor u. Returns the θ with Σ_k (u_k − θ)₊ = c; Newton's method from below finds it exactly. */
// @ts-ignore: decorator
@inline
export function findThreshold(K: i32, bytes: usize, c: f64, factor: f64, alpha: usize, u: usize): f64 {
  const share = f64x2.splat(factor), one = f64x2.splat(1);
  let maxScore = f64x2.splat(MIN_SCORE);
  for (let k: usize = 0; k < bytes; k += 16) {
    const v = f64x2.add(v128.load(alpha + k), f64x2.mul(share, v128.load(u + k)));
    v128.store(u + k, v);
    maxScore = f64x2.pmax(maxScore, v);
  }
  let theta = largerLane(maxScore) - c, used: f64 = 0;
  for (let step = 0; step <= K; step++) {
    const from = f64x2.splat(theta);
    let sum = f64x2.splat(0), above = f64x2.splat(0);
    for (let k: usize = 0; k < bytes; k += 16) {
      const v = v128.load(u + k), isAbove = f64x2.gt(v, from);
      sum = f64x2.add(sum, v128.and(v, isAbove));
      above = f64x2.add(above, v128.and(one, isAbove));
    }
    const count = hsum64(above);
    if (count == used || count == 0) break;
    used = count;
    theta = (hsum64(sum) - c) / count;
  }
  return theta;
}

/** α ← (u − θ)₊, and u ← share (old α − new α). Returns the number of classes that changed. */
// @ts-ignore: decorator
@inline
export function project(bytes: usize, theta: f64, share: f64, alpha: usize, u: usize): i32 {
  const from = f64x2.splat(theta), factor = f64x2.splat(share), zero = f64x2.splat(0), one = f64x2.splat(1);
  let changed = zero;
  for (let k: usize = 0; k < bytes; k += 16) {
    const old = v128.load(alpha + k), isInactive = f64x2.lt(old, zero);
    const updated = v128.bitselect(old, f64x2.pmax(zero, f64x2.sub(v128.load(u + k), from)), isInactive);
    v128.store(u + k, f64x2.mul(factor, f64x2.sub(old, updated)));
    v128.store(alpha + k, updated);
    changed = f64x2.add(changed, v128.and(one, f64x2.ne(old, updated)));
  }
  return <i32>hsum64(changed);
}

/** Deactivates the classes with α = 0 and a score below `bound`, except the row's own class y. */
// @ts-ignore: decorator
@inline
export function deactivateClasses(bytes: usize, y: usize, bound: f64, u: usize, alpha: usize): void {
  const labelAlpha = load<f64>(alpha + y), below = f64x2.splat(bound), out = f64x2.splat(INACTIVE), zero = f64x2.splat(0);
  for (let k: usize = 0; k < bytes; k += 16) {
    const a = v128.load(alpha + k);
    const isFar = v128.and(f64x2.eq(a, zero), f64x2.lt(v128.load(u + k), below));
    v128.store(alpha + k, v128.bitselect(out, a, isFar));
  }
  store<f64>(alpha + y, labelAlpha);
}

// @ts-ignore: decorator
@inline
export function reactivateClasses(bytes: usize, alpha: usize): void {
  const zero = f64x2.splat(0);
  for (let k: usize = 0; k < bytes; k += 16) v128.store(alpha + k, f64x2.pmax(zero, v128.load(alpha + k)));
}
