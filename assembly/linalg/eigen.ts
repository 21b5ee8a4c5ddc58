// Eigenvalues and eigenvectors of a symmetric matrix. Householder reflections make the matrix tridiagonal, then QL
// steps with implicit shifts make it diagonal (Golub and Van Loan, Matrix Computations, 8.3).
import { hsum64 } from '../simd';

/** Σ x y over elements [from, n). */
// @ts-ignore: decorator
@inline
export function dot(from: i32, n: i32, x: usize, y: usize): f64 {
  let two = f64x2.splat(0), at = <usize>from << 3;
  const end = <usize>n << 3;
  for (; at + 16 <= end; at += 16) two = f64x2.add(two, f64x2.mul(v128.load(x + at), v128.load(y + at)));
  const sum = f64x2.extract_lane(two, 0) + f64x2.extract_lane(two, 1);
  return at < end ? sum + load<f64>(x + at) * load<f64>(y + at) : sum;
}

/** y ← y + a x for elements [from, n). */
// @ts-ignore: decorator
@inline
export function axpy(from: i32, n: i32, a: f64, x: usize, y: usize): void {
  const by = f64x2.splat(a), end = <usize>n << 3;
  let at = <usize>from << 3;
  for (; at + 16 <= end; at += 16) v128.store(y + at, f64x2.add(v128.load(y + at), f64x2.mul(by, v128.load(x + at))));
  if (at < end) store<f64>(y + at, load<f64>(y + at) + a * load<f64>(x + at));
}

/** a ← c a − s b, b ← s a + c b, for vectors of n elements. */
export function rotate(n: i32, c: f64, s: f64, a: usize, b: usize): void {
  const cc = f64x2.splat(c), ss = f64x2.splat(s);
  let at: usize = 0;
  for (; at + 16 <= <usize>n << 3; at += 16) {
    const x = v128.load(a + at), y = v128.load(b + at);
    v128.store(a + at, f64x2.sub(f64x2.mul(cc, x), f64x2.mul(ss, y)));
    v128.store(b + at, f64x2.add(f64x2.mul(ss, x), f64x2.mul(cc, y)));
  }
  if (at < <usize>n << 3) {
    const x = load<f64>(a + at), y = load<f64>(b + at);
    store<f64>(a + at, c * x - s * y);
    store<f64>(b + at, s * x + c * y);
  }
}

/**
 * Replaces elements [first, n) of u by the vector of the reflection I − u uᵀ that maps them to (x, 0, …, 0). Returns x.
 */
function createReflection(first: i32, n: i32, u: usize): f64 {
  const head = u + (<usize>first << 3), length = sqrt(dot(first, n, u, u)), x = load<f64>(head);
  const to = x > 0 ? -length : length;
  if (!(length > 0)) return to;
  // Scales u so that ‖u‖² = 2.
  const by = 1 / sqrt(length * (length + abs(x)));
  store<f64>(head, x - to);
  for (let at = head; at < u + (<usize>n << 3); at += 8) store<f64>(at, by * load<f64>(at));
  return to;
}

/**
 * Subtracts u wᵀ + w uᵀ from row i of the upper triangle. Then adds to p what this row, and the column that mirrors it,
 * contribute to A v. It has two callers and so is not inlined, which matters: V8 optimizes a function only between calls.
 */
function updateRow(i: i32, n: i32, row: usize, u: usize, w: usize, v: usize, p: usize): void {
  const head = <usize>i << 3, end = <usize>n << 3;
  const ui = load<f64>(u + head), wi = load<f64>(w + head), vi = load<f64>(v + head);
  const us = f64x2.splat(ui), ws = f64x2.splat(wi), vs = f64x2.splat(vi);
  const diagonal = load<f64>(row + head) - 2 * ui * wi;
  store<f64>(row + head, diagonal);
  let sums = f64x2.splat(0), sum = diagonal * vi, at = head + 8;
  if ((end - at) & 8) {
    const a = load<f64>(row + at) - (ui * load<f64>(w + at) + wi * load<f64>(u + at));
    store<f64>(row + at, a);
    store<f64>(p + at, load<f64>(p + at) + a * vi);
    sum += a * load<f64>(v + at);
    at += 8;
  }
  for (; at < end; at += 16) {
    const a = f64x2.sub(v128.load(row + at), f64x2.add(f64x2.mul(us, v128.load(w + at)), f64x2.mul(ws, v128.load(u + at))));
    sums = f64x2.add(sums, f64x2.mul(a, v128.load(v + at)));
    const product = f64x2.add(v128.load(p + at), f64x2.mul(a, vs));
    v128.store(row + at, a);
    v128.store(p + at, product);
  }
  store<f64>(p + head, load<f64>(p + head) + sum + hsum64(sums));
}

/**
 * Makes A tridiagonal by reflections I − u uᵀ. It reads only the upper triangle, once for each reflection. Row k of A gets
 * the vector u of reflection k, from column k + 1 on. work: 2 n f64.
 */
export function tridiagonalize(n: i32, A: usize, diagonal: usize, offDiagonal: usize, work: usize): void {
  const bytes = <usize>n << 3;
  // The update of a reflection, u wᵀ + w uᵀ, is applied while the next one is multiplied. The first has none.
  let u = work, w = work, p = work + bytes;
  memory.fill(w, 0, bytes);
  for (let k = 0; k < n; k++) {
    const v = A + <usize>k * bytes, cell = <usize>k << 3, first = k + 1;
    updateRow(k, n, v, u, w, u, p);
    store<f64>(diagonal + cell, load<f64>(v + cell));
    if (first == n) break;
    store<f64>(offDiagonal + cell, createReflection(first, n, v));
    memory.fill(p, 0, bytes);
    for (let i = first; i < n; i++) updateRow(i, n, A + <usize>i * bytes, u, w, v, p);
    axpy(first, n, -0.5 * dot(first, n, p, v), v, p);
    const unused = w;
    u = v;
    w = p;
    p = unused;
  }
}

/** A ← the product of the reflections. The QL steps then rotate its rows. */
function accumulate(n: i32, A: usize): void {
  const bytes = <usize>n << 3;
  for (let k = n - 1; k >= 0; k--) {
    const u = A + <usize>k * bytes, cell = <usize>k << 3;
    for (let i = k + 1; i < n; i++) {
      const row = A + <usize>i * bytes;
      axpy(k + 1, n, -dot(k + 1, n, row, u), u, row);
      store<f64>(row + cell, 0);
    }
    memory.fill(u, 0, bytes);
    store<f64>(u + cell, 1);
  }
}

/** Bytes of a recorded rotation of rows i and i + 1: { cosine f64, sine f64, i i32 }. */
export const ROTATION: usize = 24;

/**
 * One QL step on rows [first, last] and their eigenvalues. It rotates the rows of A; if A is 0, it records the rotations
 * at `log` instead. Returns the end of the log.
 */
export function step(n: i32, first: i32, last: i32, A: usize, diagonal: usize, offDiagonal: usize, log: usize): usize {
  const start = diagonal + (<usize>first << 3), e = load<f64>(offDiagonal + (<usize>first << 3));
  const half = (load<f64>(start, 8) - load<f64>(start)) / (2 * e), root = sqrt(half * half + 1);
  let g = load<f64>(diagonal + (<usize>last << 3)) - load<f64>(start) + e / (half < 0 ? half - root : half + root);
  let s: f64 = 1, c: f64 = 1, shift: f64 = 0;
  for (let i = last - 1; i >= first; i--) {
    const at = <usize>i << 3, row = A + at * <usize>n;
    const f = s * load<f64>(offDiagonal + at), b = c * load<f64>(offDiagonal + at), r = sqrt(f * f + g * g);
    if (i + 1 < last) store<f64>(offDiagonal + at, r, 8);
    if (r == 0) {
      store<f64>(diagonal + at, load<f64>(diagonal + at, 8) - shift, 8);
      return log;
    }
    s = f / r;
    c = g / r;
    const next = load<f64>(diagonal + at, 8) - shift;
    const rotated = (load<f64>(diagonal + at) - next) * s + 2 * c * b;
    shift = s * rotated;
    store<f64>(diagonal + at, next + shift, 8);
    g = c * rotated - b;
    if (A) {
      rotate(n, c, s, row, row + (<usize>n << 3));
      continue;
    }
    store<f64>(log, c);
    store<f64>(log, s, 8);
    store<i32>(log, i, 16);
    log += ROTATION;
  }
  store<f64>(start, load<f64>(start) - shift);
  store<f64>(offDiagonal + (<usize>first << 3), g);
  return log;
}

/** The first row from `first` on whose off-diagonal element is negligible. */
export function findBlockEnd(n: i32, first: i32, diagonal: usize, offDiagonal: usize): i32 {
  let last = first;
  for (; last + 1 < n; last++) {
    const at = <usize>last << 3, size = abs(load<f64>(diagonal + at)) + abs(load<f64>(diagonal + at, 8));
    if (abs(load<f64>(offDiagonal + at)) <= 2.3e-16 * size) break;
  }
  return last;
}

/**
 * Replaces the rows of A (n × n, symmetric) by its unit eigenvectors; `values` gets the eigenvalues.
 * work: 24 n bytes.
 */
export function symmetric_eigen(n: i32, A: usize, values: usize, work: usize): void {
  const offDiagonal = work + (<usize>n << 4);
  tridiagonalize(n, A, values, offDiagonal, work);
  accumulate(n, A);
  for (let first = 0; first < n; first++) {
    // 60 steps are enough, unless the matrix contains NaN or infinity.
    for (let steps = 0; steps < 60; steps++) {
      const last = findBlockEnd(n, first, values, offDiagonal);
      if (last == first) break;
      step(n, first, last, A, values, offDiagonal, 0);
    }
  }
}
