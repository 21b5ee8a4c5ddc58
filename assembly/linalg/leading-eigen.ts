// All eigenvalues of a symmetric matrix, and the eigenvectors of some. The method is that of eigen.ts, but it reads only
// the upper triangle, once for each reflection, and records the QL rotations. Rotations and reflections are then
// applied, last to first, to k unit vectors: k n² operations instead of n³, and the vectors are orthogonal however
// close their eigenvalues are.
import { axpy, createReflection, dot, findBlockEnd, rotate, ROTATION, step } from './eigen';
import { hsum64 } from '../simd';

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

/** Makes A tridiagonal. Row k of A gets the vector of reflection k, from column k + 1 on. work: 2 n f64. */
function tridiagonalizeUpper(n: i32, A: usize, diagonal: usize, offDiagonal: usize, work: usize): void {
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

/**
 * Writes the eigenvalues of A (n × n; only its upper triangle is read) to `values`, in no particular order. A and `log`
 * get what the eigenvectors need. Returns the number of rotations in the log, which has room for `capacity` of 24 bytes;
 * about n² are usual. Returns −1 if that is not enough. work: 24 n bytes.
 */
export function symmetric_values(n: i32, capacity: i32, A: usize, values: usize, log: usize, work: usize): i32 {
  const offDiagonal = work + (<usize>n << 4);
  tridiagonalizeUpper(n, A, values, offDiagonal, work);
  // Elements far below the rounding error of the largest one are noise, on which the steps would converge slowly.
  const negligible = 1e-20 * sqrt(dot(0, n, values, values) + dot(0, n - 1, offDiagonal, offDiagonal));
  let count = 0;
  for (let first = 0; first < n; first++) {
    let last: i32;
    while ((last = findBlockEnd(n, first, values, offDiagonal)) > first) {
      if (abs(load<f64>(offDiagonal + (<usize>first << 3))) <= negligible) break;
      if (count + last - first > capacity) return -1;
      const end = step(n, first, last, 0, values, offDiagonal, log + <usize>count * ROTATION);
      const recorded = <i32>((end - log) / ROTATION);
      if (recorded == count) capacity--;
      count = recorded;
    }
  }
  return count;
}

/**
 * Writes k eigenvectors of the tridiagonal matrix as the columns of V (n × k f64). indices: the positions of their
 * eigenvalues, k i32.
 */
export function symmetric_rotate(n: i32, k: i32, rotations: i32, indices: usize, log: usize, V: usize): void {
  const rowBytes = <usize>k << 3;
  memory.fill(V, 0, <usize>n * rowBytes);
  for (let t: usize = 0; t < <usize>k; t++) store<f64>(V + <usize>load<i32>(indices + (t << 2)) * rowBytes + (t << 3), 1);
  for (let at = log + <usize>rotations * ROTATION; at > log; ) {
    at -= ROTATION;
    const row = V + <usize>load<i32>(at, 16) * rowBytes;
    rotate(k, load<f64>(at), -load<f64>(at, 8), row, row + rowBytes);
  }
}

/**
 * Applies reflection `index` to V. After the reflections n − 2, …, 0, the columns of V are unit eigenvectors of A.
 * work: 8 k bytes.
 */
export function symmetric_reflect(n: i32, k: i32, index: i32, A: usize, V: usize, work: usize): void {
  const rowBytes = <usize>k << 3, u = A + (<usize>index * <usize>n << 3), first = <usize>index + 1;
  memory.fill(work, 0, rowBytes);
  for (let i = first; i < <usize>n; i++) axpy(0, k, load<f64>(u + (i << 3)), V + i * rowBytes, work);
  for (let i = first; i < <usize>n; i++) axpy(0, k, -load<f64>(u + (i << 3)), work, V + i * rowBytes);
}
