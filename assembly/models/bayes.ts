// Naive Bayes. A value v of a row stands for x = v, or with a `threshold` that is not NaN for x = [v > threshold].
//
//   sums     per class: its weight, then Σ w x for each column; with `hasSquares`, then also Σ w x² for each column
//   scores   b_k + Σ_j (l_jk x_j + q_jk x_j²), the joint log-likelihood of a row and class k
//
// Zeros add nothing to either, so only the other values are read. All sums are f64.
import { openRow, rowColumns, rowValues } from '../data';

// @ts-ignore: decorator
@inline
function readValue(at: usize, threshold: f32): f64 {
  return isNaN(threshold) ? <f64>load<f32>(at) : f64(load<f32>(at) > threshold);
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
    const columns = rowColumns(storage, directory, work), values = rowValues(storage, directory, d, work);
    store<f64>(own, load<f64>(own) + weight);
    for (let at: usize = 0; at < end; at += 4) {
      const cell = own + 8 + (load<usize>(columns + at) << 3), x = readValue(values + at, threshold);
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

/**
 * Writes the scores of `count` rows, less their largest, in the layout of assembly/trees/predict.ts. `table` has b, then
 * for each column l, and with `hasSquares` q. Each of these has `width` f64: K, rounded up to even. totals: scratch for one.
 */
export function bayes_scores(
  storage: i32, count: i32, directory: usize, d: i32, scale: f32, K: i32, threshold: f32, hasSquares: i32, table: usize,
  totals: usize, scores: usize, work: usize,
): void {
  const bytes = <usize>(K + 1 & ~1) << 3, squares = hasSquares ? bytes : 0, columnBytes = bytes + squares;
  for (; count > 0; count--, directory += 16, scores += <usize>(K + 1) << 2) {
    const end = <usize>openRow(storage, directory, d, scale, work) << 2;
    const columns = rowColumns(storage, directory, work), values = rowValues(storage, directory, d, work);
    let k: usize = 0;
    for (; k + 64 <= bytes; k += 64) {
      let a = v128.load(table + k), b = v128.load(table + k, 16), c = v128.load(table + k, 32), e = v128.load(table + k, 48);
      for (let at: usize = 0; at < end; at += 4) {
        const cell = table + bytes + k + load<usize>(columns + at) * columnBytes, x = f64x2.splat(readValue(values + at, threshold));
        a = addTerm(a, x, cell, squares), b = addTerm(b, x, cell + 16, squares);
        c = addTerm(c, x, cell + 32, squares), e = addTerm(e, x, cell + 48, squares);
      }
      v128.store(totals + k, a), v128.store(totals + k, b, 16), v128.store(totals + k, c, 32), v128.store(totals + k, e, 48);
    }
    for (; k < bytes; k += 16) {
      let sum = v128.load(table + k);
      for (let at: usize = 0; at < end; at += 4) {
        const cell = table + bytes + k + load<usize>(columns + at) * columnBytes;
        sum = addTerm(sum, f64x2.splat(readValue(values + at, threshold)), cell, squares);
      }
      v128.store(totals + k, sum);
    }
    let highest = -Infinity;
    for (let k: usize = 0; k < <usize>K; k++) if (load<f64>(totals + (k << 3)) > highest) highest = load<f64>(totals + (k << 3));
    for (let k: usize = 0; k < <usize>K; k++) store<f32>(scores + (k << 2), <f32>(load<f64>(totals + (k << 3)) - highest));
    store<f32>(scores + (<usize>K << 2), 1);
  }
}
