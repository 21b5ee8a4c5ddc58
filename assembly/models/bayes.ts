// Naive Bayes. A value v of a row stands for x = v, or with a `threshold` that is not NaN for x = [v > threshold].
//
//   sums     per class: its weight, then Σ w x for each column; with `hasSquares`, then also Σ w x² for each column
//   scores   b_k + Σ_j (l_jk x_j + q_jk x_j²), the joint log-likelihood of a row and class k
//
// Zeros add nothing to either, so only the other values are read. All sums are f64.
import { openRow, pairArrayBytes, rowColumns, rowValues, rowWorkBytes, STORAGE_F32 } from '../data';
import { high64, low64, madd64 } from '../simd';

/** The x of an open row's `bytes` of values. With a threshold they are written to the values of `work`. */
@inline
function readValues(storage: i32, entry: usize, d: i32, bytes: usize, threshold: f32, work: usize): usize {
  const values = rowValues(storage, entry, d, work), to = work + pairArrayBytes(d);
  if (isNaN(threshold)) return values;
  for (let at: usize = 0; at < bytes; at += 16) {
    v128.store(to + at, v128.and(f32x4.splat(1), f32x4.gt(v128.load(values + at), f32x4.splat(threshold))));
  }
  return to;
}

/** Cells of a class's sums. */
@binding
@inline
export function countClassCells(d: i32, hasSquares: i32): i32 {
  return 1 + (1 + hasSquares) * d;
}

/** Adds `count` rows to the sums. weights: f64, or 0. Returns a column with a negative value, or −1. */
export function bayes_sums(
  storage: i32, count: i32, directory: usize, d: i32, scale: f32, weights: usize, threshold: f32, hasSquares: i32, sums: usize,
  work: usize,
): i32 {
  let negative = -1;
  for (let i: usize = 0; i < <usize>count; i++, directory += 16) {
    const weight: f64 = weights ? load<f64>(weights + (i << 3)) : 1;
    const own = sums + load<usize>(directory, 12) * (<usize>countClassCells(d, hasSquares) << 3), squares = <usize>d << 3;
    const end = <usize>openRow(storage, directory, d, scale, work) << 2;
    const columns = rowColumns(storage, directory, work), values = readValues(storage, directory, d, end, threshold, work);
    store<f64>(own, load<f64>(own) + weight);
    let at: usize = 0;
    // The cells of a row without zeros are adjacent.
    for (const body = end == <usize>d << 2 ? end & ~15 : 0, w = f64x2.splat(weight); at < body; at += 16) {
      const cell = own + 8 + (at << 1), x = v128.load(values + at), low = f64x2.mul(w, low64(x)), high = f64x2.mul(w, high64(x));
      v128.store(cell, f64x2.add(v128.load(cell), low));
      v128.store(cell, f64x2.add(v128.load(cell, 16), high), 16);
      if (hasSquares) {
        v128.store(cell + squares, madd64(low, low64(x), v128.load(cell + squares)));
        v128.store(cell + squares, madd64(high, high64(x), v128.load(cell + squares, 16)), 16);
        continue;
      }
      const signs = i32x4.bitmask(f32x4.lt(x, f32x4.splat(0)));
      if (signs) negative = <i32>(at >> 2) + 31 - clz(signs);
    }
    for (; at < end; at += 4) {
      const cell = own + 8 + (load<usize>(columns + at) << 3), x = <f64>load<f32>(values + at);
      store<f64>(cell, load<f64>(cell) + weight * x);
      if (hasSquares) store<f64>(cell + squares, load<f64>(cell + squares) + weight * x * x);
      else if (x < 0) negative = load<i32>(columns + at);
    }
  }
  return negative;
}

/** sum + l x + q x² for two classes. `cell` has l; q is `squares` bytes after it, or 0 if that is 0. */
// @ts-ignore: decorator
@inline
function addTerm(sum: v128, x: v128, cell: usize, squares: usize): v128 {
  return f64x2.add(sum, f64x2.mul(x, squares ? f64x2.add(v128.load(cell), f64x2.mul(x, v128.load(cell + squares))) : v128.load(cell)));
}

/** addTerm for a value as it is stored. A zero adds nothing, even if l is infinite. */
// @ts-ignore: decorator
@inline
function addValue(sum: v128, at: usize, cell: usize, squares: usize): v128 {
  const x = low64(v128.load32_splat(at)), factor = squares ? madd64(x, v128.load(cell + squares), v128.load(cell)) : v128.load(cell);
  return f64x2.add(sum, v128.and(f64x2.mul(x, factor), f64x2.ne(x, f64x2.splat(0))));
}

/** The totals of four dense rows, `bytes` apart. With few classes, one row would wait for each of its additions. */
function sumFourRows(directory: usize, d: i32, bytes: usize, squares: usize, table: usize, totals: usize): void {
  const p = load<usize>(directory), q = load<usize>(directory, 16), r = load<usize>(directory, 32), s = load<usize>(directory, 48);
  for (let k: usize = 0; k < bytes; k += 16, totals += 16) {
    let a = v128.load(table + k), b = a, c = a, e = a;
    for (let at: usize = 0, cell = table + bytes + k; at < <usize>d << 2; at += 4, cell += bytes + squares) {
      a = addValue(a, p + at, cell, squares), b = addValue(b, q + at, cell, squares);
      c = addValue(c, r + at, cell, squares), e = addValue(e, s + at, cell, squares);
    }
    v128.store(totals, a), v128.store(totals + bytes, b), v128.store(totals + 2 * bytes, c), v128.store(totals + 3 * bytes, e);
  }
}

function writeScores(K: i32, totals: usize, scores: usize): void {
  let highest = -Infinity;
  for (let k: usize = 0; k < <usize>K; k++) if (load<f64>(totals + (k << 3)) > highest) highest = load<f64>(totals + (k << 3));
  for (let k: usize = 0; k < <usize>K; k++) store<f32>(scores + (k << 2), <f32>(load<f64>(totals + (k << 3)) - highest));
  store<f32>(scores + (<usize>K << 2), 1);
}

/**
 * Writes the scores of `count` rows, less their largest, in the layout of assembly/trees/predict.ts. `table` has b, then
 * for each column l, and with `hasSquares` q. Each of these has `width` f64: K, rounded up to even. totals: scratch for one.
 */
export function bayes_scores(
  storage: i32, count: i32, directory: usize, d: i32, scale: f32, K: i32, threshold: f32, hasSquares: i32, table: usize,
  totals: usize, scores: usize, work: usize,
): void {
  const bytes = <usize>(K + 1 & ~1) << 3, squares = hasSquares ? bytes : 0, columnBytes = bytes + squares;
  if (storage == STORAGE_F32 && scale == 1 && isNaN(threshold) && K <= 4 && bytes << 2 <= rowWorkBytes(d)) {
    for (; count >= 4; count -= 4, directory += 64) {
      sumFourRows(directory, d, bytes, squares, table, work);
      for (let i: usize = 0; i < 4; i++, scores += <usize>(K + 1) << 2) writeScores(K, work + i * bytes, scores);
    }
  }
  for (; count > 0; count--, directory += 16, scores += <usize>(K + 1) << 2) {
    const end = <usize>openRow(storage, directory, d, scale, work) << 2;
    const columns = rowColumns(storage, directory, work), values = readValues(storage, directory, d, end, threshold, work);
    let k: usize = 0;
    for (; k + 64 <= bytes; k += 64) {
      let a = v128.load(table + k), b = v128.load(table + k, 16), c = v128.load(table + k, 32), e = v128.load(table + k, 48);
      for (let at: usize = 0; at < end; at += 4) {
        const cell = table + bytes + k + load<usize>(columns + at) * columnBytes, x = low64(v128.load32_splat(values + at));
        a = addTerm(a, x, cell, squares), b = addTerm(b, x, cell + 16, squares);
        c = addTerm(c, x, cell + 32, squares), e = addTerm(e, x, cell + 48, squares);
      }
      v128.store(totals + k, a), v128.store(totals + k, b, 16), v128.store(totals + k, c, 32), v128.store(totals + k, e, 48);
    }
    for (; k < bytes; k += 16) {
      let sum = v128.load(table + k);
      for (let at: usize = 0; at < end; at += 4) {
        const cell = table + bytes + k + load<usize>(columns + at) * columnBytes;
        sum = addTerm(sum, low64(v128.load32_splat(values + at)), cell, squares);
      }
      v128.store(totals + k, sum);
    }
    writeScores(K, totals, scores);
  }
}
