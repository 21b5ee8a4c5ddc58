// Decides which columns get an offset, for all readers of samples. A 32-bit float has 24 bits, so 1,700,000,000 ± 10
// would become a constant. The offset is subtracted in float64, before a value is rounded to 32 bits.
//
//   numbers above 2²⁴   from 16 times their range on: timestamps
//   rounded fractions   the same, for a model that compares close rows: coordinates with 8 digits
//   all others          from 4,096 times their range on, where sums and products lose their differences
import { areEqualButForRounding } from '../../base/rounding-noise.ts';

export type Interval = { readonly least: number; readonly largest: number };

export type OffsetRules = {
  /** Why the model allows no column offsets. A column far from zero then gets a warning instead. */
  readonly needsOrigin?: string | undefined;
  /** True if the model compares rows, and so needs the last digits of fractions. Others do without that offset, so their exports take float32. */
  readonly comparesRows?: boolean | undefined;
  /** Replaces `ROUNDED_RATIO`. */
  readonly roundedRatio?: number | undefined;
};

/** A column is far from zero if its values are this many times their range: at least half of their bits are lost. */
const FAR_RATIO = 2 ** 12;
/** From this ratio on, an offset keeps at least one more decimal digit of the numbers that float32 rounds. */
const ROUNDED_RATIO = 2 ** 4;
/** Float32 keeps every decimal number of this many digits. */
const FLOAT32_DIGITS = 6;
/** Up to these sizes, float32 and float64 hold every integer. */
const FLOAT32_INTEGERS = 2 ** 24;
export const FLOAT64_INTEGERS = 2 ** 53;
/** Smaller integers, such as days since 1970, are exact with bits to spare. */
const SMALL_INTEGERS = 2 ** 16;
/** Share of a sample, at each end, that may be outliers. */
const OUTLIER_SHARE = 0.1;

const magnitude = ({ least, largest }: Interval) => Math.max(Math.abs(least), Math.abs(largest));
const hasIntegerEnds = ({ least, largest }: Interval) =>
  Number.isInteger(least) && Number.isInteger(largest);
const hasRatio = (range: Interval, ratio: number) =>
  range.largest > range.least && magnitude(range) >= ratio * (range.largest - range.least);

/** True if float32 loses digits of this number, or of the integers next to it. */
const isRounded = (value: number) =>
  Math.abs(value) > FLOAT32_INTEGERS ||
  (Math.fround(value) !== value && Number(value.toPrecision(FLOAT32_DIGITS)) !== value);

/** True if a column that contains these values may be far from zero. A small, exact constant is not. */
export function mayBeFar(range: Interval): boolean {
  const { least, largest } = range;
  if (least === largest) return Math.abs(least) >= SMALL_INTEGERS || Math.fround(least) !== least;
  return hasRatio(range, FAR_RATIO);
}

/** True if float32 loses digits that an offset would keep; without rules, for any model. `examples`: other values of the column. */
function gainsDigits(
  range: Interval,
  { needsOrigin, comparesRows, roundedRatio = ROUNDED_RATIO }: OffsetRules = {
    comparesRows: true,
  },
  examples: readonly number[] = [],
): boolean {
  if (needsOrigin !== undefined || !hasRatio(range, roundedRatio)) return false;
  if (comparesRows !== true) return magnitude(range) > FLOAT32_INTEGERS;
  return [range.least, range.largest, ...examples].some(isRounded);
}

/**
 * The offset for values in this range: a round number near its middle. Undefined if they need none. The ends of
 * `sample`, a part of the range, show the column's digits if those of the range are round.
 */
export function fitOffset(
  range: Interval & { readonly sample?: Interval | undefined },
  rules?: OffsetRules,
): number | undefined {
  const { least, largest, sample } = range;
  const [size, width] = [magnitude(range), largest - least];
  const isFar = mayBeFar(range) && !(hasIntegerEnds(range) && size < SMALL_INTEGERS);
  if (!isFar && !gainsDigits(range, rules, sample && [sample.least, sample.largest]))
    return undefined;
  const middle = least + width / 2;
  // Integers beyond float64 may differ even if their range seems to be empty.
  if (size >= FLOAT64_INTEGERS) return middle;
  if (areEqualButForRounding(least, largest)) return undefined;
  const digits = Math.floor(Math.log10(size)) - Math.floor(Math.log10(width)) + 1;
  return Number(middle.toPrecision(digits));
}

/**
 * The range that decides a column's offset: that of all its values, or else the central range of a sample. Undefined if it
 * needs none. `isSpread`: the sample is from all over the column, rather than from its first rows.
 */
export function chooseFarRange(
  { least, largest, mean }: Interval & { readonly mean: number },
  central: Interval | undefined,
  { isSpread = false, ...rules }: OffsetRules & { readonly isSpread?: boolean },
): Interval | undefined {
  const all = { least, largest, sample: central };
  if (fitOffset(all, rules) !== undefined) return all;
  if (central === undefined || fitOffset(central, rules) === undefined) return undefined;
  if (isSpread && mayBeFar(central)) return central;
  // The first rows of a sorted column are close together, too. But few outliers move the mean only a little.
  const reach = Math.max(central.least - least, largest - central.largest);
  return Math.abs(mean - central.least) <= OUTLIER_SHARE * reach ? central : undefined;
}

/** The range of a sample without its outliers, such as a 0 for "unknown" among timestamps. */
function findCentralRange(sample: readonly number[]): Interval {
  const sorted = Float64Array.from(sample).sort();
  const skipped = Math.floor(OUTLIER_SHARE * sorted.length);
  return { least: sorted[skipped] ?? NaN, largest: sorted[sorted.length - 1 - skipped] ?? NaN };
}

/** Rows that `sampleColumn` reads at most. */
const SAMPLED_ROWS = 201;

/** Two pairs of rows, and then two more, as shares of all rows. */
const PAIRED_ROWS = [0.2, 0.6, 0.4, 0.8, 0.1, 0.5, 0.3, 0.7];

/** True if a few pairs of rows show that a column needs no offset. Wide data spends its time here, so it is one small loop. */
export function isOrdinaryColumn(rows: number, readValue: (row: number) => number): boolean {
  let close = 0;
  let hasRounded = false;
  for (let i = 0, before = 0; i < PAIRED_ROWS.length; i++) {
    const value = readValue(Math.round(PAIRED_ROWS[i]! * (rows - 1)));
    const pair = { least: Math.min(before, value), largest: Math.max(before, value) };
    before = value;
    if (i % 2 === 0 || !(pair.least === pair.largest || hasRatio(pair, ROUNDED_RATIO))) continue;
    if (i < 4 && mayBeFar(pair)) return false;
    close += 1;
    hasRounded ||= isRounded(pair.least) || isRounded(pair.largest);
  }
  // One pair in 16 is this close by chance, and one in 5 may have an outlier.
  return close < 2 || !hasRounded;
}

/** The central range of a column in evenly spaced rows; undefined if it clearly needs no offset. */
export function sampleColumn(
  rows: number,
  readValue: (row: number) => number,
  rules?: OffsetRules,
) {
  if (isOrdinaryColumn(rows, readValue)) return undefined;
  const readAtFraction = (share: number) => readValue(Math.round(share * (rows - 1)));
  const count = Math.min(rows, SAMPLED_ROWS);
  const sample = Array.from({ length: count }, (_, i) =>
    readAtFraction(i / Math.max(1, count - 1)),
  );
  const range = findCentralRange(sample);
  return mayBeFar(range) || gainsDigits(range, rules) ? range : undefined;
}

/** True if rounding to 32 bits changes values of this range. */
export const losesDigits = (range: Interval): boolean =>
  magnitude(range) > FLOAT32_INTEGERS || !hasIntegerEnds(range);

/** The warning for a column far from zero that gets no offset. `reason`: why it gets none. */
export function describeLostDigits(column: string, range: Interval, reason: string): string {
  const rule = `${column} has numbers near ${range.least} that differ only in their last digits, which 32-bit floats lose`;
  return `${rule}; ${reason}: subtract a constant from the column, if its meaning allows`;
}
