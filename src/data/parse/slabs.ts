// Staged batches (assembly/parse/columns.ts), copied out of the scratch and joined to typed columns. A chunk of a wide table
// has few rows, so a slab keeps all its fields in a few flat arrays: objects for each field would cost more than its cells.
import { DAY_MS } from '../../base/format-day.ts';
import { sumBy } from '../../base/lists.ts';
import {
  COLUMN_BYTES,
  DATE_VALUES,
  INSTANT_VALUES,
  NUMBER_VALUES,
  StagedColumn,
} from '../../engine/memory/bindings/parse/columns.ts';
import type { Column, NumberColumn, Utf8Strings } from '../columns/batch.ts';
import type { LoaderThread } from './thread.ts';

/** `columns`: their address. */
type StagedCells = {
  readonly thread: LoaderThread;
  readonly rows: number;
  readonly columns: number;
};

/** Cell `row` of field i is at i · rows + row. */
export type Slab = Utf8Strings & {
  readonly rows: number;
  /** Each field's type of values. */
  readonly types: Uint8Array;
  readonly values: Float64Array;
  /** Each field's first entry in `offsets`, and then their number. A field whose texts are all empty has none. */
  readonly firstEntries: Int32Array;
  /** For fields with entries: each cell's entry among those of its field, or −1 for a value. */
  readonly codes: Int32Array;
  /** The upper halves of the numbers' spellings; empty if they are all 0. */
  readonly ulps: Int8Array;
};

const { cells, entries, entryCount, valueType, spellings } = StagedColumn.fields;

const createFieldReader =
  ({ thread: { u32 }, columns }: StagedCells, fields: readonly number[]) =>
  (i: number, part: { readonly offset: number }) =>
    u32[(columns + fields[i]! * COLUMN_BYTES + part.offset) / 4]!;

function copyTexts(batch: StagedCells, fields: readonly number[]) {
  const [{ u32, arena }, read] = [batch.thread, createFieldReader(batch, fields)];
  const firstEntries = new Int32Array(fields.length + 1);
  let size = 0;
  for (let i = 0; i < fields.length; i++) {
    const at = read(i, entries) / 4;
    const count = read(i, entryCount);
    const before = size;
    for (let entry = 0; entry < count; entry++)
      size += u32[at + 2 * entry + 1]! - u32[at + 2 * entry]!;
    firstEntries[i + 1] = firstEntries[i]! + (size > before ? count : 0);
  }
  const [bytes, offsets] = [new Uint8Array(size), new Int32Array(firstEntries.at(-1)! + 1)];
  const { u8 } = arena;
  for (let i = 0, entry = 0, to = 0; i < fields.length; i++) {
    for (let at = read(i, entries) / 4; entry < firstEntries[i + 1]!; at += 2) {
      for (let from = u32[at]!; from < u32[at + 1]!; from++) bytes[to++] = u8[from]!;
      offsets[++entry] = to;
    }
  }
  return { firstEntries, bytes, offsets };
}

export function copySlab(batch: StagedCells, fields: readonly number[]): Slab {
  const { rows, thread } = batch;
  const [{ f64, u8 }, { u32 }] = [thread.arena, thread];
  const [read, texts] = [createFieldReader(batch, fields), copyTexts(batch, fields)];
  const [types, values] = [new Uint8Array(fields.length), new Float64Array(fields.length * rows)];
  const codes = new Int32Array(texts.bytes.length > 0 ? values.length : 0);
  let ulps = new Int8Array(0);
  for (let i = 0, to = 0; i < fields.length; i++) {
    const first = read(i, cells) / 8;
    const type = read(i, valueType);
    const bits = type === NUMBER_VALUES ? read(i, spellings) : 0;
    const hasTexts = texts.firstEntries[i + 1]! > texts.firstEntries[i]!;
    types[i] = type;
    for (let row = 0; row < rows; row++, to++) {
      const value = (values[to] = f64[first + row]!);
      if (hasTexts) codes[to] = Number.isNaN(value) ? u32[2 * (first + row)]! : -1;
      const units = bits === 0 || Number.isNaN(value) ? 0 : (u8[bits + row]! << 24) >> 28;
      if (units === 0) continue;
      if (ulps.length === 0) ulps = new Int8Array(values.length);
      ulps[to] = units;
    }
  }
  return { rows, types, values, codes, ulps, ...texts };
}

const countEntries = ({ firstEntries }: Slab, i: number) => firstEntries[i + 1]! - firstEntries[i]!;

const isDate = (type: number) => type === DATE_VALUES || type === INSTANT_VALUES;

/** Splits slabs into runs that can be joined: a column of dates has no other values or texts. */
export function splitSlabs(slabs: readonly Slab[]): Slab[][] {
  const runs: Slab[][] = [];
  const unknown = 0;
  let known = new Uint8Array(0);
  for (const slab of slabs) {
    const kinds = slab.types.map((type, i) =>
      type === unknown && countEntries(slab, i) > 0 ? NUMBER_VALUES : type,
    );
    const earlier = known;
    if (runs.length > 0 && kinds.every((kind, i) => !kind || !earlier[i] || kind === earlier[i])) {
      runs.at(-1)!.push(slab);
      known = kinds.map((kind, i) => kind || earlier[i]!);
    } else {
      runs.push([slab]);
      known = kinds;
    }
  }
  return runs;
}

export function narrowFloats(values: Float64Array): Float32Array | Float64Array {
  for (let row = 0; row < values.length; row++)
    if (Math.abs(Math.fround(values[row]!) - values[row]!) > 0) return values;
  return new Float32Array(values);
}

function joinTexts(slabs: readonly Slab[], i: number, rows: number) {
  const countBytes = ({ offsets, firstEntries }: Slab) =>
    offsets[firstEntries[i + 1]!]! - offsets[firstEntries[i]!]!;
  const offsets = new Int32Array(1 + sumBy(slabs, (slab) => countEntries(slab, i)));
  const [bytes, codes] = [new Uint8Array(sumBy(slabs, countBytes)), new Int32Array(rows).fill(-1)];
  let [first, entry, to] = [0, 0, 0];
  for (const slab of slabs) {
    for (let row = 0; countEntries(slab, i) > 0 && row < slab.rows; row++) {
      const code = slab.codes[i * slab.rows + row]!;
      if (code >= 0) codes[first + row] = entry + code;
    }
    for (let own = slab.firstEntries[i]!; own < slab.firstEntries[i + 1]!; own++) {
      for (let from = slab.offsets[own]!; from < slab.offsets[own + 1]!; from++)
        bytes[to++] = slab.bytes[from]!;
      offsets[++entry] = to;
    }
    first += slab.rows;
  }
  return { codes, dictionary: { bytes, offsets } };
}

/** Field i of a run of `splitSlabs`, which has these `rows` in all. */
export function joinCells(slabs: readonly Slab[], i: number, rows: number): Column {
  const values = new Float64Array(rows);
  let [to, type, texts] = [0, 0, 0];
  for (const slab of slabs) {
    for (let row = 0; row < slab.rows; row++) values[to++] = slab.values[i * slab.rows + row]!;
    type ||= slab.types[i]!;
    texts += countEntries(slab, i);
  }
  if (isDate(type)) {
    const times = values.map((days) => Math.round(days * DAY_MS));
    return { type: 'dates', values: times, isInstant: type === INSTANT_VALUES };
  }
  if (texts === 0) return { type: 'numbers', values: narrowFloats(values) };
  const numbers = type === NUMBER_VALUES ? values : undefined;
  return { type: 'strings', ...joinTexts(slabs, i, rows), numbers };
}

const noUlps = new Int8Array(0);

/** Like `joinCells`, for `ulps`; empty if they are all 0. */
export function joinUlps(slabs: readonly Slab[], i: number, rows: number): NumberColumn {
  let [values, first] = [noUlps, 0];
  for (const slab of slabs) {
    for (let row = 0; slab.ulps.length > 0 && row < slab.rows; row++) {
      const units = slab.ulps[i * slab.rows + row]!;
      if (units === 0) continue;
      if (values === noUlps) values = new Int8Array(rows);
      values[first + row] = units;
    }
    first += slab.rows;
  }
  return { type: 'numbers', values };
}
