// The pass of `readTable`: copies each staged batch (assembly/parse/columns.ts) out of the scratch, as typed columns.
// The kernels may parse a long number a few units in the last place (ulps) off. Training on a table must see the same
// numbers as on its file, so the corrections are kept apart: they follow the cells, as a second column for each field.
import { isFloat64Array } from '../../base/built-ins.ts';
import { DAY_MS } from '../../base/format-day.ts';
import { findIndices } from '../../base/lists.ts';
import {
  DATE_VALUES,
  INSTANT_VALUES,
  NUMBER_VALUES,
} from '../../engine/memory/bindings/parse/columns.ts';
import type { Column, Utf8Strings } from '../columns/batch.ts';
import { packBatch } from '../columns/pack.ts';
import { readFields, withColumnReader } from '../columns/read.ts';
import { compactColumn, type SimpleColumn } from '../columns/transform.ts';
import type { ChunkSource } from '../tasks.ts';
import { viewField, type StagedBatch, type TablePass } from './feed.ts';
import type { ParseProgress } from './kernel.ts';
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

function viewColumn({ thread, columns, rows }: StagedBatch, field: number): Column {
  const { arena, u32 } = thread;
  const { get } = viewField({ thread, columns }, field);
  const [cells, entries, count] = [get('cells'), get('entries'), get('entryCount')];
  const type = get('valueType');
  const values = arena.f64.subarray(cells / 8, cells / 8 + rows);
  if (type === DATE_VALUES || type === INSTANT_VALUES) {
    const times = values.map((days) => Math.round(days * DAY_MS));
    return { type: 'dates', values: times, isInstant: type === INSTANT_VALUES };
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
    numbers: type === NUMBER_VALUES ? values : undefined,
  };
}

/** The upper halves of the spellings; empty if they are all 0. */
function readUlps({ thread, columns, rows }: StagedBatch, field: number): Column {
  const { get } = viewField({ thread, columns }, field);
  const [cells, type, spellings] = [get('cells'), get('valueType'), get('spellings')];
  const { u8, f64 } = thread.arena;
  let values: Int8Array | undefined;
  for (let row = 0; type === NUMBER_VALUES && spellings !== 0 && row < rows; row++) {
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
  column.type === 'numbers' && isFloat64Array(column.values)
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
