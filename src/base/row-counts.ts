// Accounts for every row of an input: records read = rows used + rows skipped. The three have separate sources: the
// lines of a text or the metadata of a typed table; the rows that the hosts hold or write; and the rules that skip rows.
import { SystemError } from './errors.ts';
import { sumBy } from './lists.ts';
import { limits } from './limits.ts';

const reasonTexts = {
  missingLabel: 'missing label',
  missingValue: 'missing value',
  zeroWeight: 'zero weight',
  unreadable: 'unreadable',
  comment: 'comment',
  total: 'total',
  footer: 'footer',
  repeatedHeader: 'repeated header',
  notRated: 'not rated',
  mergedPair: 'merged into the same user-item pair',
  returnedPurchase: 'returned purchase',
} as const;

export type SkipReason = keyof typeof reasonTexts;
export type SkippedRows = { readonly [Reason in SkipReason]?: number };

/** What became of the records of an input, on all hosts together. `read` equals `used` plus the sum of `skipped`. */
export type RowCounts = {
  /** Records in the input. A header, the lines above it and blank lines are not records. */
  readonly read: number;
  /** Rows that were loaded, including held-out ones. For predictions: the rows that were written. */
  readonly used: number;
  /** Skipped rows by reason. Only the reasons that occur are listed. */
  readonly skipped: SkippedRows;
};

const reasons = Object.keys(reasonTexts) as readonly SkipReason[];

export const countSkipped = (skipped: SkippedRows): number => sumBy(Object.values(skipped));

/** Adds up by reason, and omits the zeros. `sign`: −1 subtracts `b`. */
export function addSkipped(a: SkippedRows, b: SkippedRows, sign = 1): SkippedRows {
  const sums: { [Reason in SkipReason]?: number } = {};
  for (const reason of reasons) {
    const rows = (a[reason] ?? 0) + sign * (b[reason] ?? 0);
    if (rows !== 0) sums[reason] = rows;
  }
  return sums;
}

const addRowCounts = (a: RowCounts, b: RowCounts, sign: number): RowCounts => ({
  read: a.read + sign * b.read,
  used: a.used + sign * b.used,
  skipped: addSkipped(a.skipped, b.skipped, sign),
});

/** The counts of an input that declares its number of rows, and has no rules that skip any. */
export const declareRows = (rows: number): RowCounts => ({ read: rows, used: rows, skipped: {} });

export const sumRowCounts = (all: readonly RowCounts[]): RowCounts =>
  all.reduce((sum, counts) => addRowCounts(sum, counts, 1), declareRows(0));

export const subtractRowCounts = (all: RowCounts, part: RowCounts): RowCounts =>
  addRowCounts(all, part, -1);

/** Moves rows from `used` to `skipped`. */
export const skipRows = (counts: RowCounts, skipped: SkippedRows): RowCounts =>
  addRowCounts(counts, { read: 0, used: -countSkipped(skipped), skipped }, 1);

/** The field of a result. A job that has read no data has none. */
export const pickRowCounts = (from: { readonly rowCounts?: RowCounts } | undefined) =>
  from?.rowCounts && { rowCounts: from.rowCounts };

const formatCount = (count: number) => count.toLocaleString('en-US');

/** `1,000 rows read, 988 used, 12 skipped (missing label: 11, total: 1)` */
export function formatRowCounts({ read, used, skipped }: RowCounts): string {
  const list = reasons.flatMap((reason) =>
    skipped[reason] ? `${reasonTexts[reason]}: ${formatCount(skipped[reason])}` : [],
  );
  const text = `${formatCount(read)} rows read, ${formatCount(used)} used, ${formatCount(countSkipped(skipped))} skipped`;
  return list.length === 0 ? text : `${text} (${list.join(', ')})`;
}

/** `used`: the rows that were in fact loaded, or written. @throws ERR_INTERNAL if rows were lost or duplicated */
export function checkRowCounts(path: string, counts: RowCounts, used: number): RowCounts {
  const actual = { ...counts, used };
  if (counts.read === used + countSkipped(counts.skipped)) return actual;
  const rule = `${path}: every row must be either used or skipped for a reason; found ${formatRowCounts(actual)}`;
  throw new SystemError(
    'ERR_INTERNAL',
    `${rule}\nif the input changed during the run, start again`,
  );
}

/** @throws ERR_LIMIT if a data set has more rows than can be numbered */
export function checkRowLimit(path: string, rows: number): void {
  if (rows <= limits.rowsMax) return;
  const rule = `a data set has at most ${formatCount(limits.rowsMax)} rows, on all hosts together`;
  throw new SystemError(
    'ERR_LIMIT',
    `${path}: ${rule}; found ${formatCount(rows)}\npass fewer files at a time`,
  );
}
