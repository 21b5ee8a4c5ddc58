// Products of Yᵀ Y with vectors, from a copy of the rows of Y in 7 bits (bytes.ts). They are off by about 1 %, but read a
// quarter of the memory, and take a fraction of the time of f32.
//
//   panels    8 rows each, in cells of 4 columns. A row is steps_i · (its bytes − 64)
//   vectors   for each one its ByteTerms and its bytes; a multiple of 4 of them
//   sums      f32, with a padded row for each vector
import { loadValues4 } from '../data';
import { ByteTerms, BYTE_TERMS_BYTES, multiplyBytePanels, PANEL_OFFSET, quantizeToBytes } from './bytes';
import { clearPadding, quantizedBytes, storeInPanels } from './quantized';

/** Rows whose products with a vector share a step, and columns that are turned into panels at a time. */
@binding const ROUNDED_BLOCK_ROWS: usize = 256;
const STRIP_COLUMNS: usize = 64;
const SCORES_BYTES: usize = BYTE_TERMS_BYTES + ROUNDED_BLOCK_ROWS;

// @ts-ignore: decorator
@binding
@inline
function roundedRowBytes(d: i32): usize {
  return quantizedBytes(d) >> 1;
}

// @ts-ignore: decorator
@binding
@inline
function roundedVectorBytes(d: i32): usize {
  return BYTE_TERMS_BYTES + roundedRowBytes(d);
}

/** Work memory of all kernels here, for `width` vectors. */
@binding
function roundedWorkBytes(d: i32, width: i32): usize {
  const products = <usize>width * (4 * ROUNDED_BLOCK_ROWS + SCORES_BYTES) + (ROUNDED_BLOCK_ROWS + 16) * STRIP_COLUMNS;
  return max(products, BYTE_TERMS_BYTES + 5 * roundedRowBytes(d));
}

/** Stores the dense rows √w · factors · (scale x − means) as the rows from `first` on. means, factors: f32, padded to 4. */
export function rounded_store(
  storage: i32, count: i32, directory: usize, d: i32, scale: f32, weights: usize, first: i32, means: usize, factors: usize,
  panels: usize, steps: usize, work: usize,
): void {
  const bytes = roundedRowBytes(d), terms = changetype<ByteTerms>(work), y = work + BYTE_TERMS_BYTES, vector = y + 4 * bytes;
  const by = f32x4.splat(scale);
  for (let i = 0; i < count; i++, directory += 16) {
    const x = load<usize>(directory);
    for (let j: usize = 0; j < <usize>d << 2; j += 16) {
      const centred = f32x4.sub(f32x4.mul(by, loadValues4(storage, x, j >> 2)), v128.load(means + j));
      v128.store(y + j, f32x4.mul(centred, v128.load(factors + j)));
    }
    clearPadding(d, y);
    quantizeToBytes(bytes << 1, PANEL_OFFSET, y, vector, terms);
    storeInPanels(bytes, vector, first + i, panels);
    store<f32>(steps + (<usize>(first + i) << 2), terms.step * (weights ? <f32>sqrt(load<f64>(weights + (<usize>i << 3))) : 1));
  }
}

/** Rounds the first `width` columns of `block` (d rows of f64), whose row j is multiplied by units_j (f64). */
export function rounded_vectors(d: i32, width: i32, units: usize, rowBytes: usize, block: usize, vectors: usize, work: usize): void {
  for (let t: usize = 0; t < <usize>width << 3; t += 8, vectors += roundedVectorBytes(d)) {
    for (let j: usize = 0; j < <usize>d; j++) store<f32>(work + (j << 2), <f32>(load<f64>(units + (j << 3)) * load<f64>(block + j * rowBytes + t)));
    clearPadding(d, work);
    quantizeToBytes(quantizedBytes(d), 0, work, vectors + BYTE_TERMS_BYTES, changetype<ByteTerms>(vectors));
  }
}

/** Writes the `sums` of `width` vectors to the columns of `block`, and multiplies its row j by factor · units_j. */
export function rounded_products(d: i32, width: i32, factor: f64, units: usize, sums: usize, rowBytes: usize, block: usize): void {
  for (let j: usize = 0; j < <usize>d; j++, block += rowBytes) {
    const by = factor * load<f64>(units + (j << 3));
    for (let t: usize = 0; t < <usize>width; t++) store<f64>(block + (t << 3), by * <f64>load<f32>(sums + (t * roundedRowBytes(d) + j << 2)));
  }
}

/** Multiplies the four vectors from `vectors` on, which are `stride` bytes apart, by `count` panels. */
// @ts-ignore: decorator
@inline
function multiplyFour(bytes: usize, vectors: usize, stride: usize, count: usize, panels: usize, outBytes: usize, out: usize): void {
  const a = vectors + BYTE_TERMS_BYTES;
  multiplyBytePanels(bytes, a, a + stride, a + 2 * stride, a + 3 * stride, <i32>count, panels, bytes << 3, outBytes, out);
}

/** Four products of the vector with these terms, in the units of the panels. */
// @ts-ignore: decorator
@inline
function loadProducts(products: usize, excess: v128, step: v128): v128 {
  return f32x4.mul(f32x4.convert_i32x4_s(i32x4.sub(v128.load(products), excess)), step);
}

/** Turns a vector's products with `rows` rows into Y v, times the steps for the next product, and rounds that. */
function roundScores(rows: usize, vector: ByteTerms, steps: usize, products: usize, scores: usize): void {
  const excess = i32x4.splat(vector.excess), step = f32x4.splat(vector.step);
  for (let i: usize = 0; i < rows << 2; i += 16) {
    const rowSteps = v128.load(steps + i);
    v128.store(products + i, f32x4.mul(f32x4.mul(loadProducts(products + i, excess, step), rowSteps), rowSteps));
  }
  clearPadding(<i32>rows, products);
  quantizeToBytes(quantizedBytes(<i32>rows), 0, products, scores + BYTE_TERMS_BYTES, changetype<ByteTerms>(scores));
}

/** Turns `columns` columns of `rows` rows, both multiples of 8, into panels of 8 columns in cells of 4 rows. */
function turnStrip(rows: usize, columns: usize, bytes: usize, from: usize, strip: usize): void {
  for (const end = strip + (rows << 3); strip < end; strip += 64, from += bytes << 3) {
    for (let at = from, to = strip; at < from + (columns << 3); at += 64, to += rows << 3) {
      v128.store(to, turnCells(at));
      v128.store(to, turnCells(at + 32), 16);
      v128.store(to, turnCells(at + 16), 32);
      v128.store(to, turnCells(at + 48), 48);
    }
  }
}

// @ts-ignore: decorator
@inline
function turnCells(at: usize): v128 {
  const cells = v128.load(at);
  return i8x16.shuffle(cells, cells, 0, 4, 8, 12, 1, 5, 9, 13, 2, 6, 10, 14, 3, 7, 11, 15);
}

/** Adds Yᵀ Y v to `sums`, for `width` vectors and at most a block of rows. Panels and steps are read up to a multiple of 8 rows. */
export function rounded_multiply(
  rows: usize, d: i32, width: usize, vectors: usize, panels: usize, steps: usize, sums: usize, work: usize,
): void {
  const bytes = roundedRowBytes(d), stride = roundedVectorBytes(d), padded = rows + 7 & -8, productBytes = ROUNDED_BLOCK_ROWS << 2;
  const scores = work + width * productBytes, strip = scores + width * SCORES_BYTES, out = strip + ROUNDED_BLOCK_ROWS * STRIP_COLUMNS;
  for (let i: usize = 0; i < padded; i += 16) {
    for (let t: usize = 0; t < width; t += 4) {
      multiplyFour(bytes, vectors + t * stride, stride, min<usize>(16, padded - i) >> 3, panels + i * bytes, productBytes, work + t * productBytes + (i << 2));
    }
  }
  for (let t: usize = 0; t < width; t++) {
    roundScores(rows, changetype<ByteTerms>(vectors + t * stride), steps, work + t * productBytes, scores + t * SCORES_BYTES);
  }
  for (let j: usize = 0; j < bytes; j += STRIP_COLUMNS) {
    const columns = min(STRIP_COLUMNS, bytes - j);
    turnStrip(padded, columns, bytes, panels + (j << 3), strip);
    for (let t: usize = 0; t < width; t++) {
      if (!(t & 3)) multiplyFour(padded, scores + t * SCORES_BYTES, SCORES_BYTES, columns >> 3, strip, STRIP_COLUMNS << 2, out);
      const terms = changetype<ByteTerms>(scores + t * SCORES_BYTES), excess = i32x4.splat(terms.excess), step = f32x4.splat(terms.step);
      const from = out + ((t & 3) * STRIP_COLUMNS << 2), to = sums + (t * bytes + j << 2);
      for (let at: usize = 0; at < columns << 2; at += 16) v128.store(to + at, f32x4.add(v128.load(to + at), loadProducts(from + at, excess, step)));
    }
  }
}
