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
@binding
export function rows_add_revised(
  alpha: f32, clock: i32, stateBytes: i32, count: i32, rowBytes: i32,
  rows: usize, deltas: usize, base: usize, states: usize,
): i32 {
  const alphas = f32x4.splat(alpha), one = f32x4.splat(1);
  for (let i = 0; i < count; i++) {
    const number = load<i32>(rows + (<usize>i << 2));
    const row = base + <usize>number * <usize>rowBytes;
    const state = states + <usize>number * <usize>stateBytes;
    const sums = state + 16, old = sums + rowBytes, z = old + rowBytes, zMax = z + rowBytes;
    if (clock + 1 > load<i32>(state)) {
      store<i32>(state, clock + 1);
      for (let at: usize = 0; at < <usize>rowBytes; at += 16) v128.store(old + at, v128.load(sums + at));
    }
    for (let at: usize = 0; at < <usize>rowBytes; at += 16) {
      const d = v128.load(deltas + at), sum = v128.load(sums + at), b = f32x4.sub(sum, v128.load(old + at));
      const revised = f32x4.add(f32x4.add(v128.load(z + at), f32x4.mul(d, d)), f32x4.mul(f32x4.add(d, d), b));
      const before = v128.load(zMax + at), after = f32x4.pmax(before, revised);
      const oldRate = f32x4.div(alphas, f32x4.sqrt(f32x4.add(one, before))), rate = f32x4.div(alphas, f32x4.sqrt(f32x4.add(one, after)));
      const stepped = f32x4.sub(f32x4.add(v128.load(row + at), f32x4.mul(rate, d)), f32x4.mul(f32x4.sub(oldRate, rate), b));
      const value = v128.bitselect(v128.load(row + at), stepped, f32x4.eq(d, f32x4.splat(0)));
      if (v128.any_true(v128.or(f32x4.sub(value, value), f32x4.sub(revised, revised)))) return number;
      v128.store(row + at, value);
      v128.store(sums + at, f32x4.add(sum, d));
      v128.store(z + at, revised);
      v128.store(zMax + at, after);
    }
    deltas += rowBytes;
  }
  return -1;
}
