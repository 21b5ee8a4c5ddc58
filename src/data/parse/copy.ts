// The pass of `readTable`: copies each staged batch (assembly/parse/columns.ts) out of the scratch, as typed columns.
import { DAY_MS } from '../../base/format-day.ts';
import { findIndices } from '../../base/lists.ts';
import type { Column, Utf8Strings } from '../columns/batch.ts';
import { packBatch } from '../columns/pack.ts';
import { valueType, type StagedBatch, type TablePass } from './feed.ts';
import { COLUMN_BYTES } from './needs.ts';
import type { CopyRules } from './rules.ts';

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

export const createCopyPass = ({ needs }: CopyRules): TablePass => ({
  rowBytes: 0,
  wordFactor: 0,
  run(batch) {
    const { rows, done } = batch;
    const columns = findIndices([...needs], Boolean).map((field) => viewColumn(batch, field));
    (done.batches ??= []).push(
      packBatch({ rows, names: [], columns }, (bytes) => new SharedArrayBuffer(bytes)),
    );
    done.rows += rows;
  },
});
