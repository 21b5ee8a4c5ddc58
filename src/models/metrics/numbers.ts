// Evaluates predicted numbers.
//
//   rmse   √(mean of the squared errors)      r2   1 − Σ squared errors / Σ squared distances from the mean
import { minBy } from '../../base/lists.ts';
import type { Peers } from '../splits/peers.ts';
import { reduceSums } from './reduce-sums.ts';
import { isFloat32Array } from '../../base/built-ins.ts';
import { runToCompletion, type Steps } from '../../base/steps.ts';
import { addExactly } from '../../base/exact-sum.ts';
import { mix } from '../../base/mix.ts';
import { createLabelledRows, type LabelledRows, type RowValue } from './labelled-rows.ts';
import { evaluateLoss, type RegressionLoss } from './losses.ts';
import type { RowGroups } from './group-margins.ts';
import type { Decile, IntervalReport, RegressionReport } from './report.ts';
import type { RowWeights } from './weights.ts';

const parts = 10;

const square = (value: number) => value * value;

function* computeMedian({ bracket }: LabelledRows, getValue: RowValue): Steps<number> {
  const [low = 0, high = low] = yield* bracket(getValue, 0.5);
  return (low + high) / 2;
}

/** The value at an index of the sorted order, by Hoare's selection with scattered pivots. It reorders the values. */
function selectRank(values: Float64Array, rank: number): number {
  for (let low = 0, high = values.length - 1; low < high;) {
    const pivot = values[low + (mix(low, high) % (high - low + 1))]!;
    let i = low;
    let j = high;
    while (i <= j) {
      while (values[i]! < pivot) i++;
      while (values[j]! > pivot) j--;
      if (i > j) break;
      const value = values[i]!;
      values[i++] = values[j]!;
      values[j--] = value;
    }
    if (j < rank) low = i;
    if (rank < i) high = j;
  }
  return values[rank]!;
}

/** The median absolute error alone, of rows that all have a true value. */
export function computeMedianError({
  truth,
  values,
  weights,
}: Readonly<Record<'truth' | 'values', ArrayLike<number>> & { weights: RowWeights }>): number {
  const errors = new Float64Array(truth.length);
  for (let row = 0; row < errors.length; row++) errors[row] = Math.abs(values[row]! - truth[row]!);
  if (weights === undefined)
    return (
      (selectRank(errors, (errors.length - 1) >> 1) + selectRank(errors, errors.length >> 1)) / 2
    );
  const rows = runToCompletion(createLabelledRows(truth, weights));
  return runToCompletion(computeMedian(rows, (row) => errors[row]!));
}

/** Divides the rows into deciles of their true values. Equal values stay together. */
function* computeDeciles(
  { count, each, sortedAt, getWeight, peers }: LabelledRows,
  truth: RowValue,
  error: RowValue,
): Steps<Decile[]> {
  const ranks = Array.from({ length: parts }, (_, i) => {
    return Math.round(((i + 1) * count) / parts) - 1;
  });
  const last = yield* sortedAt(
    truth,
    ranks.filter((rank) => rank >= 0),
  );
  const ends = Float64Array.from(new Set(last));
  const starts = ends.slice();
  const deciles = Array.from(ends, () => ({ rows: [], weight: [], sum: [], absolute: [] }));
  yield* each((row) => {
    const [number, residual] = [truth(row), error(row)];
    let part = 0;
    while (number > ends[part]!) part += 1;
    const decile = deciles[part]!;
    starts[part] = Math.min(starts[part]!, number);
    addExactly(decile.rows, 1);
    addExactly(decile.weight, getWeight(row));
    addExactly(decile.sum, getWeight(row) * residual);
    addExactly(decile.absolute, getWeight(row) * Math.abs(residual));
  });
  const hosts = yield* peers.gather(starts);
  return (yield* reduceSums(peers, deciles)).map(({ rows, weight, sum, absolute }, part) => {
    return {
      from: minBy(hosts, (host) => host[part]!),
      to: ends[part]!,
      rows,
      meanError: sum / (weight || 1),
      meanAbsoluteError: absolute / (weight || 1),
    };
  });
}

/** The loss and exposures that the model was trained with. */
type EvaluationExtras = {
  readonly loss?: RegressionLoss | undefined;
  readonly exposures?: ArrayLike<number> | undefined;
  readonly weights?: RowWeights;
  readonly groups?: RowGroups;
  /** Prediction interval of each row. */
  readonly ends?: Intervals | undefined;
  /** The numbers are days since 1970. */
  readonly dated?: true | undefined;
  /** The median is NaN, and there are no deciles. */
  readonly isBrief?: boolean | undefined;
};

type Intervals = {
  readonly percent: number;
  readonly low: ArrayLike<number>;
  readonly high: ArrayLike<number>;
};

/** Counts the rows whose number lies in their interval. */
function* evaluateIntervals(
  { total, sum }: LabelledRows,
  { percent, low, high }: Intervals,
  truth: RowValue,
) {
  const isInside = (row: number) => truth(row) >= low[row]! && truth(row) <= high[row]!;
  return {
    percent,
    covered: yield* sum((row) => (isInside(row) ? 1 : 0)),
    meanWidth: (yield* sum((row) => high[row]! - low[row]!)) / total,
  } satisfies IntervalReport;
}

function* buildNumberReport(
  numbers: ArrayLike<number>,
  predicted: ArrayLike<number>,
  {
    loss,
    exposures,
    weights,
    groups,
    ends,
    dated,
    isBrief,
    peers,
  }: EvaluationExtras & { readonly peers?: Peers | undefined } = {},
): Steps<RegressionReport | undefined> {
  const labelled = yield* createLabelledRows(numbers, weights, { peers, groups });
  const { count: rows, total, sum } = labelled;
  if (total === 0) return undefined;
  const truth = (row: number) => numbers[row]!;
  const error = (row: number) => predicted[row]! - truth(row);
  const size = (row: number) => Math.abs(error(row));
  const mean = (yield* sum(truth)) / total;
  const totalSquares = yield* sum((row) => square(truth(row) - mean));
  const squares = yield* sum((row) => square(error(row)));
  const meanAbsoluteError = (yield* sum(size)) / total;
  return {
    kind: 'numbers',
    rows,
    ...(weights && { weighted: true }),
    rmse: Math.sqrt(squares / total),
    meanAbsoluteError,
    ...(yield* labelled.margin(size, meanAbsoluteError, squares / total)),
    medianAbsoluteError: isBrief ? NaN : yield* computeMedian(labelled, size),
    r2: totalSquares > 0 ? 1 - squares / totalSquares : null,
    baseline: {
      value: mean,
      rmse: Math.sqrt(totalSquares / total),
      meanAbsoluteError: (yield* sum((row) => Math.abs(truth(row) - mean))) / total,
    },
    ...(loss && {
      loss: yield* evaluateLoss(loss, { rows: labelled, truth }, { predicted, exposures }),
    }),
    ...(ends && { interval: yield* evaluateIntervals(labelled, ends, truth) }),
    ...(dated && { isDate: dated }),
    deciles: isBrief ? [] : yield* computeDeciles(labelled, truth, error),
  };
}

/** Skips rows without a true value; undefined if no row has one. */
export const evaluateNumbers = (
  ...args: Parameters<typeof buildNumberReport>
): RegressionReport | undefined => runToCompletion(buildNumberReport(...args));

type PredictionBatch = Omit<EvaluationExtras, 'loss' | 'weights' | 'groups'> & {
  readonly values: ArrayLike<number>;
};

export type NumberEvaluator = {
  /** Adds a batch of predictions that starts at row `first`. */
  add(batch: PredictionBatch, first: number): void;
  /** Undefined if no row has a true value. */
  end(peers?: Peers): Steps<RegressionReport | undefined>;
  /** The predictions for all rows. */
  readonly values: Float32Array | Float64Array;
};

/** Evaluates predictions batch by batch. The first batch determines whether there are exposures and intervals. */
export function createNumberEvaluator(
  {
    values: firstValues,
    loss,
    exposures,
    ends,
    dated,
    isBrief,
  }: PredictionBatch & Pick<EvaluationExtras, 'loss'>,
  truth: ArrayLike<number>,
  weights?: RowWeights,
  groups?: RowGroups,
): NumberEvaluator {
  const numbers = () => new Float64Array(truth.length);
  const values = isFloat32Array(firstValues) ? new Float32Array(truth.length) : numbers();
  const all = {
    loss,
    weights,
    groups,
    dated,
    isBrief,
    exposures: exposures && numbers(),
    ends: ends && { percent: ends.percent, low: numbers(), high: numbers() },
  };
  return {
    values,
    add(batch, first) {
      values.set(batch.values, first);
      all.exposures?.set(batch.exposures ?? [], first);
      all.ends?.low.set(batch.ends?.low ?? [], first);
      all.ends?.high.set(batch.ends?.high ?? [], first);
    },
    end: (peers) => buildNumberReport(truth, values, { ...all, peers }),
  };
}
