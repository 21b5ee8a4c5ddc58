// Reads the tables of the package apache-arrow by their shape, so that it is no dependency. Numbers, strings and dates
// are taken from their buffers; other types are read value by value.
import { formatDateCell, formatTimeCell } from '../../../data/convert/tables/cells.ts';
import type { Column } from '../../../data/load-samples.ts';
import { createRowReader, openArray, type ChunkColumn, type ColumnChunk } from './chunk.ts';

/** Ids of Arrow's `Type`. */
const types = {
  dictionary: -1,
  int: 2,
  float: 3,
  binary: 4,
  utf8: 5,
  decimal: 7,
  date: 8,
  time: 9,
  timestamp: 10,
  list: 12,
  struct: 13,
  fixedSizeBinary: 15,
  fixedSizeList: 16,
  duration: 18,
  largeBinary: 19,
} as const;

type Named = { readonly name: string };

type ArrowType = {
  readonly typeId: number;
  /** Of floats: 0 for half precision. */
  readonly precision?: number;
  readonly scale?: number;
  /** Of times: seconds are 0, milliseconds 1, and so on. */
  readonly unit?: number;
  readonly timezone?: string | null;
  readonly listSize?: number;
  readonly children?: readonly Named[] | null;
};

type ArrowData = {
  readonly values: Uint8Array;
  readonly valueOffsets: Int32Array;
  readonly dictionary?: ArrowVector;
};

export type ArrowVector = {
  readonly type: ArrowType;
  readonly length: number;
  readonly nullCount: number;
  /** One entry per chunk. */
  readonly data: readonly ArrowData[];
  get(row: number): unknown;
  isValid(row: number): boolean;
  getChildAt(index: number): ArrowVector;
};

/** A table, or one of its record batches. */
export type ArrowBatch = {
  readonly schema: { readonly fields: readonly Named[] };
  readonly numRows: number;
  readonly batches?: readonly ArrowBatch[];
  getChildAt(index: number): ArrowVector;
};

export function isArrowBatch(value: object): value is ArrowBatch {
  // `in` runs no getter of a row, and an Arrow row has its columns as properties.
  if (!('getChildAt' in value && 'numRows' in value)) return false;
  return Array.isArray((value as Partial<ArrowBatch>).schema?.fields);
}

export const isArrowVector = (value: object): value is ArrowVector =>
  'getChildAt' in value && 'isValid' in value && 'type' in value;

type ValueReader = ChunkColumn['read'];

const isInstant = ({ timezone }: ArrowType) => Boolean(timezone);

function createListReader(vector: ArrowVector, { valueOffsets }: ArrowData): ValueReader {
  const { read } = openVector(vector.getChildAt(0));
  const { listSize } = vector.type;
  const findStart = (row: number) => (listSize === undefined ? valueOffsets[row]! : row * listSize);
  return (row) => {
    const items = [];
    for (let at = findStart(row), end = findStart(row + 1); at < end; at++) items.push(read(at));
    return items;
  };
}

/** Reads the rows that are not null. */
function createValueReader(vector: ArrowVector, data: ArrowData): ValueReader {
  const { type } = vector;
  switch (type.typeId) {
    case types.dictionary: {
      const { read } = openVector(data.dictionary!);
      const values = new Map<number, unknown>();
      return (row) => {
        const code = Number(data.values[row]);
        return values.get(code) ?? values.set(code, read(code)).get(code);
      };
    }
    case types.decimal:
      return (row) => {
        const digits = String(vector.get(row));
        return type.scale === 0 ? BigInt(digits) : Number(`${digits}e${-type.scale!}`);
      };
    case types.date:
    case types.timestamp:
      return (row) => {
        const date = new Date(Number(vector.get(row)));
        return isInstant(type) ? date : formatDateCell(date);
      };
    case types.time:
    case types.duration:
      return (row) => formatTimeCell((1000 * Number(vector.get(row))) / 1000 ** type.unit!);
    case types.binary:
    case types.fixedSizeBinary:
    case types.largeBinary:
      return (row) => Buffer.from(vector.get(row) as Uint8Array);
    case types.list:
    case types.fixedSizeList:
      return createListReader(vector, data);
    case types.struct: {
      const names = type.children!.map(({ name }) => name);
      return createRowReader({ names, open: (index) => openVector(vector.getChildAt(index)) });
    }
    default:
      return (row) => vector.get(row);
  }
}

/** Fills an array with a value for each row from `first`, and `missing` for nulls. */
function fillRows<A extends Float64Array | Int32Array | Uint8Array>(
  vector: ArrowVector,
  out: A,
  { first, missing }: Readonly<Record<'first' | 'missing', number>>,
  read: (row: number) => number,
): A {
  const hasNulls = vector.nullCount > 0;
  for (let i = 0; i < out.length; i++) {
    out[i] = hasNulls && !vector.isValid(first + i) ? missing : read(first + i);
  }
  return out;
}

function sliceStrings(vector: ArrowVector, first: number, last: number): Column {
  const { values, valueOffsets } = vector.data[0]!;
  const start = valueOffsets[first]!;
  const offsets = valueOffsets.subarray(first, last + 1).map((offset) => offset - start);
  const codes = new Int32Array(last - first);
  return {
    type: 'strings',
    codes: fillRows(vector, codes, { first, missing: -1 }, (row) => row - first),
    dictionary: { bytes: values.subarray(start, valueOffsets[last]), offsets },
  };
}

/** The fast path of a vector whose buffers are a typed column already, or nearly. */
function openBuffers(vector: ArrowVector, data: ArrowData): Omit<ChunkColumn, 'read'> {
  const { type, length, nullCount } = vector;
  const { values, valueOffsets } = data;
  const copyFloats = (first: number, last: number, read: (row: number) => number) =>
    fillRows(vector, new Float64Array(last - first), { first, missing: NaN }, read);
  if (type.typeId === types.utf8) {
    const width = 1 + (valueOffsets[length]! - valueOffsets[0]!) / (8 * length);
    return { slice: (first, last) => sliceStrings(vector, first, last), width };
  }
  if (type.typeId === types.date || type.typeId === types.timestamp) {
    const readMs = (row: number) => Math.trunc(Number(vector.get(row)));
    return {
      slice: (first, last) => {
        return {
          type: 'dates',
          values: copyFloats(first, last, readMs),
          isInstant: isInstant(type),
        };
      },
    };
  }
  const isNumber =
    type.typeId === types.int || (type.typeId === types.float && type.precision !== 0);
  const { slice } = openArray(values);
  if (!isNumber || slice === undefined) return {};
  if (nullCount === 0) return { slice };
  return {
    slice(first, last) {
      const column = slice(first, last);
      if (column.type !== 'int64') {
        const floats = copyFloats(first, last, (row) => values[row]!);
        // A 32-bit float stands for its shortest decimal, so it must keep its width.
        return {
          type: 'numbers',
          values: type.precision === 1 ? new Float32Array(floats) : floats,
        };
      }
      const valid = fillRows(vector, new Uint8Array(last - first), { first, missing: 0 }, () => 1);
      return { ...column, valid };
    },
  };
}

type ChunkedVector = ArrowVector & { slice(first: number, last: number): ArrowVector };

/** A vector of several chunks, read through the chunk that holds the row. */
function openChunks(vector: ChunkedVector): ChunkColumn {
  let end = 0;
  const chunks = (vector.data as readonly (ArrowData & { length: number })[])
    .filter(({ length }) => length > 0)
    .map(({ length }) => {
      const first = end;
      end += length;
      return { first, end, column: openVector(vector.slice(first, end)) };
    });
  let [chunk] = chunks;
  return {
    read(row) {
      if (row < chunk!.first || row >= chunk!.end) chunk = chunks.find((next) => row < next.end);
      return chunk!.column.read(row - chunk!.first);
    },
  };
}

export function openVector(vector: ArrowVector): ChunkColumn {
  const [data, second] = vector.data;
  if (data === undefined || vector.length === 0) return { read: () => null };
  if (second !== undefined) return openChunks(vector as ChunkedVector);
  const readValid = createValueReader(vector, data);
  const read: ValueReader =
    vector.nullCount === 0 ? readValid : (row) => (vector.isValid(row) ? readValid(row) : null);
  return { read, ...openBuffers(vector, data) };
}

/** The record batches of a table. */
export function listArrowChunks(table: ArrowBatch): ColumnChunk[] {
  const names = table.schema.fields.map(({ name }) => name);
  return (table.batches ?? [table]).map((batch) => {
    return { rows: batch.numRows, names, open: (index) => openVector(batch.getChildAt(index)) };
  });
}
