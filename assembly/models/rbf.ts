// Nyström features for SVMs with a Gaussian kernel: a row is represented by its similarity to m landmark points l.
//
//   k(x, l) = exp(−γ ‖x − l‖²)        K_ij = k(l_i, l_j) = L Lᵀ        φ(x) = L⁻¹ (k(x, l_1), …, k(x, l_m))
//
// φ(x)·φ(x′) approximates k(x, x′) (Williams and Seeger 2001), so a linear SVM on φ approximates the kernel SVM.
//
// Sparse landmarks are stored by column: the entries [starts_j, starts_j+1) have a landmark (`owners`) and its scaled value
// (`points`). They are not centred, since a centre cancels in x − l.
import { openRow, rowColumns, rowValues } from '../data';
import { exp4 } from '../math';
import { ROUNDING, squaredNorm } from './near-distance';
import { hsum, madd } from '../simd';

/** Above this γ (‖x‖² + ‖l‖²), cancellation in ‖x‖² + ‖l‖² − 2 x·l would change a kernel value by more than about 1e-5. */
const MAX_SCALED_NORMS: f32 = 64;
/** Kernel values below exp(−NEGLIGIBLE) need no precision. */
const NEGLIGIBLE: f32 = 16;

/** ‖x − y‖² from the differences, which do not cancel. */
function sumSquaredDifferences(d: i32, x: usize, y: usize): f32 {
  let sums = f32x4.splat(0), j: usize = 0;
  for (; j < <usize>(d & ~3) << 2; j += 16) {
    const difference = f32x4.sub(v128.load(x + j), v128.load(y + j));
    sums = madd(difference, difference, sums);
  }
  for (; j < <usize>d << 2; j += 4) {
    const difference = f32x4.sub(v128.load32_zero(x + j), v128.load32_zero(y + j));
    sums = madd(difference, difference, sums);
  }
  return hsum(sums);
}

/** ‖x‖² + ‖l‖² − 2 x·l for two landmarks, as the low two f32. */
// @ts-ignore: decorator
@inline
function subtractProducts(norm: f64, norms: usize, products: usize): v128 {
  const squares = f64x2.add(f64x2.splat(norm), v128.load(norms)), product = v128.load(products);
  return f32x4.demote_f64x2_zero(f64x2.sub(squares, f64x2.add(product, product)));
}

/** out_i ← ‖x_i‖² for `count` rows of d f32. */
export function rows_squares(count: i32, d: i32, rows: usize, out: usize): void {
  for (let i: usize = 0; i < <usize>count; i++) store<f32>(out + (i << 2), squaredNorm(d, rows + i * (<usize>d << 2)));
}

/**
 * z ← k(x, l) for `count` rows x of d f32 and m landmarks l. On entry z holds the products x·l. norms: ‖l‖², padded to
 * a multiple of 4. Rows of z have rowBytes bytes, and are 0 from column m on.
 */
export function rows_likeness(
  count: i32, d: i32, m: i32, gamma: f32, rows: usize, landmarks: usize, norms: usize, rowBytes: usize, z: usize,
): void {
  const by = f32x4.splat(-gamma), two = f32x4.splat(2), zero = f32x4.splat(0);
  const maxNorms = f32x4.splat(MAX_SCALED_NORMS / gamma), reach = f32x4.splat(NEGLIGIBLE / gamma);
  const error = f32x4.splat(<f32>(d + 8) * ROUNDING);
  for (let i = 0; i < count; i++, rows += <usize>d << 2, z += rowBytes) {
    const rowNorm = f32x4.splat(squaredNorm(d, rows));
    for (let j: usize = 0; j < <usize>m << 2; j += 16) {
      const squares = f32x4.add(rowNorm, v128.load(norms + j));
      let distance = f32x4.sub(squares, f32x4.mul(two, v128.load(z + j)));
      let lanes = i32x4.bitmask(v128.and(f32x4.gt(squares, maxNorms), f32x4.lt(distance, madd(error, squares, reach))));
      if (lanes) {
        v128.store(z + j, distance);
        for (; lanes; lanes &= lanes - 1) {
          const at = j + (<usize>ctz(lanes) << 2);
          if (at < <usize>m << 2) store<f32>(z + at, sumSquaredDifferences(d, rows, landmarks + at * <usize>d));
        }
        distance = v128.load(z + j);
      }
      v128.store(z + j, exp4(f32x4.mul(by, f32x4.max(zero, distance))));
    }
    for (let j = <usize>m << 2; j < rowBytes; j += 4) store<f32>(z + j, 0);
  }
}

/** Adds the entries of `count` sparse rows in column j to starts_j+2. Prefix sums then prepare `landmarks_fill`. */
export function landmarks_count(count: i32, directory: usize, starts: usize): void {
  for (let i = 0; i < count; i++, directory += 16) {
    const columns = load<usize>(directory);
    for (let e: usize = 0; e < <usize>load<i32>(directory, 8) << 2; e += 4) {
      const cell = starts + (<usize>load<u32>(columns + e) << 2);
      store<i32>(cell, load<i32>(cell, 8) + 1, 8);
    }
  }
}

/** Lists the entries of the sparse landmarks from `row` on. starts_j+1 is the next place in column j, and so becomes its end. */
export function landmarks_fill(
  row: i32, count: i32, directory: usize, scales: usize, starts: usize, owners: usize, points: usize,
): void {
  for (let i = 0; i < count; i++, directory += 16) {
    const columns = load<usize>(directory), values = load<usize>(directory, 4);
    for (let e: usize = 0; e < <usize>load<i32>(directory, 8) << 2; e += 4) {
      const j = <usize>load<u32>(columns + e) << 2, next = load<usize>(starts + j, 4);
      store<usize>(starts + j, next + 1, 4);
      store<i32>(owners + (next << 2), row + i);
      store<f32>(points + (next << 2), load<f32>(values + e) * load<f32>(scales + j));
    }
  }
}

/** Adds ‖l‖² of each sparse landmark to `norms` (f64). */
export function landmarks_norms(entries: i32, owners: usize, points: usize, norms: usize): void {
  for (let e: usize = 0; e < <usize>entries << 2; e += 4) {
    const cell = norms + (<usize>load<u32>(owners + e) << 3), value = <f64>load<f32>(points + e);
    store<f64>(cell, load<f64>(cell) + value * value);
  }
}

/** Σ ‖l − scales·centres‖² over m sparse landmarks. */
export function landmarks_spread(m: i32, d: i32, centres: usize, scales: usize, starts: usize, points: usize): f64 {
  let sum: f64 = 0;
  for (let j: usize = 0; j < <usize>d << 2; j += 4) {
    const centre = <f64>(load<f32>(centres + j) * load<f32>(scales + j));
    const first = load<i32>(starts + j), last = load<i32>(starts + j, 4);
    sum += <f64>(m - (last - first)) * centre * centre;
    for (let e = first; e < last; e++) {
      const difference = <f64>load<f32>(points + (<usize>e << 2)) - centre;
      sum += difference * difference;
    }
  }
  return sum;
}

/**
 * `rows_likeness` for sparse landmarks and the rows of a directory. It sums in f64, where the cancellation stays below the
 * rounding of the values. norms, products: f64, padded to a multiple of 4.
 */
export function rows_likeness_sparse(
  storage: i32, count: i32, directory: usize, d: i32, scale: f32, m: i32, gamma: f32, scales: usize, starts: usize,
  owners: usize, points: usize, norms: usize, products: usize, rowBytes: usize, z: usize, work: usize,
): void {
  const by = f32x4.splat(-gamma), zero = f32x4.splat(0);
  for (let i = 0; i < count; i++, directory += 16, z += rowBytes) {
    const n = openRow(storage, directory, d, scale, work);
    const columns = rowColumns(storage, directory, work), values = rowValues(storage, directory, d, work);
    let norm: f64 = 0;
    memory.fill(products, 0, rowBytes << 1);
    for (let k: usize = 0; k < <usize>n << 2; k += 4) {
      const j = <usize>load<u32>(columns + k) << 2, x = <f64>(load<f32>(values + k) * load<f32>(scales + j));
      norm += x * x;
      for (let e = load<usize>(starts + j) << 2, end = load<usize>(starts + j, 4) << 2; e < end; e += 4) {
        const cell = products + (<usize>load<u32>(owners + e) << 3);
        store<f64>(cell, load<f64>(cell) + x * <f64>load<f32>(points + e));
      }
    }
    for (let j: usize = 0; j < rowBytes; j += 16) {
      const low = subtractProducts(norm, norms + 2 * j, products + 2 * j);
      const high = subtractProducts(norm, norms + 2 * j + 16, products + 2 * j + 16);
      v128.store(z + j, exp4(f32x4.mul(by, f32x4.max(zero, v128.shuffle<u64>(low, high, 0, 2)))));
    }
    for (let j = <usize>m << 2; j < rowBytes; j += 4) store<f32>(z + j, 0);
  }
}

/** out (n × n f32, row stride rowBytes) ← L⁻¹, for a lower triangular L (n × n f64). work: n f64. */
export function triangle_inverse(n: i32, L: usize, rowBytes: usize, out: usize, work: usize): void {
  const bytes = <usize>n << 3;
  memory.fill(out, 0, <usize>n * rowBytes);
  for (let j: usize = 0; j < bytes; j += 8) {
    for (let i = j; i < bytes; i += 8) {
      const row = L + i * <usize>n;
      let sum: f64 = i == j ? 1 : 0;
      for (let k = j; k < i; k += 8) sum -= load<f64>(row + k) * load<f64>(work + k);
      const value = sum / load<f64>(row + i);
      store<f64>(work + i, value);
      store<f32>(out + (i >> 3) * rowBytes + (j >> 1), <f32>value);
    }
  }
}
