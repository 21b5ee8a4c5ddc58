// The pass of `readTable`: copies each staged batch (assembly/parse/columns.ts) out of the scratch, as typed columns.
// The kernels may parse a long number a few units in the last place (ulps) off. Training on a table must see the same
// numbers as on its file, so the corrections are kept apart: they follow the cells, as a second column for each field.
import { DAY_MS } from '../../base/format-day.ts';
import { findIndices } from '../../base/lists.ts';
import type { Column, Utf8Strings } from '../columns/batch.ts';
import { packBatch } from '../columns/pack.ts';
import { readFields, withColumnReader } from '../columns/read.ts';
import { compactColumn, type SimpleColumn } from '../columns/transform.ts';
import type { ChunkSource } from '../tasks.ts';
import { valueType, type StagedBatch, type TablePass } from './feed.ts';
import type { ParseProgress } from './kernel.ts';
import { COLUMN_BYTES } from './needs.ts';
import type { CopyRules } from './rules.ts';
import { throwIfCancelled } from './stream.ts';

/** `bounds`: the start and the end of each text. */
function copyDictionary(memory: Uint8Array, bounds: Uint32Array): Utf8Strings {
  const count = bounds.length / 2;
  const offsets = new Int32Array(count + 1);
  for (let i = 0; i < count; i++)
    offsets[i + 1] = offsets[i]! + bounds[2 * i + 1]! - bounds[2 * i]!;
  const bytes = new Uint8Array(offsets[count]!);
  for (let i = 0, to = 0; i < count; i++)
    for (let at = bounds[2 * i]!; at < bounds[2 * i + 1]!; at++) bytes[to++] = memory[at]!;
  return { bytes, offsets };
}

function narrowFloats(values: Float64Array): Float32Array | Float64Array {
  for (let row = 0; row < values.length; row++)
    if (Math.abs(Math.fround(values[row]!) - values[row]!) > 0) return values;
  return new Float32Array(values);
}

function viewColumn({ thread: { arena, u32 }, columns, rows }: StagedBatch, field: number): Column {
  const [cells = 0, entries = 0, count = 0, type] = u32.subarray(
    (columns + field * COLUMN_BYTES) / 4,
  );
  const values = arena.f64.subarray(cells / 8, cells / 8 + rows);
  if (type === valueType.dates || type === valueType.instants) {
    const times = values.map((days) => Math.round(days * DAY_MS));
    return { type: 'dates', values: times, isInstant: type === valueType.instants };
  }
  const dictionary = copyDictionary(arena.u8, u32.subarray(entries / 4, entries / 4 + 2 * count));
  if (dictionary.bytes.length === 0) return { type: 'numbers', values: narrowFloats(values) };
  const words = u32.subarray(cells / 4);
  const codes = new Int32Array(rows);
  for (let row = 0; row < rows; row++)
    codes[row] = Number.isNaN(values[row]) ? words[2 * row]! : -1;
  return {
    type: 'strings',
    codes,
    dictionary,
    numbers: type === valueType.numbers ? values : undefined,
  };
}

/** The upper halves of the spellings; empty if they are all 0. */
function readUlps({ thread: { arena, u32 }, columns, rows }: StagedBatch, field: number): Column {
  const [cells = 0, , , type, spellings = 0] = u32.subarray((columns + field * COLUMN_BYTES) / 4);
  const { u8, f64 } = arena;
  let values: Int8Array | undefined;
  for (let row = 0; type === valueType.numbers && spellings !== 0 && row < rows; row++) {
    const ulps = (u8[spellings + row]! << 24) >> 28;
    if (ulps !== 0 && !Number.isNaN(f64[cells / 8 + row]))
      (values ??= new Int8Array(rows))[row] = ulps;
  }
  return { type: 'numbers', values: values ?? new Int8Array(0) };
}

function addBatch(done: ParseProgress, rows: number, columns: readonly Column[]): void {
  (done.batches ??= []).push(
    packBatch({ rows, names: [], columns }, (bytes) => new SharedArrayBuffer(bytes)),
  );
  done.rows += rows;
}

export const createCopyPass = ({ needs }: CopyRules): TablePass => ({
  rowBytes: 0,
  wordFactor: 0,
  run(batch) {
    const fields = findIndices([...needs], Boolean);
    const columns = [viewColumn, readUlps].flatMap((read) =>
      fields.map((field) => read(batch, field)),
    );
    addBatch(batch.done, batch.rows, columns);
  },
});

const shrinkColumn = (column: SimpleColumn): SimpleColumn =>
  column.type === 'numbers' && column.values instanceof Float64Array
    ? { ...column, values: narrowFloats(column.values) }
    : compactColumn(column);

/** Copies a chunk of a typed table straight from its reader: staging would trim and normalize its strings. */
export const copyDeclared = (
  { path, typed, control }: ChunkSource,
  { needs }: CopyRules,
  done: ParseProgress,
): Promise<void> =>
  withColumnReader({ path: typed!.name, place: path }, typed!, async (reader) => {
    for await (const { rows, fields } of readFields(
      reader,
      typed!,
      (field) => needs[field] !== 0,
    )) {
      throwIfCancelled(control);
      addBatch(
        done,
        rows,
        fields.flatMap((column) => (column ? [shrinkColumn(column)] : [])),
      );
      done.lines += rows;
    }
  });
