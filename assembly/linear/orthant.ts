// Vector kernels of OWL-QN (Andrew and Gao 2007), which minimizes f(u) + Σ λ₁_j |u_j| within one orthant at a time.
// All vectors have `count` f64. g is the gradient of f.
//
//   pseudo-gradient   p_j = g_j + λ₁_j sign(u_j), or for u_j = 0 the subgradient nearest to 0
//   orthant           sign(u_j), or for u_j = 0 the sign of −p_j
//   free variables    those whose orthant is not 0
import { hsum64 } from '../simd';

// The tests of signs are unpredictable, so these kernels select lanes instead of branching.

/** Two values, or with `isLast` one and a 0. */
// @ts-ignore: decorator
@inline
function loadPair(at: usize, isLast: bool): v128 {
  return isLast ? v128.load64_zero(at) : v128.load(at);
}

// @ts-ignore: decorator
@inline
function storePair(at: usize, pair: v128, isLast: bool): void {
  if (isLast) store<f64>(at, f64x2.extract_lane(pair, 0));
  else v128.store(at, pair);
}

/**
 * Writes the pseudo-gradient; `mask`, which is 1 for free variables and else 0; and the preconditioner mask / (1 + λ₂_j),
 * the inverse of the Hessian's diagonal for columns of variance 1. Returns the violation max |p_j| / units_j.
 * With `nonNegative`, no variable leaves 0 downwards.
 */
export function orthant_gradient(
  count: i32, nonNegative: i32, g: usize, u: usize, l1: usize, l2: usize, units: usize,
  pseudo: usize, mask: usize, preconditioner: usize,
): f64 {
  const zero = f64x2.splat(0), one = f64x2.splat(1), sign = f64x2.splat(-0.0);
  const bytes = <usize>count << 3;
  let largest = zero;
  for (let j: usize = 0; j < bytes; j += 16) {
    const isLast = j + 8 == bytes;
    const value = loadPair(u + j, isLast), slope = loadPair(g + j, isLast), penalty = loadPair(l1 + j, isLast);
    const isNonzero = f64x2.ne(value, zero);
    const signed = f64x2.add(slope, v128.or(penalty, v128.and(value, sign)));
    const shrunk = v128.or(f64x2.pmax(zero, f64x2.sub(f64x2.abs(slope), penalty)), v128.and(slope, sign));
    const p = v128.bitselect(signed, nonNegative ? f64x2.pmin(shrunk, zero) : shrunk, isNonzero);
    const isFree = v128.and(one, v128.or(isNonzero, f64x2.ne(p, zero)));
    storePair(pseudo + j, p, isLast);
    storePair(mask + j, isFree, isLast);
    storePair(preconditioner + j, f64x2.div(isFree, f64x2.add(one, loadPair(l2 + j, isLast))), isLast);
    // pmax ignores the NaN of an empty lane.
    largest = f64x2.pmax(largest, f64x2.div(f64x2.abs(p), loadPair(units + j, isLast)));
  }
  return max<f64>(f64x2.extract_lane(largest, 0), f64x2.extract_lane(largest, 1));
}

/**
 * next ← u + scale · direction, projected onto the orthant: a penalized variable that would leave it becomes 0.
 * step ← next − u. Returns the directional derivative p'step.
 */
export function orthant_project(
  count: i32, scale: f64, direction: usize, u: usize, l1: usize, pseudo: usize, next: usize, step: usize,
): f64 {
  const zero = f64x2.splat(0), factor = f64x2.splat(scale);
  const bytes = <usize>count << 3;
  let slope = zero;
  for (let j: usize = 0; j < bytes; j += 16) {
    const isLast = j + 8 == bytes;
    const value = loadPair(u + j, isLast), p = loadPair(pseudo + j, isLast);
    const moved = f64x2.add(value, f64x2.mul(factor, loadPair(direction + j, isLast)));
    const orthant = v128.bitselect(value, f64x2.neg(p), f64x2.ne(value, zero));
    const isInside = v128.or(
      v128.and(f64x2.gt(moved, zero), f64x2.gt(orthant, zero)),
      v128.and(f64x2.lt(moved, zero), f64x2.lt(orthant, zero)),
    );
    const projected = v128.and(moved, v128.or(isInside, f64x2.eq(loadPair(l1 + j, isLast), zero)));
    const change = f64x2.sub(projected, value);
    storePair(next + j, projected, isLast);
    storePair(step + j, change, isLast);
    slope = f64x2.add(slope, f64x2.mul(p, change));
  }
  return hsum64(slope);
}

/** Σ w_j x_j y_j */
export function f64_weighted_dot(count: i32, w: usize, x: usize, y: usize): f64 {
  let a = f64x2.splat(0), b = a;
  let j: usize = 0;
  for (; j < <usize>(count & ~3) << 3; j += 32) {
    a = f64x2.add(a, f64x2.mul(f64x2.mul(v128.load(w + j), v128.load(x + j)), v128.load(y + j)));
    b = f64x2.add(b, f64x2.mul(f64x2.mul(v128.load(w + j, 16), v128.load(x + j, 16)), v128.load(y + j, 16)));
  }
  let tail: f64 = 0;
  for (; j < <usize>count << 3; j += 8) tail += load<f64>(w + j) * load<f64>(x + j) * load<f64>(y + j);
  return hsum64(f64x2.add(a, b)) + tail;
}

/** y_j ← y_j + a w_j x_j */
export function f64_weighted_axpy(count: i32, a: f64, w: usize, x: usize, y: usize): void {
  const factor = f64x2.splat(a);
  let j: usize = 0;
  for (; j < <usize>(count & ~1) << 3; j += 16) {
    const term = f64x2.mul(f64x2.mul(factor, v128.load(w + j)), v128.load(x + j));
    v128.store(y + j, f64x2.add(v128.load(y + j), term));
  }
  if (count & 1) store<f64>(y + j, load<f64>(y + j) + a * load<f64>(w + j) * load<f64>(x + j));
}
