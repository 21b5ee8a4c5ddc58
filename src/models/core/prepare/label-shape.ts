// Decides whether numeric labels are classes or measurements, by their values and the number of rows of each:
//
//     0 1 2 … 9, 1 … 5, −1 1, 10 20 30        classes: few codes, or a full range from 0 or 1; many rows each
//     98.41, 104.5, …                         numbers: fractions
//     0 1 2 3 7 with 246 41 12 3 1 rows       numbers: counts, which grow rare towards the largest
//     6 8 9 … 20 named education              numbers: the column name suggests an amount; over 5 values
//     17 18 … 90                              numbers: a range that does not start at 0 or 1
//     0 1 … 20 years of school                numbers: neighbouring values have similar row counts
//     2500 7500 15000 75000                   numbers: the lengths differ, unlike in codes
//     8001 8032 8400, each with many rows     classes: codes of the same length

import { maxBy, minBy } from '../../../base/lists.ts';
import { limits } from '../../../base/limits.ts';
import { isAmountName } from '../../../data/table/names.ts';
import { gcd } from '../../../base/gcd.ts';

export type LabelValue = {
  readonly value: number;
  /** Number of rows with this value. */
  readonly rows: number;
};

export type LabelShape = {
  readonly kind: 'class' | 'number';
  /** The reason for `kind`, worded to follow "since" in a message. */
  readonly why: string;
};

/**
 * Class labels usually have at most CLASSES_MAX distinct values.
 * Labels with at most SPARSE_CLASSES_MAX distinct values can be classes even if each value has only a few rows.
 */
const CLASSES_MAX = 20;
const SPARSE_CLASSES_MAX = 5;
/** A gapless integer range that starts at this value or above is numeric: ages, years and the like. */
const RANGE_FROM = 10;
/** Classes that are numbered from 0 or 1 span at most this many integers per class. */
const CLASS_SPAN_MAX = 1.2;
const RARE_ROWS = 5;
/** Thresholds for calling the largest value rare, as shares of the most frequent value's row count. */
const RARE_SHARE = 0.07;
const RARE_SHARE_AFTER_GAP = 0.25;
const RARE_SHARE_ANY = 0.001;

/** True if the frequencies fall from the mode to nearly zero, apart from noise. This is typical of count data. */
function hasThinTail(values: readonly LabelValue[]): boolean {
  const rows = values.map((value) => value.rows);
  const maxRows = maxBy(rows);
  const last = rows.at(-1) ?? 0;
  const hasGap = (values.at(-1)?.value ?? 0) - (values.at(-2)?.value ?? 0) > 1;
  const share = hasGap ? RARE_SHARE_AFTER_GAP : RARE_SHARE;
  const isRare = last < maxRows * RARE_SHARE_ANY || (last < RARE_ROWS && last < maxRows * share);
  if (!isRare) return false;
  const tail = rows.slice(rows.indexOf(maxRows));
  const rises = tail.filter((count, i) => {
    const before = tail[i - 1] ?? Infinity;
    return count > before + 3 * Math.sqrt(before + 1);
  });
  return rises.length <= tail.length / 10;
}

/** Minimums for the `hasSmoothCounts` test: the number of distinct values, and the ratio of highest to lowest row count. */
const SMOOTH_VALUES_MIN = 10;
const SMOOTH_RATIO_MIN = 3;
/** The 99 % quantile of the normal distribution: frequencies in random order pass the test 1 % of the time. */
const SMOOTH_Z_SCORE = 2.33;

/** Zero-based ranks. Ties get their mean rank. */
function computeRanks(numbers: readonly number[]): readonly number[] {
  const ascending = [...numbers].sort((a, b) => a - b);
  return numbers.map((value) => (ascending.indexOf(value) + ascending.lastIndexOf(value)) / 2);
}

/**
 * True if neighbouring values have similar row counts (rank autocorrelation). This is typical of measurements, while
 * class frequencies follow no order. False if all values are about equally frequent.
 */
function hasSmoothCounts(values: readonly LabelValue[]): boolean {
  const rows = values.map((value) => value.rows);
  if (rows.length < SMOOTH_VALUES_MIN || maxBy(rows) < SMOOTH_RATIO_MIN * minBy(rows)) return false;
  const middle = (rows.length - 1) / 2;
  const deviations = computeRanks(rows).map((rank) => rank - middle);
  const variance = deviations.reduce((sum, deviation) => sum + deviation * deviation, 0);
  const autocovariance = deviations.reduce(
    (sum, deviation, i) => sum + deviation * (deviations[i - 1] ?? 0),
    0,
  );
  return autocovariance * Math.sqrt(rows.length) > SMOOTH_Z_SCORE * variance;
}

/** True for amounts with gaps between them, such as 2500 and 15000. Unlike codes, they differ in length. */
function areAmounts(values: readonly LabelValue[], span: number): boolean {
  const lengths = new Set(values.map(({ value }) => String(value).length));
  return span > values.length && span > 100 && lengths.size > 1;
}

/** True if values are codes of equal length, such as postal codes, but not round prices or a range of years. */
function areCodes(values: readonly LabelValue[], span: number): boolean {
  const [length = 0] = values.map(({ value }) => String(value).length);
  return (
    length >= 3 &&
    values.every(({ value, rows }) => String(value).length === length && rows >= RARE_ROWS) &&
    span > 2 * values.length &&
    values.reduce((divisor, { value }) => gcd(divisor, Math.abs(value)), 0) < 5
  );
}

const countRows = (values: readonly LabelValue[]) =>
  values.reduce((sum, { rows }) => sum + rows, 0);

/** Decides between classes and numbers for labels with more than two distinct integer values. */
function inferIntegerLabelKind(values: readonly LabelValue[]): LabelShape {
  const { length } = values;
  const rows = countRows(values);
  const [from, to] = [values[0]?.value ?? 0, values.at(-1)?.value ?? 0];
  const span = to - from + 1;
  const beginsAsClasses = from === 0 || from === 1;
  const singletons = values.filter((value) => value.rows === 1).length;
  const as = (kind: LabelShape['kind'], why: string): LabelShape => ({ kind, why });
  const different = `there are ${length} distinct values`;
  if (length > 3 && hasThinTail(values)) {
    return as('number', `${different}, and the largest are rare`);
  }
  if (areAmounts(values, span)) return as('number', `${different} from ${from} to ${to}`);
  if (hasSmoothCounts(values)) {
    return as('number', `${different}, and adjacent values have similar counts`);
  }
  if (span === length) {
    const all = `the values are the integers from ${from} to ${to}`;
    if (beginsAsClasses)
      return as(length <= CLASSES_MAX || singletons === 0 ? 'class' : 'number', all);
    if (from >= RANGE_FROM) return as('number', all);
  }
  if (length <= CLASSES_MAX) {
    const areShared = length <= SPARSE_CLASSES_MAX || rows >= 5 * length;
    return as(areShared && singletons <= length / 5 ? 'class' : 'number', different);
  }
  if (areCodes(values, span)) return as('class', `${different} of equal length`);
  const hasFewGaps = beginsAsClasses && span <= CLASS_SPAN_MAX * length && singletons === 0;
  if (hasFewGaps) return as('class', `${different}, nearly all from ${from} to ${to}`);
  return as('number', `${different}, not consecutive`);
}

/**
 * True if `inferLabelKind` takes any set of more than CLASSES_MAX values with these extremes for numbers, whatever
 * their row counts: they are neither numbered classes nor codes of equal length.
 */
export function isNumericRange(from: number, to: number): boolean {
  if (from === 0 || from === 1) return to - from + 1 > CLASS_SPAN_MAX * limits.classesMax;
  return String(from).length !== String(to).length;
}

/** Decides between classes and numbers. `values`: distinct and ascending. `name`: the column's name, may be empty. */
export function inferLabelKind(values: readonly LabelValue[], name = ''): LabelShape {
  const { length } = values;
  if (length <= 2) return { kind: 'class', why: `there are ${length} distinct values` };
  if (!values.every(({ value }) => Number.isInteger(value))) {
    return { kind: 'number', why: 'the values are not integers' };
  }
  const rows = countRows(values);
  if (rows < 2 * length) {
    return { kind: 'number', why: `${rows} rows have ${length} distinct values` };
  }
  if (length > SPARSE_CLASSES_MAX && isAmountName(name)) {
    return { kind: 'number', why: `"${name}" has ${length} distinct values` };
  }
  return inferIntegerLabelKind(values);
}
