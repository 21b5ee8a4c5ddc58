// Evaluates predicted numbers.
//
//   rmse   √(mean of the squared errors)      r2   1 − Σ squared errors / Σ squared distances from the mean
import { runToCompletion, type Steps } from '../../base/steps.ts';
import { createLabelledRows, type LabelledRows, type RowValue } from './labelled-rows.ts';
import { evaluateLoss, type RegressionLoss } from './losses.ts';
import { meanMargin } from './margins.ts';
import type { Decile, IntervalReport, NumberReport } from './report.ts';

const parts = 10;

const square = (value: number) => value * value;

function* computeMedian({ count, sortedAt }: LabelledRows, getValue: RowValue): Steps<number> {
  const middle = count >> 1;
  const [low = 0, high = low] = yield* sortedAt(
    getValue,
    count % 2 === 1 ? [middle] : [middle - 1, middle],
  );
  return (low + high) / 2;
}

/** Divides the rows into deciles of their true values. Equal values stay together. */
function* computeDeciles(
  { count, each, sortedAt }: LabelledRows,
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
  const deciles = Array.from(ends, (to) => ({ from: to, to, rows: 0, sum: 0, absolute: 0 }));
  yield* each((row) => {
    const [number, residual] = [truth(row), error(row)];
    let part = 0;
    while (number > ends[part]!) part += 1;
    const decile = deciles[part]!;
    decile.from = Math.min(decile.from, number);
    decile.rows += 1;
    decile.sum += residual;
    decile.absolute += Math.abs(residual);
  });
  return deciles.map(({ sum, absolute, ...decile }) => {
    return { ...decile, meanError: sum / decile.rows, meanAbsoluteError: absolute / decile.rows };
  });
}

/** The loss and exposures that the model was trained with. */
type EvaluationExtras = {
  readonly loss?: RegressionLoss | undefined;
  readonly exposures?: ArrayLike<number> | undefined;
  /** Prediction interval of each row. */
  readonly ends?: Intervals | undefined;
  /** The numbers are days since 1970. */
  readonly dated?: true | undefined;
};

type Intervals = {
  readonly percent: number;
  readonly low: ArrayLike<number>;
  readonly high: ArrayLike<number>;
};

/** Counts the rows whose number lies in their interval. */
function* evaluateIntervals(
  { count, sum }: LabelledRows,
  { percent, low, high }: Intervals,
  truth: RowValue,
) {
  const isInside = (row: number) => truth(row) >= low[row]! && truth(row) <= high[row]!;
  return {
    percent,
    inside: yield* sum((row) => (isInside(row) ? 1 : 0)),
    meanWidth: (yield* sum((row) => high[row]! - low[row]!)) / count,
  } satisfies IntervalReport;
}

function* buildNumberReport(
  numbers: ArrayLike<number>,
  predicted: ArrayLike<number>,
  { loss, exposures, ends, dated }: EvaluationExtras = {},
): Steps<NumberReport | undefined> {
  const labelled = yield* createLabelledRows(numbers);
  const { count: rows, sum } = labelled;
  if (rows === 0) return undefined;
  const truth = (row: number) => numbers[row]!;
  const error = (row: number) => predicted[row]! - truth(row);
  const size = (row: number) => Math.abs(error(row));
  const mean = (yield* sum(truth)) / rows;
  const totalSquares = yield* sum((row) => square(truth(row) - mean));
  const squares = yield* sum((row) => square(error(row)));
  const meanAbsoluteError = (yield* sum(size)) / rows;
  return {
    kind: 'numbers',
    rows,
    rmse: Math.sqrt(squares / rows),
    meanAbsoluteError,
    margin: meanMargin(meanAbsoluteError, squares / rows, rows),
    medianAbsoluteError: yield* computeMedian(labelled, size),
    r2: totalSquares > 0 ? 1 - squares / totalSquares : null,
    guess: {
      value: mean,
      rmse: Math.sqrt(totalSquares / rows),
      meanAbsoluteError: (yield* sum((row) => Math.abs(truth(row) - mean))) / rows,
    },
    ...(loss && { loss: yield* evaluateLoss(loss, numbers, { predicted, exposures }) }),
    ...(ends && { interval: yield* evaluateIntervals(labelled, ends, truth) }),
    ...(dated && { dated }),
    deciles: yield* computeDeciles(labelled, truth, error),
  };
}

/** Skips rows without a true value; undefined if no row has one. */
export const evaluateNumbers = (
  ...args: Parameters<typeof buildNumberReport>
): NumberReport | undefined => runToCompletion(buildNumberReport(...args));

type PredictionBatch = Omit<EvaluationExtras, 'loss'> & { readonly values: ArrayLike<number> };

export type NumberEvaluator = {
  /** Adds a batch of predictions that starts at row `first`. */
  add(batch: PredictionBatch, first: number): void;
  /** Undefined if no row has a true value. */
  end(): Steps<NumberReport | undefined>;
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
  }: PredictionBatch & Pick<EvaluationExtras, 'loss'>,
  truth: ArrayLike<number>,
): NumberEvaluator {
  const numbers = () => new Float64Array(truth.length);
  const values = firstValues instanceof Float32Array ? new Float32Array(truth.length) : numbers();
  const all = {
    loss,
    dated,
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
    end: () => buildNumberReport(truth, values, all),
  };
}
