// Finds a row whose list of numbers does not fit the others: it is shorter or longer, or has a gap.
import { groupBy, sumBy } from '../../base/lists.ts';
import { isIdListText } from '../cells/integer-tags.ts';
import { toVectorName } from '../cells/lists.ts';
import { quoteExcerpt } from '../parse/codes.ts';
import type { Value } from '../read/contents.ts';
import type { ColumnStats } from '../table/column-stats.ts';

/** `describe`: what is wrong with a row that has this value in `column`; undefined if nothing is. */
export type LengthCheck<Column> = {
  readonly column: Column;
  readonly rule: string;
  readonly describe: (value: Value) => string | undefined;
};

const formatRule = (name: string) =>
  `column ${quoteExcerpt(name)}: all vectors must have the same length, and only numbers; correct or remove the row`;

/** For a list with a column for each position. If most rows lack a position, those that have it are wrong. */
export function checkPositions<Column extends ColumnStats>(
  vector: readonly Column[],
): LengthCheck<Column> | undefined {
  const column = vector.find(({ name, missing }) => missing > 0 && toVectorName(name) !== name);
  if (column === undefined) return undefined;
  const { name, missing, rows } = column;
  const isExtra = 2 * missing > rows;
  const found = isExtra
    ? `a number at ${name}, where most rows have none`
    : `no number at ${name}, where most rows have one`;
  return {
    column,
    rule: formatRule(toVectorName(name)),
    describe: (value) => ((value === null || Number.isNaN(value)) === isExtra ? undefined : found),
  };
}

/** True for integer lists of several lengths. Readers take them for tags, and keep each in one cell. */
export const hasUnevenLists = ({ texts }: ColumnStats): boolean =>
  [...texts.keys()].every(isIdListText) && new Set([...texts.keys()].map(countItems)).size > 1;

const countItems = (text: string) => text.match(/\d+/g)?.length ?? 0;

/** For a column that `hasUnevenLists`. The most common length is the right one. */
export function checkCells<Column extends ColumnStats>(column: Column): LengthCheck<Column> {
  const countRows = (texts: readonly [string, number][]) => sumBy(texts, ([, rows]) => rows);
  const lengths = [...groupBy([...column.texts], ([text]) => countItems(text))];
  const [usual] = lengths.sort(([, a], [, b]) => countRows(b) - countRows(a))[0]!;
  return {
    column,
    rule: formatRule(column.name),
    describe(value) {
      const length = countItems(String(value));
      return length === usual ? undefined : `length ${length} instead of ${usual}`;
    },
  };
}
