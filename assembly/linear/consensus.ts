// The consensus step of parallel dual ascent (src/models/linear/solvers/dual/replicated.ts). Vectors are f32, with
// `width` values for each of d columns and then the intercepts. `width` is 1 or a multiple of 4.
//
//   stiffness   a_j = Σ_i c_i x_ij²
//   local step  s_j = clamp(N / (1 + k₀ a_j), minStep, 1)        in units of 1/l2, for N replicas
//   merge step  θ_j = max(s_j / N, 1 / (1 + k a_j))              k ≥ k₀
//   `stepScale` multiplies both steps.
//
//   u ← u + change / l2                                          u = (1/l2) Σ β_i x_i: the weights of the duals
//   w′ = prox(w + m),  m ← μ (1 − √θ)/(1 + √θ) · (w′ − w)        prox(x) = x + θ (u − x)
//   start ← prox(w′ + m)
//
// Intercepts have no penalty and no momentum: prox(x) = x + θ u, with s = `interceptStep` and θ = s / N.
import { high64, hsum64, low64 } from '../simd';

// @ts-ignore: decorator
@inline
function addSquares(sum: v128, x: v128): v128 {
  const low = low64(x), high = high64(x);
  return f64x2.add(sum, f64x2.add(f64x2.mul(low, low), f64x2.mul(high, high)));
}

/**
 * Applies the step to cells [first, last), both multiples of 4. Adds ‖w‖² and ‖w − u‖², without the intercepts, to the
 * two f64 at `sums`.
 *
 *   start, steps   with width 1, `start` gets pairs (start_j, s_j), which share a cache line; otherwise s_j goes to `steps`
 *   velocity       m
 */
export function consensus_merge(
  first: i32, last: i32, d: i32, width: i32, inverse: f32, replicas: f32, minStep: f32, interceptStep: f32,
  initialDamping: f32, damping: f32, momentum: f32, stepScale: f32, stiffness: usize, change: usize, implied: usize, weights: usize,
  velocity: usize, start: usize, steps: usize, sums: usize,
): void {
  const one = f32x4.splat(1), N = f32x4.splat(replicas), share = f32x4.splat(1 / replicas);
  const scale = f32x4.splat(stepScale);
  let squares = f64x2.splat(0), residuals = squares;
  let column = first / width, next = (column + 1) * width;
  for (let cell = first; cell < last; cell += 4) {
    const at = <usize>cell << 2;
    if (cell == next) {
      column++;
      next += width;
    }
    const a = width == 1 ? v128.load(stiffness + at) : v128.load32_splat(stiffness + (<usize>column << 2));
    const isPenalized = i32x4.lt_s(i32x4.add(i32x4.splat(cell), i32x4(0, 1, 2, 3)), i32x4.splat(d * width));
    const free = f32x4.div(N, f32x4.add(one, f32x4.mul(f32x4.splat(initialDamping), a)));
    const clamped = f32x4.pmax(f32x4.splat(minStep), f32x4.pmin(one, free));
    const s = f32x4.mul(scale, v128.bitselect(clamped, f32x4.splat(interceptStep), isPenalized));
    const damped = f32x4.div(scale, f32x4.add(one, f32x4.mul(f32x4.splat(damping), a)));
    const theta = f32x4.pmax(f32x4.mul(s, share), v128.and(damped, isPenalized));
    const root = f32x4.sqrt(theta);
    const inertia = f32x4.div(f32x4.mul(f32x4.splat(momentum), f32x4.sub(one, root)), f32x4.add(one, root));

    const u = f32x4.add(v128.load(implied + at), f32x4.mul(f32x4.splat(inverse), v128.load(change + at)));
    const old = v128.load(weights + at);
    const x = f32x4.add(old, v128.load(velocity + at));
    const w = f32x4.add(x, f32x4.mul(theta, f32x4.sub(u, v128.and(x, isPenalized))));
    const m = v128.and(f32x4.mul(inertia, f32x4.sub(w, old)), isPenalized);
    const y = f32x4.add(w, m);
    const v = f32x4.add(y, f32x4.mul(theta, f32x4.sub(u, v128.and(y, isPenalized))));
    v128.store(implied + at, u);
    v128.store(weights + at, w);
    v128.store(velocity + at, m);
    if (width == 1) {
      v128.store(start + (at << 1), v128.shuffle<f32>(v, s, 0, 4, 1, 5));
      v128.store(start + (at << 1), v128.shuffle<f32>(v, s, 2, 6, 3, 7), 16);
    } else {
      v128.store(start + at, v);
      v128.store32_lane(steps + (<usize>column << 2), s, 0);
    }
    squares = addSquares(squares, v128.and(w, isPenalized));
    residuals = addSquares(residuals, v128.and(f32x4.sub(w, u), isPenalized));
  }
  store<f64>(sums, load<f64>(sums) + hsum64(squares));
  store<f64>(sums, load<f64>(sums, 8) + hsum64(residuals), 8);
}
