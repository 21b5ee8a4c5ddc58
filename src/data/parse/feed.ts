// Feeds the kernels of tables with batches of typed columns in a thread's scratch (assembly/parse/columns.ts). This file
// makes them from lines of text, and stage.ts from the batches of a typed table.
import { SystemError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { sumBy } from '../../base/lists.ts';
import { runKernel, type LineBatch } from './kernel.ts';
import { fieldNeed } from './needs.ts';
import { arrangeColumns, listStoredNeeds } from '#node/data/parse/part-fields';
import { COLUMN_BYTES, StagedColumn } from '../../engine/memory/bindings/parse/columns.ts';
import {
  CELL_BYTES,
  countRoomBytes,
  SLOT_COUNT,
} from '../../engine/memory/bindings/parse/split.ts';
import { viewStruct } from '../../engine/memory/struct.ts';
import { createCellSegmenter } from './segment-words.ts';
import type { ColumnRules } from './rules.ts';
import { createOutputAllocator, type LoaderThread } from './thread.ts';

/** For the fixed buffers of a pass, and for alignment. */
const SPARE_BYTES = 4 * 2 ** 20;

/** A batch in scratch. Its texts lie in [begin, end). */
export type StagedBatch = LineBatch & {
  readonly rows: number;
  /** Addresses of its columns, and of the line of each row (0 if each row is a line). */
  readonly columns: number;
  readonly lines: number;
  /** An upper bound of the bytes in its cells that are split into words. */
  readonly wordBytes: number;
  /** Allocates scratch behind it. */
  readonly allocate: (bytes: number) => number;
};

/** A field of a batch. */
export const viewField = (
  { thread, columns }: Pick<StagedBatch, 'thread' | 'columns'>,
  field: number,
) => viewStruct(thread.arena, StagedColumn, columns + field * COLUMN_BYTES);

/** What a task does with each batch. A violation ends the task. */
export type TablePass = {
  /** The scratch that `run` allocates for each row, and for each byte that is split into words. */
  readonly rowBytes: number;
  readonly wordFactor: number;
  run(batch: StagedBatch): void;
};

/** The most rows for which the scratch holds a batch and the buffers of a pass. @throws ERR_LIMIT for none */
export function countFittingRows(
  thread: LoaderThread,
  { fields }: ColumnRules,
  pass: TablePass,
  wordBytes: number,
): number {
  const rowBytes = fields * CELL_BYTES + 4 + pass.rowBytes;
  const fixed = SPARE_BYTES + fields * 4 * COLUMN_BYTES + wordBytes * pass.wordFactor;
  const rows = Math.floor((thread.end - thread.textEnd - fixed) / rowBytes) - 1;
  if (rows > 0) return rows;
  const rule = `a table of ${fields} columns is too wide: the limit is about 100,000, unless all its cells are plain numbers`;
  throw new SystemError('ERR_LIMIT', `${rule}; impute its missing values, or store it as libsvm`);
}

export const hasWords = ({ needs }: ColumnRules): boolean =>
  needs.some((need) => (need & fieldNeed.words) !== 0);

/** Splits lines into columns, in as many batches as the scratch requires. */
export function feedLines(all: LineBatch, rules: ColumnRules, pass: TablePass): void {
  const { thread, end, done } = all;
  const { stored } = rules;
  const needs = stored ? listStoredNeeds(rules.needs, stored) : rules.needs;
  const fields = needs.length;
  const origins = stored?.origins.map((from, field) =>
    typeof from === 'string' ? createCellSegmenter(all, field)(from) : from,
  );
  // The words of a constant count in every row.
  const constants = hasWords(rules) ? origins?.filter((from) => typeof from === 'string') : [];
  const rowWordBytes = sumBy(constants ?? [], (text) => Buffer.byteLength(text) + 1);
  const rowBytes = pass.rowBytes + rowWordBytes * pass.wordFactor;
  const wordBytes = hasWords(rules) ? Math.min(end - all.begin, 2 * limits.chunkBytes) : 0;
  const fitting = countFittingRows(thread, rules, { ...pass, rowBytes }, wordBytes);
  let remaining = thread.kernels.text_lines(all.begin, end);
  for (let { begin } = all; begin < end && done.violation === undefined;) {
    const lines = { ...all, begin };
    const allocate = createOutputAllocator(thread);
    const rowsMax = Math.ceil(remaining / Math.ceil(remaining / fitting));
    const buffers = {
      needs: allocate(fields),
      columns: allocate(fields * COLUMN_BYTES),
      lines: allocate(rowsMax * 4),
      slots: allocate(SLOT_COUNT * 4),
      room: allocate(fields * countRoomBytes(rowsMax)),
    };
    thread.arena.u8.set(needs, buffers.needs);
    const state = runKernel(lines, 'table_split', {
      ...rules,
      ...buffers,
      comment: 0,
      fields,
      rowsMax,
    });
    if (state === undefined) return;
    const { rows } = state;
    if (rows > 0) {
      const batch = { ...lines, ...buffers, rows, allocate };
      const columns = origins ? arrangeColumns(batch, rules.needs, origins) : buffers.columns;
      pass.run({ ...batch, columns, wordBytes: wordBytes + rows * rowWordBytes });
    }
    done.lines += state.lines;
    remaining -= state.lines;
    begin = state.at;
  }
}
