// Stratified resampling by sample weights: a row from each equal part of the list in which rows are repeated by weight.
// It lets code that treats all rows alike follow the weights. With whole weights, the result is that of repeated rows.
import { createPrng } from '../base/prng.ts';
import { countCells, type Samples } from '../engine/dataset/dataset.ts';
import type { Arena } from '../engine/memory/arena.ts';
import { countWeights } from './core/sample-weights.ts';
import { takeSamples } from './core/subset.ts';

/** Fractional weights are resolved to this many rows for a weight of 1. */
const RESOLUTION = 4;
/** A resample need not be larger than this many rows or cells, unless the data is. */
const [ROWS_MAX, CELLS_MAX] = [100_000, 16_000_000];

/** The length of the list in which each row is repeated by its weight. */
export function countRepeatedRows(weights: Float64Array): number {
  const total = weights.reduce((sum, weight) => sum + weight, 0);
  return weights.every(Number.isInteger) ? total : Math.ceil(RESOLUTION * total);
}

/** The indices of at most `maxRows` rows, ascending. */
export function resampleRows(weights: Float64Array, maxRows: number = ROWS_MAX): Int32Array {
  const total = weights.reduce((sum, weight) => sum + weight, 0);
  const rows = new Int32Array(Math.min(maxRows, countRepeatedRows(weights)));
  const isComplete = rows.length === total;
  const prng = createPrng(weights.length);
  for (let i = 0, row = 0, end = weights[0]!; i < rows.length; i++) {
    // Fixed steps through a periodic file would meet only some of its rows.
    const position = ((i + (isComplete ? 0.5 : prng.uniform())) * total) / rows.length;
    while (end <= position && row < weights.length - 1) end += weights[++row]!;
    rows[i] = row;
  }
  return rows;
}

/** The weights to resample by; undefined if the data has none, or is that of an earlier release's checkpoint. */
export const getResamplingWeights = (arena: Arena, data: Samples): Float64Array | undefined =>
  data.weights?.legacy === true ? undefined : countWeights(arena, data);

/** The size of a resample whose rows are copied. */
export const limitResample = (data: Samples): number =>
  Math.max(data.rows, Math.min(ROWS_MAX, Math.floor((CELLS_MAX * data.rows) / countCells(data))));

/** A copy of the given rows, without weights. */
export function takeUnweighted(arena: Arena, data: Samples, rows: Int32Array): Samples {
  const { weights: _, ...unweighted } = data;
  return takeSamples(arena, unweighted, rows);
}

/** Rows without weights that stand for the given ones, which must all be on this host. */
export function resampleSamples(
  arena: Arena,
  data: Samples,
  maxRows = limitResample(data),
): Samples {
  const weights = getResamplingWeights(arena, data);
  return weights === undefined ? data : takeUnweighted(arena, data, resampleRows(weights, maxRows));
}
