// Decides which columns get an offset, for all readers of samples. A 32-bit float has 24 bits, so 1,700,000,000 ± 10
// would become a constant. The offset is subtracted in float64, before a value is rounded to 32 bits.

export type Interval = { readonly least: number; readonly largest: number };

/** A column is far from zero if its values are this many times their range: at least half of their bits are lost. */
const FAR_RATIO = 2 ** 12;
/** Fractions that differ by less than this share are rounding errors of float64, such as 0.1 + 0.2 and 0.3. */
const NOISE_SHARE = 2 ** -46;
/** Up to these sizes, float32 and float64 hold every integer. */
const FLOAT32_INTEGERS = 2 ** 24;
export const FLOAT64_INTEGERS = 2 ** 53;
/** Smaller integers, such as days since 1970, are exact with bits to spare. */
const SMALL_INTEGERS = 2 ** 16;
/** Share of a sample, at each end, that may be outliers. */
export const OUTLIER_SHARE = 0.1;

const magnitude = ({ least, largest }: Interval) => Math.max(Math.abs(least), Math.abs(largest));
const hasIntegerEnds = ({ least, largest }: Interval) =>
  Number.isInteger(least) && Number.isInteger(largest);

/** True if a column that contains these values may need an offset. A small, exact constant does not. */
function mayBeFar(range: Interval): boolean {
  const { least, largest } = range;
  if (least === largest) return Math.abs(least) >= SMALL_INTEGERS || Math.fround(least) !== least;
  return largest > least && magnitude(range) >= FAR_RATIO * (largest - least);
}

/** The offset for values in this range: a round number near its middle. Undefined if they need none. */
export function fitOffset(range: Interval): number | undefined {
  if (!mayBeFar(range)) return undefined;
  const [size, width] = [magnitude(range), range.largest - range.least];
  const middle = range.least + width / 2;
  // Integers beyond float64 may differ even if their range seems to be empty.
  if (size >= FLOAT64_INTEGERS) return middle;
  const isHarmless = hasIntegerEnds(range) ? size < SMALL_INTEGERS : width < NOISE_SHARE * size;
  if (width === 0 || isHarmless) return undefined;
  const digits = Math.floor(Math.log10(size)) - Math.floor(Math.log10(width)) + 1;
  return Number(middle.toPrecision(digits));
}

/** The range of a sample without its outliers, such as a 0 for "unknown" among timestamps. */
function findCentralRange(sample: readonly number[]): Interval {
  const sorted = Float64Array.from(sample).sort();
  const skipped = Math.floor(OUTLIER_SHARE * sorted.length);
  return { least: sorted[skipped] ?? NaN, largest: sorted[sorted.length - 1 - skipped] ?? NaN };
}

/** Rows that `sampleColumn` reads at most. */
const SAMPLED_ROWS = 201;

/**
 * The central range of a column in evenly spaced rows; undefined if it is clearly not far from zero. Four rows decide
 * that for an ordinary column.
 */
export function sampleColumn(rows: number, readValue: (row: number) => number) {
  const readAtFraction = (share: number) => readValue(Math.round(share * (rows - 1)));
  const areClose = (a: number, b: number) =>
    mayBeFar({ least: Math.min(a, b), largest: Math.max(a, b) });
  if (
    !areClose(readAtFraction(0.2), readAtFraction(0.6)) &&
    !areClose(readAtFraction(0.4), readAtFraction(0.8))
  )
    return undefined;
  const count = Math.min(rows, SAMPLED_ROWS);
  const sample = Array.from({ length: count }, (_, i) =>
    readAtFraction(i / Math.max(1, count - 1)),
  );
  const range = findCentralRange(sample);
  return mayBeFar(range) ? range : undefined;
}

/** True if rounding to 32 bits changes values of this range. */
export const losesDigits = (range: Interval): boolean =>
  magnitude(range) > FLOAT32_INTEGERS || !hasIntegerEnds(range);

/** The warning for a column far from zero that gets no offset. `reason`: why it gets none. */
export function describeLostDigits(column: string, range: Interval, reason: string): string {
  const rule = `${column} has numbers near ${range.least} that differ only in their last digits, which 32-bit floats lose`;
  return `${rule}; ${reason}: subtract a constant from the column, if its meaning allows`;
}
