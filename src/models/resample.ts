// Stratified resampling by sample weights: a row from each equal part of the list in which rows are repeated by weight.
// It lets code that treats all rows alike follow the weights. With whole weights, the result is that of repeated rows.
import { createPrng } from '../base/prng.ts';
import type { World } from '../base/world.ts';
import { countCells, type Samples } from '../engine/dataset/dataset.ts';
import type { Arena } from '../engine/memory/arena.ts';
import { scanHosts } from './core/parallel/host-scan.ts';
import { countWeights } from './core/prepare/sample-weights.ts';
import { takeSamples } from './core/holdout/subset.ts';
import { cellCost, runToCompletion, STEP_NUMBERS } from '../base/steps.ts';
import { runCooperatively } from '../base/run-cooperatively.ts';

/** Fractional weights are resolved to this many rows for a weight of 1. */
const RESOLUTION = 4;
/** A resample need not be larger than this many rows or cells, unless the data is. */
const [ROWS_MAX, CELLS_MAX] = [100_000, 16_000_000];

function sumWeights(weights: Float64Array, before = 0): number {
  let sum = before;
  for (let row = 0; row < weights.length; row++) sum += weights[row]!;
  return sum;
}

const countRepeats = (total: number, areWhole: boolean) =>
  areWhole ? total : Math.ceil(RESOLUTION * total);

/** The length of the list in which each row is repeated by its weight. */
const countRepeatedRows = (weights: Float64Array): number =>
  countRepeats(sumWeights(weights), weights.every(Number.isInteger));

/** Where a host's rows lie among all `rows`: the sum of the weights before them, and of all. */
type WeightSpan = Readonly<Record<'before' | 'total' | 'rows', number>> & {
  readonly hasLastRow: boolean;
};

/** The part of a resample of `count` rows that falls on `weights`. `first`: its index in the resample. */
function* drawStrata(weights: Float64Array, span: WeightSpan, count: number) {
  const { before, total } = span;
  const limit = span.hasLastRow ? Infinity : sumWeights(weights, before);
  const rows = new Int32Array(count);
  const prng = createPrng(span.rows);
  let [first, i] = [0, 0];
  for (let row = 0, end = before + weights[0]!; i < count; i++) {
    if (i % (STEP_NUMBERS / cellCost) === 0) yield;
    // Fixed steps through a periodic file would meet only some of its rows.
    const position = ((i + (count === total ? 0.5 : prng.uniform())) * total) / count;
    if (position >= limit) break;
    if (position < before) first += 1;
    while (end <= position && row < weights.length - 1) end += weights[++row]!;
    // Only this host's part of the array is touched.
    if (i >= first) rows[i - first] = row;
  }
  return { rows: rows.subarray(0, i - first), first };
}

/** The indices of at most `maxRows` rows, ascending. */
export function resampleRows(weights: Float64Array, maxRows: number = ROWS_MAX): Int32Array {
  const span = { before: 0, total: sumWeights(weights), rows: weights.length, hasLastRow: true };
  return runToCompletion(drawStrata(weights, span, Math.min(maxRows, countRepeatedRows(weights))))
    .rows;
}

/**
 * `resampleRows` for rows that are sharded over the hosts, which must all call it. `limit` gives the size of the
 * resample at most, from `repeated`: the number of rows if each is repeated by its weight. Returns the indices of this
 * host's `rows`, their place `first` in the resample, and its size `count`.
 */
export async function resampleShards(
  world: World,
  weights: Float64Array,
  limit: (repeated: number) => number,
) {
  const { before, total } = await scanHosts(world, 3, (sums) => {
    sums[0] = sumWeights(weights, sums[0]);
    sums[1]! += weights.length;
    sums[2]! += Number(!weights.every(Number.isInteger));
  });
  const [sum = 0, rows = 0, fractional] = total;
  const repeated = countRepeats(sum, fractional === 0);
  const count = Math.min(limit(repeated), repeated);
  const hasLastRow = weights.length > 0 && before[1]! + weights.length === rows;
  const span = { before: before[0]!, total: sum, rows, hasLastRow };
  return {
    ...(await runCooperatively(drawStrata(weights, span, count), undefined)),
    count,
    repeated,
  };
}

/** The weights to resample by; undefined if the data has none, or they apply only to the loss. */
export const getResamplingWeights = (arena: Arena, data: Samples): Float64Array | undefined =>
  data.weights?.scope === 'loss' ? undefined : countWeights(arena, data);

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
