// Scattered rows of a large table. A row has rowBytes bytes, a multiple of 16.
import { hashToUniform } from '../random';
import { item, setItem } from './lists';

/**
 * Loads short rows into the CPU cache. WebAssembly has no prefetch instruction, and a loop that also computes waits for
 * one cache miss after the other; this one overlaps dozens. The result only keeps the loads from being optimized away.
 */
export function rows_preload(count: i32, rowBytes: i32, rows: usize, base: usize): i32 {
  const middle = <usize>(rowBytes >> 1), last = <usize>rowBytes - 4;
  let sum = 0;
  for (let i = 0; i < count; i++) {
    const row = base + <usize>item(rows, i) * <usize>rowBytes;
    sum += load<i32>(row) + load<i32>(row + middle) + load<i32>(row + last);
  }
  return sum;
}

/** Copies base row rows[i] to row picks[i] of `out`. */
export function rows_copy(count: i32, rowBytes: i32, rows: usize, picks: usize, base: usize, out: usize): void {
  for (let i = 0; i < count; i++) {
    const from = base + <usize>item(rows, i) * <usize>rowBytes, to = out + <usize>item(picks, i) * <usize>rowBytes;
    for (let at: usize = 0; at < <usize>rowBytes; at += 16) v128.store(to + at, v128.load(from + at));
  }
}

/**
 * Copies the rows picks[i] of `values`, which are `stride` bytes apart, to consecutive padded rows at `out`. Rows of zeros
 * are left out, and removed from `rows`. Returns the number that remain. Reads up to 12 bytes past a row.
 */
export function rows_compact(count: i32, columns: i32, stride: i32, rows: usize, picks: usize, values: usize, out: usize): i32 {
  const tail = <usize>((columns - 1) & ~3) << 2;
  const mask = i32x4.le_s(i32x4(0, 1, 2, 3), i32x4.splat((columns - 1) & 3));
  let n = 0;
  for (let i = 0; i < count; i++) {
    const from = values + <usize>item(picks, i) * <usize>stride;
    let bits = v128.and(v128.load(from + tail), mask);
    v128.store(out + tail, bits);
    for (let at: usize = 0; at < tail; at += 16) {
      const v = v128.load(from + at);
      v128.store(out + at, v);
      bits = v128.or(bits, v);
    }
    if (!v128.any_true(bits)) continue;
    setItem(rows, n++, item(rows, i));
    out += tail + 16;
  }
  return n;
}

/** Fills rows [first, last) with values that are uniform within ±widths[column], and depend only on seed, row and column. */
export function rows_randomize(first: i32, last: i32, rowBytes: i32, seed: u32, widths: usize, base: usize): void {
  const steps = i32x4.splat(<i32>0x9e3779b9 << 2), lanes = i32x4.mul(i32x4(0, 1, 2, 3), i32x4.splat(0x9e3779b9));
  const a = i32x4.splat(0x21f0aaad), b = i32x4.splat(0x735a2d97), unit = f32x4.splat(1.0 / 2147483648.0), zero = f32x4.splat(0);
  for (let number = first; number < last; number++) {
    const row = base + <usize>number * <usize>rowBytes;
    const key = <i32>(hashToUniform(((<u64>seed << 32) + number + 1) * 0x9e3779b97f4a7c15) * 2147483648.0);
    let counter = i32x4.add(i32x4.splat(key), lanes);
    for (let at: usize = 0; at < <usize>rowBytes; at += 16, counter = i32x4.add(counter, steps)) {
      let z = i32x4.mul(v128.xor(counter, i32x4.shr_u(counter, 16)), a);
      z = i32x4.mul(v128.xor(z, i32x4.shr_u(z, 15)), b);
      // Adding 0 turns −0 into 0.
      v128.store(row + at, f32x4.add(f32x4.mul(f32x4.mul(f32x4.convert_i32x4_s(z), unit), v128.load(widths + at)), zero));
    }
  }
}
