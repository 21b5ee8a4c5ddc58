// Detects purchases with several items each (baskets), and builds the rewriter (layout.ts) that makes user-item pairs.
//
//   pot,seeds,spade         a line has the items      order,items
//   whisk,ladle                                       17,"pot, seeds, spade"       a cell has them
//
// A file that can also be read as one rating or one pair per line is read that way.
import { splitChoices } from '../cells/multi-value.ts';
import {
  classifyCell,
  isAmount,
  isDateOrTime,
  splitCells,
  selectColumn,
  selectFilledCells,
  type CellRows,
} from './cells.ts';
import { findCommonWidth } from './delimiter.ts';
import type { HeadLine } from './head.ts';
import { findRoleCandidates, hasUserAndItem } from './roles.ts';
import { countOccurrences, upTo, groupBy } from '../../base/lists.ts';
import type { Dialect, TableRewriter } from './table-lines.ts';

/** Lines or cells with the items of a purchase. */
type Baskets = {
  /** Column that identifies the buyer; −1 if each line is a different buyer. */
  readonly id: number;
  /** The item columns: [from, to). */
  readonly from: number;
  readonly to: number;
  /** Separator between the items in a cell. */
  readonly separator?: string;
  readonly firstLine: number;
};

const delimiters = [',', ';', '\t', '|', ' '];
const itemSeparators = [',', ';', '|', '/', ' + ', ' & '];
/** Baskets are ragged: at most this share of lines has the same number of cells. In ratings nearly all lines do. */
const MAX_EVEN_SHARE = 0.6;
/** Minimum share of repeated items that occur in more than one column. In a table, a value stays in its column. */
const MIN_CROSS_COLUMN_SHARE = 0.3;
/** In a column of baskets, at least this share of cells has several items, and this share of items recurs. */
const MIN_SHARED_SHARE = 0.5;

const trimTrailingEmpty = (cells: readonly string[]) =>
  cells.slice(0, cells.findLastIndex((cell) => cell !== '') + 1);
const areDistinct = (cells: readonly string[]) => new Set(cells).size === cells.length;

/** True for numbered names: Item 1,Item 2,Item 3 */
function areNumbered(cells: readonly string[]): boolean {
  const stems = cells.flatMap(
    (cell) => /^(.*\p{L}\P{L}*?)[ _.-]?(?<!\d)\d+$/u.exec(cell)?.[1] ?? [],
  );
  return stems.length > 1 && new Set(stems).size === 1;
}

/** A score as people write it: 4 · 3,5 · 4/5 · 3,5 out of 5 stars */
const SCORE =
  /^[-+]?\d{1,3}([.,]\d+)?( ?\/ ?(5|10|20|100)| (\p{L}+ ){1,2}(5|10|20|100)( \p{L}+)?)?$/u;
/** Minimum share of lines that must fit a plain reading. */
const MIN_PLAIN_SHARE = 0.8;

/** True for a number, score, date or time. Its commas and slashes do not separate items. */
const isSingleValue = (cell: string) =>
  isAmount(cell) || SCORE.test(cell) || classifyCell(cell) === 'date' || isDateOrTime(cell);

/** True if a table without a header starts with user, item and rating, whatever follows them. */
function startsWithRatings({ names, rows }: Dialect): boolean {
  const rated = rows.filter(([, item = '', rating = '']) => {
    return (
      SCORE.test(rating) && Math.abs(parseFloat(rating)) <= 10 && classifyCell(item) !== 'date'
    );
  });
  const pairs = new Set(rated.map(([user, item]) => `${user}\n${item}`));
  return names.length === 0 && pairs.size >= MIN_PLAIN_SHARE * rows.length;
}

/** True if the lines are the rows of a plain table, which splitting at `delimiter` would cut wrongly. */
function isPlainTable({ delimiter: own, columns, names, rows }: Dialect, delimiter: string) {
  const fitsHeader = !names.includes('') && rows.every(({ length }) => length <= names.length);
  if (hasUserAndItem(names) && fitsHeader && areDistinct(names) && !areNumbered(names)) return true;
  if (delimiter === own || own === ' ' || columns < 2) return false;
  if (findCommonWidth(rows).share < MIN_PLAIN_SHARE) return false;
  // A tab may follow the id of a basket whose items are separated by blanks.
  return !(
    own === '\t' &&
    delimiter === ' ' &&
    columns === 2 &&
    areDistinct(selectColumn(rows, 0))
  );
}

/** For each repeated text, the set of columns it occurs in. */
function listColumnSets(rows: CellRows): readonly ReadonlySet<number>[] {
  const cells = rows.flatMap((row) => [...row.entries()]);
  const repeated = [...groupBy(cells, ([, text]) => text).values()].filter(
    ({ length }) => length > 1,
  );
  return repeated.map((all) => new Set(all.map(([at]) => at)));
}

/** Finds the first item column. An item count or a basket id may precede it. */
function findFirstItemColumn(rows: CellRows): Pick<Baskets, 'id' | 'from'> {
  if (rows.every(([count, ...items]) => Number(count) === items.length)) return { id: -1, from: 1 };
  const first = rows.map(([cell = '']) => cell);
  const others = new Set(rows.flatMap((cells) => cells.slice(1)));
  const areIds = areDistinct(first) && !first.some((cell) => others.has(cell));
  return areIds ? { id: 0, from: 1 } : { id: -1, from: 0 };
}

function detectLineBaskets(lines: readonly HeadLine[], delimiter: string): Baskets | undefined {
  const all = lines.map(({ text }) => trimTrailingEmpty(splitCells(text, delimiter)));
  const skip = areNumbered(all[0] ?? []) ? 1 : 0;
  const rows = all.slice(skip);
  const isRagged =
    rows.some(({ length }) => length > 2) && findCommonWidth(rows).share <= MAX_EVEN_SHARE;
  if (!isRagged || rows.some((cells) => cells.includes(''))) return undefined;
  const begin = findFirstItemColumn(rows);
  const items = rows.map((cells) => cells.slice(begin.from));
  const columnSets = listColumnSets(items);
  const crossColumn = columnSets.filter(({ size }) => size > 1).length;
  if (crossColumn === 0 || crossColumn < MIN_CROSS_COLUMN_SHARE * columnSets.length)
    return undefined;
  if (items.filter(areDistinct).length < (1 - MIN_CROSS_COLUMN_SHARE) * items.length)
    return undefined;
  return { ...begin, to: Infinity, firstLine: lines[skip]?.number ?? 1 };
}

/** The separator between the items of a column's cells; undefined if each cell is one item. */
function detectItemSeparator(cells: readonly string[]): string | undefined {
  return itemSeparators.find((separator) => {
    if (cells.length > 0 && !cells.some((cell) => cell.includes(separator))) return false;
    const distinct = [...new Set(cells)].map((cell) => splitChoices(cell, separator));
    const parts = distinct.flat();
    const counts = countOccurrences(parts);
    const shared = parts.filter((part) => counts.get(part)! > 1).length;
    const several = distinct.filter(({ length }) => length > 1).length;
    if (several < MIN_SHARED_SHARE * distinct.length || shared < MIN_SHARED_SHARE * parts.length)
      return false;
    // The parts of a compound id, such as garden/pot, keep their positions.
    return listColumnSets(distinct).some(({ size }) => size > 1);
  });
}

function detectCellBaskets({ names, rows, first, columns }: Dialect): Baskets | undefined {
  const listCells = (column: number) => selectColumn(rows, column).filter(Boolean);
  const isRating = (column: number) => selectFilledCells(rows, column).every(isSingleValue);
  if (first === undefined || findRoleCandidates('rating', names).best.some(isRating))
    return undefined;
  const { best: named } = findRoleCandidates('item', names);
  const searched = named.length > 0 ? named : upTo(columns);
  const isDated = (column: number) =>
    listCells(column).every((cell) => classifyCell(cell) === 'date');
  const lists = searched.flatMap((column) => {
    // With fewer columns, or under a name such as `items`, 3,5 can only be two items.
    if (isDated(column) || (columns > 2 && named.length === 0 && isRating(column))) return [];
    const separator = detectItemSeparator(listCells(column));
    return separator === undefined ? [] : [{ column, separator }];
  });
  const [list] = lists;
  if (list === undefined || lists.length > 1 || named.length > 1) return undefined;
  const others = upTo(columns).filter((i) => i !== list.column);
  const [person] = findRoleCandidates('user', names).best;
  const id = person ?? others.find((column) => areDistinct(listCells(column))) ?? -1;
  const itemColumns = { from: list.column, to: list.column + 1, separator: list.separator };
  // A header `items` above a single column may have been mistaken for a row.
  const isName =
    names.length === 0 && findRoleCandidates('item', rows[0] ?? []).best.includes(list.column);
  return { id, ...itemColumns, firstLine: first.number + (isName ? 1 : 0) };
}

/** The quantity before or after an item: 2x tea · 2 × tea · tea x2 · tea (2) */
const QUANTITY = /^(\d{1,2}) ?(?:x |[×*] ?)(?=\p{L})|(?: [x×*] ?| \()(\d{1,2})\)?$/iu;

/** The rewriter that writes one user-item line per unit bought: two lines for "2x tea". */
function createBasketRewriter({ id, from, to, separator, firstLine }: Baskets): TableRewriter {
  const what = separator === undefined ? 'lines have the items' : 'cells have the items';
  const who = id < 0 ? ', each by a different user' : '';
  return {
    was: 'a table of ratings',
    names: ['user', 'item'],
    notes: [`its ${what} of a purchase${who}`],
    firstLine,
    take(cells, write, line) {
      const user = id < 0 ? String(line - firstLine + 1) : (cells[id] ?? '');
      const itemCells = cells.slice(from, to);
      const items =
        separator === undefined
          ? itemCells
          : itemCells.flatMap((cell) => splitChoices(cell, separator));
      for (const item of items) {
        const [, before, after = before] = QUANTITY.exec(item) ?? [];
        const name = item.replace(QUANTITY, '');
        for (let n = name === '' ? 0 : Number(after ?? 1); n > 0; n--) write([user, name]);
      }
    },
  };
}

/** The layout of a file of baskets; undefined for other files. `requested`: the delimiter that an option names. */
export function findBaskets(lines: readonly HeadLine[], dialect: Dialect, requested?: string) {
  if (startsWithRatings(dialect)) return undefined;
  const cells = detectCellBaskets(dialect);
  const inCells = cells && { delimiter: dialect.delimiter, layer: createBasketRewriter(cells) };
  if (inCells !== undefined && dialect.columns > 1) return inCells;
  for (const delimiter of requested === undefined ? delimiters : [requested]) {
    if (isPlainTable(dialect, delimiter)) continue;
    const table = detectLineBaskets(lines, delimiter);
    if (table !== undefined) return { delimiter, layer: createBasketRewriter(table) };
  }
  return inCells;
}
