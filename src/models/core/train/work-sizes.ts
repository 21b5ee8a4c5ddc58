// Sizes of the work memory for matrix products: see assembly/linalg/gemm.ts and quantized.ts.
import { GEMM_WORK_BYTES, panelBytes } from '../../../engine/memory/bindings/linalg/gemm.ts';
import { padToPanels, quantizedBytes } from '../../../engine/memory/bindings/linalg/quantized.ts';

/** Work memory of mlr_gradient for dense rows of d numbers: scores of 128 rows, and panels of rows and weights. */
export function softmaxWorkBytes(d: number, classes: number): number {
  const rows = 128;
  return rows * 4 * (4 * Math.ceil(classes / 4)) + panelBytes(d + rows, classes) + GEMM_WORK_BYTES;
}

/** Work memory of codes_scale for rows of `width` codes: 64 rows, and a square matrix. */
export const scaleWorkBytes = (width: number): number =>
  64 * 4 * width + panelBytes(width, width) + GEMM_WORK_BYTES;

/** Work memory of codes_descend for rows of `width` codes: see assembly/models/codes-lanes.ts. */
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
    GEMM_WORK_BYTES
  );
}

/** Most groups of centres that kmeans_assign_dense keeps bounds for. */
export const maxCentreGroups = 64;

/** Up to this many centres, kmeans_assign_dense needs no norms of the rows. */
export const maxDirectCentres = 8;

/** Bytes of the centres that kmeans_pack writes. */
export const packedCentreBytes = (centres: number, d: number): number =>
  padToPanels(centres) * (8 + quantizedBytes(d)) +
  4 * maxCentreGroups +
  (centres + 2) * 2 * quantizedBytes(d);

/** Work memory of kmeans_assign_dense: a row, a list of rows for each group, 4 × 128 products, and a block of rows. */
export function assignWorkBytes(d: number): number {
  const [bytes, maxRows] = [quantizedBytes(d), 128];
  const rows = bytes > 512 ? maxRows / 4 : maxRows;
  return 64 + 2 * bytes + 4 * maxCentreGroups * (1 + maxRows) + 2128 + rows * (32 + 3 * bytes);
}

/** Bytes of the candidates for a row's k nearest points. */
export const candidateBytes = (k: number): number => 28 + 4 * (k + 1) + 8 * (3 * k + 64);

/** Work memory of near_search_tree for `count` rows. */
export const treeWorkBytes = (count: number, d: number, points: number): number =>
  112 + 12 * count + 4 * points + d * (4 * points + 68);

/** Work memory of near_search_sparse for points with so many entries: a row, and an inverted index. */
export const sparseSearchWorkBytes = (d: number, points: number, entries: number): number =>
  12 * padToPanels(points) + 136 + 24 * d + 16 * entries;

/** Work memory of near_search for `count` rows: the most that any of its searches needs. */
export function nearWorkBytes(count: number, d: number): number {
  const bytes = quantizedBytes(d);
  const quantized = 8 * bytes + 48 + padToPanels(count) * (36 + bytes);
  const sparse = 4 * 128 * (64 + 1) + 4 * 64 * (d + 1);
  return Math.max(quantized, sparse);
}

/** Work memory of mf_top_users: 4 × 128 products, a padded row, and the state of `count` users. */
export function topUsersWorkBytes(count: number, rowBytes: number): number {
  const bytes = quantizedBytes(rowBytes / 4);
  return 2048 + 2 * bytes + count * (bytes + 52);
}

/** Work memory of covariance_add: a tile of products, steps and factors, and d + 8 columns of 512 rows. */
export const covarianceWorkBytes = (d: number): number =>
  256 + padToPanels(d) * 20 + (padToPanels(d) + 8) * quantizedBytes(512);

/** Number of f64 that covariance_add sums. */
export const covarianceCells = (d: number): number => (padToPanels(d) * (padToPanels(d) + 8)) / 2;
