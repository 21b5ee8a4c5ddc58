// Detects tables whose lines are not their rows.
//
//     transposed   gene,S0,S1 · GENE0,4.3,1.2      columns become rows
//     quoted       "age,city" · "34,Rome"          each quoted line is split into cells
import { SystemError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { pushAll, sumBy } from '../../base/lists.ts';
import { isMissing } from '../missing.ts';
import { isNumber, isText, splitCells, type CellRows } from '../probe/cells.ts';
import type { ProbeTask } from '../tasks.ts';
import type { Dialect, TableRewriter } from '../probe/table-lines.ts';
import { formatTidyNote } from './findings.ts';

/** Fewer samples may match by chance. */
const MIN_SAMPLES = 8;

/** In a transposed table of numbers, the index of the row that gives each column's class; otherwise −1. */
function findClassRow(all: CellRows): number {
  const classRow = all.findIndex((row) => row.length > 1 && row.every(isText));
  const texts = all[classRow]?.slice(1) ?? [];
  const rows = all.filter((_, at) => at !== classRow);
  const names = rows.map(([name = '']) => name);
  const areSamples =
    texts.length >= MIN_SAMPLES &&
    new Set(texts).size > 1 &&
    3 * new Set(texts).size <= texts.length &&
    new Set(names).size === rows.length &&
    names.every(isText) &&
    rows.every((row) => row.slice(1).every((cell) => isNumber(cell) || isMissing(cell)));
  return areSamples ? classRow : -1;
}

/** Detects a transposed table, one sample per column: from a row of classes, or rows named like the model's columns. */
export function detectTransposedLayout(
  { lines, names }: Dialect,
  { path, names: known = [] }: ProbeTask,
): TableRewriter | undefined {
  const [top, ...below] = lines;
  if (top === undefined || names.length === 0) return undefined;
  const rows = below.map(({ cells }) => cells);
  const classes = findClassRow(rows);
  const columns = new Set(known);
  const matches = rows.filter(([name = '']) => columns.has(name)).length;
  const areColumns = 2 * matches > rows.length && !names.slice(1).some((name) => columns.has(name));
  if (classes < 0 && !areColumns) return undefined;
  const buffered: (readonly string[])[] = [];
  let characters = 0;
  return {
    was: 'a table on its side',
    names: 'first',
    notes: [formatTidyNote('its columns are the samples, so it is transposed')],
    doubt: true,
    firstLine: top.line.number,
    take(cells) {
      buffered.push(cells);
      characters += sumBy(cells, (cell) => cell.length + 1);
      if (characters <= limits.transposedCharactersMax) return;
      const rule = `${path}: its columns are the samples, and at most ${limits.transposedCharactersMax} characters can be transposed`;
      throw new SystemError('ERR_LIMIT', `${rule}; write one row per sample`);
    },
    end(write) {
      // Move the classes to the end, so that they become the last column: the default label.
      if (classes >= 0) pushAll(buffered, buffered.splice(classes + 1, 1));
      for (const column of (buffered[0] ?? []).keys()) write(buffered.map((line) => line[column]));
    },
  };
}

/**
 * Recognises a table with each line in quotes. Spreadsheets write such lines after reading a CSV file as a single
 * column.
 */
export function detectQuotedLayout({ lines, columns }: Dialect): TableRewriter | undefined {
  const cells = lines.map((line) => line.cells[0] ?? '');
  const [name = '', ...others] = cells;
  if (columns !== 1 || others.length < 2) return undefined;
  for (const separator of [',', ';', '\t']) {
    const [names = [], ...rows] = cells.map((cell) => splitCells(cell, separator));
    const isEven = names.length > 1 && rows.every((row) => row.length === names.length);
    const areNames = names.every(isText) && !/[,;\t]\s/.test(name);
    if (!isEven || !areNames || !names.some((_, at) => rows.every((row) => isNumber(row[at]!))))
      continue;
    return {
      was: 'a table in quotes',
      names: 'first',
      notes: [formatTidyNote('each of its lines is in quotes, and is read as several cells')],
      firstLine: lines[0]!.line.number,
      take: ([line = ''], write) => write(splitCells(line, separator)),
    };
  }
  return undefined;
}
