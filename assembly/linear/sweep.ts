// Coordinate descent directly on the columns, for supports too large for a Gram matrix. v holds the residuals of all
// partitions, concatenated, and each step updates them immediately. lasso.ts explains units and formulas.
//
//   c_j = t_j (x_j'v + (n s − R) m_j)/n          r = v + s, R = Σ r, constant because columns are centred
//   u_j ← S(h u_j + c_j − λ₂ω_j² u_j, λ₁ω_j)/h    h = 1 + λ₂ω_j²
//   v ← v − t_j Δ x_j    s ← s + t_j Δ m_j
//
// The listed columns are packed, so that a sweep reads memory in order. An entry has 8 bytes: the index in v (i32) and
// the value (f32). Sweeps converge slowly if columns correlate, so the changes of a few sweeps are extrapolated
// (Bertrand & Massias 2021, "Anderson acceleration of coordinate descent").

const PLACES_BYTES: usize = 32;

/** Address of column j's element in a partition's `starts`. */
// @ts-ignore: decorator
@inline
function startAddress(entry: usize, j: usize): usize {
  return load<usize>(entry, 12) + (<usize>load<u32>(load<usize>(entry, 8) + (j << 2)) << 2);
}

/** Returns the number of entries in the listed columns (dense: rows × columns). places: see gram.ts. */
export function sweep_entries(count: i32, list: usize, partitions: i32, places: usize): i32 {
  let sum = 0;
  for (let p: usize = 0; p < <usize>partitions; p++) {
    const entry = places + p * PLACES_BYTES;
    if (load<usize>(entry, 20)) {
      sum += count * load<i32>(entry);
      continue;
    }
    for (let k: usize = 0; k < <usize>count << 2; k += 4) {
      const cell = startAddress(entry, <usize>load<u32>(list + k));
      sum += load<i32>(cell, 4) - load<i32>(cell);
    }
  }
  return sum;
}

/** Packs the listed columns. firsts: each partition's start index in v, i32. starts: count + 1 i32. */
export function sweep_pack(
  count: i32, list: usize, partitions: i32, places: usize, firsts: usize, starts: usize, entries: usize,
): void {
  let to = entries;
  for (let k: usize = 0; k < <usize>count << 2; k += 4) {
    store<i32>(starts + k, <i32>((to - entries) >> 3));
    const j = <usize>load<u32>(list + k);
    for (let p: usize = 0; p < <usize>partitions; p++) {
      const entry = places + p * PLACES_BYTES;
      const first = load<i32>(firsts + (p << 2));
      const x = load<usize>(entry, 20);
      if (x) {
        const column = x + j * (<usize>load<i32>(entry, 4) << 2);
        for (let i = 0; i < load<i32>(entry); i++, to += 8) {
          store<i32>(to, first + i);
          store<f32>(to, load<f32>(column + (<usize>i << 2)), 4);
        }
        continue;
      }
      const cell = startAddress(entry, j);
      const end = load<usize>(entry, 16) + (<usize>load<u32>(cell, 4) << 3);
      for (let at = load<usize>(entry, 16) + (<usize>load<u32>(cell) << 3); at < end; at += 8, to += 8) {
        store<i32>(to, first + load<i32>(at));
        store<f32>(to, load<f32>(at, 4), 4);
      }
    }
  }
  store<i32>(starts + (<usize>count << 2), <i32>((to - entries) >> 3));
}

/** Adds `by` to the row indices of entries that were read from a file. */
export function sweep_move(count: i32, by: i32, entries: usize): void {
  for (const end = entries + (<usize>count << 3); entries < end; entries += 8) {
    store<i32>(entries, load<i32>(entries) + by);
  }
}

/** Σ w x v over packed entries. The pointer w may be 0, for weights of 1. */
// @ts-ignore: decorator
@inline
function dotEntries(from: usize, end: usize, v: usize, w: usize): f64 {
  let a: f64 = 0, b: f64 = 0;
  if (w) {
    for (let at = from; at < end; at += 8) {
      const i = <usize>load<u32>(at) << 3;
      a += <f64>load<f32>(at, 4) * load<f64>(v + i) * load<f64>(w + i);
    }
    return a;
  }
  let at = from;
  for (; at + 16 <= end; at += 16) {
    a += <f64>load<f32>(at, 4) * load<f64>(v + (<usize>load<u32>(at) << 3));
    b += <f64>load<f32>(at, 12) * load<f64>(v + (<usize>load<u32>(at, 8) << 3));
  }
  if (at < end) a += <f64>load<f32>(at, 4) * load<f64>(v + (<usize>load<u32>(at) << 3));
  return a + b;
}

/**
 * One sweep over the listed variables, whose columns are packed. w: row weights, or 0 for weights of 1. shift: address
 * of s (f64), which the sweep updates. Returns the decrease of the objective.
 */
export function lasso_sweep(
  count: i32, list: usize, starts: usize, entries: usize, l1: f64, l2: f64, n: f64, residualSum: f64,
  v: usize, w: usize, means: usize, t: usize, omega: usize, u: usize, shift: usize,
): f64 {
  let improvement: f64 = 0;
  let s = load<f64>(shift);
  for (let k: usize = 0; k < <usize>count << 2; k += 4) {
    const j = <usize>load<u32>(list + k) << 3;
    const o = load<f64>(omega + j), scale = load<f64>(t + j), m = load<f64>(means + j);
    if (!(o > 0)) continue;
    const from = entries + (<usize>load<u32>(starts + k) << 3);
    const end = entries + (<usize>load<u32>(starts + k, 4) << 3);
    const sum = dotEntries(from, end, v, w);
    const ridge = l2 * o * o, h = 1 + ridge, penalty = l1 * o;
    const before = load<f64>(u + j);
    const g = ridge * before - (scale * (sum + (n * s - residualSum) * m)) / n;
    const z = h * before - g;
    const size = max<f64>(0, abs<f64>(z) - penalty) / h;
    const after = z < 0 ? -size : size;
    const change = after - before;
    if (change == 0) continue;
    store<f64>(u + j, after);
    improvement -= change * (g + 0.5 * h * change) + penalty * (abs<f64>(after) - abs<f64>(before));
    const a = -scale * change;
    let at = from;
    for (; at + 16 <= end; at += 16) {
      let to = v + (<usize>load<u32>(at) << 3);
      store<f64>(to, load<f64>(to) + a * <f64>load<f32>(at, 4));
      to = v + (<usize>load<u32>(at, 8) << 3);
      store<f64>(to, load<f64>(to) + a * <f64>load<f32>(at, 12));
    }
    if (at < end) {
      const to = v + (<usize>load<u32>(at) << 3);
      store<f64>(to, load<f64>(to) + a * <f64>load<f32>(at, 4));
    }
    s -= a * m;
  }
  store<f64>(shift, s);
  return improvement;
}

/**
 * Writes the indices of variables with u ≠ 0 or |c| > λ₁ ω to `out`, and returns their count. Checks the listed
 * variables, or all if `list` is 0.
 */
export function lasso_active(
  count: i32, list: usize, l1: f64, c: usize, u: usize, omega: usize, out: usize,
): i32 {
  let length: usize = 0;
  for (let k: usize = 0; k < <usize>count; k++) {
    const number = list ? <usize>load<u32>(list + (k << 2)) : k;
    const j = number << 3;
    const o = load<f64>(omega + j);
    if (load<f64>(u + j) == 0 && !(o > 0 && abs<f64>(load<f64>(c + j)) > l1 * o)) continue;
    store<i32>(out + (length << 2), <i32>number);
    length++;
  }
  return <i32>length;
}

/** Number of differences between successive iterates that the extrapolation combines. */
const PAIRS: usize = 5;

/**
 * z ← M⁻¹ 1, for a PAIRS × PAIRS matrix M given by its lower triangle. A tiny fraction of the trace is added to the
 * diagonal. Returns 0 if M is singular.
 */
function solveOnes(M: usize, trace: f64, z: usize): i32 {
  for (let a: usize = 0; a < PAIRS; a++) {
    for (let b: usize = 0; b <= a; b++) {
      const at = M + ((a * PAIRS + b) << 3);
      let sum = load<f64>(at) + (a == b ? 1e-12 * trace : 0);
      for (let k: usize = 0; k < b; k++) {
        sum -= load<f64>(M + ((a * PAIRS + k) << 3)) * load<f64>(M + ((b * PAIRS + k) << 3));
      }
      if (a == b && !(sum > 0)) return 0;
      store<f64>(at, a == b ? sqrt<f64>(sum) : sum / load<f64>(M + ((b * PAIRS + b) << 3)));
    }
  }
  for (let a: usize = 0; a < PAIRS; a++) {
    let sum: f64 = 1;
    for (let k: usize = 0; k < a; k++) {
      sum -= load<f64>(M + ((a * PAIRS + k) << 3)) * load<f64>(z + (k << 3));
    }
    store<f64>(z + (a << 3), sum / load<f64>(M + ((a * PAIRS + a) << 3)));
  }
  for (let done: usize = 1; done <= PAIRS; done++) {
    const a = PAIRS - done;
    let sum = load<f64>(z + (a << 3));
    for (let k = a + 1; k < PAIRS; k++) {
      sum -= load<f64>(M + ((k * PAIRS + a) << 3)) * load<f64>(z + (k << 3));
    }
    store<f64>(z + (a << 3), sum / load<f64>(M + ((a * PAIRS + a) << 3)));
  }
  return 1;
}

/**
 * Anderson extrapolation of PAIRS + 1 iterates of `count` f64, the newest last: out = Σ_k c_k x_(k+1), where c
 * minimizes |Σ c_k (x_(k+1) − x_k)| subject to Σ c = 1. Values that are 0 in the newest iterate, or would change sign,
 * become 0. work: PAIRS · (PAIRS + 1) f64. Returns 1, or 0 if there is no such combination.
 */
export function points_extrapolate(count: i32, points: usize, out: usize, work: usize): i32 {
  const bytes = <usize>count << 3;
  const z = work + ((PAIRS * PAIRS) << 3);
  let trace: f64 = 0;
  for (let a: usize = 0; a < PAIRS; a++) {
    for (let b: usize = 0; b <= a; b++) {
      const x = points + a * bytes, y = points + b * bytes;
      let sum: f64 = 0;
      for (let j: usize = 0; j < bytes; j += 8) {
        const d = load<f64>(x + bytes + j) - load<f64>(x + j);
        sum += d * (load<f64>(y + bytes + j) - load<f64>(y + j));
      }
      store<f64>(work + ((a * PAIRS + b) << 3), sum);
      if (a == b) trace += sum;
    }
  }
  if (!solveOnes(work, trace, z)) return 0;
  let total: f64 = 0;
  for (let k: usize = 0; k < PAIRS; k++) total += load<f64>(z + (k << 3));
  if (!(total > 0)) return 0;
  const newest = points + PAIRS * bytes;
  for (let j: usize = 0; j < bytes; j += 8) {
    let sum: f64 = 0;
    for (let k: usize = 0; k < PAIRS; k++) {
      sum += (load<f64>(z + (k << 3)) / total) * load<f64>(points + (k + 1) * bytes + j);
    }
    store<f64>(out + j, sum * load<f64>(newest + j) > 0 ? sum : 0);
  }
  return 1;
}
