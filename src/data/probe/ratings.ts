// Examines the first lines of a file of ratings: their separator, the columns of user, item and rating, and whether
// ids look like small integers, which have a faster reader.
import { limits } from '../../base/limits.ts';
import { quoted } from '../parse/codes.ts';
import type { ProbeTask } from '../tasks.ts';
import type { RatingColumns, RatingsShape } from './shapes.ts';
import type { Known } from './delimiter.ts';
import { readDialect, type Dialect } from './dialect.ts';
import { dataError, headLines, beginOf, withoutLines, type Head, type HeadLine } from './head.ts';
import { findBaskets } from './baskets.ts';
import { heldIn } from './layout.ts';
import { splitCells, cellsAt } from './cells.ts';
import { marksOf, unratedDoubts } from './opinions.ts';
import { beginsTable, ratingsPivot } from './rating-table.ts';
import { findRoles, hasRoles, isCountName, timeOf } from './roles.ts';

const LINES = 200;
/** Maximum number of title lines above the header. */
const TITLES = 4;
/** Placeholder for `::` in the lines, because a delimiter must be a single character. */
const COLONS = '\u0001';
const COMMENT = /^\s*[#%]/;
const INTEGER = /^(0|[1-9]\d{0,9})$/;

const isNumeric = (text: string) => /^[-+]?[\d.,]+$/.test(text);

/** `user::item::rating`, as MovieLens has it. */
function hasColons(lines: readonly HeadLine[]): boolean {
  const rows = lines.filter(({ text }) => !COMMENT.test(text));
  return rows.length > 0 && rows.every(({ text }) => /[^:]::[^:]/.test(text));
}

/** True if the first line has no numbers, but a column below it is numeric. Such a line must be a header. */
function isAboveNumbers([first = [], ...rows]: readonly (readonly string[])[]): boolean {
  if (rows.length === 0 || first.some(isNumeric)) return false;
  return first.some((_, column) => rows.every((row) => isNumeric(row[column] ?? '')));
}

/** Detects the dialect as for any table, but recognises the header by the usual column names of ratings. */
function dialectOf(lines: readonly HeadLine[], known: Known): Dialect {
  const dialect = readDialect(lines, known);
  if (known.header !== undefined) return dialect;
  // Find the header by its names: above a two-column table, a title may have as many cells as a row.
  const named = lines.findIndex(({ text }) => hasRoles(splitCells(text, dialect.delimiter)));
  if (named > 0 && named <= TITLES) {
    return readDialect(lines.slice(named), { ...known, header: true });
  }
  const { names, rows } = dialect;
  if (names.length === 0) {
    const header = hasRoles(rows[0] ?? []) || isAboveNumbers(rows) || beginsTable(rows);
    return header ? readDialect(lines, { ...known, header }) : dialect;
  }
  // A line that names a user column and an item column is certainly a header.
  if (hasRoles(names)) return readDialect(lines, { ...known, header: true });
  if (beginsTable([names, ...rows])) return dialect;
  // Both 1,2,3 and `alice,Dune` are data. Only text above a column of numbers is a header.
  const overNumbers = names.some(
    (name, at) => name !== '' && !isNumeric(name) && cellsAt(rows, at).some(isNumeric),
  );
  return overNumbers ? dialect : readDialect(lines, { ...known, header: false });
}

/** True if repeated tabs are used to align columns. They are then treated as whitespace. */
function isAligned({ delimiter, rows }: Dialect): boolean {
  return delimiter === '\t' && rows.length > 1 && rows.every((row) => row[1] === '');
}

/** Estimates the number of rows in the file from the length of these lines. */
function rowsOf({ text, bytes }: Head, lines: readonly HeadLine[]): number {
  const read = (lines.at(-1)?.next ?? text.length) - (lines[0]?.at ?? 0);
  return (bytes / Math.max(read, 1)) * lines.length;
}

/** Maximum range of integer ids that are used directly. Every id in the range takes a model row, used or not. */
export function spanMax(ratings: number): number {
  return Math.max(limits.idSpan, 4 * ratings);
}

function isPlain(
  dialect: Dialect,
  lines: readonly HeadLine[],
  { user, item, rating }: RatingColumns,
  ratings: number,
): boolean {
  const { delimiter, rows, first } = dialect;
  const usual = user === 0 && item === 1 && (rating === 2 || rating === -1);
  if (!usual || [';', '|'].includes(delimiter)) return false;
  const body = lines.filter(({ at }) => at >= (first?.at ?? 0));
  if (body.some(({ text }) => text.includes('"') || COMMENT.test(text))) return false;
  return [user, item].every((column) => {
    const ids = rows.map((row) => row[column] ?? '');
    if (!ids.every((id) => INTEGER.test(id))) return false;
    const numbers = ids.map(Number);
    return Math.max(...numbers) - Math.min(...numbers) <= spanMax(ratings);
  });
}

/** The lines as cells. `colons`: the separator is `::`. */
function readLines(found: readonly HeadLine[], task: ProbeTask) {
  const { delimiter, header, usual = {} } = task;
  const colons = delimiter === undefined && hasColons(found);
  const lines = colons
    ? found.map((line) => ({ ...line, text: line.text.replaceAll('::', COLONS) }))
    : found;
  const names = Object.values(usual);
  const known = { delimiter: colons ? COLONS : delimiter, header, names, several: true };
  const dialect = dialectOf(lines, known);
  const aligned = isAligned(dialect) ? dialectOf(lines, { ...known, delimiter: ' ' }) : dialect;
  return { dialect: aligned, colons, lines };
}

type Read = ReturnType<typeof readLines>;

/**
 * The layout of a table that does not have one rating per line, else undefined. Options that name columns rule out
 * baskets and rating matrices.
 */
function severalIn(head: Head, { dialect, colons, lines }: Read, task: ProbeTask) {
  if (colons) return undefined;
  const { delimiter } = dialect;
  const held = heldIn(dialect);
  if (held !== undefined) return { delimiter, layer: held };
  if (Object.keys(task.roles ?? {}).length > 0) return undefined;
  const unknown = task.unknown ?? (task.counts ? ['0'] : undefined);
  const baskets = findBaskets(lines, dialect, task.delimiter);
  if (baskets !== undefined) return baskets;
  const layer = ratingsPivot(head, dialect, unknown);
  return layer && { delimiter, layer };
}

/** The sign that marks comment lines in ratings; '' without any. */
function commentOf({ dialect, lines }: Read): string {
  const { first, rows, comment } = dialect;
  const body = lines.filter(({ at }) => at >= (first?.at ?? 0));
  // If most lines begin with this sign, it is part of the ids.
  const commented =
    body.length > rows.length ? body.find(({ text }) => COMMENT.test(text)) : undefined;
  return comment !== '' ? comment : (commented?.text.trim()[0] ?? '');
}

function lineShape(head: Head, read: Read, task: ProbeTask): RatingsShape {
  const { dialect, colons, lines } = read;
  const { delimiter, names, rows, doubts } = dialect;
  const { roles = {}, usual = {}, unknown } = task;
  // The header sets the number of columns. A row with more has a separator inside a text.
  const fields = names.length > 0 ? names.length : dialect.columns;
  const line = lines[0]?.number ?? 1;
  if (fields < 2) {
    const rule = 'a line has a user and an item; a comma, tab, semicolon, |, blank or :: separates';
    throw dataError(head, lines[0], 1, rule, quoted(rows[0]?.[0] ?? names[0] ?? ''));
  }
  const table = { path: head.path, line, columns: fields, names, rows };
  const learnt = Object.entries(usual).filter(([, name]) => names.includes(name));
  const { columns, notes } = findRoles(table, roles, usual);
  const ratings = columns.rating < 0 ? [] : cellsAt(rows, columns.rating);
  const marks = marksOf(ratings, unknown ?? []);
  const doubt = unknown !== undefined || task.counts ? [] : unratedDoubts(ratings);
  const rating = names[columns.rating] ?? '';
  const areCounts = !task.counts && learnt.length === 0 && isCountName(rating);
  const unlike = `${quoted(rating)} counts purchases or visits, and is no opinion: add --implicit`;
  const told = [...doubts, ...doubt, ...(areCounts ? [unlike] : [])];
  const sign = commentOf(read);
  return {
    kind: 'ratings',
    delimiter: colons ? ':'.charCodeAt(0) : delimiter.charCodeAt(0),
    comment: sign === '' ? 0 : sign.charCodeAt(0),
    fields,
    names,
    columns,
    time: timeOf(table, columns),
    marks,
    notes: [...told.map((text) => `${head.path}: ${text}`), ...notes],
    plain: marks.length === 0 && isPlain(dialect, lines, columns, rowsOf(head, lines)),
  };
}

/** Null when the head is too short to hold the first line. */
export function ratingsShape(head: Head, task: ProbeTask) {
  const found = headLines(head, LINES);
  if (found.length === 0) return withoutLines(head);
  const read = readLines(found, task);
  const layout = severalIn(head, read, task);
  if (layout !== undefined) return { dataAt: head.mark, dataLine: 1, layout };
  return { ...beginOf(head, read.lines, read.dialect.first), shape: lineShape(head, read, task) };
}
