// Settings for the reader of a CSV file, from its first lines.
import { matchSibling, type CsvShape } from './shapes.ts';
import type { ProbeTask } from '../tasks.ts';
import { TAG_SEPARATOR } from '../cells/lists.ts';
import { transposeRows, isNumber } from './cells.ts';
import { findDocumentFields } from './documents.ts';
import { readDialect } from './dialect.ts';
import type { Dialect } from './table-lines.ts';
import { selectTidyRules } from '#readers/data/tidy/stage';
import {
  headError,
  readHeadLines,
  readTableLines,
  findDataStart,
  retryOrFailEmpty,
  type FileHead,
} from './head.ts';
import { deduplicateNames } from '../../base/column-names.ts';
import { formatTruncatedList, findIndices } from '../../base/lists.ts';
import { detectLayout } from '#readers/data/probe/layout';
import { sampleColumn } from '../offsets/fit.ts';

function describeDuplicateNames(
  headings: readonly string[],
  names: readonly string[],
): string | undefined {
  const renamed = names.filter((name, at) => name !== headings[at]);
  const [first] = renamed;
  if (first === undefined) return undefined;
  const heading = headings[names.indexOf(first)] ?? '';
  const count = headings.filter((other) => other === heading).length;
  const list = formatTruncatedList(renamed);
  return `${count} columns are named "${heading}": all but the first get a numeric suffix (${list})`;
}

/** Maximum fields per row. The parser's scratch must hold a chunk's rows plus one more, at 4 bytes per field. */
const FIELDS_MAX = 1 << 21;

/**
 * Ambiguous numbers: 1.234 may mean 1234 in a semicolon-separated file, and -999 or 9999 may mean "missing".
 * 16 digits or more may be a category.
 */
const THOUSANDS = /^[+-]?[1-9]\d{0,2}(\.\d{3})+$/;
const CODE = /^(-9{2,}|9{4,}|\d{16,})(\.0+)?$/;
/** 20210304, 20210304123000 */
const DATE_NUMBER = /^(19|2[0-2])\d{6}(\d{6})?(\.0+)?$/;

/** Minimum number of rows to call a column ascending; fewer may ascend by chance. */
const RISING_ROWS = 20;

const isPlain = (cell: string) => isNumber(cell) && !/^0\d/.test(cell);
/** True if a numeric column has fractional values, and more than two distinct values. */
function areContinuous(cells: readonly string[]): boolean {
  const values = new Set<number>();
  const hasFractions = cells.some((cell) => /^-?\d*\.\d*[1-9]$/.test(cell));
  return hasFractions && cells.some((cell) => values.add(Number(cell)).size > 2);
}
const areAscending = (cells: readonly string[]) =>
  cells.length >= RISING_ROWS &&
  cells.every((cell, i) => /^\d+$/.test(cell) && (i === 0 || Number(cell) > Number(cells[i - 1])));

/** The columns of numbers that may be far from zero. Other cells, such as missing ones, are skipped. */
function findNarrow(columns: readonly (readonly string[])[], texts: ReadonlySet<number>) {
  return columns.flatMap((all, field) => {
    const cells = texts.has(field) ? all.filter(isNumber) : all;
    const range = cells.length > 0 && sampleColumn(cells.length, (row) => Number(cells[row]));
    return range ? [{ field, ...range }] : [];
  });
}

/** Checks the first rows for signs that the table is not just plain numbers. */
export function scanFirstRows({
  rows,
  columns,
  delimiter,
}: Pick<Dialect, 'rows' | 'columns' | 'delimiter'>) {
  const all = transposeRows(rows, columns);
  const has = (test: RegExp) => rows.some((row) => row.some((cell) => test.test(cell)));
  const texts = findIndices(all, (cells) => !cells.every(isPlain));
  const others = new Set(texts.filter((at) => !all[at]!.every(isNumber)));
  const narrow = findNarrow(all, others);
  return {
    texts,
    ...(narrow.length > 0 && { narrow }),
    ...(has(new RegExp(TAG_SEPARATOR)) && { hasTags: true as const }),
    ...(all.some((cells) => cells.length > 0 && cells.every((cell) => DATE_NUMBER.test(cell))) && {
      hasDateNumbers: true as const,
    }),
    rising: findIndices(all, areAscending),
    measured: findIndices(all, (cells, at) => !others.has(at) && areContinuous(cells)),
    ...((has(CODE) || (delimiter === ';' && has(THOUSANDS))) && { unclear: true as const }),
  };
}

/** Null when the head is too short to hold the first line. `mayConvert`: look for special layouts. */
export function probeCsv(head: FileHead, task: ProbeTask, mayConvert = true) {
  const [line] = readHeadLines(head, 1);
  if (line === undefined) return retryOrFailEmpty(head);
  const lines = readTableLines(head);
  const dialect = readDialect(lines, task);
  const { columns, first, delimiter } = dialect;
  if (columns > FIELDS_MAX) {
    const rule = `a row has at most ${FIELDS_MAX} fields; store wide data as libsvm`;
    throw headError(head, line, 1, rule, `${columns} fields`);
  }
  if (first === undefined && !head.whole) return null;
  // Samples need distinct column names. In a corpus the names are words, which may repeat.
  const names = task.purpose === 'samples' ? deduplicateNames(dialect.names) : dialect.names;
  const duplicateWarning = describeDuplicateNames(dialect.names, names);
  const begin = findDataStart(head, lines, first);
  // In-memory rows from a program are always one sample each, so they need no layout.
  const layer =
    mayConvert && task.purpose !== 'ratings' && (task.text ?? task.headings) === undefined
      ? detectLayout(dialect, task)
      : undefined;
  // A table with a layout is probed again after its rewrite.
  const tidy = layer ? undefined : selectTidyRules(task);
  const summary = tidy?.findSummaryLines(head, dialect, {
    ...begin,
    everyLine: task.everyLine === true,
  });
  const notes = [...(dialect.tidying?.notes ?? []), ...(summary?.notes ?? [])];
  const isCorpus = task.purpose === 'corpus';
  const cleared = {
    comments: dialect.tidying?.comments,
    header: dialect.tidying?.header,
    totalsAt: summary?.totalsAt,
    ...(summary?.summaryCells?.length && { summaryCells: summary.summaryCells }),
  };
  const shape: CsvShape = {
    kind: 'csv',
    delimiter: delimiter.charCodeAt(0),
    fields: columns,
    names,
    headings: dialect.names,
    hasHeader: dialect.names.length > 0,
    ...(matchSibling(task.sibling, dialect.names) ? { texts: [] } : scanFirstRows(dialect)),
    ...(isCorpus && findDocumentFields(dialect)),
    doubts: [...dialect.doubts, ...(duplicateWarning === undefined ? [] : [duplicateWarning])],
  };
  return {
    ...begin,
    shape,
    ...(tidy && { tidying: { notes, ...cleared } }),
    ...(summary?.endsAt !== undefined && { endsAt: summary.endsAt }),
    ...(summary?.skipped && { skipped: summary.skipped }),
    ...(layer && { layout: { layer, delimiter, tidying: dialect.tidying } }),
  };
}
