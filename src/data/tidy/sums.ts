// Adds up the numeric columns of rows, and weighs the evidence that another row is their sum or their mean.
import { maxBy, minBy } from '../../base/lists.ts';
import { parseNumber, parseNumberLenient } from '../cells/numbers.ts';
import { toAscii } from '../cells/to-ascii.ts';
import { findNumericColumns, selectFilledCells, type CellRows } from '../probe/cells.ts';

/** For each numeric column: its sum, its count of numbers, how many of them are not 0, and their sum of squares. */
export type Tally = Float64Array;
const TALLY_FIELDS = 4;
export type Adder = ReturnType<typeof createAdder>;

/** A matching sum scores a point for each nonzero addend, and for each digit beyond two. Fewer points may be chance. */
export const EVIDENCE_MIN = 6;
/** With this many points, most other columns may differ: a total row may also have ratios. */
const EVIDENCE_STRONG = 10;
/** A total without a label needs more distinct addends than this. */
export const UNLABELED_ADDENDS = 10;
/** Relative errors: of floating-point sums, and the most that rounded cells may explain. */
const [EPSILON, ROUNDING_MAX] = [1e-9, 1e-3];

/** The digits of an amount, without its currency or unit. */
const stripUnit = (cell: string) =>
  toAscii(cell).replace(/^[^\d(.,+-]{1,5}(?=[\d(+-])|(?<=[\d)])[^\d).,-]{1,8}$/g, '');

export function parseAddend(cell: string, decimal: ',' | '.'): number {
  if (cell === '') return NaN;
  const plain = decimal === '.' || !cell.includes('.') ? Number(cell) : NaN;
  const value = Number.isFinite(plain) ? plain : parseNumberLenient(cell, decimal);
  return Number.isNaN(value) ? parseNumberLenient(stripUnit(cell), decimal) : value;
}

function describeColumn(sample: CellRows, at: number, delimiter: string) {
  const cells = selectFilledCells(sample, at).map(stripUnit);
  const [points = 0, commas = 0] = (['.', ','] as const).map(
    (sign) => cells.filter((cell) => !Number.isNaN(parseNumber(cell, sign))).length,
  );
  const decimal = commas > points || (commas === points && delimiter === ';') ? ',' : '.';
  const values = cells.map((cell) => parseAddend(cell, decimal)).filter(Number.isFinite);
  const [least, largest] = [minBy(values, Number), maxBy(values, Number)];
  const isSigned = least * largest < 0;
  return { at, decimal, isSigned, distinct: new Set(values).size } as const;
}

type NumericColumn = ReturnType<typeof describeColumn>;

/** The evidence of one cell; −1 if it differs, and undefined if it says nothing. */
function weighCell(cell: string, column: NumericColumn, tally: Tally, isMean: boolean) {
  const [sum = 0, count = 0, addends = 0, squares = 0] = tally;
  const value = parseAddend(cell, column.decimal);
  if (Number.isNaN(value) || (value === 0 && addends === 0)) return undefined;
  const size = Math.abs(value);
  const decimals = /^\d*/.exec(cell.split(column.decimal)[1] ?? '')![0].length;
  const unit = Math.max(10 ** -decimals, EPSILON * size);
  const rounding = Math.min(unit * Math.sqrt(count), ROUNDING_MAX * size);
  if (!isMean && Math.abs(sum - value) <= rounding + EPSILON) {
    if (addends < 2) return 0;
    const digits = Math.max(0, Math.floor(Math.log10(size / unit)) - 1);
    // Addends of both signs cancel, so their sum is no larger than an ordinary cell.
    return digits + (column.isSigned && digits < 2 ? 2 : addends);
  }
  if (count < 2 || Math.abs(sum / count - value) > unit / 2 + EPSILON) return -1;
  const variance = squares / count - (sum / count) ** 2;
  if (variance <= EPSILON * size ** 2) return undefined;
  const spread = Math.sqrt(12 * variance);
  // An ordinary cell is the mean with a probability of about unit / spread.
  return 1.5 * Math.log10(Math.max(1, spread / unit));
}

/** `sample`: rows that show which columns have numbers, and how they are written. */
export function createAdder(sample: CellRows, delimiter: string) {
  const width = maxBy(sample, ({ length }) => length, 0);
  const columns = findNumericColumns(sample, width).map((at) =>
    describeColumn(sample, at, delimiter),
  );
  const parse = (cells: readonly string[]) =>
    columns.map(({ at, decimal }) => parseAddend(cells[at] ?? '', decimal));
  const weighCells = (cells: readonly string[], tally: Tally, isMean: boolean) =>
    columns.flatMap(
      (column, i) =>
        weighCell(cells[column.at] ?? '', column, tally.subarray(TALLY_FIELDS * i), isMean) ?? [],
    );
  return {
    parse,
    create: (): Tally => new Float64Array(TALLY_FIELDS * columns.length),
    add(tally: Tally, values: readonly number[]): void {
      for (let i = 0; i < values.length; i++) {
        const value = values[i]!;
        if (Number.isNaN(value)) continue;
        tally[TALLY_FIELDS * i]! += value;
        tally[TALLY_FIELDS * i + 1]! += 1;
        if (value !== 0) tally[TALLY_FIELDS * i + 2]! += 1;
        tally[TALLY_FIELDS * i + 3]! += value * value;
      }
    },
    /** The evidence that a row summarizes the tallied rows: 0 if it does trivially, and negative if it does not. */
    weigh(cells: readonly string[], tally: Tally, isMean = false): number {
      const all = weighCells(cells, tally, isMean);
      const matches = all.filter((points) => points >= 0);
      // Columns may be computed from each other, so each further one adds only a point.
      const further = Math.max(0, matches.filter(Boolean).length - 1);
      const evidence = maxBy(matches, Number, 0) + further;
      const lead = 2 * matches.length - all.length;
      const isMatch =
        lead > 0 || all.length === 0 || evidence >= (lead === 0 ? EVIDENCE_MIN : EVIDENCE_STRONG);
      return isMatch && parse(cells).some(Number.isFinite) ? evidence : -1;
    },
    /** True if most numbers of a row match, and one is the exact sum of many distinct values. */
    isExactSum(cells: readonly string[], tally: Tally): boolean {
      const all = weighCells(cells, tally, false);
      const isExact = (value: number, i: number) =>
        columns[i]!.distinct > UNLABELED_ADDENDS &&
        !columns[i]!.isSigned &&
        Math.abs(tally[TALLY_FIELDS * i]! - value) <= EPSILON * value;
      return (
        2 * all.filter((points) => points >= 0).length > all.length && parse(cells).some(isExact)
      );
    },
  };
}
