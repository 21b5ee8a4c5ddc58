// Reads the tables of the package apache-arrow by their shape, so that it is no dependency.
import {
  hasItems,
  listLeafTypes,
  type ArrowField,
  type ArrowType,
} from '../../../data/cells/arrow-types.ts';
import {
  createArrowReader,
  findArrowSlicer,
  joinReaders,
  locateItems,
  type ArrowArray,
  type FindConverter,
} from '../../../data/cells/arrow-values.ts';
import {
  createValueConverter,
  isInstant,
  type LogicalType,
} from '../../../data/cells/logical-types.ts';
import { TypedValue } from '../../../data/cells/values.ts';
import { formatDateCell } from '../../../data/convert/tables/cells.ts';
import type { ChunkColumn, ColumnChunk } from './chunk.ts';

type ArrowData = {
  readonly length: number;
  readonly values: Uint8Array;
  readonly valueOffsets: Int32Array | BigInt64Array | undefined;
  readonly dictionary?: ArrowVector;
};

export type ArrowVector = {
  readonly type: ArrowType & { readonly listSize?: number };
  readonly length: number;
  readonly nullCount: number;
  /** One entry per chunk. */
  readonly data: readonly ArrowData[];
  get(row: number): unknown;
  slice(first: number, last: number): ArrowVector;
  isValid(row: number): boolean;
  getChildAt(index: number): ArrowVector;
};

/** A table, or one of its record batches. */
export type ArrowBatch = {
  readonly schema: { readonly fields: readonly ArrowField[] };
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

/** For a vector of one chunk. */
function toArray(vector: ArrowVector, field: ArrowField): ArrowArray {
  const [{ type, length }, data] = [vector, vector.data[0]!];
  const { dictionary, valueOffsets: offsets } = data;
  const members = (length > 0 && !dictionary && type.children) || [];
  return {
    field,
    length,
    isValid: vector.nullCount > 0 ? (row) => vector.isValid(row) : undefined,
    values: data.values,
    offsets,
    children: members.map((member, i) => toArray(vector.getChildAt(i), member)),
    items: hasItems(type) ? locateItems(offsets, type.listSize) : undefined,
    dictionary: dictionary && listArrays(dictionary, field),
    get: (row) => vector.get(row),
  };
}

function listArrays(vector: ArrowVector, field: ArrowField | undefined): ArrowArray[] {
  let end = 0;
  return vector.data
    .filter(({ length }) => length > 0)
    .map(({ length }) => {
      const chunk = vector.data.length === 1 ? vector : vector.slice(end, (end += length));
      return toArray(chunk, { name: '', ...field, type: vector.type });
    });
}

const isWallClock = (type: LogicalType) => /^(date|timestamp)$/.test(type.kind) && !isInstant(type);

/** A Date in a row is an instant, so calendar dates and wall-clock times are passed as texts. */
const findRowConverter: FindConverter = (type, isInList) => {
  const convert = createValueConverter(type);
  return isWallClock(type) && !isInList
    ? (value) => formatDateCell(convert!(value) as Date)
    : convert;
};

/** For `TypedValue.stored`. */
const findStoredConverter: FindConverter = (type) => {
  if (type.kind === 'binary' || type.kind === 'uuid')
    return (bytes) => Buffer.from(bytes as Uint8Array);
  if (type.kind === 'decimal')
    return (digits) =>
      type.scale === 0 ? BigInt(digits as bigint) : Number(`${digits as bigint}e${-type.scale}`);
  return type.kind === 'json' ? undefined : findRowConverter(type, false);
};

function createCellReader(array: ArrowArray): ChunkColumn['read'] {
  const read = createArrowReader(array, findRowConverter);
  const hasTwoReadings = (type: LogicalType) =>
    /^(binary|uuid|json|decimal)$/.test(type.kind) ||
    (isWallClock(type) && array.children.length > 0);
  if (!listLeafTypes(array.field).some(hasTwoReadings)) return read;
  const readStored = createArrowReader(array, findStoredConverter);
  return (row) => {
    const [stored, logical] = [readStored(row), read(row)];
    const isSame = stored === logical || typeof stored === 'bigint';
    return isSame ? stored : new TypedValue(stored, logical);
  };
}

/** `field`: its entry in a schema, which names extension types. */
export function openVector(vector: ArrowVector, field?: ArrowField): ChunkColumn {
  const arrays = listArrays(vector, field);
  if (arrays.length !== 1) return { read: joinReaders(arrays, createCellReader) };
  const array = arrays[0]!;
  const [{ offsets, length }, slice] = [array, findArrowSlicer(array)];
  const textBytes = offsets?.length ? Number(offsets[length]) - Number(offsets[0]) : 0;
  return {
    read: createCellReader(array),
    ...(slice && { slice, width: 1 + textBytes / (8 * length) }),
  };
}

/** The record batches of a table. */
export function listArrowChunks(table: ArrowBatch): ColumnChunk[] {
  const names = table.schema.fields.map(({ name }) => name);
  return (table.batches ?? [table]).map((batch) => {
    return {
      rows: batch.numRows,
      names,
      open: (index) => openVector(batch.getChildAt(index), table.schema.fields[index]),
    };
  });
}
