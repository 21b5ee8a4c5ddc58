// Steps of optimizers. For each of `count` rows of weights, the gradient G is replaced by a change, which is added to
// the weights if `apply` is 1. The rows are list[i], or i if `list` is 0. A function returns −1, or the first row
// whose change is not finite.
//
//   momentum   v ← μ v + g,  Δ = −η v                                                         g = G + λ w
//   Adam       m ← β₁ m + (1 − β₁) g,  v ← β₂ v + (1 − β₂) g²,  Δ = −η m / (√v + ε)           Kingma and Ba 2015
//
// Adam's η already includes the bias correction of m and v; ε is added to the uncorrected √v.
import { isHeldOut } from '../math';
import { madd } from '../simd';

/** Overwrites the gradient at G with the weight update `change`. Returns false if the update is not finite. */
// @ts-ignore: decorator
@inline
function applyChange(change: v128, apply: i32, w: usize, G: usize): bool {
  const zero = f32x4.sub(change, change); // 0 for a finite lane, NaN for the others
  if (v128.any_true(f32x4.ne(zero, zero))) return false;
  v128.store(G, change);
  if (apply) v128.store(w, f32x4.add(v128.load(w), change));
  return true;
}

@binding
export function net_momentum(
  count: i32, list: usize, rowBytes: i32, rate: f32, momentum: f32, decay: f32, apply: i32, w: usize, v: usize, G: usize,
): i32 {
  const step = f32x4.splat(-rate), keep = f32x4.splat(momentum), shrink = f32x4.splat(decay);
  for (let i = 0; i < count; i++) {
    const rowIndex = list ? load<i32>(list + (<usize>i << 2)) : i, row = <usize>rowIndex * <usize>rowBytes;
    for (let at = row; at < row + rowBytes; at += 16, G += 16) {
      const g = madd(shrink, v128.load(w + at), v128.load(G));
      const velocity = madd(keep, v128.load(v + at), g);
      v128.store(v + at, velocity);
      if (!applyChange(f32x4.mul(step, velocity), apply, w + at, G)) return rowIndex;
    }
  }
  return -1;
}

/**
 * One Adam step. The buffer `v` holds both moments of each row: first m, then v. β₁ and β₂ (`first`, `second`) are
 * arguments, because V8 rebuilds a vector constant at each use.
 */
@binding
export function net_adam(
  count: i32, list: usize, rowBytes: i32, rate: f32, first: f32, second: f32, epsilon: f32, decay: f32, apply: i32, w: usize, v: usize, G: usize,
): i32 {
  const step = f32x4.splat(-rate), epsilons = f32x4.splat(epsilon), shrink = f32x4.splat(decay);
  const keep = f32x4.splat(first), keepSquare = f32x4.splat(second);
  const gradientWeight = f32x4.splat(1 - first), squareWeight = f32x4.splat(1 - second);
  for (let i = 0; i < count; i++) {
    const rowIndex = list ? load<i32>(list + (<usize>i << 2)) : i, row = <usize>rowIndex * <usize>rowBytes;
    let state = v + 2 * row;
    for (let at = row; at < row + rowBytes; at += 16, G += 16, state += 16) {
      const g = madd(shrink, v128.load(w + at), v128.load(G));
      const mean = madd(keep, v128.load(state), f32x4.mul(gradientWeight, g));
      const square = madd(keepSquare, v128.load(state + rowBytes), f32x4.mul(squareWeight, f32x4.mul(g, g)));
      v128.store(state, mean);
      v128.store(state + rowBytes, square);
      const change = f32x4.div(f32x4.mul(step, mean), f32x4.add(f32x4.sqrt(square), epsilons));
      if (!applyChange(change, apply, w + at, G)) return rowIndex;
    }
  }
  return -1;
}

/**
 * Splits a row index: training rows go to the front of `to`, and held-out rows to its end, in reverse order. isHeldOut
 * decides by each row's index in the data. Returns the number of training rows.
 */
export function net_hold_out(count: i32, first: i32, seed: i32, limit: f64, from: usize, to: usize): i32 {
  let front = to, back = to + (<usize>count << 4);
  for (let i = 0; i < count; i++, from += 16) {
    const entry = v128.load(from);
    if (isHeldOut(<u32>seed, first + i, limit)) {
      back -= 16;
      v128.store(back, entry);
    } else {
      v128.store(front, entry);
      front += 16;
    }
  }
  return <i32>((front - to) >>> 4);
}
