// Reads the buffers of an Arrow array as values or as a typed column, for tables in memory and for files alike.
import type { Column } from '../columns/batch.ts';
import { describeArrowField, typeIds, type ArrowField } from './arrow-types.ts';
import {
  createValueConverter,
  decodeInteger,
  isInstant,
  toMilliseconds,
  type Interval,
  type LogicalType,
  type ValueConverter,
} from './logical-types.ts';

/** One column of one record batch, whichever package decoded it. */
export type ArrowArray = {
  readonly field: ArrowField;
  readonly length: number;
  /** Undefined if no row is null. */
  readonly isValid: ((row: number) => boolean) | undefined;
  /** Any typed array. */
  readonly values: Uint8Array;
  readonly offsets: Int32Array | BigInt64Array | undefined;
  readonly children: readonly ArrowArray[];
  /** Of lists and maps: the items of a row in the child. */
  readonly items?: Readonly<Record<'first' | 'last', (row: number) => number>> | undefined;
  /** The parts of the dictionary that `values` index. */
  readonly dictionary?: readonly ArrowArray[] | undefined;
  /** The package's own reading, for strings, bytes, booleans, floats and unions. */
  readonly get: (row: number) => unknown;
};

type ValueReader = (row: number) => unknown;
export type FindConverter = (type: LogicalType, isInList: boolean) => ValueConverter | undefined;

/** `ArrowArray.items` for lists of a fixed `size`, or with offsets. */
export function locateItems(offsets: ArrowArray['offsets'], size: number | undefined) {
  const first = (row: number) => (size === undefined ? Number(offsets![row]) : row * size);
  return { first, last: (row: number) => first(row + 1) };
}

/** `unit`: 0 for months; 1 for days and milliseconds; 2 for months, days and nanoseconds. */
function readInterval(view: DataView, unit: number, row: number): Interval {
  const at = row * (4 << unit);
  const first = view.getInt32(at, true);
  if (unit === 0) return { months: first, days: 0, ms: 0 };
  const second = view.getInt32(at + 4, true);
  if (unit === 1) return { months: 0, days: first, ms: second };
  return { months: first, days: second, ms: toMilliseconds(view.getBigInt64(at + 8, true), 'ns') };
}

/** Reads the stored values of a leaf, as a `ValueConverter` takes them. */
function createStoredReader({ field, values, get }: ArrowArray, type: LogicalType): ValueReader {
  if (type.kind === 'decimal') {
    const size = field.type.bitWidth! / 8;
    return (row) =>
      decodeInteger(
        new Uint8Array(values.buffer, values.byteOffset + row * size, size),
        'little-endian',
      );
  }
  if (type.kind !== 'interval' && !('unit' in type)) return get;
  const view = new DataView(values.buffer, values.byteOffset, values.byteLength);
  if (!('unit' in type)) return (row) => readInterval(view, field.type.unit!, row);
  const isShort = type.unit === 'day' || field.type.bitWidth === 32;
  return (row) => (isShort ? view.getInt32(4 * row, true) : view.getBigInt64(8 * row, true));
}

/** Reads arrays as if they were one. */
export function joinReaders(
  arrays: readonly ArrowArray[],
  open: (array: ArrowArray) => ValueReader,
): ValueReader {
  let end = 0;
  const parts = arrays.map((array) => ({
    first: end,
    last: (end += array.length),
    read: open(array),
  }));
  let [part] = parts;
  return (row) => {
    if (!(row >= 0 && row < end)) throw new RangeError('an index is out of range');
    if (row < part!.first || row >= part!.last) part = parts.find(({ last }) => row < last);
    return part!.read(row - part!.first);
  };
}

function createPresentReader(
  array: ArrowArray,
  findConverter: FindConverter,
  isInList: boolean,
): ValueReader {
  const { field, children, items, dictionary } = array;
  const open = (child: ArrowArray) => createArrowReader(child, findConverter, isInList);
  if (dictionary !== undefined) {
    const [read, known] = [joinReaders(dictionary, open), new Map<number, unknown>()];
    return (row) => {
      const code = Number(array.values[row]);
      return known.get(code) ?? known.set(code, read(code)).get(code);
    };
  }
  if (items !== undefined) {
    const readAll = (row: number, read: ValueReader) => {
      const list = [];
      for (let at = items.first(row), end = items.last(row); at < end; at++) list.push(read(at));
      return list;
    };
    if (field.type.typeId !== typeIds.map) {
      const read = createArrowReader(children[0]!, findConverter, true);
      return (row) => readAll(row, read);
    }
    const pair = children[0]!.children.map(open);
    return (row) =>
      Object.fromEntries(readAll(row, (at) => pair.map((read) => read(at))) as [string, unknown][]);
  }
  if (field.type.typeId === typeIds.struct) {
    const members = children.map((child) => [child.field.name, open(child)] as const);
    return (row) => Object.fromEntries(members.map(([name, read]) => [name, read(row)]));
  }
  const type = describeArrowField(field);
  const [read, convert] = [createStoredReader(array, type), findConverter(type, isInList)];
  return convert === undefined ? read : (row) => convert(read(row));
}

/** Reads rows as cells, arrays and objects. */
export function createArrowReader(
  array: ArrowArray,
  findConverter: FindConverter = createValueConverter,
  isInList = false,
): ValueReader {
  const { length, isValid } = array;
  if (length === 0) return () => null;
  const read = createPresentReader(array, findConverter, isInList);
  return isValid === undefined ? read : (row) => (isValid(row) ? read(row) : null);
}

/** Slices an array whose buffers are a typed column already, or nearly; undefined for other arrays. */
export function findArrowSlicer(
  array: ArrowArray,
): ((first: number, last: number) => Column) | undefined {
  const { field, values, offsets, isValid } = array;
  if (array.dictionary !== undefined || array.length === 0) return undefined;
  const type = describeArrowField(field);
  const fill = <A extends Float64Array | Int32Array | Uint8Array>(
    out: A,
    first: number,
    missing: number,
    read: (row: number) => number,
  ) => {
    for (let i = 0; i < out.length; i++)
      out[i] = isValid?.(first + i) === false ? missing : read(first + i);
    return out;
  };
  if (type.kind === 'string' && field.type.typeId !== typeIds.utf8View) {
    return (first, last) => {
      const start = Number(offsets![first]);
      const dictionary = {
        bytes: values.subarray(start, Number(offsets![last])),
        offsets: new Int32Array(last - first + 1).map(
          (_, i) => Number(offsets![first + i]) - start,
        ),
      };
      const codes = fill(new Int32Array(last - first), first, -1, (row) => row - first);
      return { type: 'strings', codes, dictionary };
    };
  }
  if (type.kind === 'date' || type.kind === 'timestamp') {
    const read = createStoredReader(array, type);
    const readMs = (row: number) => toMilliseconds(read(row) as bigint, type.unit);
    return (first, last) => ({
      type: 'dates',
      values: fill(new Float64Array(last - first), first, NaN, readMs),
      isInstant: isInstant(type),
    });
  }
  if (type.kind !== 'integer' && (type.kind !== 'float' || type.bits === 16)) return undefined;
  return (first, last) => {
    if (type.kind === 'integer' && type.bits === 64) {
      const valid = isValid && fill(new Uint8Array(last - first), first, 0, () => 1);
      return { type: 'int64', values: values.subarray(first, last) as never, valid };
    }
    if (isValid === undefined) return { type: 'numbers', values: values.subarray(first, last) };
    const floats = fill(new Float64Array(last - first), first, NaN, (row) => values[row]!);
    // A 32-bit float stands for its shortest decimal, so it must keep its width.
    return {
      type: 'numbers',
      values: type.kind === 'float' && type.bits === 32 ? new Float32Array(floats) : floats,
    };
  };
}
