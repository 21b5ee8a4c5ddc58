// Detects a rating matrix, with a row per user and a column per item, as from pandas.pivot_table or a spreadsheet.
// Builds the rewriter (layout.ts) that unpivots it to one rating per line.
//
//   user,Dune,Emma,Ulysses          item,user,rating…
//   ann,5,,1
import { getMessage, SystemError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import {
  isDateOrTime,
  classifyCell,
  selectColumn,
  isAmount,
  isFilled,
  type CellRows,
} from './cells.ts';
import type { FileHead } from './head.ts';
import { findRoleCandidates, isSessionName, MIN_TIMESTAMP } from './roles.ts';
import type { Dialect, TableRewriter } from './table-lines.ts';
import { positionedError, quoteExcerpt } from '../parse/codes.ts';
import type { ProbeTask } from '../tasks.ts';
import type { createMarginFilter } from '../tidy/margins.ts';
import { selectTidyRules } from '#readers/data/tidy/stage';
import { upTo } from '../../base/lists.ts';

/**
 * Minimum number of item columns, and minimum number of columns if there is no header. A narrower table may be one
 * rating per line, with a timestamp and other fields.
 */
const [MIN_ITEMS, MIN_UNNAMED_COLUMNS] = [3, 8];
/** In a table without a header, numbers this large are ids, not ratings. */
const MAX_UNNAMED_RATING = 1000;
/** Common "not rated" codes among small ratings. The Jester data set uses 99. */
const codes = ['99', '999', '-99', '-999', '-1'];

const isRating = (cell: string) => isAmount(cell) || !isFilled(cell);

/** True if the first line is the header of a rating matrix, even if the items are numbers: `name,1,2,3`. */
export function isMatrixHeader([first = [], ...rows]: CellRows): boolean {
  const [corner = '', ...items] = first;
  const isNamed = findRoleCandidates('user', [corner]).best.length > 0;
  const differ = new Set(items).size === items.length && !items.includes('');
  return isNamed && items.length >= MIN_ITEMS && differ && rows.length > 0 && areRatings(rows);
}

/** True if all columns but the first hold only empty cells and numbers below `limit`, which excludes timestamps. */
function areRatings(rows: CellRows, limit = MIN_TIMESTAMP): boolean {
  const cells = rows.flatMap((row) => row.slice(1));
  return cells.every(isRating) && cells.every((cell) => !(Math.abs(Number(cell)) >= limit));
}

/** Tells from the header whether the rows are users or items. Undefined if each line is a single rating. */
function detectRowSide(names: readonly string[]): 'user' | 'item' | undefined {
  const [users, items, ratings] = (['user', 'item', 'rating'] as const).map(
    (role) => findRoleCandidates(role, names).best,
  );
  if (names.some(isSessionName) && items!.length > 0) return undefined;
  // Require exactly one match: in a matrix, several item titles such as "Game" or "Book" may look like column names.
  if (ratings?.length === 1 && (items?.length === 1 || users?.length === 1)) return undefined;
  if (users?.includes(0)) return items?.length === 1 ? undefined : 'user';
  return items?.length === 1 && items[0] === 0 ? 'item' : 'user';
}

/** Guesses the "not rated" code; undefined if no code stands out, as with thumbs up and down of 1 and -1. */
function guessUnratedCode(cells: readonly string[]): string | undefined {
  const known = cells.filter((cell) => classifyCell(cell) === 'number');
  return codes.find((code) => {
    const others = known.filter((cell) => Number(cell) !== Number(code)).map(Number);
    const maxMagnitude = others.reduce((high, value) => Math.max(high, Math.abs(value)), 0);
    const isApart =
      code === '-1'
        ? others.every((value) => value >= 0) && new Set(others).size > 2
        : maxMagnitude <= 20;
    return others.length > 0 && others.length < known.length && isApart;
  });
}

/** @throws ERR_DATA if it is unclear whether a 0 is a rating */
function requireUnambiguousZeros({ path }: FileHead, cells: readonly string[]): void {
  const isZero = (cell: string) => classifyCell(cell) === 'number' && Number(cell) === 0;
  const zeros = cells.filter(isZero).length;
  if (zeros === 0 || cells.some((cell) => classifyCell(cell) === 'missing' || Number(cell) < 0))
    return;
  const share = Math.round((100 * zeros) / cells.length);
  const what = `${path}: this user-item matrix has no empty cells`;
  const rule = `${what}, and ${share || 'under 1'}% of its cells are 0`;
  const next = msg`use --missing-values 0 if 0 means unrated, or --missing-values none if it is a rating; if each row is one rating, choose its columns with --user, --item and --rating`;
  throw new SystemError('ERR_DATA', msg`${rule}; ${next}`);
}

/** Drops a first column of timestamps, which exports of online forms have. */
function dropTimeColumn({ names, rows, ...dialect }: Dialect): Dialect & { readonly left: number } {
  const hasTimes =
    rows.length > 0 &&
    rows.every(([cell = '']) => classifyCell(cell) === 'date' || isDateOrTime(cell));
  const left = hasTimes ? 1 : 0;
  const others = (cells: readonly string[]) => cells.slice(left);
  const columns = dialect.columns - left;
  return { ...dialect, columns, names: others(names), rows: rows.map(others), left };
}

/** Maximum share of non-numeric ratings that may be skipped. */
const MAX_INVALID_SHARE = 0.01;

type Pivot = {
  /** Whether the rows are users or items. */
  readonly side: 'user' | 'item';
  /** Column with the ids of the rows; −1: the rows are numbered from 1. */
  readonly id: number;
  /** First column with ratings. */
  readonly from: number;
  readonly names: readonly string[];
  /** Codes for "not rated", besides blank cells. */
  readonly unknown: readonly string[];
  readonly margins: ReturnType<typeof createMarginFilter> | undefined;
};

/** Writes a line for each rating. */
function unpivot(
  path: string,
  { side, id: at, from, names, unknown, margins }: Pivot,
): Pick<TableRewriter, 'take' | 'end'> {
  const blank = new Set(unknown.map(Number).filter((code) => !Number.isNaN(code)));
  const isUnknown = (cell: string) => unknown.includes(cell) || blank.has(Number(cell));
  const end = names.length - (margins?.hasColumn ? 1 : 0);
  let [row, ratings, invalid] = [0, 0, 0];
  let first: SystemError | undefined;
  return {
    take(cells, write, line) {
      row += 1;
      const id = at < 0 ? String(row) : (cells[at] ?? '');
      if (margins?.isTotalRow(id, cells.slice(from))) return;
      for (let column = from; column < end; column++) {
        const [cell = '', item = ''] = [cells[column], names[column]];
        if (!isFilled(cell) || isUnknown(cell)) continue;
        if (isAmount(cell)) {
          ratings += 1;
          write(side === 'user' ? [id, item, cell] : [item, id, cell]);
          continue;
        }
        invalid += 1;
        const rule = `column ${item}: a rating must be a decimal number`;
        first ??= positionedError(path, line, 1, rule, quoteExcerpt(cell));
      }
    },
    end() {
      if (first !== undefined && invalid > MAX_INVALID_SHARE * (ratings + invalid)) throw first;
      const notes = (margins?.listNotes() ?? []).map((note) => msg`${path}: ${note}`);
      return first
        ? [...notes, msg`dropped ${invalid} cells, the first: ${getMessage(first)}`]
        : notes;
    },
  };
}

/**
 * Returns the rewriter for a rating matrix; undefined if each line is one rating. `missingCodes`: the missing-value codes that the
 * caller has fixed. If it is undefined, they are guessed.
 */
export function detectRatingMatrix(
  head: FileHead,
  dialect: Dialect,
  { unknown: missingCodes, tidy }: Pick<ProbeTask, 'unknown' | 'tidy'>,
): TableRewriter | undefined {
  const { names, rows, columns, first, left } = dropTimeColumn(dialect);
  const width = names.length > 0 ? names.length : columns;
  if (first === undefined || rows.length === 0 || width < MIN_ITEMS + 1) return undefined;
  const isNamed = names.length > 0;
  if (!isNamed && width < MIN_UNNAMED_COLUMNS) return undefined;
  const side = isNamed ? detectRowSide(names) : 'user';
  if (side === undefined || !areRatings(rows, isNamed ? MIN_TIMESTAMP : MAX_UNNAMED_RATING))
    return undefined;
  const ids = selectColumn(rows, 0);
  // Jester's first column counts the ratings of its row, where other tables have the user's id.
  const isRated = (cell: string) => isFilled(cell) && cell !== '99';
  const isCount =
    !isNamed && rows.every(([id = '', ...cells]) => Number(id) === cells.filter(isRated).length);
  const areIds = !isCount && new Set(ids).size === ids.length && !ids.includes('');
  const isFirst = isNamed && findRoleCandidates(side, names).best.includes(0);
  const from = areIds || isFirst || isCount ? 1 : 0;
  const cells = rows.flatMap((row) => row.slice(from));
  const code = missingCodes === undefined ? guessUnratedCode(cells) : undefined;
  if (missingCodes === undefined && code === undefined) requireUnambiguousZeros(head, cells);
  const items = isNamed
    ? dialect.names
    : upTo(width + left).map((i) => String(i + 1 - from - left));
  const id = areIds || isFirst ? left : -1;
  const unknown = missingCodes ?? (code === undefined ? [] : [code]);
  const ratings = rows.map((row) => row.slice(from));
  const margins = selectTidyRules({ tidy })?.createMarginFilter(
    ratings,
    items.at(-1)!,
    dialect.delimiter,
  );
  const other = side === 'user' ? 'item' : 'user';
  const layout = `read as a matrix with one row per ${side} and one column per ${other}`;
  const codeNote = msg`${code} is treated as unrated; override with --missing-values`;
  return {
    was: 'a table of ratings',
    names: ['user', 'item', 'rating'],
    notes: [code === undefined ? layout : msg`${layout}; ${codeNote}`],
    doubt: code !== undefined,
    firstLine: first.number,
    ...unpivot(head.path, { side, id, from: from + left, names: items, unknown, margins }),
  };
}
