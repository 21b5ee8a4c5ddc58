// The metadata of rows: sample weights, groups, times, base margins and exposures. A call passes each as a list, or names a
// column. This file has the options and parses them; row-metadata.ts takes them through wrappers.
import { isFloat64Array } from '../../../base/built-ins.ts';
import { configError } from '../../../base/errors.ts';
import { DAY_MS } from '../../../base/format-day.ts';
import { trimZeroFraction } from '../../../data/cells/categories.ts';
import { parseDate } from '../../../data/cells/dates.ts';
import { isCell, isList, toCell, toNumber, type DriverValue } from '../../../data/cells/values.ts';
import { formatPlainCell, type Cell } from '../../../data/convert/tables/cells.ts';
import { isNumberArray } from './caller-arrays.ts';
import { checkFlatLength, flattenRows, isFlatMatrix, type FlatMatrix } from './matrix.ts';
import { takeValues } from './pack-rows.ts';
import { openList } from '../tables/sources.ts';
import { interleaveColumns, isWeight } from '../../../engine/dataset/rows/row-values.ts';
import type { AbortOptions } from '../options/abort-options.ts';
import {
  runToCompletion,
  mapInSteps,
  cellCost,
  forEachInSteps,
  toSteps,
  type Steps,
} from '../../../base/steps.ts';
import { splitColumnNames } from '../../../data/load/sample-options.ts';
import { joinColumnNames } from '../../../models/core/options/forms.ts';
import { decodeCodes, encodeValues } from '../../../models/splits/equal-keys.ts';
import type { Role } from './roles.ts';

/** A non-negative weight for each row. */
export type WeightList = object & ArrayLike<Cell | DriverValue>;

type ValueList = ArrayLike<Cell | DriverValue>;

/** The sample weights of a call, and its signal. */
export type WeightOptions = AbortOptions & {
  /** The column with each row's weight, or a list of these weights. A row of weight 2 counts as two rows. Default: the estimator's, or equal weights. */
  readonly sampleWeight?: string | WeightList | undefined;
};

/** The base margins or the exposures of a call, for boosting and generalized linear models. */
export type MarginOptions = {
  /**
   * An offset that is added to each row's raw score: a column, or a list of numbers. A model that was fitted with a column
   * reads it in every prediction. One that was fitted with a list needs a list in every prediction. Boosting with more than
   * two classes takes one for each of `classes`: a list of columns, a list of rows as `decisionFunction` returns them, or a flat matrix.
   * Default: none.
   */
  readonly baseMargin?:
    | string
    | (object & ValueList)
    | readonly ValueList[]
    | FlatMatrix
    | undefined;
  /**
   * For a loss with a log link: the column with each row's exposure, such as its time at risk, or a list of them. A prediction
   * without one is a rate. Default: the estimator's, or none.
   */
  readonly exposure?: string | (object & ValueList) | undefined;
};

/** Rows that depend on each other, and that splits must therefore not divide at random. */
export type DependenceOptions = {
  /**
   * Keeps the rows of a group, such as one patient's, on the same side of every split. Either the column with each row's
   * group, which is then not a feature, or a list with each row's group. Default: none.
   */
  readonly groups?: string | ValueList | undefined;
  /** Trains on the past and evaluates on the future: the column with the time of each row, or a list of these times. Default: none. */
  readonly time?: string | ValueList | undefined;
};

/** What the rows of a call mean: their weights, groups, times, base margins and exposures. */
export type MetadataOptions = WeightOptions & MarginOptions & DependenceOptions;

/** The base margins of `length` rows, row by row. Each has `width` of them. */
type Margins = { readonly values: Float64Array; readonly length: number; readonly width: number };

export type RowValues = {
  readonly weights?: Float64Array | undefined;
  readonly offsets?: Margins | undefined;
  readonly exposures?: Float64Array | undefined;
  readonly groups?: Int32Array | undefined;
  readonly times?: Float64Array | undefined;
};

/** The least and the greatest of some numbers; NaN if one of them is. */
function findRange(numbers: Float64Array, first: number, last: number): number[] {
  let least = numbers[first]!;
  let greatest = least;
  for (let i = first; i < last; i++) {
    const value = numbers[i]!;
    if (value < least) least = value;
    else if (value > greatest) greatest = value;
    else if (Number.isNaN(value)) return [NaN];
  }
  return [least, greatest];
}

/** The index of the first invalid number, or −1. The valid numbers must be an interval. */
function findInvalid(numbers: Float64Array, isValid: (value: number) => boolean): number {
  // V8 optimizes a function that is called often sooner than one long loop.
  for (let first = 0, size = 1024; first < numbers.length; first += size) {
    if (findRange(numbers, first, Math.min(numbers.length, first + size)).every(isValid)) continue;
    return numbers.findIndex((value) => !isValid(value));
  }
  return -1;
}

/** @throws ERR_CONFIG for a number that is not valid; `describeRule` gives the message for its row */
function parseNumbers(
  list: ArrayLike<unknown>,
  isValid: (value: number) => boolean,
  describeRule: (row: number) => string,
): Float64Array {
  const { read } = openList(list);
  const numbers = new Float64Array(list.length);
  if (isNumberArray(list)) numbers.set(list);
  else for (let row = 0; row < numbers.length; row++) numbers[row] = toNumber(read(row));
  const row = findInvalid(numbers, isValid);
  if (row < 0) return numbers;
  throw configError(describeRule(row), toCell(read(row)));
}

/** @throws ERR_CONFIG for a missing or negative weight */
export const parseWeights = (list: ArrayLike<unknown>): Float64Array =>
  parseNumbers(
    list,
    isWeight,
    (row) => `the sample weight of row ${row} must be a non-negative number`,
  );

const parseExposures = (list: ArrayLike<unknown>) =>
  parseNumbers(
    list,
    (exposure) => exposure >= 0 && Math.fround(exposure) < Infinity,
    (row) => `the exposure of row ${row} must be a non-negative number`,
  );

/** The columns that `baseMargin` names, as the text of the option; undefined if it has numbers, which may be texts too. */
export function findMarginNames(given: unknown): string | undefined {
  const isName = (item: unknown) => typeof item === 'string' && Number.isNaN(toNumber(item));
  const text =
    Array.isArray(given) && given.every(isName) ? joinColumnNames('baseMargin', given) : given;
  return typeof text === 'string' ? text : undefined;
}

const isMargin = (margin: number) => Number.isFinite(Math.fround(margin));

const parseMarginNumbers = (list: ArrayLike<unknown>, describe: (index: number) => string) =>
  parseNumbers(list, isMargin, (index) => `${describe(index)} must be one finite number`);

const describeClassMargin = (row: number, k: number) => `item ${k} of the baseMargin of row ${row}`;

function parseFlatMargins(matrix: FlatMatrix): Margins {
  checkFlatLength(matrix);
  const [length, width] = matrix.shape;
  const describe = (at: number) => describeClassMargin(Math.floor(at / width), at % width);
  return { values: parseMarginNumbers(matrix.data, describe), length, width };
}

/** Joins rows whose items may be of any type. @throws ERR_CONFIG unless each has `width` of them */
function joinMarginRows(list: ArrayLike<unknown>, width: number): FlatMatrix {
  const rows = Array.from(list, (own, row) => {
    if (isList(own) && own.length === width) return Array.from(own as ArrayLike<number>);
    const rule = `the baseMargin of row ${row} must have ${width} numbers, like the first`;
    throw configError(rule, own);
  });
  return { data: rows.flat(), shape: [rows.length, width] };
}

/** `list` has a number for each row, or a list of them. @throws ERR_CONFIG unless all rows have equally many */
function parseMargins(list: ArrayLike<unknown> | undefined): Margins | undefined {
  if (list === undefined) return undefined;
  const { length, 0: first } = list;
  if (isList(first) && first.length > 0) {
    const width = first.length;
    const flat = (Array.isArray(list) && flattenRows(list)) || joinMarginRows(list, width);
    // These numbers are a copy already.
    if (isFloat64Array(flat.data) && findInvalid(flat.data, isMargin) < 0)
      return { values: flat.data, length, width };
    return parseFlatMargins(flat);
  }
  const values = parseMarginNumbers(list, (row) => `the baseMargin of row ${row}`);
  return { values, length, width: 1 };
}

/** Parsed margins as the option `baseMargin` takes them. */
export const listMargins = ({ values, length, width }: Margins): Float64Array | FlatMatrix =>
  width === 1 ? values : { data: values, shape: [length, width] };

/** @throws ERR_CONFIG if all weights are 0 */
export function requirePositiveWeight(weights: Float64Array): Float64Array {
  if (weights.some((weight) => weight > 0)) return weights;
  throw configError('sampleWeight must have a positive weight', 'only zeros');
}

/** Numbers the groups in order of appearance. @throws ERR_CONFIG for a row without one */
function* parseGroups(list: ArrayLike<unknown>): Steps<Int32Array> {
  const [{ read }, numbers] = [openList(list), new Map<string, number>()];
  const { codes, firstRows } = yield* encodeValues(list, read);
  if (isNumberArray(list) && firstRows.every((row) => Number.isSafeInteger(list[row])))
    return codes;
  // Values with the same text, such as 1 and '1.0', are one group.
  const groups = yield* mapInSteps(firstRows.length, 4 * cellCost, (code) => {
    const row = firstRows[code]!;
    const value = toCell(read(row));
    if (value === null || value === undefined || !isCell(value)) {
      throw configError('groups must have a string or a number for each row', `none in row ${row}`);
    }
    const name = trimZeroFraction(formatPlainCell(value, '.'));
    return numbers.get(name) ?? numbers.set(name, numbers.size).size - 1;
  });
  return yield* decodeCodes(codes, groups);
}

/** Days and months above 12 decide their order in a column, as in a file. Without any, the day comes first. */
function* inferDayFirst(values: readonly unknown[], fallback = true): Steps<boolean> {
  let votes = 0;
  yield* forEachInSteps(values.length, cellCost, (row) => {
    const value = values[row];
    const [, first = 0, second = 0] =
      (typeof value === 'string' && /\b(\d\d?)[-/](\d\d?)[-/]\d/.exec(value)) || [];
    votes += Number(Number(first) > 12) - Number(Number(second) > 12);
  });
  return votes === 0 ? fallback : votes > 0;
}

/** A number as it is, and a date as milliseconds since 1970. A text without an offset is in UTC, as in a file. */
function toTimestamp(value: unknown, dayFirst: boolean): number {
  const number = toNumber(value);
  if (typeof value !== 'string' || !Number.isNaN(number)) return number;
  const days = parseDate(value.trim(), { dayFirst });
  return Number.isNaN(days) ? Date.parse(value) : days * DAY_MS;
}

function* parseTimes(
  list: ArrayLike<unknown>,
  preferred: boolean | undefined,
): Steps<Float64Array> {
  const { read } = openList(list);
  const values = yield* mapInSteps(list.length, cellCost, (row) => toCell(read(row)));
  const [dayFirst, times] = [
    yield* inferDayFirst(values, preferred),
    new Float64Array(list.length),
  ];
  yield* forEachInSteps(values.length, 4 * cellCost, (row) => {
    times[row] = toTimestamp(values[row], dayFirst);
    if (!Number.isFinite(times[row]))
      throw configError('time must have a number, a Date or YYYY-MM-DD for each row', values[row]);
  });
  return times;
}

/**
 * Parses the values that options give. `readColumn` returns a named column, or undefined to leave it to the loader.
 * `dayFirst`: the estimator's `table.dayFirst`. `isColumn`: tells a name with a comma from several names. @throws ERR_CONFIG
 */
export function* parseRowValues(
  options: MetadataOptions & {
    readonly dayFirst?: boolean | undefined;
    readonly isColumn?: (name: string) => boolean;
  },
  readColumn?: (name: string, option: string) => Steps<ArrayLike<unknown>> | undefined,
): Steps<RowValues> {
  function* readList(option: Role) {
    const source = options[option] ?? undefined;
    if (typeof source === 'string')
      return yield* readColumn?.(source, option) ?? toSteps(undefined);
    if (source === undefined || typeof (source as ValueList).length === 'number')
      return source as ArrayLike<unknown> | undefined;
    throw configError(
      `${option} must name a column, or be a list with a value for each row`,
      source,
    );
  }
  function* readMargins() {
    const { baseMargin } = options;
    if (isFlatMatrix(baseMargin)) return parseFlatMargins(baseMargin);
    const text = findMarginNames(baseMargin);
    if (text === undefined) return parseMargins(yield* readList('baseMargin'));
    const columns: Float64Array[] = [];
    for (const name of splitColumnNames(text, options.isColumn)) {
      const column = yield* readColumn?.(name, 'baseMargin') ?? toSteps(undefined);
      if (column === undefined) return undefined;
      columns.push(parseMarginNumbers(column, (row) => `the baseMargin "${name}" of row ${row}`));
    }
    return {
      values: interleaveColumns(columns),
      length: columns[0]!.length,
      width: columns.length,
    };
  }
  const [weights, offsets, exposures, groups, times] = [
    yield* readList('sampleWeight'),
    yield* readMargins(),
    yield* readList('exposure'),
    yield* readList('groups'),
    yield* readList('time'),
  ];
  return {
    ...(weights && { weights: parseWeights(weights) }),
    ...(offsets && { offsets }),
    ...(exposures && { exposures: parseExposures(exposures) }),
    ...(groups && { groups: yield* parseGroups(groups) }),
    ...(times && { times: yield* parseTimes(times, options.dayFirst) }),
  };
}

/** @throws ERR_CONFIG unless each list has a value for every row */
export function checkRowCount(values: RowValues, rows: number): void {
  const { weights: sampleWeight, offsets: baseMargin, exposures: exposure, times: time } = values;
  const lists = { sampleWeight, baseMargin, exposure, groups: values.groups, time };
  for (const [option, list] of Object.entries(lists)) {
    if (list && list.length !== rows)
      throw configError(`${option} must have ${rows} values`, list.length);
  }
}

export const hasRowValues = (values: RowValues = {}): boolean =>
  Object.values(values).some((list) => list !== undefined);

export const takeRowValues = (
  { weights, offsets, exposures, groups, times }: RowValues,
  rows: Int32Array,
): RowValues => ({
  ...(weights && { weights: runToCompletion(takeValues(weights, rows)) }),
  ...(offsets && {
    offsets: {
      ...offsets,
      values: runToCompletion(takeValues(offsets.values, rows, offsets.width)),
      length: rows.length,
    },
  }),
  ...(exposures && { exposures: runToCompletion(takeValues(exposures, rows)) }),
  ...(groups && { groups: rows.map((row) => groups[row]!) }),
  ...(times && { times: runToCompletion(takeValues(times, rows)) }),
});
