// The rows of an input that a model cannot predict, such as those with an unreadable cell. They keep their places, so the
// other rows' predictions stay in line with the input.
import { limits } from './limits.ts';
import { lowerBound } from './lists.ts';
import { joinMessages, type Message } from './message.ts';

/** `row` counts from 0. `message` has the place, the rule and the cell. */
export type RowError = { readonly row: number; readonly message: Message };

export type InvalidRows = {
  /** All of them, in ascending order. There is at least one. */
  readonly rows: Int32Array;
  /** An error for each of the first `limits.rowErrorsListed`. */
  readonly errors: readonly RowError[];
};

/** The rows that one check has refused. They ascend, and `errors` covers at least the first ones. */
export type RefusedRows = {
  readonly rows: ArrayLike<number>;
  readonly errors: readonly RowError[];
};

/** Collects refused rows in ascending order. It asks only for the messages that can be listed. */
export function createRowRefuser() {
  const rows: number[] = [];
  const errors: RowError[] = [];
  return {
    rows,
    errors,
    refuse(row: number, describe: () => Message): void {
      if (rows.at(-1) === row) return;
      if (rows.push(row) <= limits.rowErrorsListed) errors.push({ row, message: describe() });
    },
  };
}

/** A row that several checks have refused gets the error of the first. Undefined if there is no row. */
export function mergeInvalidRows(
  all: readonly (RefusedRows | undefined)[],
): InvalidRows | undefined {
  const sorted = Int32Array.from(all.flatMap((some) => Array.from(some?.rows ?? []))).sort();
  const rows = sorted.filter((row, i) => row !== sorted[i - 1]);
  if (rows.length === 0) return undefined;
  const byRow = Map.groupBy(
    all.flatMap((some) => some?.errors ?? []),
    ({ row }) => row,
  );
  const listed = rows.subarray(0, limits.rowErrorsListed);
  return { rows, errors: Array.from(listed, (row) => byRow.get(row)![0]!) };
}

/** The invalid rows among the `count` from `first` on, counted from there. */
export function listInvalidRows(invalid: InvalidRows | undefined, first: number, count: number) {
  const { rows = new Int32Array(0) } = invalid ?? {};
  const within = rows.subarray(lowerBound(rows, first), lowerBound(rows, first + count));
  return within.map((row) => row - first);
}

/** How many rows have no prediction, and why the first of them have none. */
export type InvalidRowReport = { readonly count: number; readonly errors: readonly Message[] };

/** Reports the invalid ones among the first `count` rows. */
export const reportInvalidRows = (
  invalid: InvalidRows | undefined,
  count: number,
): InvalidRowReport => ({
  count: listInvalidRows(invalid, 0, count).length,
  errors: invalid?.errors.flatMap(({ row, message }) => (row < count ? [message] : [])) ?? [],
});

export const sumInvalidRowReports = (all: readonly InvalidRowReport[]): InvalidRowReport => ({
  count: all.reduce((sum, { count }) => sum + count, 0),
  errors: all.flatMap(({ errors }) => errors).slice(0, limits.rowErrorsListed),
});

/** A summary, and a line for each error. `total`: the number of all rows. */
export function formatInvalidRows({ count, errors }: InvalidRowReport, total: number): Message {
  const summary = `${count} of ${total} rows ${count === 1 ? 'has' : 'have'} no prediction`;
  const more = count > errors.length ? [`and ${count - errors.length} more`] : [];
  return joinMessages([summary, ...errors, ...more], '\n');
}
