// Examines the first lines of a file of ratings: their separator, the columns of user, item and rating, and whether
// ids look like small integers, which have a faster reader.
import { maxBy, minBy } from '../../base/lists.ts';
import { maxIdSpan } from './id-span.ts';
import { quoteExcerpt } from '../parse/codes.ts';
import type { ProbeTask } from '../tasks.ts';
import type { RatingColumns, RatingsShape } from './shapes.ts';
import type { TableHints } from './delimiter.ts';
import { readDialect } from './dialect.ts';
import type { Dialect } from './table-lines.ts';
import {
  headError,
  readHeadLines,
  findDataStart,
  retryOrFailEmpty,
  type FileHead,
  type HeadLine,
} from './head.ts';
import { findBaskets } from './baskets.ts';
import { describeTitles } from '../tidy/findings.ts';
import { selectTidyRules } from '#readers/data/tidy/stage';
import { splitCells, selectColumn } from './cells.ts';
import { mapRatingTexts, warnOfUnratedCode } from './rating-words.ts';
import { isMatrixHeader, detectRatingMatrix } from './rating-matrix.ts';
import { findRoles, hasUserAndItem, isCountName, findTimeColumn } from './roles.ts';
import { msg } from '../../base/message.ts';

const LINES = 200;
/** Maximum number of title lines above the header. */
const TITLES = 4;
/** Placeholder for `::` in the lines, because a delimiter must be a single character. */
const COLONS = '\u0001';
const COMMENT = /^\s*[#%]/;
const AMBIGUOUS_DATE = /^\s*\d\d?[-/]\d\d?[-/]\d/;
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
function readRatingsDialect(lines: readonly HeadLine[], hints: TableHints): Dialect {
  const dialect = readDialect(lines, hints);
  if (hints.header !== undefined) return dialect;
  // Find the header by its names: above a two-column table, a title may have as many cells as a row.
  const named = lines.findIndex(({ text }) => hasUserAndItem(splitCells(text, dialect.delimiter)));
  if (named > 0 && named <= TITLES && dialect.tidying !== undefined) {
    const below = readDialect(lines.slice(named), { ...hints, header: true });
    const notes = [describeTitles(named, lines[0]!.text), ...below.tidying!.notes];
    return { ...below, tidying: { ...below.tidying, notes } };
  }
  const { names, rows } = dialect;
  if (names.length === 0) {
    const header = hasUserAndItem(rows[0] ?? []) || isAboveNumbers(rows) || isMatrixHeader(rows);
    return header ? readDialect(lines, { ...hints, header }) : dialect;
  }
  // A line that names a user column and an item column is certainly a header.
  if (hasUserAndItem(names)) return readDialect(lines, { ...hints, header: true });
  if (isMatrixHeader([names, ...rows])) return dialect;
  // Both 1,2,3 and `alice,Dune` are data. Only text above a column of numbers is a header.
  const overNumbers = names.some(
    (name, at) => name !== '' && !isNumeric(name) && selectColumn(rows, at).some(isNumeric),
  );
  return overNumbers ? dialect : readDialect(lines, { ...hints, header: false });
}

/** True if repeated tabs are used to align columns. They are then treated as whitespace. */
function isAligned({ delimiter, rows }: Dialect): boolean {
  return delimiter === '\t' && rows.length > 1 && rows.every((row) => row[1] === '');
}

/** Estimates the number of rows in the file from the length of these lines. */
function estimateRowCount({ text, bytes }: FileHead, lines: readonly HeadLine[]): number {
  const read = (lines.at(-1)?.next ?? text.length) - (lines[0]?.at ?? 0);
  return (bytes / Math.max(read, 1)) * lines.length;
}

/** True if the lines suit the kernel for integer ids. */
function arePlainLines(
  dialect: Dialect,
  lines: readonly HeadLine[],
  { user, item, rating }: RatingColumns,
): boolean {
  const { delimiter, first } = dialect;
  const isUsualOrder = user === 0 && item === 1 && (rating === 2 || rating === -1);
  if (!isUsualOrder || [';', '|'].includes(delimiter)) return false;
  const body = lines.filter(({ at }) => at >= (first?.at ?? 0));
  return !body.some(({ text }) => text.includes('"') || COMMENT.test(text));
}

function areSmallIntegers(
  { rows }: Dialect,
  { user, item }: RatingColumns,
  ratings: number,
): boolean {
  return [user, item].every((column) => {
    const ids = rows.map((row) => row[column] ?? '');
    if (!ids.every((id) => INTEGER.test(id))) return false;
    const numbers = ids.map(Number);
    return maxBy(numbers) - minBy(numbers) <= maxIdSpan(ratings);
  });
}

/** The lines as cells. `colons`: the separator is `::`. */
function readLines(headLines: readonly HeadLine[], task: ProbeTask) {
  const { delimiter, header, usual: trainedColumns = {} } = task;
  const colons = delimiter === undefined && hasColons(headLines);
  const lines = colons
    ? headLines.map((line) => ({ ...line, text: line.text.replaceAll('::', COLONS) }))
    : headLines;
  const names = Object.values(trainedColumns);
  const hints = {
    delimiter: colons ? COLONS : delimiter,
    header,
    headings: task.headings,
    names,
    several: true,
    tidy: task.tidy,
  };
  const dialect = readRatingsDialect(lines, hints);
  const aligned = isAligned(dialect)
    ? readRatingsDialect(lines, { ...hints, delimiter: ' ' })
    : dialect;
  return { dialect: aligned, colons, lines };
}

type RatingLines = ReturnType<typeof readLines>;

/**
 * The layout of a table that does not have one rating per line, else undefined. Options that name columns rule out
 * baskets and rating matrices.
 */
function detectRatingLayout(
  head: FileHead,
  { dialect, colons, lines }: RatingLines,
  task: ProbeTask,
) {
  if (colons || task.headings !== undefined) return undefined;
  const { delimiter, tidying } = dialect;
  const pivot = selectTidyRules(task)?.detectPivotLayout(dialect);
  if (pivot !== undefined) return { delimiter, layer: pivot, tidying };
  if (Object.keys(task.roles ?? {}).length > 0) return undefined;
  const unknown = task.unknown ?? (task.counts ? ['0'] : undefined);
  const baskets = findBaskets(lines, dialect, task.delimiter);
  if (baskets !== undefined) return baskets;
  const layer = detectRatingMatrix(head, dialect, { ...task, unknown });
  return layer && { delimiter, layer, tidying };
}

/** The findings of the tidy stage, for the lines as the file has them. */
function restoreColons({ dialect: { tidying }, colons }: RatingLines) {
  if (!colons || tidying === undefined) return tidying;
  const { comments, header } = tidying;
  return {
    ...tidying,
    comments: comments && { ...comments, delimiter: '::' },
    header: header && { ...header, delimiter: '::' },
  };
}

/** `typedRows`: the number of rows, if the lines are the sample of a typed table. */
type RatingsProbeTask = ProbeTask & { readonly typedRows?: number };

function buildRatingsShape(
  head: FileHead,
  read: RatingLines,
  task: RatingsProbeTask,
): RatingsShape {
  const { dialect, colons, lines } = read;
  const { delimiter, names, rows, doubts } = dialect;
  const { roles = {}, usual: trainedColumns = {}, unknown } = task;
  // The header sets the number of columns. A row with more has a separator inside a text.
  const fields = names.length > 0 ? names.length : dialect.columns;
  const line = lines[0]?.number ?? 1;
  if (fields < 2) {
    const rule =
      'a line must have a user and an item, separated by a comma, tab, semicolon, |, space or ::';
    throw headError(head, lines[0], 1, rule, quoteExcerpt(rows[0]?.[0] ?? names[0] ?? ''));
  }
  const table = { path: head.path, line, columns: fields, names, rows };
  const trainedNames = Object.entries(trainedColumns).filter(([, name]) => names.includes(name));
  const { columns, time, notes } = findRoles(table, roles, trainedColumns);
  const ratings = columns.rating < 0 ? [] : selectColumn(rows, columns.rating);
  const marks = mapRatingTexts(ratings, unknown ?? []);
  const unratedWarnings = unknown !== undefined || task.counts ? [] : warnOfUnratedCode(ratings);
  const rating = names[columns.rating] ?? '';
  const areCounts =
    !task.counts && !task.keepsEvents && trainedNames.length === 0 && isCountName(rating);
  const implicitHint = msg`${quoteExcerpt(rating)} looks like counts of purchases or visits, not ratings: add --implicit`;
  const warnings = [...doubts, ...unratedWarnings, ...(areCounts ? [implicitHint] : [])];
  return {
    kind: 'ratings',
    delimiter: colons ? ':'.charCodeAt(0) : delimiter.charCodeAt(0),
    fields,
    names,
    columns,
    time: time ?? findTimeColumn(table, columns),
    ...(time !== undefined && {
      namedTime: {
        isAmbiguous: selectColumn(rows, time).some((cell) => AMBIGUOUS_DATE.test(cell)),
      },
    }),
    marks,
    notes: [...warnings.map((text) => msg`${head.path}: ${text}`), ...notes],
    plain:
      marks.length === 0 &&
      (task.typedRows !== undefined || arePlainLines(dialect, lines, columns)) &&
      areSmallIntegers(dialect, columns, task.typedRows ?? estimateRowCount(head, lines)),
  };
}

/** Examines the sample of a typed table. With `mayConvert`, null if it does not have one rating per row. */
export function probeTypedRatings(head: FileHead, task: RatingsProbeTask, mayConvert: boolean) {
  const read = readLines(readHeadLines(head, LINES), task);
  if (mayConvert && detectRatingLayout(head, read, task) !== undefined) return null;
  return buildRatingsShape(head, read, task);
}

/** Null when the head is too short to hold the first line. */
export function probeRatings(head: FileHead, task: ProbeTask) {
  const headLines = readHeadLines(head, LINES);
  if (headLines.length === 0) return retryOrFailEmpty(head);
  const read = readLines(headLines, task);
  const layout = detectRatingLayout(head, read, task);
  if (layout !== undefined) return { dataAt: head.mark, dataLine: 1, layout };
  return {
    ...findDataStart(head, read.lines, read.dialect.first),
    shape: buildRatingsShape(head, read, task),
    tidying: restoreColons(read),
  };
}
