// All eigenvalues of a symmetric matrix, and the eigenvectors of some. The method is that of eigen.ts, but it records
// the QL rotations. Rotations and reflections are then applied, last to first, to k unit vectors: k n² operations
// instead of n³, and the vectors are orthogonal however close their eigenvalues are.
import { axpy, dot, findBlockEnd, rotate, ROTATION, step, tridiagonalize } from './eigen';

/**
 * Writes the eigenvalues of A (n × n; only its upper triangle is read) to `values`, in no particular order. A and `log`
 * get what the eigenvectors need. Returns the number of rotations in the log, which has room for `capacity` of 24 bytes;
 * about n² are usual. Returns −1 if that is not enough. work: 24 n bytes.
 */
export function symmetric_values(n: i32, capacity: i32, A: usize, values: usize, log: usize, work: usize): i32 {
  const offDiagonal = work + (<usize>n << 4);
  tridiagonalize(n, A, values, offDiagonal, work);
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
