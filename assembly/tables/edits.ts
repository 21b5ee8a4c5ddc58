// Private copies of the rows that a push changes in place, and the reducer that merges the differences of many such pushes.
import { hsum } from '../simd';
import { item, probe, setItem } from './lists';
import { AGREEMENT_GAIN, maskLastGroup, MOMENTUM, NORM_DECAY } from './replicas';

/**
 * Writes the position of each of `rows` in `distinct` to `out`, which may be `rows`. `distinct` has `known` rows, and gets
 * those that it lacks. Returns its new length. `buckets`: see `rows_distinct`.
 */
export function edits_index(count: i32, known: i32, bits: i32, rows: usize, buckets: usize, distinct: usize, out: usize): i32 {
  for (let i = 0; i < count; i++) {
    const row = item(rows, i), bucket = probe(bits, row, buckets, distinct);
    if (item(buckets, bucket) == 0) {
      setItem(distinct, known++, row);
      setItem(buckets, bucket, known);
    }
    setItem(out, i, item(buckets, bucket) - 1);
  }
  return known;
}

/** Replaces each i32 of `list` with the i32 of `values` at that index. */
export function i32_look_up(count: i32, values: usize, list: usize): void {
  for (let i = 0; i < count; i++) setItem(list, i, item(values, item(list, i)));
}

/** out[i] ← the row at the address copies[i] − row rows[i] of `source`, or its row i if `rows` is 0. */
export function edits_subtract(count: i32, rowBytes: i32, rows: usize, copies: usize, source: usize, out: usize): void {
  for (let i = 0; i < count; i++, out += rowBytes) {
    const copy = <usize>item(copies, i), before = source + <usize>(rows ? item(rows, i) : i) * <usize>rowBytes;
    for (let at: usize = 0; at < <usize>rowBytes; at += 16) v128.store(out + at, f32x4.sub(v128.load(copy + at), v128.load(before + at)));
  }
}

/**
 * A reducer with the rule of `replica_merge`, which holds after each of a clock's deltas d. Every row has a history and is a pool
 * of its own, so the result does not depend on who owns them.
 * The state of a row: { clock + 1, factor, Σ‖d‖², ‖Σd‖² of earlier clocks }, then Σd, then its previous step.
 * Returns −1, or a row that is not finite.
 */
@binding
export function rows_add_adaptive(
  clock: i32, values: i32, accumulators: i32, count: i32, rowBytes: i32, rows: usize, deltas: usize, base: usize, states: usize,
): i32 {
  const last = <usize>((values - 1) & ~3) << 2, mask = maskLastGroup(values), zero = f32x4.splat(0);
  for (let i = 0; i < count; i++, deltas += rowBytes) {
    const row = base + <usize>item(rows, i) * <usize>rowBytes, state = states + <usize>item(rows, i) * <usize>(16 + 2 * rowBytes);
    const sum = state + 16, previous = sum + rowBytes;
    if (load<i32>(state) != clock + 1) {
      const scale = f32x4.splat(load<f32>(state, 4)), momentum = f32x4.splat(MOMENTUM * (1 - load<f32>(state, 4)));
      let norm = zero;
      for (let at: usize = 0; at <= last; at += 16) {
        norm = f32x4.add(norm, f32x4.mul(v128.load(sum + at), v128.load(sum + at)));
        v128.store(previous + at, f32x4.add(f32x4.mul(scale, v128.load(sum + at)), f32x4.mul(momentum, v128.load(previous + at))));
        v128.store(sum + at, zero);
      }
      store<i32>(state, clock + 1);
      store<f32>(state, 1, 4);
      store<f32>(state, NORM_DECAY * load<f32>(state, 8), 8);
      store<f32>(state, NORM_DECAY * (load<f32>(state, 12) + hsum(norm)), 12);
    }
    let apart = zero, together = zero, bad = zero;
    for (let at: usize = 0; at <= last; at += 16) {
      const delta = at == last ? v128.and(v128.load(deltas + at), mask) : v128.load(deltas + at), total = f32x4.add(v128.load(sum + at), delta);
      apart = f32x4.add(apart, f32x4.mul(delta, delta));
      together = f32x4.add(together, f32x4.mul(total, total));
    }
    const squares = load<f32>(state, 8) + hsum(apart), norm = load<f32>(state, 12) + hsum(together);
    const factor = AGREEMENT_GAIN * squares < norm ? (AGREEMENT_GAIN * squares) / norm : <f32>1;
    const now = f32x4.splat(factor), change = f32x4.splat(factor - load<f32>(state, 4));
    store<f32>(state, factor, 4);
    store<f32>(state, squares, 8);
    for (let at: usize = 0; at <= last; at += 16) {
      const delta = at == last ? v128.and(v128.load(deltas + at), mask) : v128.load(deltas + at), before = v128.load(sum + at);
      const revised = f32x4.sub(before, f32x4.mul(f32x4.splat(MOMENTUM), v128.load(previous + at)));
      const next = f32x4.add(v128.load(row + at), f32x4.add(f32x4.mul(now, delta), f32x4.mul(change, revised)));
      v128.store(sum + at, f32x4.add(before, delta));
      v128.store(row + at, next);
      bad = v128.or(bad, f32x4.sub(next, next));
    }
    for (let k = 0, at = <usize>values << 2; k < accumulators; k++, at += 4) {
      const total = load<f32>(row + at) + load<f32>(deltas + at);
      store<f32>(row + at, total);
      bad = v128.or(bad, f32x4.splat(total - total));
    }
    if (v128.any_true(bad)) return item(rows, i);
  }
  return -1;
}
