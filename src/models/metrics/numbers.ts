// Evaluates predicted numbers.
//
//   rmse   √(mean of the squared errors)      r2   1 − Σ squared errors / Σ squared distances from the mean
import { openKnownRows, type KnownRows, type Of } from './known-rows.ts';
import { judgeLoss, type NumberLoss } from './losses.ts';
import { marginOfMean } from './margins.ts';
import type { Decile, IntervalReport, NumberReport } from './report.ts';

const parts = 10;

const square = (value: number) => value * value;

function medianOf({ count, sortedAt }: KnownRows, of: Of): number {
  const middle = count >> 1;
  const [low = 0, high = low] = sortedAt(of, count % 2 === 1 ? [middle] : [middle - 1, middle]);
  return (low + high) / 2;
}

/** Divides the rows into deciles of their true values. Equal values stay together. */
function decilesOf({ count, each, sortedAt }: KnownRows, truth: Of, error: Of): Decile[] {
  const places = Array.from({ length: parts }, (_, i) => {
    return Math.round(((i + 1) * count) / parts) - 1;
  });
  const last = sortedAt(
    truth,
    places.filter((place) => place >= 0),
  );
  const ends = Float64Array.from(new Set(last));
  const found = Array.from(ends, (to) => ({ from: to, to, rows: 0, sum: 0, absolute: 0 }));
  each((row) => {
    const [number, own] = [truth(row), error(row)];
    let part = 0;
    while (number > ends[part]!) part += 1;
    const decile = found[part]!;
    decile.from = Math.min(decile.from, number);
    decile.rows += 1;
    decile.sum += own;
    decile.absolute += Math.abs(own);
  });
  return found.map(({ sum, absolute, ...decile }) => {
    return { ...decile, meanError: sum / decile.rows, meanAbsoluteError: absolute / decile.rows };
  });
}

/** The loss and exposures that the model was trained with. */
type Learnt = {
  readonly loss?: NumberLoss | undefined;
  readonly exposures?: ArrayLike<number> | undefined;
  /** Prediction interval of each row. */
  readonly ends?: Ends | undefined;
  /** The numbers are days since 1970. */
  readonly dated?: true | undefined;
};

type Ends = {
  readonly percent: number;
  readonly low: ArrayLike<number>;
  readonly high: ArrayLike<number>;
};

/** Counts the rows whose number lies in their interval. */
function judgeEnds({ count, sum }: KnownRows, { percent, low, high }: Ends, truth: Of) {
  const isInside = (row: number) => truth(row) >= low[row]! && truth(row) <= high[row]!;
  return {
    percent,
    inside: sum((row) => (isInside(row) ? 1 : 0)),
    meanWidth: sum((row) => high[row]! - low[row]!) / count,
  } satisfies IntervalReport;
}

/** Skips rows without a true value; undefined if no row has one. */
export function judgeNumbers(
  numbers: ArrayLike<number>,
  predicted: ArrayLike<number>,
  { loss, exposures, ends, dated }: Learnt = {},
): NumberReport | undefined {
  const known = openKnownRows(numbers);
  const { count: rows, sum } = known;
  if (rows === 0) return undefined;
  const truth = (row: number) => numbers[row]!;
  const error = (row: number) => predicted[row]! - truth(row);
  const size = (row: number) => Math.abs(error(row));
  const mean = sum(truth) / rows;
  const spread = sum((row) => square(truth(row) - mean));
  const squares = sum((row) => square(error(row)));
  const meanAbsoluteError = sum(size) / rows;
  return {
    kind: 'numbers',
    rows,
    rmse: Math.sqrt(squares / rows),
    meanAbsoluteError,
    margin: marginOfMean(meanAbsoluteError, squares / rows, rows),
    medianAbsoluteError: medianOf(known, size),
    r2: spread > 0 ? 1 - squares / spread : null,
    guess: {
      value: mean,
      rmse: Math.sqrt(spread / rows),
      meanAbsoluteError: sum((row) => Math.abs(truth(row) - mean)) / rows,
    },
    ...(loss && { loss: judgeLoss(loss, numbers, { predicted, exposures }) }),
    ...(ends && { interval: judgeEnds(known, ends, truth) }),
    ...(dated && { dated }),
    deciles: decilesOf(known, truth, error),
  };
}

/** Predictions of some rows. */
type Said = Omit<Learnt, 'loss'> & { readonly values: ArrayLike<number> };

export type NumberJudge = {
  /** Adds a batch of predictions that starts at row `first`. */
  add(said: Said, first: number): void;
  /** Undefined if no row has a true value. */
  end(): NumberReport | undefined;
  /** The predictions for all rows. */
  readonly values: Float32Array | Float64Array;
};

/** Evaluates predictions batch by batch. The first batch determines whether there are exposures and intervals. */
export function openNumberJudge(
  { values: some, loss, exposures, ends, dated }: Said & Pick<Learnt, 'loss'>,
  truth: ArrayLike<number>,
): NumberJudge {
  const numbers = () => new Float64Array(truth.length);
  const values = some instanceof Float32Array ? new Float32Array(truth.length) : numbers();
  const all = {
    loss,
    dated,
    exposures: exposures && numbers(),
    ends: ends && { percent: ends.percent, low: numbers(), high: numbers() },
  };
  return {
    values,
    add(said, first) {
      values.set(said.values, first);
      all.exposures?.set(said.exposures ?? [], first);
      all.ends?.low.set(said.ends?.low ?? [], first);
      all.ends?.high.set(said.ends?.high ?? [], first);
    },
    end: () => judgeNumbers(truth, values, all),
  };
}
