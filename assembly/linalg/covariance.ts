// The upper triangle of Σ w y yᵀ over dense rows, y = factors · (x − origin), by 16-bit integer products (quantized.ts).
//
// The columns of a block of rows are the vectors that are multiplied. Unweighted bytes are integers already, so their
// products are exact. Other columns are quantized block by block: the result is the exact product of data whose columns
// are off by about 2·10⁻⁴ of their norm, and these errors average out over the rows. The diagonal is kept exact.
//
//   sums   tiles of 8 × 8 f64, for the panels (p, q) with p ≤ q: (0, 0), (0, 1), …, (1, 1), (1, 2), …
import { loadValues4, STORAGE_U8 } from '../data';
import { low64 } from '../simd';
import { createRounder, multiplyPanels, quantizationStep, quantizedBytes, padToPanels } from './quantized';
import { ADJACENT, multiplyRows } from './tile';

const TILE_BYTES: usize = 512;
/** The products of two tiles are computed side by side. */
const PRODUCT_ROW: usize = 64;
const PRODUCTS_BYTES: usize = 8 * PRODUCT_ROW;
/** Added to the size of a panel, which is often a power of 2: all panels would compete for the same cache sets. */
const PANEL_GAP: usize = 64;

/** Columns [j, j + 4) of a row, minus the origin, times the factors. */
// @ts-ignore: decorator
@inline
function centre4(storage: i32, x: usize, j: usize, origin: v128, factors: v128): v128 {
  return f32x4.mul(f32x4.sub(loadValues4(storage, x, j), origin), factors);
}

/** The square root of row i's weight; 0 for the rows that pad a block. */
// @ts-ignore: decorator
@inline
function rootWeight(i: i32, count: i32, weights: usize): v128 {
  return f32x4.splat(i >= count ? 0 : weights ? <f32>sqrt(load<f64>(weights + (<usize>i << 3))) : 1);
}

// @ts-ignore: decorator
@inline
function rowAddress(i: i32, count: i32, directory: usize): usize {
  return load<usize>(directory + (<usize>min(i, count - 1) << 4));
}

/** Adds Σ w y² of each column to `squares` (f64). */
function sumSquares(
  storage: i32, count: i32, directory: usize, d: i32, origin: usize, factors: usize, weights: usize, squares: usize,
): void {
  for (let i = 0; i < count; i += 4) {
    const xa = rowAddress(i, count, directory), xb = rowAddress(i + 1, count, directory);
    const xc = rowAddress(i + 2, count, directory), xd = rowAddress(i + 3, count, directory);
    const wa = rootWeight(i, count, weights), wb = rootWeight(i + 1, count, weights);
    const wc = rootWeight(i + 2, count, weights), wd = rootWeight(i + 3, count, weights);
    for (let j: usize = 0; j < <usize>d; j += 4) {
      const o = v128.load(origin + (j << 2)), f = v128.load(factors + (j << 2)), cell = squares + (j << 3);
      const a = f32x4.mul(centre4(storage, xa, j, o, f), wa), b = f32x4.mul(centre4(storage, xb, j, o, f), wb);
      const c = f32x4.mul(centre4(storage, xc, j, o, f), wc), e = f32x4.mul(centre4(storage, xd, j, o, f), wd);
      const sum = f32x4.add(f32x4.add(f32x4.mul(a, a), f32x4.mul(b, b)), f32x4.add(f32x4.mul(c, c), f32x4.mul(e, e)));
      v128.store(cell, f64x2.add(v128.load(cell), f64x2.promote_low_f32x4(sum)));
      v128.store(cell, f64x2.add(v128.load(cell, 16), f64x2.promote_low_f32x4(v128.shuffle<f32>(sum, sum, 2, 3, 2, 3))), 16);
    }
  }
}

/** Writes the columns, times `factors` and rounded, as panels that are `stride` bytes apart. */
function quantizeColumns(
  storage: i32, count: i32, directory: usize, d: i32, origin: usize, factors: usize, weights: usize, stride: usize,
  panels: usize,
): void {
  const rounder = createRounder(), lowHalves = i32x4.splat(0xffff);
  for (let i = 0; i < (count + 7 & -8); i += 2, panels += 32) {
    const xa = rowAddress(i, count, directory), xb = rowAddress(i + 1, count, directory);
    const wa = rootWeight(i, count, weights), wb = rootWeight(i + 1, count, weights);
    for (let j: usize = 0; j < <usize>d; j += 4) {
      const o = v128.load(origin + (j << 2)), f = v128.load(factors + (j << 2));
      const a = f32x4.add(f32x4.mul(centre4(storage, xa, j, o, f), wa), rounder);
      const b = f32x4.add(f32x4.mul(centre4(storage, xb, j, o, f), wb), rounder);
      v128.store(panels + (j >> 3) * stride + ((j & 4) << 2), v128.or(v128.and(a, lowHalves), i32x4.shl(b, 16)));
    }
  }
}

/** Sets the step of each column so that the quantized column has the squared norm in `steps` (f64). */
function matchNorms(d: i32, bytes: usize, stride: usize, panels: usize, steps: usize, norms: usize): void {
  for (let j: usize = 0; j < <usize>d; j += 4) {
    let sums = i32x4.splat(0), at = panels + (j >> 3) * stride + ((j & 4) << 2);
    for (const end = at + (bytes << 3); at < end; at += 32) {
      const pairs = v128.load(at);
      sums = i32x4.add(sums, i32x4.dot_i16x8_s(pairs, pairs));
    }
    v128.store(norms + (j << 2), sums);
  }
  for (let j: usize = 0; j < <usize>d; j++) {
    const norm = <f64>load<i32>(norms + (j << 2));
    store<f64>(steps + (j << 3), norm > 0 ? sqrt(load<f64>(steps + (j << 3)) / norm) : 0);
  }
}

/** Adds 8 × 8 integer products, times the steps of their rows and columns, to a tile. */
function addTile(products: usize, rowSteps: usize, columnSteps: usize, tile: usize): void {
  for (const end = rowSteps + 64; rowSteps < end; rowSteps += 8, products += PRODUCT_ROW) {
    const step = v128.load64_splat(rowSteps);
    for (let at: usize = 0; at < 64; at += 16, tile += 16) {
      const scaled = f64x2.mul(f64x2.convert_low_i32x4_s(v128.load64_zero(products + (at >> 1))), v128.load(columnSteps + at));
      v128.store(tile, f64x2.add(v128.load(tile), f64x2.mul(scaled, step)));
    }
  }
}

/** Work memory of covariance_add: the products of two tiles, steps and factors, and d + 8 columns of 512 rows. */
@binding
function covarianceWorkBytes(d: i32): usize {
  const width = <usize>padToPanels(d);
  return PRODUCTS_BYTES + width * 20 + (width + 8) * quantizedBytes(512);
}

/** Number of f64 that covariance_add sums. */
@binding
function covarianceCells(d: i32): usize {
  const width = <usize>padToPanels(d);
  return width * (width + 8) / 2;
}

/**
 * Adds at most 512 dense rows, as they are stored, to `sums`. origin, factors: d f32 each, padded to a multiple of 4. For
 * unweighted bytes the origin must be integers from 0 to 255, and the factors 0 or 1. weights: f64 for each row, or 0.
 * work: covarianceWorkBytes.
 */
export function covariance_add(
  storage: i32, count: i32, directory: usize, d: i32, origin: usize, factors: usize, weights: usize, sums: usize, work: usize,
): void {
  const bytes = quantizedBytes(count), stride = (bytes << 3) + PANEL_GAP, panelCount = <usize>(d + 7 >> 3);
  const steps = work + PRODUCTS_BYTES, scaled = steps + (panelCount << 6), vectors = scaled + (panelCount << 5);
  const panels = vectors + (bytes << 3);
  memory.fill(steps, 0, vectors - steps);
  if (storage == STORAGE_U8 && !weights) {
    for (let j: usize = 0; j < <usize>d; j++) store<f64>(steps + (j << 3), 1);
    quantizeColumns(storage, count, directory, d, origin, factors, 0, stride, panels);
  } else {
    sumSquares(storage, count, directory, d, origin, factors, weights, steps);
    for (let j: usize = 0; j < <usize>d; j++) {
      store<f32>(scaled + (j << 2), load<f32>(factors + (j << 2)) / quantizationStep(<f32>load<f64>(steps + (j << 3))));
    }
    memory.fill(steps + (<usize>d << 3), 0, <usize>(-d & 7) << 3);
    quantizeColumns(storage, count, directory, d, origin, scaled, weights, stride, panels);
    matchNorms(d, bytes, stride, panels, steps, scaled);
  }
  for (let p: usize = 0; p < panelCount; p++) {
    for (let column: usize = 0; column < 8; column++) {
      let from = panels + p * stride + (column << 2), to = vectors + column * bytes;
      for (const end = to + bytes; to < end; to += 4, from += 32) store<u32>(to, load<u32>(from));
    }
    for (let q = p; q < panelCount; q += 2) {
      const taken = min<usize>(2, panelCount - q);
      for (let a = vectors, out = work; out < steps; a += bytes << 2, out += PRODUCT_ROW << 2) {
        multiplyPanels(bytes, a, a + bytes, a + 2 * bytes, a + 3 * bytes, <i32>taken, panels + q * stride, stride, PRODUCT_ROW, out);
      }
      for (let i: usize = 0; i < taken; i++, sums += TILE_BYTES) addTile(work + (i << 5), steps + (p << 6), steps + (q + i << 6), sums);
    }
  }
}

/** Rows whose products are summed in f32. */
const FLOAT_ROWS: i32 = 128;

/** A panel has 8 columns of these rows. */
const FLOAT_PANEL_BYTES: usize = 32 * FLOAT_ROWS + PANEL_GAP;

/** Writes √w y of each row to the panels. Columns from d on are 0. */
function centreRows(
  storage: i32, count: i32, directory: usize, d: i32, origin: usize, factors: usize, weights: usize, panels: usize,
): void {
  for (let i = 0; i < count; i++, panels += 32, directory += 16) {
    const x = load<usize>(directory), root = rootWeight(i, count, weights);
    for (let j: usize = 0; j < <usize>d; j += 4) {
      const y = f32x4.mul(root, centre4(storage, x, j, v128.load(origin + (j << 2)), v128.load(factors + (j << 2))));
      v128.store(panels + (j >> 3) * FLOAT_PANEL_BYTES + ((j & 4) << 2), y);
    }
    for (let j = <usize>d; j & 7; j++) store<f32>(panels + (j >> 3) * FLOAT_PANEL_BYTES + ((j & 7) << 2), 0);
  }
}

/** Adds 8 × 8 f32 products to a tile. */
function addFloatTile(products: usize, tile: usize): void {
  for (const end = tile + TILE_BYTES; tile < end; tile += 64, products += PRODUCT_ROW) {
    v128.store(tile, f64x2.add(v128.load(tile), low64(v128.load64_zero(products))));
    v128.store(tile, f64x2.add(v128.load(tile, 16), low64(v128.load64_zero(products, 8))), 16);
    v128.store(tile, f64x2.add(v128.load(tile, 32), low64(v128.load64_zero(products, 16))), 32);
    v128.store(tile, f64x2.add(v128.load(tile, 48), low64(v128.load64_zero(products, 24))), 48);
  }
}

/** Adds the products of panel A with the `count` panels from itself on to their tiles. */
function multiplyFloatPanel(rows: usize, A: usize, count: usize, tile: usize, products: usize): void {
  for (let q: usize = 0; q < count; q += 2) {
    const taken = min<usize>(2, count - q), B = A + q * FLOAT_PANEL_BYTES;
    for (let a = A, out = products; a < A + 32; a += 16, out += PRODUCT_ROW << 2) {
      multiplyRows<f32, f32>(ADJACENT, 0, 4, taken << 5, 0, 0, 0, 0, a, 32, a + (rows << 5), B, 32, FLOAT_PANEL_BYTES, PRODUCT_ROW, out);
    }
    for (let i: usize = 0; i < taken; i++, tile += TILE_BYTES) addFloatTile(products + (i << 5), tile);
  }
}

/** covariance_add by f32 products, which take twice as long but need no quantization. */
export function covariance_add_floats(
  storage: i32, count: i32, directory: usize, d: i32, origin: usize, factors: usize, weights: usize, sums: usize, work: usize,
): void {
  const panels = work + PRODUCTS_BYTES;
  for (let first = 0; first < count; first += FLOAT_ROWS) {
    const rows = min(FLOAT_ROWS, count - first);
    centreRows(storage, rows, directory + (first << 4), d, origin, factors, weights ? weights + (first << 3) : 0, panels);
    for (let left = <usize>(d + 7 >> 3), A = panels, tile = sums; left > 0; left--, A += FLOAT_PANEL_BYTES) {
      multiplyFloatPanel(rows, A, left, tile, work);
      tile += left * TILE_BYTES;
    }
  }
}

/**
 * Writes the upper triangle of A (d × d, f64) from the tiles of covariance_add:
 * A_ij = scales_i scales_j (sums_ij − total · means_i means_j). scales, means: d f64 each.
 */
export function covariance_matrix(d: i32, total: f64, scales: usize, means: usize, sums: usize, A: usize): void {
  const n = <usize>d, panelCount = n + 7 >> 3;
  for (let i: usize = 0; i < n; i++) {
    const p = i >> 3, row = sums + (p * (2 * panelCount - p - 1) >> 1) * TILE_BYTES + ((i & 7) << 6);
    const scale = load<f64>(scales + (i << 3)), mean = total * load<f64>(means + (i << 3));
    for (let j = i; j < n; j++) {
      const sum = load<f64>(row + (j >> 3) * TILE_BYTES + ((j & 7) << 3)) - mean * load<f64>(means + (j << 3));
      store<f64>(A + (i * n + j << 3), scale * load<f64>(scales + (j << 3)) * sum);
    }
  }
}
