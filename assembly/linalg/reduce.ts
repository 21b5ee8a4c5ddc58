// Reducers: update rules that the owner of rows can use in place of A ← A + Δ. For i < count, delta row i is applied
// to base row rows[i]. A row has rowBytes bytes, a multiple of 16. A reducer returns −1, or the index of the first row
// that would become non-finite; earlier rows are already updated. A custom reducer takes the same arguments as
// rows_add_nonnegative.

// @ts-ignore: decorator
@inline
function hasNonFinite(v: v128): bool {
  const zero = f32x4.sub(v, v); // 0 for a finite lane, NaN for the others
  return v128.any_true(f32x4.ne(zero, zero));
}

/** a ← max(0, a + δ): the projection onto nonnegative vectors. */
export function rows_add_nonnegative(
  count: i32, rowBytes: i32, rows: usize, deltas: usize, base: usize,
): i32 {
  const zero = f32x4.splat(0);
  for (let i = 0; i < count; i++) {
    const number = load<i32>(rows + (<usize>i << 2));
    const row = base + <usize>number * <usize>rowBytes;
    for (let at: usize = 0; at < <usize>rowBytes; at += 16) {
      const sum = f32x4.add(v128.load(row + at), v128.load(deltas + at));
      if (hasNonFinite(sum)) return number;
      v128.store(row + at, f32x4.max(sum, zero));
    }
    deltas += rowBytes;
  }
  return -1;
}

/** a ← sign(a + δ)·max(0, |a + δ| − t): the proximal step of t·‖a‖₁. */
export function rows_add_shrunk(
  threshold: f32, count: i32, rowBytes: i32, rows: usize, deltas: usize, base: usize,
): i32 {
  const t = f32x4.splat(threshold), zero = f32x4.splat(0), sign = i32x4.splat(0x80000000);
  for (let i = 0; i < count; i++) {
    const number = load<i32>(rows + (<usize>i << 2));
    const row = base + <usize>number * <usize>rowBytes;
    for (let at: usize = 0; at < <usize>rowBytes; at += 16) {
      const sum = f32x4.add(v128.load(row + at), v128.load(deltas + at));
      if (hasNonFinite(sum)) return number;
      const size = f32x4.max(f32x4.sub(f32x4.abs(sum), t), zero);
      v128.store(row + at, v128.or(size, v128.and(sum, sign)));
    }
    deltas += rowBytes;
  }
  return -1;
}

/**
 * AdaptiveRevision (McMahan & Streeter, NIPS 2014, algorithm 3), written with d = −g:
 *
 *   b ← D − D₀        what was added to the row since the read that d is based on
 *   z ← z + d² + 2·d·b,   ẑ ← max(ẑ, z)
 *   a ← a + η·d − (η₀ − η)·b    with η = α/√(1 + ẑ), η₀ the same before this delta;   D ← D + d
 *
 * Each row has stateBytes of state, at first 0: 16 bytes with 1 + the clock of D₀, then D, D₀, z and ẑ of rowBytes
 * each. D₀ is D before the row's first delta of the newest clock. This is exact if all deltas of a clock are based on
 * reads of the clock before; otherwise it assumes the least possible delay.
 */
export function rows_add_revised(
  alpha: f32, clock: i32, stateBytes: i32, count: i32, rowBytes: i32,
  rows: usize, deltas: usize, base: usize, states: usize,
): i32 {
  for (let i = 0; i < count; i++) {
    const number = load<i32>(rows + (<usize>i << 2));
    const row = base + <usize>number * <usize>rowBytes;
    const state = states + <usize>number * <usize>stateBytes;
    const sums = state + 16, old = sums + rowBytes, z = old + rowBytes, zMax = z + rowBytes;
    if (clock + 1 > load<i32>(state)) {
      store<i32>(state, clock + 1);
      memory.copy(old, sums, rowBytes);
    }
    for (let at: usize = 0; at < <usize>rowBytes; at += 4) {
      const d = load<f32>(deltas + at);
      if (d == 0) continue;
      const sum = load<f32>(sums + at);
      const b = sum - load<f32>(old + at);
      const before = load<f32>(zMax + at);
      const revised = load<f32>(z + at) + d * d + 2 * d * b;
      const after = max(before, revised);
      const oldRate = alpha / sqrt<f32>(1 + before), rate = alpha / sqrt<f32>(1 + after);
      const value = load<f32>(row + at) + rate * d - (oldRate - rate) * b;
      if (!isFinite(value) || !isFinite(revised)) return number;
      store<f32>(row + at, value);
      store<f32>(sums + at, sum + d);
      store<f32>(z + at, revised);
      store<f32>(zMax + at, after);
    }
    deltas += rowBytes;
  }
  return -1;
}
