// Predictions of a model for new rows, as data; src/jobs/predict/predictions.ts writes them. Arrays are views of the host's
// memory: copy them to keep them longer than the host.
import { assert } from '../../../base/assert.ts';
import { countOffsetDigits, getLabelOffset } from '../prepare/label-offset.ts';

import { concatArrays } from '../../../base/concat.ts';
import type { RegressionLoss } from '../../metrics/losses.ts';
import { addOffsets, listOffsets, type WithOffsets } from '../../../data/offsets/saved.ts';
import type { SharedFacts } from '../model/facts.ts';

/** An additional column of the predictions, for output formats that have columns. */
export type ExtraColumn = { readonly name: string; readonly of: (row: number) => string | number };

/** Classes: row i is of class `best[i]`. */
export type ClassPredictions = {
  readonly kind: 'classes';
  readonly classes: readonly string[];
  /** Index of the positive class, or −1. */
  readonly positiveIndex?: number;
  readonly best: Int32Array;
  /** Rows × classes, row-major; absent if not requested. */
  readonly probabilities?: Float32Array;
  /** Scores that are not probabilities: the larger, the likelier. */
  readonly scores?: Float32Array;
  readonly beside?: readonly ExtraColumn[];
};

/** A prediction interval for each row. `percent` is the intended coverage. */
export type PredictionIntervals = {
  readonly percent: number;
  readonly low: Float64Array;
  readonly high: Float64Array;
};

/** One of several quantiles, for each row. */
export type PredictedQuantile = { readonly level: number; readonly values: Float64Array };

/** Numbers: one for each row, as precise as the type of `values`. */
export type NumberPredictions = {
  readonly kind: 'numbers';
  readonly values: Float32Array | Float64Array;
  /** Loss that the model was trained with, if not the squared error. */
  readonly loss?: RegressionLoss;
  /** Prediction intervals, if the model was trained for them. */
  readonly ends?: PredictionIntervals;
  /** In ascending order, if the model was trained for several quantiles. */
  readonly quantiles?: readonly PredictedQuantile[];
  /** Number of leading digits that all values share, for labels far from 0. Printing adds them to the usual ones. */
  readonly offsetDigits?: number;
  /** The numbers are dates, in days since 1970. */
  readonly dated?: true;
  /** Exposures of the rows, for models of rates. */
  readonly exposures?: Float32Array;
  /** Some rows lack their exposure, so their numbers are rates, which cannot be compared with labels. */
  readonly hasRates?: true;
  readonly beside?: readonly ExtraColumn[];
};

/** Topics of one document, {topic, share} from the largest share downwards, ties by topic. */
export type Mixture = readonly { readonly topic: number; readonly share: number }[];

export type TopicPredictions = {
  readonly kind: 'topics';
  readonly documents: number;
  readonly topics: number;
  /** A document's topic shares, largest first. If probabilities were requested: all topics, in index order. */
  readonly of: (document: number) => Mixture;
};

/** A few numbers for each row, row-major. */
export type CodePredictions = {
  readonly kind: 'codes';
  /** Prefix of the column names, such as `component`; the column's index is appended. Default `code`. */
  readonly name?: string;
  readonly columns: number;
  /** Names of all columns, in place of `name`. */
  readonly names?: readonly string[];
  /** The columns are different quantities, not a vector: JSON has a member for each. */
  readonly areFields?: true;
  /** Float64 only for reconstructed rows of a model with column offsets. */
  readonly values: Float32Array | Float64Array;
};

/** Converts reconstructed rows to the units of the data. `facts`: those of the model. */
export const restoreUnits = (rows: CodePredictions, facts: WithOffsets): CodePredictions => ({
  ...rows,
  values: addOffsets(rows.values, rows.columns, listOffsets(facts)),
});

/** Predictions of several targets, by their names. */
export type TargetPredictions = {
  readonly kind: 'targets';
  readonly targets: readonly {
    readonly name: string;
    readonly found: ClassPredictions | NumberPredictions;
  }[];
};

export type Predictions =
  | ClassPredictions
  | NumberPredictions
  | TopicPredictions
  | CodePredictions
  | TargetPredictions;

/** Concatenates the predicted classes or numbers of several parts of the rows; undefined for other predictions. */
export function joinPredictions(
  parts: readonly Predictions[],
): ClassPredictions | NumberPredictions | undefined {
  const numbers = parts.filter((part) => part.kind === 'numbers');
  if (parts.length > 0 && numbers.length === parts.length) {
    const values = numbers.map((part) => Float64Array.from(part.values));
    const [{ loss, dated } = {}] = numbers;
    const exposures = numbers.flatMap((part) => part.exposures ?? []);
    const ends = numbers.flatMap((part) => part.ends ?? []);
    const [low, high] = [
      ends.map((interval) => interval.low),
      ends.map((interval) => interval.high),
    ];
    const all = (sides: readonly Float64Array[]) => concatArrays(sides, Float64Array);
    return {
      kind: 'numbers',
      values: all(values),
      ...(loss && { loss }),
      ...(dated && { dated }),
      ...(numbers.some((part) => part.hasRates) && { hasRates: true }),
      ...(exposures.length > 0 && { exposures: concatArrays(exposures, Float32Array) }),
      ...(ends[0] && { ends: { percent: ends[0].percent, low: all(low), high: all(high) } }),
    };
  }
  const labels = parts.filter((part) => part.kind === 'classes');
  const [first] = labels;
  if (first === undefined || labels.length < parts.length) return undefined;
  const cells = (name: 'probabilities' | 'scores') => {
    const all = labels.flatMap((part) => part[name] ?? []);
    return all.length < labels.length ? {} : { [name]: concatArrays(all, Float32Array) };
  };
  const best = labels.map((part) => part.best);
  return {
    kind: 'classes',
    classes: first.classes,
    ...(first.positiveIndex !== undefined && { positiveIndex: first.positiveIndex }),
    best: concatArrays(best, Int32Array),
    ...cells('probabilities'),
    ...cells('scores'),
  };
}

/** Adds the label offset of a model to the output of its parameters, in float64. */
export function shiftPredictions<P extends Predictions>(predictions: P, facts: SharedFacts): P {
  const offset = getLabelOffset(facts);
  if (offset === 0 || predictions.kind !== 'numbers') return predictions;
  return { ...shiftNumbers(predictions, () => offset), offsetDigits: countOffsetDigits(facts) };
}

/** Adds a number to each row's prediction, interval and quantiles. */
export function shiftNumbers<P extends Predictions>(
  predictions: P,
  getShift: (row: number) => number,
): P {
  assert(predictions.kind === 'numbers', 'only numbers are shifted');
  const shift = (values: Float32Array | Float64Array) =>
    Float64Array.from(values).map((value, row) => value + getShift(row));
  const { values, ends, quantiles } = predictions;
  return {
    ...predictions,
    values: shift(values),
    ...(quantiles && {
      quantiles: quantiles.map((each) => ({ ...each, values: shift(each.values) })),
    }),
    ...(ends && { ends: { ...ends, low: shift(ends.low), high: shift(ends.high) } }),
  };
}
