// Builds the RowModel of a model whose input is a table row or a list of numbers.
import { configError, SystemError } from '../../base/errors.ts';
import { dayText } from '../../base/day-text.ts';
import { softmax } from '../../base/softmax.ts';
import { findWeightColumn } from '../../data/preprocessing.ts';
import { predictsDates } from '../../engine/dataset/schema.ts';
import { tensorsOf, type Tensors } from '../store/tensors.ts';
import { decide } from '../metrics/operating-point.ts';
import { calibratedScores, uncalibrated } from '../linear/svm/calibrated.ts';
import { isNumbers, type Row } from './cells.ts';
import {
  withoutClasses,
  type Given,
  type Prediction,
  type RowModel,
  type SavedModel,
} from './row-model.ts';
import { openRows } from './rows.ts';
import type { OperatingPoint } from '../metrics/wanted.ts';
import { getLabelOffset } from '../core/label-offset.ts';
import { listOffsets, type WithOffsets } from '../../data/offsets/saved.ts';

type Facts = WithOffsets & {
  readonly classes: readonly string[];
  /** The classes as their original values (numbers, booleans), for models trained through the library. */
  readonly labels?: readonly Prediction[];
  readonly features: number;
  readonly operatingPoint?: OperatingPoint;
};

/** Computes a model's output from the numbers of a row. */
type Scorer = (row: ArrayLike<number>) => readonly number[];
type Open = (facts: never, tensors: Tensors) => Scorer;
/** Ends of the interval around the prediction for a row; undefined if the model has none. */
type Ends = (row: ArrayLike<number>, value: number) => readonly [low: number, high: number];
type OpenEnds = (facts: never, tensors: Tensors) => Ends | undefined;

function createReader(facts: Facts): (row: Given) => Float32Array | number[] {
  const { schema, features } = facts;
  const offsets = listOffsets(facts);
  const isNamed = schema?.features.every(({ name }) => name !== '') === true;
  const read = isNamed && openRows(schema, features);
  return (row) => {
    // The check is needed at run time, since a request may contain anything.
    const isObject = typeof row === 'object' && row !== null;
    if (isObject && read && !isNumbers(row)) return read(row as Row);
    if (!isObject || !isNumbers(row) || row.length !== features) {
      const rule = `the row must be ${read ? 'an object, or ' : ''}a list of ${features} numbers`;
      throw configError(rule, row);
    }
    const numbers = Array.from(row);
    const wrong = numbers.findIndex((x) => !Number.isFinite(x));
    if (wrong >= 0) throw configError(`row[${wrong}] must be a finite number`, row[wrong]);
    for (const { column, offset } of offsets)
      numbers[column] = Math.fround(numbers[column]! - offset);
    return numbers;
  };
}

function encoderOf(facts: Facts): (row: Given) => ArrayLike<number> {
  const [read, column] = [createReader(facts), findWeightColumn(facts)];
  return column === undefined ? read : (row) => read(row).fill(0, column, column + 1);
}

/** Models whose output is the prediction: one number, or several. */
export const numbersBy =
  (open: Open) =>
  (saved: SavedModel): RowModel => {
    const facts = saved.facts as unknown as Facts;
    const score = open(facts as never, tensorsOf(saved.tensors));
    const encode = encoderOf(facts);
    return { classes: [], predict: (row) => score(encode(row)), probabilities: withoutClasses };
  };

/** Models whose output is a score for each class, or, if there are no classes, the predicted number. */
export const scoresBy =
  (open: Open, openEnds?: OpenEnds) =>
  (saved: SavedModel): RowModel => {
    const facts = saved.facts as unknown as Facts;
    const tensors = tensorsOf(saved.tensors);
    const score = open(facts as never, tensors);
    const encode = encoderOf(facts);
    const { classes: names, labels: classes = names, operatingPoint: point } = facts;
    if (classes.length === 0) {
      const isDate = predictsDates(facts);
      const offset = getLabelOffset(facts);
      const predict = (row: Given) => {
        const value = (score(encode(row))[0] ?? NaN) + offset;
        return isDate ? dayText(value) : value;
      };
      const endsOf = openEnds?.(facts as never, tensors);
      const interval = (row: Given) => {
        const own = encode(row);
        const value = score(own)[0]!;
        const [low, high] = endsOf!(own, value);
        return { value: value + offset, low: low + offset, high: high + offset };
      };
      return { classes, predict, probabilities: withoutClasses, ...(endsOf && { interval }) };
    }
    const map = tensors.floats('calibration');
    const why = saved.model === 'svm' ? uncalibrated(saved.facts) : undefined;
    const probabilities = (row: Given) => {
      if (why !== undefined) throw new SystemError('ERR_CONFIG', `svm predicts labels: ${why}`);
      const scores = score(encode(row));
      return softmax(map.length > 0 ? calibratedScores(scores, map) : scores);
    };
    return {
      classes,
      probabilities,
      predict(row) {
        if (point !== undefined) return classes[decide(names, probabilities(row), point)[0]!]!;
        const scores = score(encode(row));
        return classes[scores.indexOf(Math.max(...scores))]!;
      },
    };
  };
