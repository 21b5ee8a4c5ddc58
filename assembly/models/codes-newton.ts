// Final codes of rows: the minimum of the objective in codes.ts, to the precision of f32, even if vectors are nearly
// parallel.
//
// Sweeps of coordinate descent find which codes are nonzero, and their signs. When a sweep changes neither, the
// objective is a quadratic function of the nonzero codes S. A Newton step leads to its minimum. If a code would
// change its sign, the step ends where this code becomes 0, and the next step continues without the code:
//
//   (G_SS + l2 + ridge) s = −(g_S + l2 w_S + l1 sign w_S)         g = G w − a
//
// The ridge keeps the system solvable if vectors depend on each other. No step raises the objective.
import { axpy, bestCode, computeGradient, computeObjective, rowWeight } from './codes';

/** The ridge, as a fraction of the diagonal. It exceeds the rounding errors of G. */
const RIDGE: f64 = 1e-5;

/**
 * Writes the Cholesky factor of the system of `m` codes to L (rows of `row` bytes), and L⁻¹ times the right-hand side
 * to s.
 */
function factorCholesky(
  m: usize, row: usize, bytes: usize, G: usize, l1: f64, l2: f64, w: usize, g: usize, chosen: usize, L: usize, s: usize,
): void {
  for (let i: usize = 0, newRow = L; i < m << 3; i += 8, newRow += row) {
    const t = <usize>load<u32>(chosen + (i >>> 1)), from = G + (t >>> 2) * bytes, code = <f64>load<f32>(w + t);
    const curvature = <f64>load<f32>(from + t) + l2;
    let right = -<f64>load<f32>(g + t) - l2 * code - (code > 0 ? l1 : -l1), rest = curvature * (1 + RIDGE);
    for (let j: usize = 0, other = L; j < i; j += 8, other += row) {
      let value = <f64>load<f32>(from + <usize>load<u32>(chosen + (j >>> 1)));
      for (let c: usize = 0; c < j; c += 8) value -= load<f64>(newRow + c) * load<f64>(other + c);
      value /= load<f64>(other + j);
      store<f64>(newRow + j, value);
      right -= value * load<f64>(s + j);
      rest -= value * value;
    }
    const pivot = sqrt(max(rest, 0.1 * RIDGE * curvature));
    store<f64>(newRow + i, pivot);
    store<f64>(s + i, right / pivot);
  }
}

/** s ← L⁻ᵀ s, the Newton step. Returns the fraction of the step at which the first code reaches 0, at most 1. */
function solveStep(m: usize, row: usize, w: usize, chosen: usize, L: usize, s: usize): f64 {
  let share: f64 = 1;
  for (let i = m << 3; i > 0; i -= 8) {
    const at = i - 8;
    let step = load<f64>(s + at);
    for (let j = i; j < m << 3; j += 8) step -= load<f64>(L + (j >>> 3) * row + at) * load<f64>(s + j);
    step /= load<f64>(L + (at >>> 3) * row + at);
    store<f64>(s + at, step);
    const code = <f64>load<f32>(w + <usize>load<u32>(chosen + (at >>> 1)));
    if (code * (code + step) < 0) share = min(share, -code / step);
  }
  return share;
}

/** w ← w + share s. A code that becomes 0 is removed from `chosen`. Returns the number of codes left. */
function applyStep(m: usize, share: f64, w: usize, chosen: usize, s: usize): usize {
  let activeCount: usize = 0;
  for (let c: usize = 0; c < m; c++) {
    const t = load<u32>(chosen + (c << 2)), at = w + <usize>t, code = <f64>load<f32>(at);
    const to = code + share * load<f64>(s + (c << 3));
    // Rounding errors must not leave a tiny code instead of 0.
    const isNonzero = code * to > 1e-9 * code * code;
    store<f32>(at, isNonzero ? <f32>to : 0);
    if (!isNonzero) continue;
    store<u32>(chosen + (activeCount << 2), t);
    activeCount++;
  }
  return activeCount;
}

@binding
function settleWorkBytes(width: i32, most: i32): usize {
  return <usize>((8 * most + 12) * most + 4 * width);
}

/**
 * W ← the minimum, by at most `sweeps` sweeps. Stops early when a sweep changes the codes by at most `tolerance` times
 * their size, both measured as Σ G_tt w_t². Newton steps are used only if at most `most` codes are nonzero. Returns the
 * sum of the objectives. work: `settleWorkBytes`.
 */
export function codes_settle(
  count: i32, k: i32, width: i32, G: usize, nonnegative: i32, l1: f32, l2: f32, sweeps: i32, tolerance: f32,
  weights: usize, most: i32, A: usize, W: usize, work: usize,
): f64 {
  const bytes = <usize>width << 2, row = <usize>most << 3;
  const s = work + row * <usize>most, chosen = s + row, g = chosen + (row >>> 1);
  let total: f64 = 0;
  for (let i: usize = 0; i < <usize>count; i++, W += bytes, A += bytes) {
    computeGradient(k, bytes, G, A, W, g);
    for (let sweep = 0; sweep < sweeps; sweep++) {
      let moved: f32 = 0, squaredNorm: f32 = 0, m: usize = 0, hasSameSigns = true, from = G;
      for (let t: usize = 0; t < <usize>k << 2; t += 4, from += bytes) {
        const diagonal = load<f32>(from + t), curvature = diagonal + l2, w = load<f32>(W + t);
        // If vector t of V is all zeros, its code has no effect and is left unchanged.
        if (!(curvature > 0)) continue;
        const to = bestCode(diagonal * w - load<f32>(g + t), curvature, nonnegative, l1);
        if (to != 0) {
          if (m < <usize>most) store<u32>(chosen + (m << 2), <u32>t);
          m++;
          squaredNorm += curvature * to * to;
        }
        const step = to - w;
        if (step == 0) continue;
        if (!(w * to > 0)) hasSameSigns = false;
        store<f32>(W + t, to);
        axpy(bytes, step, from, g);
        moved += curvature * step * step;
      }
      if (moved <= tolerance * squaredNorm) break;
      if (!hasSameSigns || m > <usize>most) continue;
      for (let share: f64 = 0; share < 1 && m > 0; ) {
        factorCholesky(m, row, bytes, G, l1, l2, W, g, chosen, work, s);
        share = solveStep(m, row, W, chosen, work, s);
        m = applyStep(m, share, W, chosen, s);
        computeGradient(k, bytes, G, A, W, g);
      }
    }
    total += rowWeight(weights, i) * computeObjective(k, l1, l2, A, W, g);
  }
  return total;
}
