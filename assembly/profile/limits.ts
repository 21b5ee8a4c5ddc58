// Microbenchmarks of the machine's peak rates, timed by src/tools/profiler/limits.ts. They are a separate module, so that no
// run loads them.
import { madd } from '../simd';

/** Reads n bytes in order, a multiple of 128, into eight independent accumulators. */
export function limit_read(n: i32, x: usize): i32 {
  let a = v128.load(x), b = a, c = a, d = a, e = a, f = a, g = a, h = a;
  for (const end = x + <usize>n; x < end; x += 128) {
    a = v128.xor(a, v128.load(x));
    b = v128.xor(b, v128.load(x, 16));
    c = v128.xor(c, v128.load(x, 32));
    d = v128.xor(d, v128.load(x, 48));
    e = v128.xor(e, v128.load(x, 64));
    f = v128.xor(f, v128.load(x, 80));
    g = v128.xor(g, v128.load(x, 96));
    h = v128.xor(h, v128.load(x, 112));
  }
  const all = v128.xor(v128.xor(v128.xor(a, b), v128.xor(c, d)), v128.xor(v128.xor(e, f), v128.xor(g, h)));
  return i32x4.extract_lane(all, 0);
}

/** Copies n bytes, a multiple of 64, with the loads and stores that kernels use. */
export function limit_copy(n: i32, from: usize, to: usize): void {
  for (const end = from + <usize>n; from < end; from += 64, to += 64) {
    const a = v128.load(from), b = v128.load(from, 16), c = v128.load(from, 32), d = v128.load(from, 48);
    v128.store(to, a);
    v128.store(to, b, 16);
    v128.store(to, c, 32);
    v128.store(to, d, 48);
  }
}

/**
 * Repeats 12 independent f32x4 multiply-adds (96 operations) n times. 12 are enough to hide their latency, and fit into
 * the registers together with `factor` and `term`. These two are arguments because V8 in Node 24 rebuilds a vector
 * constant at each use, which takes longer than the arithmetic.
 */
export function limit_multiply_add(n: i32, factor: f32, term: f32): f32 {
  const x = f32x4.splat(factor), y = f32x4.splat(term);
  let a = y, b = y, c = y, d = y, e = y, f = y, g = y, h = y, i = y, j = y, k = y, l = y;
  for (; n > 0; n--) {
    a = madd(a, x, y);
    b = madd(b, x, y);
    c = madd(c, x, y);
    d = madd(d, x, y);
    e = madd(e, x, y);
    f = madd(f, x, y);
    g = madd(g, x, y);
    h = madd(h, x, y);
    i = madd(i, x, y);
    j = madd(j, x, y);
    k = madd(k, x, y);
    l = madd(l, x, y);
  }
  const first = f32x4.add(f32x4.add(f32x4.add(a, b), f32x4.add(c, d)), f32x4.add(e, f));
  const second = f32x4.add(f32x4.add(f32x4.add(g, h), f32x4.add(i, j)), f32x4.add(k, l));
  return f32x4.extract_lane(f32x4.add(first, second), 0);
}

/**
 * The same with 24 vectors (192 operations), which V8 can merge into 12 of 256 bits, because they are stored side by
 * side: 384 bytes at `to`.
 */
export function limit_multiply_add_wide(n: i32, factor: f32, term: f32, to: usize): void {
  const x = f32x4.splat(factor), y = f32x4.splat(term);
  let a0 = y, a1 = y, a2 = y, a3 = y;
  let b0 = y, b1 = y, b2 = y, b3 = y;
  let c0 = y, c1 = y, c2 = y, c3 = y;
  let d0 = y, d1 = y, d2 = y, d3 = y;
  let e0 = y, e1 = y, e2 = y, e3 = y;
  let f0 = y, f1 = y, f2 = y, f3 = y;
  do {
    a0 = madd(a0, x, y), a1 = madd(a1, x, y), a2 = madd(a2, x, y), a3 = madd(a3, x, y);
    b0 = madd(b0, x, y), b1 = madd(b1, x, y), b2 = madd(b2, x, y), b3 = madd(b3, x, y);
    c0 = madd(c0, x, y), c1 = madd(c1, x, y), c2 = madd(c2, x, y), c3 = madd(c3, x, y);
    d0 = madd(d0, x, y), d1 = madd(d1, x, y), d2 = madd(d2, x, y), d3 = madd(d3, x, y);
    e0 = madd(e0, x, y), e1 = madd(e1, x, y), e2 = madd(e2, x, y), e3 = madd(e3, x, y);
    f0 = madd(f0, x, y), f1 = madd(f1, x, y), f2 = madd(f2, x, y), f3 = madd(f3, x, y);
  } while (--n > 0);
  v128.store(to, a0, 0), v128.store(to, a1, 16), v128.store(to, a2, 32), v128.store(to, a3, 48);
  v128.store(to, b0, 64), v128.store(to, b1, 80), v128.store(to, b2, 96), v128.store(to, b3, 112);
  v128.store(to, c0, 128), v128.store(to, c1, 144), v128.store(to, c2, 160), v128.store(to, c3, 176);
  v128.store(to, d0, 192), v128.store(to, d1, 208), v128.store(to, d2, 224), v128.store(to, d3, 240);
  v128.store(to, e0, 256), v128.store(to, e1, 272), v128.store(to, e2, 288), v128.store(to, e3, 304);
  v128.store(to, f0, 320), v128.store(to, f1, 336), v128.store(to, f2, 352), v128.store(to, f3, 368);
}

/** A chain of n dependent additions, to measure latency. n is a multiple of 8. */
export function limit_add_in_turn(n: i32, term: f32): f32 {
  const x = f32x4.splat(term);
  let sum = x;
  for (; n > 0; n -= 8) {
    sum = f32x4.add(f32x4.add(f32x4.add(f32x4.add(sum, x), x), x), x);
    sum = f32x4.add(f32x4.add(f32x4.add(f32x4.add(sum, x), x), x), x);
  }
  return f32x4.extract_lane(sum, 0);
}

/**
 * Links n cache lines, a power of 2, into one cycle: writes the number of the next line into each of the lines
 * [first, last). The order is a linear congruential sequence of full period, which no processor predicts.
 */
export function limit_link(first: i32, last: i32, n: i32, x: usize): void {
  for (let line = first; line < last; line++) {
    store<i32>(x + (<usize>line << 6), (line * 1664525 + 1013904223) & (n - 1));
  }
}

/** Follows the cycle of limit_link. Every load needs the result of the previous one. */
export function limit_chained(steps: i32, line: i32, x: usize): i32 {
  for (; steps > 0; steps--) line = load<i32>(x + (<usize>line << 6));
  return line;
}

/** Loads from random lines of n cache lines. The addresses do not depend on loaded values. */
export function limit_random(steps: i32, n: i32, x: usize): i32 {
  let sum = 0;
  for (let state: u32 = 1; steps > 0; steps--) {
    state = state * 1664525 + 1013904223;
    sum += load<i32>(x + (<usize>((state >> 4) & (n - 1)) << 6));
  }
  return sum;
}
