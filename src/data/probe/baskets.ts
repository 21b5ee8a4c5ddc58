// Detects purchases with several items each (baskets), and builds the layer (layout.ts) that makes user-item pairs.
//
//   pot,seeds,spade         a line has the items      order,items
//   whisk,ladle                                       17,"pot, seeds, spade"       a cell has them
import { choicesIn } from '../cells/pieces.ts';
import { kindOf, splitCells, cellsAt, type Rows } from './cells.ts';
import { usualCells } from './delimiter.ts';
import type { Dialect } from './dialect.ts';
import type { HeadLine } from './head.ts';
import { candidates } from './roles.ts';
import { countsOf, upTo, groupsOf } from '../../base/lists.ts';
import type { Layer } from './layout.ts';

/** Lines or cells with the items of a purchase. */
type Baskets = {
  /** Column that identifies the buyer; −1 if each line is a different buyer. */
  readonly id: number;
  /** The item columns: [from, to). */
  readonly from: number;
  readonly to: number;
  /** Separator between the items in a cell. */
  readonly between?: string;
  readonly firstLine: number;
};

const delimiters = [',', ';', '\t', '|', ' '];
const betweenItems = [',', ';', '|', '/', ' + ', ' & '];
/** Baskets are ragged: at most this share of lines has the same number of cells. In ratings nearly all lines do. */
const evenMax = 0.6;
/** Minimum share of repeated items that occur in more than one column. In a table, a value stays in its column. */
const wanderMin = 0.3;
/** In a column of baskets, at least this share of cells has several items, and this share of items recurs. */
const sharedMin = 0.5;

const withoutEnd = (cells: readonly string[]) =>
  cells.slice(0, cells.findLastIndex((cell) => cell !== '') + 1);
const areDistinct = (cells: readonly string[]) => new Set(cells).size === cells.length;

/** True for numbered names: Item 1,Item 2,Item 3 */
function areNumbered(cells: readonly string[]): boolean {
  const stems = cells.flatMap((cell) => /^(.*\p{L}.*?)[ _.-]?\d+$/u.exec(cell)?.[1] ?? []);
  return stems.length > 1 && new Set(stems).size === 1;
}

/** For each repeated text, the set of columns it occurs in. */
function placesOf(rows: Rows): readonly ReadonlySet<number>[] {
  const cells = rows.flatMap((row) => [...row.entries()]);
  const places = [...groupsOf(cells, ([, text]) => text).values()].filter(
    ({ length }) => length > 1,
  );
  return places.map((all) => new Set(all.map(([at]) => at)));
}

/** Finds the first item column. An item count or a basket id may precede it. */
function beginOf(rows: Rows): Pick<Baskets, 'id' | 'from'> {
  if (rows.every(([count, ...items]) => Number(count) === items.length)) return { id: -1, from: 1 };
  const first = rows.map(([cell = '']) => cell);
  const others = new Set(rows.flatMap((cells) => cells.slice(1)));
  const areIds = areDistinct(first) && !first.some((cell) => others.has(cell));
  return areIds ? { id: 0, from: 1 } : { id: -1, from: 0 };
}

function lineBaskets(lines: readonly HeadLine[], delimiter: string): Baskets | undefined {
  const all = lines.map(({ text }) => withoutEnd(splitCells(text, delimiter)));
  const skip = areNumbered(all[0] ?? []) ? 1 : 0;
  const rows = all.slice(skip);
  const isRagged = rows.some(({ length }) => length > 2) && usualCells(rows).share <= evenMax;
  if (!isRagged || rows.some((cells) => cells.includes(''))) return undefined;
  const begin = beginOf(rows);
  const items = rows.map((cells) => cells.slice(begin.from));
  const places = placesOf(items);
  const wandering = places.filter(({ size }) => size > 1).length;
  if (wandering === 0 || wandering < wanderMin * places.length) return undefined;
  if (items.filter(areDistinct).length < (1 - wanderMin) * items.length) return undefined;
  return { ...begin, to: Infinity, firstLine: lines[skip]?.number ?? 1 };
}

/** The separator between the items of a column's cells; undefined if each cell is one item. */
function betweenOf(cells: readonly string[]): string | undefined {
  return betweenItems.find((between) => {
    if (cells.length > 0 && !cells.some((cell) => cell.includes(between))) return false;
    const distinct = [...new Set(cells)].map((cell) => choicesIn(cell, between));
    const parts = distinct.flat();
    const seen = countsOf(parts);
    const shared = parts.filter((part) => seen.get(part)! > 1).length;
    const several = distinct.filter(({ length }) => length > 1).length;
    return several >= sharedMin * distinct.length && shared >= sharedMin * parts.length;
  });
}

function cellBaskets({ names, rows, first, columns }: Dialect): Baskets | undefined {
  const cellsOf = (column: number) => cellsAt(rows, column).filter(Boolean);
  const isRating = (column: number) => cellsOf(column).every((cell) => kindOf(cell) === 'number');
  if (first === undefined || candidates('rating', names).best.some(isRating)) return undefined;
  const { best: named } = candidates('item', names);
  const open = named.length > 0 ? named : upTo(columns);
  const isDated = (column: number) => cellsOf(column).every((cell) => kindOf(cell) === 'date');
  const lists = open.flatMap((column) => {
    if (isDated(column)) return [];
    const between = betweenOf(cellsOf(column));
    return between === undefined ? [] : [{ column, between }];
  });
  const [list] = lists;
  if (list === undefined || lists.length > 1 || named.length > 1) return undefined;
  const others = upTo(columns).filter((i) => i !== list.column);
  const [person] = candidates('user', names).best;
  const id = person ?? others.find((column) => areDistinct(cellsOf(column))) ?? -1;
  const place = { from: list.column, to: list.column + 1, between: list.between };
  // A header `items` above a single column may have been mistaken for a row.
  const isName = names.length === 0 && candidates('item', rows[0] ?? []).best.includes(list.column);
  return { id, ...place, firstLine: first.number + (isName ? 1 : 0) };
}

/** The quantity before or after an item: 2x tea · 2 × tea · tea x2 · tea (2) */
const QUANTITY = /^(\d{1,2}) ?(?:x |[×*] ?)(?=\p{L})|(?: [x×*] ?| \()(\d{1,2})\)?$/iu;

/** The layer that writes one user-item line per unit bought: two lines for "2x tea". */
function unpack({ id, from, to, between, firstLine }: Baskets): Layer {
  const what = between === undefined ? 'lines have the items' : 'cells have the items';
  const who = id < 0 ? ', each by a different user' : '';
  return {
    was: 'a table of ratings',
    names: ['user', 'item'],
    notes: [`its ${what} of a purchase${who}`],
    firstLine,
    take(cells, write, line) {
      const user = id < 0 ? String(line - firstLine + 1) : (cells[id] ?? '');
      const found = cells.slice(from, to);
      const items =
        between === undefined ? found : found.flatMap((cell) => choicesIn(cell, between));
      for (const item of items) {
        const [, before, behind = before] = QUANTITY.exec(item) ?? [];
        const name = item.replace(QUANTITY, '');
        for (let n = name === '' ? 0 : Number(behind ?? 1); n > 0; n--) write([user, name]);
      }
    },
  };
}

/** The layout of a file of baskets; undefined for other files. `asked`: the delimiter that an option names. */
export function findBaskets(lines: readonly HeadLine[], dialect: Dialect, asked?: string) {
  const cells = cellBaskets(dialect);
  const inCells = cells && { delimiter: dialect.delimiter, layer: unpack(cells) };
  if (inCells !== undefined && dialect.columns > 1) return inCells;
  for (const delimiter of asked === undefined ? delimiters : [asked]) {
    const table = lineBaskets(lines, delimiter);
    if (table !== undefined) return { delimiter, layer: unpack(table) };
  }
  return inCells;
}
