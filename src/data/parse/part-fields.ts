// Reads a text file whose fields differ from its table's (convert/match-parts.ts): they are in another order, or some
// are constants, such as partition columns. Lines are split as they are, and then the columns are rearranged.
import { assert } from '../../base/assert.ts';
import { COLUMN_BYTES, StagedColumn } from '../../engine/memory/bindings/parse/columns.ts';
import { countRoomBytes } from '../../engine/memory/bindings/parse/split.ts';
import { viewStruct } from '../../engine/memory/struct.ts';
import type { StoredFields } from '../probe/shapes.ts';
import { runKernel, type LineBatch } from './kernel.ts';
import type { ColumnRules } from './rules.ts';

const COMMA = 44;
/** Kernels read a vector beyond each end of a text. */
const PADDING_BYTES = 16;

/** The needs of the file's own fields. */
export function listStoredNeeds(
  needs: Uint8Array,
  { headings, origins }: StoredFields,
): Uint8Array {
  const stored = new Uint8Array(headings.length);
  for (const [field, from] of origins.entries())
    if (typeof from === 'number') stored[from] = needs[field]!;
  return stored;
}

type SplitBatch = LineBatch &
  Readonly<Record<'rows' | 'columns' | 'slots', number>> & {
    readonly allocate: (bytes: number) => number;
  };

/** Fills a column with one text. The kernel reads it as the first row, so that it means what it would in a line. */
function fillColumn(
  batch: SplitBatch,
  column: number,
  { text, need }: { readonly text: string; readonly need: number },
): void {
  const { thread, rows, slots, allocate } = batch;
  const { u8, f64 } = thread.arena;
  const line = Buffer.from(`"${text.replaceAll('"', '""').replace(/[\r\n]+/g, ' ')}"\n`);
  const begin = allocate(line.length + 2 * PADDING_BYTES) + PADDING_BYTES;
  const buffers = { needs: allocate(1), lines: allocate(4), room: allocate(countRoomBytes(rows)) };
  u8.set(line, begin);
  u8[buffers.needs] = need;
  const form = { delimiter: COMMA, comment: 0, fields: 1, rowsMax: rows, columns: column, slots };
  const lines = { ...batch, begin, end: begin + line.length };
  const state = runKernel(lines, 'table_split', { ...form, ...buffers });
  assert(state?.rows === 1, 'a quoted cell is a row');
  if (need === 0) return;
  const { get } = viewStruct(thread.arena, StagedColumn, column);
  const [cells, spellings] = [get('cells'), get('spellings')];
  // A text cell is a NaN with a payload, which only a copy of its bits preserves.
  const bits = new BigUint64Array(f64.buffer, cells, rows);
  bits.fill(bits[0]!);
  u8.fill(u8[spellings]!, spellings, spellings + rows);
}

/** Builds the table's columns from those of the file, and returns their address. */
export function arrangeColumns(
  batch: SplitBatch,
  needs: ColumnRules['needs'],
  origins: StoredFields['origins'],
): number {
  const columns = batch.allocate(origins.length * COLUMN_BYTES);
  for (const [field, from] of origins.entries()) {
    const to = columns + field * COLUMN_BYTES;
    if (typeof from === 'string') fillColumn(batch, to, { text: from, need: needs[field]! });
    else batch.thread.kernels.bytes_copy(COLUMN_BYTES, batch.columns + from * COLUMN_BYTES, to);
  }
  return columns;
}
