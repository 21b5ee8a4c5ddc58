// Statistics of the training data's columns. They are saved with models that can be explained by their parameters:
// weights alone do not show which values occur, or how large a typical change is. Other models save only the ranges.
import { concatArrays } from '../../../base/concat.ts';
import { roundToDigits } from '../../../base/decimal.ts';
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import { runToCompletion } from '../../../base/steps.ts';
import { allReduce, collective } from '../../../base/collective.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { storageCode, type KernelContext } from '../../../engine/dataset/rows/row-index.ts';
import type { Definition } from '../model/definition.ts';
import type { Session, FeatureStats } from '../model.ts';
import { visitSampledChunks } from '../holdout/visit-sample.ts';
import { allocateArray, callKernel, f64 } from '../solver/buffers.ts';
import { countWeights } from './sample-weights.ts';

/** Wider data gets no statistics: they would be the largest part of the saved model. */
const columnsMax = 5_000;

/** Sums per column, and per class and column. The per-class arrays are empty if they would be too large. */
type Sums = Readonly<
  Record<'counts' | 'sums' | 'squares' | 'least' | 'most' | 'classRows' | 'classSums', Float64Array>
>;

/** Maximum number of cells sampled for the statistics. Reading them takes a few milliseconds. */
const cellsMax = 1_000_000;

const samplingStep = (cells: number): number => Math.max(1, Math.ceil(cells / cellsMax));

const roundTo7Digits = (x: number) => roundToDigits(x, 7);

/** Sums the sample of this host's rows. `rows` is their number, each counted by its weight. */
function* sumSample(
  host: KernelContext,
  data: Samples,
  classes: readonly string[],
  step = samplingStep(data.rows * data.columns),
) {
  const [{ arena }, { columns: d, scale }] = [host, data];
  const K = d * classes.length <= columnsMax ? classes.length : 0;
  const mark = arena.mark();
  const stats = allocateArray(host, f64((5 + K) * d + K)).fill(0);
  stats.fill(Infinity, 0, d).fill(-Infinity, d, 2 * d);
  const counts = countWeights(arena, data);
  const weights = counts && allocateArray(host, f64(Math.ceil(counts.length / step)));
  const operands = { storage: storageCode[data.storage], step, d, scale, weights: weights ?? 0, K };
  let rows = 0;
  yield* visitSampledChunks(host, data, step, ({ count, directory, localIndex }) => {
    if (!weights) rows += count;
    else for (let i = 0; i < count; i++) rows += weights[i] = counts[localIndex + i * step]!;
    callKernel(host, 'columns_describe', { count, directory, stats }, operands);
  });
  let at = 0;
  const take = (length: number) => stats.slice(at, (at += length));
  const sums: Sums = {
    least: take(d),
    most: take(d),
    counts: take(d),
    sums: take(d),
    squares: take(d),
    classRows: take(K),
    classSums: take(K * d),
  };
  arena.release(mark);
  return { rows, sums };
}

function summarizeSums(data: Samples, rows: number, totals: Sums): FeatureStats | undefined {
  const { counts, sums, squares, least, most, classRows, classSums } = totals;
  if (rows === 0) return undefined;
  // The implicit zeros of sparse rows count as known values.
  const countKnown = (column: number) => (data.storage === 'csr' ? rows : counts[column]! || 1);
  const isFull = (column: number) => counts[column]! === countKnown(column);
  const bound = (x: number, column: number, pick: typeof Math.min) =>
    Number.isFinite(x) && isFull(column) ? x : pick(Number.isFinite(x) ? x : 0, 0);
  const means = sums.map((sum, j) => sum / countKnown(j));
  const deviations = squares.map((square, j) =>
    Math.sqrt(Math.max(0, square / countKnown(j) - means[j]! ** 2)),
  );
  const toRounded = (values: Float64Array) => Array.from(values, roundTo7Digits);
  const classes = Array.from(classRows, (classSize, k) => {
    const first = k * data.columns;
    const inClass = classSums.subarray(first, first + data.columns);
    return {
      share: roundTo7Digits(classSize / rows),
      means: toRounded(inClass.map((sum) => sum / (classSize || 1))),
    };
  });
  return {
    means: toRounded(means),
    deviations: toRounded(deviations),
    least: toRounded(least.map((x, j) => bound(x, j, Math.min))),
    most: toRounded(most.map((x, j) => bound(x, j, Math.max))),
    ...(classes.length > 0 && { classes }),
  };
}

/** Statistics of this host's rows; undefined for data with too many columns. */
export function computeLocalFeatureStats(
  host: KernelContext,
  data: Samples,
): FeatureStats | undefined {
  if (data.columns > columnsMax) return undefined;
  const { rows, sums } = runToCompletion(sumSample(host, data, data.classes));
  return summarizeSums(data, rows, sums);
}

/** Adds the sums of the other hosts to `local`, and returns the number of rows on all hosts. */
async function reduceSums({ world }: Session, rows: number, local: Sums): Promise<number> {
  if (world.size === 1) return rows;
  const { least, most, ...added } = local;
  const counted = Float64Array.of(rows);
  const lists = [least, most, counted, ...Object.values(added)];
  const cells = concatArrays(lists, Float64Array);
  const merge = (totals: Float64Array, terms: Float64Array, first: number) =>
    terms.forEach((term, i) => {
      if (first + i < least.length) totals[i] = Math.min(totals[i]!, term);
      else if (first + i < least.length + most.length) totals[i] = Math.max(totals[i]!, term);
      else totals[i]! += term;
    });
  await collective(world, 'seen', (comm) => allReduce(world, comm, { cells, merge }));
  let at = 0;
  for (const list of lists) list.set(cells.subarray(at, (at += list.length)));
  return counted[0]!;
}

/** Statistics of the rows of all hosts, the same on each host. */
export async function computeFeatureStats(
  session: Session,
  data: Samples,
  classes: readonly string[],
  step?: number,
) {
  const summing = sumSample(session.host, data, classes, step);
  const { rows, sums } = await runCooperatively(summing, undefined);
  return summarizeSums(data, await reduceSums(session, rows, sums), sums);
}

/** Adds the statistics of the data's columns to a trained model; with `perColumn`, also those of each class. */
export const withFeatureStats = (model: Definition): Definition => ({
  ...model,
  async train(session, request) {
    const { data } = request;
    const classes = model.perColumn ? data.classes : [];
    const seen = data.columns <= columnsMax && (await computeFeatureStats(session, data, classes));
    const fitResult = await model.train(session, request);
    return { ...fitResult, facts: { ...fitResult.facts, ...(seen && { seen }) } };
  },
});

/** False for images, for tables without numbers, and for matrices so wide that the ranges would outweigh the model. */
function needsRanges({ schema, columns, image }: Samples): boolean {
  if (image !== undefined) return false;
  return (
    schema?.features.some(({ kind }) => ['number', 'date'].includes(kind)) ?? columns <= columnsMax
  );
}

/** Adds the ranges of the data's columns to a trained model that has no statistics. */
export const withFeatureRanges = (model: Definition): Definition => ({
  ...model,
  async train(session, request) {
    const { data } = request;
    if (!needsRanges(data)) return model.train(session, request);
    const step = samplingStep(data.storage === 'csr' ? data.nonzeros : data.rows * data.columns);
    const measure = () => computeFeatureStats(session, data, [], step);
    const early = model.consumesData ? await measure() : undefined;
    const fitResult = await model.train(session, request);
    if (fitResult.facts.seen !== undefined) return fitResult;
    const stats = model.consumesData ? early : await measure();
    const ranges = stats && { ranges: { least: stats.least, most: stats.most } };
    return { ...fitResult, facts: { ...fitResult.facts, ...ranges } };
  },
});
