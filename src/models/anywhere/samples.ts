// Builds the RowModel of a model whose input is a table row or a list of numbers.
import { maxBy } from '../../base/lists.ts';
import { configError, SystemError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import { formatDay } from '../../base/format-day.ts';
import { softmax } from '../../base/softmax.ts';
import { getRounders } from '../../data/cells/thresholds.ts';
import { findWeightColumn } from '../../data/preprocessing.ts';
import { nameByPosition, predictsDates, type Schema } from '../../engine/dataset/schema.ts';
import { createTensorLookup, type Tensors } from '../store/tensors.ts';
import { applyThreshold } from '../metrics/positive-class.ts';
import { calibrateScores, explainUncalibrated } from '../linear/svm/calibrated.ts';
import { isNumberArray, type Row } from './cells.ts';
import {
  throwNoClasses,
  type RowInput,
  type RowOptions,
  type Prediction,
  type RowModel,
  type SavedModel,
} from './row-model.ts';
import { readClassLabels } from './labels.ts';
import { keyByPosition } from './positions.ts';
import { createRowEncoder } from './rows.ts';
import { getLabelOffset } from '../core/prepare/label-offset.ts';
import { listOffsets } from '../../data/offsets/saved.ts';
import type { ColumnFacts, SharedFacts, SampleFacts } from '../core/model/facts.ts';

/** The facts that decide how a row is read. */
type EncodingFacts = SharedFacts & Pick<ColumnFacts, 'features'>;

/** Computes a model's output from the numbers of a row. */
type Scorer = (row: ArrayLike<number>, margins?: ArrayLike<number>) => readonly number[];
type ScorerFactory<Facts> = (facts: Facts, tensors: Tensors) => Scorer;
/** Ends of the interval around the prediction for a row; undefined if the model has none. */
type IntervalFunction = (
  row: ArrayLike<number>,
  value: number,
) => readonly [low: number, high: number];
type IntervalFactory<Facts> = (facts: Facts, tensors: Tensors) => IntervalFunction | undefined;

export const hasNamedFeatures = (schema: Schema | undefined): schema is Schema =>
  schema?.features.every(({ name }) => name !== '') === true;

/** For a table without a header, a list is the cells of a line, unless it is the model's encoded numbers. */
export function toRowInput({ schema, features }: EncodingFacts, row: RowInput): RowInput {
  if (schema?.named !== false || !Array.isArray(row)) return row;
  const isEncoded = row.length === features && row.every((cell) => typeof cell === 'number');
  return isEncoded ? row : (keyByPosition(row, schema) ?? row);
}

function createReader(
  facts: EncodingFacts,
  allowsNaN: boolean,
): (row: RowInput) => Float32Array | Float64Array | number[] {
  const { schema, features, hasRemainders = false } = facts;
  const offsets = listOffsets(facts);
  const round = hasRemainders ? Number : Math.fround;
  const read =
    schema &&
    createRowEncoder(nameByPosition(schema), features, { hasRemainders, isTransient: true });
  return (given) => {
    const row = toRowInput(facts, given);
    // The check is needed at run time, since a request may contain anything.
    const isObject = typeof row === 'object' && row !== null;
    if (isObject && read && !isNumberArray(row)) return read(row as Row);
    if (!isObject || !isNumberArray(row) || row.length !== features) {
      const rule = `the row must be ${read ? 'an object, or ' : ''}a list of ${features} numbers`;
      throw configError(rule, row);
    }
    const numbers = Array.from(row);
    getRounders(schema)?.forEach((roundCell, j) => {
      if (typeof numbers[j] === 'number') numbers[j] = roundCell!(numbers[j]);
    });
    const invalid = numbers.findIndex(
      (x) => !Number.isFinite(x) && !(allowsNaN && Number.isNaN(x)),
    );
    if (invalid >= 0) throw configError(`row[${invalid}] must be a finite number`, row[invalid]);
    for (const { column, offset } of offsets) numbers[column] = round(numbers[column]! - offset);
    return numbers;
  };
}

/** Returns a function for the numbers of a row. They are valid until its next call. */
export function createEncoder(
  facts: EncodingFacts,
  allowsNaN = false,
): (row: RowInput) => ArrayLike<number> {
  const [read, column] = [createReader(facts, allowsNaN), findWeightColumn(facts)];
  return column === undefined ? read : (row) => read(row).fill(0, column, column + 1);
}

/** A member of an ensemble also gives the scores of its classes. */
export type MemberRowModel = RowModel & { score?(row: RowInput, options: unknown): number[] };

const keepRow = (row: RowInput) => row as ArrayLike<number>;

/** The base margins of an encoded row, if the model has any, or the logarithm of a given exposure. @throws ERR_CONFIG unless the model gets what it was fitted with */
export function readMargins(
  { baseMargin: saved, exposure: at = 0 }: SharedFacts,
  x: ArrayLike<number>,
  options: unknown,
): number[] | undefined {
  const { baseMargin: given, exposure } = (options ?? {}) as RowOptions;
  if (exposure !== undefined) {
    if (at < 0 && exposure >= 0 && given === undefined) return [Math.log(exposure)];
    throw configError(
      'exposure is a non-negative number, for a model that was fitted with a list',
      exposure,
    );
  }
  const isGiven = saved !== undefined && saved.column === undefined;
  if (!isGiven && given !== undefined)
    throw configError('baseMargin is for a model that was fitted with a list of them', given);
  if (saved === undefined) return undefined;
  const { name, column, width = 1 } = saved;
  const margins = isGiven
    ? Array.from(given && typeof given === 'object' ? given : [given!])
    : [column!].flat().map((at) => x[at]!);
  if (margins.length === width && margins.every(Number.isFinite))
    return saved.isNegated ? [-margins[0]!] : margins;
  const place = isGiven ? 'the option baseMargin' : `the column "${name}"`;
  const needed = width > 1 ? `${width} numbers` : 'a number';
  throw configError(
    `the model has a base margin, so ${place} must have ${needed}`,
    isGiven ? given : margins.join(),
  );
}

/** Models whose output is the prediction: one number, or several. */
export const vectorModelOpener =
  <Facts>(open: ScorerFactory<Facts>, { allowsNaN = false } = {}) =>
  (saved: SavedModel): RowModel => {
    const facts = saved.facts as SampleFacts & Facts;
    const score = open(facts, createTensorLookup(saved.tensors));
    const encode = saved.isMember ? keepRow : createEncoder(facts, allowsNaN);
    return { classes: [], predict: (row) => score(encode(row)), predictProba: throwNoClasses };
  };

/** Models whose output is a score for each class, or, if there are no classes, the predicted number. */
export const scoreModelOpener =
  <Facts>(
    open: ScorerFactory<Facts>,
    createInterval?: IntervalFactory<Facts>,
    { allowsNaN = false, openEncoder = createEncoder } = {},
  ) =>
  (saved: SavedModel): RowModel => {
    const facts = saved.facts as SampleFacts & Facts;
    const tensors = createTensorLookup(saved.tensors);
    const score = open(facts, tensors);
    const encode = saved.isMember ? keepRow : openEncoder(facts, allowsNaN);
    const scoreRow = (row: RowInput, options: unknown) => {
      const x = encode(row);
      return score(x, readMargins(facts, x, options));
    };
    const { classes: names, operatingPoint: point } = facts;
    const classes = readClassLabels(facts) as readonly Prediction[];
    if (classes.length === 0) {
      const isDate = predictsDates(facts);
      const offset = getLabelOffset(facts);
      const predict = (row: RowInput, options?: unknown) => {
        const value = (scoreRow(row, options)[0] ?? NaN) + offset;
        return isDate ? formatDay(value) : value;
      };
      const computeInterval = createInterval?.(facts, tensors);
      const interval = (row: RowInput, options?: unknown) => {
        const x = encode(row);
        const value = score(x)[0]!;
        const [low, high] = computeInterval!(x, value);
        // Only models with the identity link have both margins and intervals.
        const shift = offset + (readMargins(facts, x, options)?.[0] ?? 0);
        return { value: value + shift, low: low + shift, high: high + shift };
      };
      return {
        classes,
        predict,
        predictProba: throwNoClasses,
        ...(computeInterval && { interval }),
      };
    }
    const map = tensors.floats('calibration');
    const why = explainUncalibrated(saved);
    const predictProba = (row: RowInput, options?: unknown) => {
      if (why !== undefined)
        throw new SystemError('ERR_CONFIG', msg`${saved.model} predicts labels: ${why}`);
      const scores = scoreRow(row, options);
      return softmax(map.length > 0 ? calibrateScores(scores, map) : scores);
    };
    return {
      classes,
      predictProba,
      ...(saved.isMember && { score: scoreRow }),
      predict(row, options) {
        if (point !== undefined)
          return classes[applyThreshold(names, predictProba(row, options), point)[0]!]!;
        const scores = scoreRow(row, options);
        return classes[scores.indexOf(maxBy(scores))]!;
      },
    };
  };
