// Reads columns of delimited text as strings, with the splitter of the load. An empty cell is null, unless it is quoted.
import { withBytes } from '../../base/files/bytes.ts';
import { normalizeCell, type openRecordFinder } from '../convert/saved-text.ts';
import { feedLines, viewField, type StagedBatch } from '../parse/feed.ts';
import { createParseProgress, type LineBatch } from '../parse/kernel.ts';
import { fieldNeed } from '../parse/needs.ts';
import { readChunk } from '../parse/read-chunk.ts';
import type { CopyRules } from '../parse/rules.ts';
import type { LoaderThread } from '../parse/thread.ts';
import type { CsvShape, RatingsShape } from '../probe/shapes.ts';
import type { ParseTask } from '../tasks.ts';
import type { ExactRows } from './exact-table.ts';

const COLON = 58;
/** Stands for the `::` of ratings, because the splitter's delimiter is one byte. */
const COLONS = '\u0001';

function replaceColons(lines: LineBatch): LineBatch {
  const { thread, begin, end } = lines;
  const { bytes, scratch } = thread;
  const text = bytes.toString('latin1', begin - scratch, end - scratch).replaceAll('::', COLONS);
  return { ...lines, end: begin + bytes.write(text, begin - scratch, 'latin1') };
}

function appendCells(cells: (string | null)[], batch: StagedBatch, field: number): void {
  const { u32, bytes, scratch } = batch.thread;
  const first = viewField(batch, field).get('cells') / 4;
  for (let at = first; at < first + 2 * batch.rows; at += 2)
    cells.push(
      u32[at] === 0 ? null : bytes.toString('utf8', u32[at]! - scratch, u32[at + 1]! - scratch),
    );
}

type Chunk = {
  readonly task: ParseTask;
  readonly shape: CsvShape | RatingsShape;
  /** For text that was rewritten: the cells that a line of the chunk, from 0, had in the input. */
  readonly findRecord?: ReturnType<typeof openRecordFinder> | undefined;
};

/** Gives the last rows of `columns`, those of the batch, the Unicode form and the line breaks of the input. */
function restoreCells(
  columns: readonly (string | null)[][],
  { thread, lines, rows, done }: StagedBatch,
  { fields, findRecord }: Pick<Chunk, 'findRecord'> & { readonly fields: readonly number[] },
): void {
  const first = columns[0]!.length - rows;
  for (let row = 0; findRecord && row < rows; row++) {
    const records = findRecord(done.lines + thread.u32[lines / 4 + row]!);
    for (let i = 0; records.length > 0 && i < fields.length; i++) {
      const cell = columns[i]![first + row]!;
      const spellings = records.map((cells) => cells[fields[i]!] ?? '');
      const isSame = (text: string) => text === cell || normalizeCell(text).trim() === cell.trim();
      if (cell) columns[i]![first + row] = spellings.find(isSame) ?? cell;
    }
  }
}

/**
 * The rows of a finished parse task. `wanted`: at least one field, as the file numbers them. It borrows the scratch of
 * `thread`, so no loader may be running.
 */
export function readDelimitedRows(
  thread: LoaderThread,
  { task, shape, findRecord }: Chunk,
  wanted: readonly number[],
): ExactRows {
  const hasColons = shape.kind === 'ratings' && shape.delimiter === COLON;
  const stored = shape.kind === 'csv' ? shape.stored : undefined;
  const fields = wanted.map((field) => stored?.origins.indexOf(field) ?? field);
  const needs = new Uint8Array(shape.fields);
  for (const field of fields) needs[field] = fieldNeed.used | fieldNeed.verbatim;
  const delimiter = hasColons ? COLONS.charCodeAt(0) : shape.delimiter;
  const rules: CopyRules = { ...shape, kind: 'copy', delimiter, needs, codes: [] };
  const columns = fields.map((): (string | null)[] => []);
  const run = (batch: StagedBatch) => {
    fields.forEach((field, i) => appendCells(columns[i]!, batch, field));
    restoreCells(columns, batch, { fields, findRecord });
  };
  const { source, chunk } = task;
  thread.arena.reserveScratch(1);
  try {
    const { begin = thread.text, end = begin } =
      withBytes(source.text ?? source.path, (file) => readChunk(thread, file, source, chunk)) ?? {};
    const lines = { thread, task: { ...task, rules }, begin, end, done: createParseProgress() };
    feedLines(hasColons ? replaceColons(lines) : lines, rules, { rowBytes: 0, wordFactor: 0, run });
  } finally {
    thread.arena.reserveScratch(0);
  }
  const restore = (cell: string | null) => cell && cell.replaceAll(COLONS, '::');
  return {
    rows: columns[0]!.length,
    columns: hasColons ? columns.map((cells) => cells.map(restore)) : columns,
  };
}
