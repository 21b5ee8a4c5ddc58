// Solves the subproblem of a block of variables, each of which has a slot:
//
//   min_u  g'(u − u₀) + ½ (u − u₀)' (G + diag λ₂) (u − u₀) + Σ_j λ₁_j |u_j|
//
// g is the gradient of the smooth part at u, and is kept up to date. G is f32 with a row stride of `stride`, a multiple
// of 4; the vectors are f64.
//
// With `nonNegative`, u ≥ 0.
//
// Coordinate descent (Friedman et al. 2010) finds the support and the signs. It is slow for correlated variables, so
// conjugate gradients then minimize over the free variables, u ≠ 0 (gradient projection, Nocedal & Wright, chapter 16).
import { high64, low64, madd, hsum } from '../simd';

/** Maximum number of step lengths that the line search tries, halving the step each time. */
const TRIALS: i32 = 12;

/** How strongly a negative gradient pulls a variable away from 0. It is negative if it pulls against the constraint. */
// @ts-ignore: decorator
@inline
export function pull(nonNegative: i32, descent: f64): f64 {
  return nonNegative ? descent : abs<f64>(descent);
}

/** Distance of −g_j from the subdifferential of λ₁|u_j|, which is 0 at the optimum. */
// @ts-ignore: decorator
@inline
function violation(nonNegative: i32, g: f64, u: f64, l1: f64): f64 {
  if (u > 0) return abs<f64>(g + l1);
  if (u < 0) return abs<f64>(g - l1);
  return max<f64>(0, pull(nonNegative, -g) - l1);
}

/** Returns the largest optimality violation of `count` variables, each divided by its unit (1 if `units` is 0). */
export function block_violation(count: i32, nonNegative: i32, g: usize, u: usize, l1: usize, units: usize): f64 {
  let largest: f64 = 0;
  for (let j: usize = 0; j < <usize>count << 3; j += 8) {
    const distance = violation(nonNegative, load<f64>(g + j), load<f64>(u + j), load<f64>(l1 + j));
    largest = max<f64>(largest, units ? distance / load<f64>(units + j) : distance);
  }
  return largest;
}

/** Lists the variables that are nonzero or violate optimality. Returns their number. */
export function block_active(count: i32, nonNegative: i32, g: usize, u: usize, l1: usize, list: usize): i32 {
  let length: usize = 0;
  for (let j: usize = 0; j < <usize>count; j++) {
    const at = j << 3;
    const value = load<f64>(u + at);
    if (value == 0 && pull(nonNegative, -load<f64>(g + at)) <= load<f64>(l1 + at)) continue;
    store<i32>(list + (length << 2), <i32>j);
    length++;
  }
  return <i32>length;
}

/** Copies the listed rows and columns of G to a matrix with stride `outStride`. Rows are padded with zeros. */
export function block_gather(
  count: i32, list: usize, stride: i32, G: usize, outStride: i32, out: usize,
): void {
  for (let a: usize = 0; a < <usize>count; a++) {
    const row = G + <usize>load<u32>(list + (a << 2)) * (<usize>stride << 2);
    const to = out + a * (<usize>outStride << 2);
    for (let b: usize = 0; b < <usize>count; b++) {
      store<f32>(to + (b << 2), load<f32>(row + (<usize>load<u32>(list + (b << 2)) << 2)));
    }
    for (let b = <usize>count; b < <usize>outStride; b++) store<f32>(to + (b << 2), 0);
  }
}

/** out[k] ← x[list[k]], for f64 values. */
export function f64_gather(count: i32, list: usize, x: usize, out: usize): void {
  for (let k: usize = 0; k < <usize>count; k++) {
    store<f64>(out + (k << 3), load<f64>(x + (<usize>load<u32>(list + (k << 2)) << 3)));
  }
}

/** out[list[k]] ← x[k], for f64 values. */
export function f64_scatter(count: i32, list: usize, x: usize, out: usize): void {
  for (let k: usize = 0; k < <usize>count; k++) {
    store<f64>(out + (<usize>load<u32>(list + (k << 2)) << 3), load<f64>(x + (k << 3)));
  }
}

/** y ← y − x, for f64 values. */
export function f64_subtract(n: i32, x: usize, y: usize): void {
  for (let k: usize = 0; k < <usize>n << 3; k += 8) {
    store<f64>(y + k, load<f64>(y + k) - load<f64>(x + k));
  }
}

/** g ← g + a · row, where `row` has n f32 values. n is a multiple of 4. */
// @ts-ignore: decorator
@inline
function addRow(n: i32, a: f64, row: usize, g: usize): void {
  const f = f64x2.splat(a);
  const end = row + (<usize>n << 2);
  for (; row < end; row += 16, g += 32) {
    const v = v128.load(row);
    v128.store(g, f64x2.add(v128.load(g), f64x2.mul(f, low64(v))));
    v128.store(g, f64x2.add(v128.load(g, 16), f64x2.mul(f, high64(v))), 16);
  }
}

/**
 * One sweep of coordinate descent: u_j ← S(h u_j − g_j, λ₁)/h with h = G_jj + λ₂. The vectors have room for `stride`
 * values. Returns the largest violation that a step removed, divided by the variable's unit.
 */
export function block_sweep(
  count: i32, stride: i32, nonNegative: i32, G: usize, l1: usize, l2: usize, g: usize, u: usize, units: usize,
): f64 {
  let largest: f64 = 0;
  for (let j: usize = 0; j < <usize>count; j++) {
    const at = j << 3;
    const row = G + j * (<usize>stride << 2);
    const ridge = load<f64>(l2 + at);
    const h = <f64>load<f32>(row + (j << 2)) + ridge;
    if (!(h > 0)) continue;
    const before = load<f64>(u + at);
    const z = h * before - load<f64>(g + at);
    const size = max<f64>(0, pull(nonNegative, z) - load<f64>(l1 + at)) / h;
    const after = z < 0 ? -size : size;
    const change = after - before;
    if (change == 0) continue;
    const distance = h * abs<f64>(change);
    largest = max<f64>(largest, units ? distance / load<f64>(units + at) : distance);
    store<f64>(u + at, after);
    addRow(stride, change, row, g);
    store<f64>(g + at, load<f64>(g + at) + ridge * change);
  }
  return largest;
}

/** y ← (G + diag λ₂) p. p is f64; p32 has room for a copy of it in f32, with `stride` values. */
function multiply(count: i32, stride: i32, G: usize, l2: usize, p: usize, p32: usize, y: usize): void {
  for (let j = 0; j < stride; j++) {
    store<f32>(p32 + (<usize>j << 2), j < count ? <f32>load<f64>(p + (<usize>j << 3)) : 0);
  }
  const bytes = <usize>stride << 2;
  const end = p32 + bytes;
  let i: usize = 0;
  for (; i < <usize>count; i += 2) {
    // If the number of rows is odd, the last row is computed twice.
    const two = i + 1 < <usize>count;
    let a = G + i * bytes, b = two ? a + bytes : a;
    let a0 = f32x4.splat(0), a1 = a0, b0 = a0, b1 = a0;
    let x = p32;
    for (; x + 32 <= end; x += 32, a += 32, b += 32) {
      const u = v128.load(x), v = v128.load(x, 16);
      a0 = madd(v128.load(a), u, a0);
      a1 = madd(v128.load(a, 16), v, a1);
      b0 = madd(v128.load(b), u, b0);
      b1 = madd(v128.load(b, 16), v, b1);
    }
    if (x < end) {
      a0 = madd(v128.load(a), v128.load(x), a0);
      b0 = madd(v128.load(b), v128.load(x), b0);
    }
    const at = i << 3;
    store<f64>(y + at, <f64>hsum(f32x4.add(a0, a1)) + load<f64>(l2 + at) * load<f64>(p + at));
    if (!two) break;
    const next = <f64>hsum(f32x4.add(b0, b1));
    store<f64>(y + at, next + load<f64>(l2 + at, 8) * load<f64>(p + at, 8), 8);
  }
}

// @ts-ignore: decorator
@inline
function dot(count: i32, x: usize, y: usize): f64 {
  let sum: f64 = 0;
  for (let j: usize = 0; j < <usize>count << 3; j += 8) sum += load<f64>(x + j) * load<f64>(y + j);
  return sum;
}

/**
 * Conjugate gradients on the free variables: finds d with (G + λ₂) d ≈ −(g + λ₁ sign u) there, and d = 0 elsewhere.
 * Stops after `steps` steps, when the residual norm has shrunk by the factor `share`, or when the curvature is not
 * positive. Returns the number of steps. work: 3 · count f64 and stride f32.
 */
export function block_newton(
  count: i32, stride: i32, steps: i32, share: f64,
  G: usize, l1: usize, l2: usize, g: usize, u: usize, d: usize, work: usize,
): i32 {
  const bytes = <usize>count << 3;
  const r = work, p = r + bytes, q = p + bytes, p32 = (q + bytes + 15) & ~15;
  for (let j: usize = 0; j < bytes; j += 8) {
    const value = load<f64>(u + j);
    let residual: f64 = 0;
    if (value > 0) residual = -load<f64>(g + j) - load<f64>(l1 + j);
    else if (value < 0) residual = -load<f64>(g + j) + load<f64>(l1 + j);
    store<f64>(r + j, residual);
    store<f64>(p + j, residual);
    store<f64>(d + j, 0);
  }
  let rr = dot(count, r, r);
  const threshold = share * share * rr;
  let step = 0;
  while (step < steps && rr > threshold && rr > 0) {
    multiply(count, stride, G, l2, p, p32, q);
    for (let j: usize = 0; j < bytes; j += 8) if (load<f64>(u + j) == 0) store<f64>(q + j, 0);
    const curvature = dot(count, p, q);
    if (!(curvature > 1e-12 * dot(count, p, p))) break;
    const alpha = rr / curvature;
    let next: f64 = 0;
    for (let j: usize = 0; j < bytes; j += 8) {
      store<f64>(d + j, load<f64>(d + j) + alpha * load<f64>(p + j));
      const residual = load<f64>(r + j) - alpha * load<f64>(q + j);
      store<f64>(r + j, residual);
      next += residual * residual;
    }
    const beta = next / rr;
    for (let j: usize = 0; j < bytes; j += 8) {
      store<f64>(p + j, load<f64>(r + j) + beta * load<f64>(p + j));
    }
    rr = next;
    step++;
  }
  return step;
}

/**
 * Moves u along d by a projected line search. It tries u + t d for t = 1, ½, ¼, … until the objective falls;
 * variables whose sign would change become 0. Updates g. Returns t; −t if a variable became 0 in this way; 0 if no
 * step lowers the objective. work: 2 · count f64 and stride f32.
 */
export function block_line(
  count: i32, stride: i32, G: usize, l1: usize, l2: usize, g: usize, u: usize, d: usize, work: usize,
): f64 {
  const bytes = <usize>count << 3;
  const e = work, He = e + bytes, p32 = (He + bytes + 15) & ~15;
  let t: f64 = 1;
  for (let trial = 0; trial < TRIALS; trial++) {
    let slope: f64 = 0;
    let crosses = false;
    for (let j: usize = 0; j < bytes; j += 8) {
      const value = load<f64>(u + j);
      let step = t * load<f64>(d + j);
      if (value * (value + step) < 0) {
        step = -value;
        crosses = true;
      }
      store<f64>(e + j, step);
      const penalty = load<f64>(l1 + j);
      slope += step * (load<f64>(g + j) + (value > 0 ? penalty : value < 0 ? -penalty : 0));
    }
    multiply(count, stride, G, l2, e, p32, He);
    if (slope + 0.5 * dot(count, e, He) < 0) {
      for (let j: usize = 0; j < bytes; j += 8) {
        store<f64>(u + j, load<f64>(u + j) + load<f64>(e + j));
        store<f64>(g + j, load<f64>(g + j) + load<f64>(He + j));
      }
      return crosses ? -t : t;
    }
    t *= 0.5;
  }
  return 0;
}

/**
 * Returns the decrease of the objective on the way from `before` to u. g is the gradient at u, and the gradient at
 * `before` is gBefore[list[k]].
 */
export function block_decrease(
  count: i32, list: usize, gBefore: usize, before: usize, l1: usize, g: usize, u: usize,
): f64 {
  let decrease: f64 = 0;
  for (let k: usize = 0; k < <usize>count; k++) {
    const at = k << 3;
    const start = load<f64>(before + at), end = load<f64>(u + at);
    const meanSlope = 0.5 * (load<f64>(gBefore + (<usize>load<u32>(list + (k << 2)) << 3)) + load<f64>(g + at));
    decrease += meanSlope * (start - end) + load<f64>(l1 + at) * (abs<f64>(start) - abs<f64>(end));
  }
  return decrease;
}

/** g ← g + Σ_k d[k] G[list[k]], with rows of n values, plus λ₂ d for the listed variables themselves. d: f64. */
export function block_apply(
  n: i32, count: i32, list: usize, stride: i32, G: usize, l2: usize, d: usize, g: usize,
): void {
  for (let k: usize = 0; k < <usize>count; k++) {
    const change = load<f64>(d + (k << 3));
    if (change == 0) continue;
    const slot = <usize>load<u32>(list + (k << 2));
    addRow((n + 3) & ~3, change, G + slot * (<usize>stride << 2), g);
    const cell = g + (slot << 3);
    store<f64>(cell, load<f64>(cell) + load<f64>(l2 + (slot << 3)) * change);
  }
}
