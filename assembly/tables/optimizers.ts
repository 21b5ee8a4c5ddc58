// Optimizers that the owner of a row applies to its gradients. Gradient row i belongs to base row rows[i], whose state is
// at `states`, initially 0. A row has rowBytes bytes, a multiple of 16. Each kernel returns −1, or a row that is not finite.
//
// Except in FTRL, g is the gradient plus l2 · w, and a step of size η is followed by soft thresholding with η · l1.
import { item } from './lists';

// @ts-ignore: decorator
@inline
function shrink(v: v128, threshold: v128): v128 {
  return f32x4.sub(v, f32x4.pmax(f32x4.pmin(v, threshold), f32x4.neg(threshold)));
}

/** Updates four weights. Returns bits that are all 0 unless a weight or `state` is not finite. */
// @ts-ignore: decorator
@inline
function descend(at: usize, direction: v128, eta: v128, l1: f32, state: v128): v128 {
  let w = f32x4.sub(v128.load(at), f32x4.mul(eta, direction));
  if (l1 > 0) w = shrink(w, f32x4.mul(eta, f32x4.splat(l1)));
  v128.store(at, w);
  const sum = f32x4.add(w, state);
  return f32x4.sub(sum, sum);
}

// @ts-ignore: decorator
@inline
function penalize(gradient: usize, weights: usize, l2: v128): v128 {
  return f32x4.add(v128.load(gradient), f32x4.mul(l2, v128.load(weights)));
}

/** w ← w − rate · g */
@binding
export function optimize_sgd(count: i32, rowBytes: i32, rate: f32, l1: f32, l2: f32, rows: usize, gradients: usize, base: usize): i32 {
  const eta = f32x4.splat(rate), decay = f32x4.splat(l2);
  for (let i = 0; i < count; i++, gradients += rowBytes) {
    const row = base + <usize>item(rows, i) * <usize>rowBytes;
    let bad = i32x4.splat(0);
    for (let at: usize = 0; at < <usize>rowBytes; at += 16) {
      bad = v128.or(bad, descend(row + at, penalize(gradients + at, row + at, decay), eta, l1, eta));
    }
    if (v128.any_true(bad)) return item(rows, i);
  }
  return -1;
}

/** AdaGrad (Duchi et al. 2011): n ← n + g², w ← w − rate · g / √(initial + n). The state is n. */
@binding
export function optimize_adagrad(
  count: i32, rowBytes: i32, rate: f32, l1: f32, l2: f32, rows: usize, gradients: usize, base: usize, states: usize, initial: f32,
): i32 {
  const rates = f32x4.splat(rate), decay = f32x4.splat(l2), start = f32x4.splat(initial);
  for (let i = 0; i < count; i++) {
    let bad = i32x4.splat(0);
    for (let at = <usize>item(rows, i) * <usize>rowBytes, end = at + rowBytes; at != end; at += 16, gradients += 16) {
      const g = penalize(gradients, base + at, decay), n = f32x4.add(v128.load(states + at), f32x4.mul(g, g));
      v128.store(states + at, n);
      bad = v128.or(bad, descend(base + at, g, f32x4.div(rates, f32x4.sqrt(f32x4.add(start, n))), l1, n));
    }
    if (v128.any_true(bad)) return item(rows, i);
  }
  return -1;
}

/**
 * FTRL-Proximal (McMahan et al. 2013), with q(n) = √(initial + n) / rate. The state is n, then z:
 *
 *   z ← z − g + (q(n + g²) − q(n)) · w,   n ← n + g²,   w ← softThreshold(z, l1) / (q(n) + l2)
 *
 * Before the first gradient, z is derived from w, so that initial values and warm starts are kept.
 */
@binding
export function optimize_ftrl(
  count: i32, rowBytes: i32, rate: f32, l1: f32, l2: f32, rows: usize, gradients: usize, base: usize, states: usize, initial: f32,
): i32 {
  const inverse = f32x4.splat(1 / rate), threshold = f32x4.splat(l1), decay = f32x4.splat(l2), start = f32x4.splat(initial);
  const zero = f32x4.splat(0), sign = i32x4.splat(0x80000000);
  for (let i = 0; i < count; i++, gradients += rowBytes) {
    const offset = <usize>item(rows, i) * <usize>rowBytes, row = base + offset, squares = states + 2 * offset, sums = squares + rowBytes;
    let bad = zero;
    for (let at: usize = 0; at < <usize>rowBytes; at += 16) {
      const w = v128.load(row + at), g = v128.load(gradients + at), old = v128.load(squares + at), n = f32x4.add(old, f32x4.mul(g, g));
      const before = f32x4.mul(f32x4.sqrt(f32x4.add(start, old)), inverse), q = f32x4.mul(f32x4.sqrt(f32x4.add(start, n)), inverse);
      const margin = v128.and(v128.or(threshold, v128.and(w, sign)), f32x4.ne(w, zero));
      let z = v128.bitselect(f32x4.add(f32x4.mul(w, f32x4.add(before, decay)), margin), v128.load(sums + at), f32x4.eq(old, zero));
      z = f32x4.add(f32x4.sub(z, g), f32x4.mul(f32x4.sub(q, before), w));
      const next = f32x4.div(shrink(z, threshold), f32x4.add(q, decay));
      v128.store(squares + at, n);
      v128.store(sums + at, z);
      v128.store(row + at, next);
      bad = v128.or(bad, f32x4.sub(next, next));
    }
    if (v128.any_true(bad)) return item(rows, i);
  }
  return -1;
}

/**
 * Adam (Kingma & Ba 2015), where t counts the updates of the row. The state is 16 bytes with 1 − β₁ᵗ and 1 − β₂ᵗ, then
 * the first and the second moments.
 */
@binding
export function optimize_adam(
  count: i32, rowBytes: i32, rate: f32, l1: f32, l2: f32, rows: usize, gradients: usize, base: usize, states: usize,
  beta1: f32, beta2: f32, epsilon: f32,
): i32 {
  const rates = f32x4.splat(rate), decay = f32x4.splat(l2), floor = f32x4.splat(epsilon);
  const gain1 = f32x4.splat(1 - beta1), gain2 = f32x4.splat(1 - beta2);
  for (let i = 0; i < count; i++, gradients += rowBytes) {
    const row = base + <usize>item(rows, i) * <usize>rowBytes, state = states + <usize>item(rows, i) * <usize>(16 + 2 * rowBytes);
    const means = state + 16, squares = means + rowBytes;
    store<f32>(state, beta1 * load<f32>(state) + (1 - beta1));
    store<f32>(state, beta2 * load<f32>(state, 4) + (1 - beta2), 4);
    const correction1 = f32x4.splat(1 / load<f32>(state)), correction2 = f32x4.splat(1 / load<f32>(state, 4));
    let bad = i32x4.splat(0);
    for (let at: usize = 0; at < <usize>rowBytes; at += 16) {
      const g = penalize(gradients + at, row + at, decay);
      let m = v128.load(means + at), v = v128.load(squares + at);
      m = f32x4.add(m, f32x4.mul(gain1, f32x4.sub(g, m)));
      v = f32x4.add(v, f32x4.mul(gain2, f32x4.sub(f32x4.mul(g, g), v)));
      v128.store(means + at, m);
      v128.store(squares + at, v);
      const eta = f32x4.div(rates, f32x4.add(f32x4.sqrt(f32x4.mul(v, correction2)), floor));
      bad = v128.or(bad, descend(row + at, f32x4.mul(m, correction1), eta, l1, v));
    }
    if (v128.any_true(bad)) return item(rows, i);
  }
  return -1;
}
