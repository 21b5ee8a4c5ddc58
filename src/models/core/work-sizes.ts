// Sizes of the work memory for matrix products: see assembly/linalg/gemm.ts.

/** Bytes of the panels that hold op(B), a k × n matrix. */
export const panelBytes = (k: number, n: number): number => 32 * k * Math.ceil(n / 8);

/** Work memory of a thread: a tile, and 16 strips of 512 columns. */
export const gemmWorkBytes = 128 + 16 * (16 + 512 * 20);

/** Work memory of kmeans_assign for dense rows of d numbers: a block of 64 rows and 128 centres. */
export function assignWorkBytes(d: number): number {
  const [rows, centres, maxColumns] = [64, 128, 8192];
  const columns = Math.min(d, maxColumns) + 1;
  const blockBytes = rows * (4 * Math.ceil(columns / 4) + centres + 1) * 4;
  return blockBytes + panelBytes(columns, centres) + gemmWorkBytes;
}

/** Work memory of logistic_gram for dense rows: k values from each of 256 rows, and 16 rows of the result. */
export function gramWorkBytes(k: number): number {
  const [rows, block] = [256, 16];
  return (rows + block) * 4 * (4 * Math.ceil((k + 1) / 4)) + panelBytes(rows, k) + gemmWorkBytes;
}

/** Work memory of mlr_gradient for dense rows of d numbers: scores of 128 rows, and panels of rows and weights. */
export function softmaxWorkBytes(d: number, classes: number): number {
  const rows = 128;
  return rows * 4 * (4 * Math.ceil(classes / 4)) + panelBytes(d + rows, classes) + gemmWorkBytes;
}

/** Work memory of codes_scale for rows of `width` codes: 64 rows, and a square matrix. */
export const scaleWorkBytes = (width: number): number =>
  64 * 4 * width + panelBytes(width, width) + gemmWorkBytes;

/** Work memory of codes_descend for rows of `width` codes: four groups of assembly/models/codes-lanes.ts. */
export const descentWorkBytes = (width: number): number => 4 * (48 + 32 * width);

/** Bytes for the sums of gram_dense and gram_sparse, for `rows` rows and `columns` new columns of the result. */
export const gramSumsBytes = (rows: number, columns: number): number =>
  rows * 8 * (4 * Math.ceil(columns / 4));

/** Work memory of gram_dense for the same result, which is computed 256 numbers at a time. */
export function gramDenseBytes(rows: number, columns: number): number {
  const chunk = 256;
  return (
    rows * 4 * (4 * Math.ceil(columns / 4)) +
    (rows + 8) * 4 * chunk +
    panelBytes(chunk, columns) +
    gemmWorkBytes
  );
}

/** Work memory of near_find: 16 adjacent points, or the products of `count` rows with 128 points. */
export function nearWorkBytes(count: number, d: number): number {
  const [side, points] = [16, 128];
  return d < 32 ? 4 * side * d : 4 * points * (count + 1) + panelBytes(d, points) + gemmWorkBytes;
}
