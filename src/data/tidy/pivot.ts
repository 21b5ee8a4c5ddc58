// Fills down the group columns of a pivot table, which name each group only in its first row.
//
//   North,Bread,Q1,10
//   ,,Q2,11
//   ,Cake,Q1,7
import { countOccurrences, maxBy, sumBy, upTo } from '../../base/lists.ts';
import { isNumber, type CellRows } from '../probe/cells.ts';
import type { Dialect, TableRewriter } from '../probe/table-lines.ts';
import { formatTidyNote } from './findings.ts';
import { findTotalLabel } from './total-names.ts';

/** Minimum number of rows; fewer may match by chance. */
const MIN_ROWS = 8;

/** Number of leading group columns: each has a value only in the first row of a group, as in a pivot table. */
function countGroupColumns(rows: CellRows): number {
  let groupColumns = 0;
  for (let before: readonly boolean[] = []; ; groupColumns++) {
    const filled = rows.map((row) => (row[groupColumns] ?? '') !== '');
    const count = filled.filter(Boolean).length;
    // A new outer group must also start a new inner group.
    const isInner = before.every((begins, i) => !begins || filled[i]);
    if (filled[0] !== true || !isInner || 2 * count > rows.length) {
      return count === rows.length ? groupColumns : 0;
    }
    before = filled;
  }
}

/** Groups count as sorted if rows in random order would be so with a smaller probability than this. */
const CHANCE_MAX = 1e-4;

const isBefore = (a: string, b: string) =>
  isNumber(a) && isNumber(b) ? Number(a) < Number(b) : a < b;

/** True if each group is sorted, and the order restarts with most groups. Ids and dates ascend throughout instead. */
function areSortedApart(groups: CellRows): boolean {
  const isSorted = (group: readonly string[]) =>
    group.every((cell, i) => i === 0 || isBefore(group[i - 1]!, cell));
  const restarts = groups.slice(1).filter((group, i) => !isBefore(groups[i]!.at(-1)!, group[0]!));
  const logOrders = sumBy(groups, (group) => sumBy(upTo(group.length), (i) => Math.log(i + 1)));
  return (
    groups.every(isSorted) &&
    2 * restarts.length >= groups.length &&
    Math.exp(-logOrders) < CHANCE_MAX
  );
}

/** True if the keys recur, and the groups have all of them or list them in one order, mostly from the first. */
function haveSameKeys(groups: CellRows): boolean {
  const keys = new Set(groups.flat());
  if (2 * keys.size > groups.flat().length) return false;
  if (groups.slice(0, -1).every(({ length }) => length === keys.size)) return true;
  const openers = countOccurrences(groups.map(([key]) => key));
  if (2 * maxBy(openers.values()) <= groups.length) return false;
  const pairs = groups.flatMap((group) =>
    group.flatMap((a, i) => group.slice(i + 1).map((b) => [a, b])),
  );
  const ordered = new Set(pairs.map(([a, b]) => `${a}\n${b}`));
  return 2 * ordered.size <= pairs.length && !pairs.some(([a, b]) => ordered.has(`${b}\n${a}`));
}

/**
 * True if empty cells continue a group of rows, rather than being missing values. No group is named twice, and the next
 * column is a key that starts over in each group.
 */
function areGroups(rows: CellRows, groupColumns: number, summed: ReadonlySet<unknown>): boolean {
  const byName = new Map<string, string[]>();
  let path: readonly string[] = [];
  for (const row of rows) {
    if ((row[groupColumns - 1] ?? '') !== '') {
      path = upTo(groupColumns).map((at) => row[at] || path[at]!);
      if (byName.has(path.join('\n'))) return false;
      byName.set(path.join('\n'), []);
    }
    byName.get(path.join('\n'))!.push(row[groupColumns] ?? '');
  }
  const groups = [...byName.values()];
  if (groups.length < 2 || groups.some((group) => new Set(group).size < group.length)) return false;
  const haveSubtotals = rows.filter(([name]) => name !== '' && summed.has(name)).length > 1;
  return haveSubtotals || haveSameKeys(groups) || areSortedApart(groups);
}

/** Detects empty cells that repeat the value above them, as in a pivot table. */
export function detectPivotLayout({ rows: all, names, first }: Dialect): TableRewriter | undefined {
  if (all.every(([name]) => name !== '')) return undefined;
  const labels = all.map(findTotalLabel);
  const summed = new Set(labels.map((label) => label?.group));
  const rows = all.filter((_, i) => labels[i] === undefined);
  const groupColumns = rows.length < MIN_ROWS ? 0 : countGroupColumns(rows);
  if (groupColumns === 0 || first === undefined || !areGroups(rows, groupColumns, summed))
    return undefined;
  const columns = upTo(groupColumns).map((at) => names[at] || `column ${at}`);
  let above: readonly string[] = [];
  return {
    was: 'a pivot table',
    names,
    notes: [
      formatTidyNote(
        `${columns.join(', ')}: empty cells are filled with the value above, as in a pivot table`,
      ),
    ],
    doubt: true,
    firstLine: first.number,
    take(cells, write) {
      // Fill down only to the left of the first value: a new outer group resets the inner ones.
      const begin = cells.findIndex((cell) => cell !== '');
      const row = cells.map((cell, at) =>
        at < Math.min(begin, groupColumns) ? (above[at] ?? '') : cell,
      );
      if (begin >= 0) above = row;
      write(row);
    },
  };
}
