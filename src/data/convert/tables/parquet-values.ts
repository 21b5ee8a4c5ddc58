// Decodes the PLAIN values of Parquet pages into typed columns. See Encodings.md of apache/parquet-format.
import type { SchemaElement } from 'hyparquet';
import { DAY_MS } from '../../../base/format-day.ts';
import { convertBinary, isInstant, isShortDecimal, ticksPerMs } from '../../cells/logical-types.ts';
import type { AllocateArray, ArrayType } from '../../columns/buffers.ts';
import {
  buildColumn,
  encodeCells,
  formatBooleans,
  simplifyColumn,
  toUtf8,
  type SimpleColumn,
} from '../../columns/transform.ts';
import type { StringColumn } from '../../columns/batch.ts';
import type { Cell } from './cells.ts';
import { createLeafConverter, getLeafType } from './parquet-types.ts';

/** Decodes the first `count` values of a page. */
type PlainDecoder = (bytes: Uint8Array, count: number) => SimpleColumn;

export const CUT_PAGE = 'a page ends before its values';
export const JULIAN_DAY_OF_1970 = 2_440_588;

function requireBytes(bytes: Uint8Array, size: number): void {
  if (size > bytes.length) throw new RangeError(CUT_PAGE);
}

export const toDataView = ({ buffer, byteOffset, length }: Uint8Array): DataView =>
  new DataView(buffer, byteOffset, length);

export const toBytes = ({ buffer, byteOffset, byteLength }: ArrayBufferView): Uint8Array =>
  new Uint8Array(buffer, byteOffset, byteLength);

/** What hyparquet's decoders read from. */
export const toReader = (bytes: Uint8Array) => ({ view: toDataView(bytes), offset: 0 });

/** True if levels begin with `count` repetitions of `level`, as those of a page without nulls do. */
export function startsWithRleRun(level: number, bytes: Uint8Array, count: number): boolean {
  let [header, at] = [0, 0];
  for (let byte = 128; byte >= 128; at++) {
    byte = bytes[at] ?? 0;
    header |= (byte & 127) << (7 * at);
  }
  return (header & 1) === 0 && header >>> 1 >= count && bytes[at] === level;
}

/** The bytes of a page's values, their number, and the memory for the results. */
type PlainValues = {
  readonly bytes: Uint8Array;
  readonly count: number;
  readonly allocate: AllocateArray;
};

/** The values as an array, copied if they are not aligned. `stride`: its elements for each value. */
function viewAs<T>(Type: ArrayType<T>, { bytes, count, allocate }: PlainValues, stride = 1): T {
  const size = stride * count * Type.BYTES_PER_ELEMENT;
  requireBytes(bytes, size);
  const isAligned = bytes.byteOffset % Type.BYTES_PER_ELEMENT === 0;
  const aligned = isAligned ? bytes : allocate(Uint8Array, size);
  // `set` would copy unaligned shared memory a byte at a time.
  if (!isAligned) Buffer.from(bytes.buffer, bytes.byteOffset, size).copy(aligned);
  return new Type(aligned.buffer as ArrayBuffer, aligned.byteOffset, stride * count);
}

function widenValues(Type: ArrayType<ArrayLike<number>>, page: PlainValues): Float64Array {
  const narrow = viewAs(Type, page);
  const values = page.allocate(Float64Array, page.count);
  values.set(narrow);
  return values;
}

export function decodeStrings(page: Uint8Array, count: number): StringColumn {
  requireBytes(page, 4 * count);
  const view = toDataView(page);
  const [codes, offsets] = [new Int32Array(count), new Int32Array(count + 1)];
  const bytes = new Uint8Array(page.length - 4 * count);
  for (let i = 0, at = 0, to = 0; i < count; i++) {
    const end = at + 4 + view.getUint32(at, true);
    requireBytes(page, end);
    for (at += 4; at < end; at++) bytes[to++] = page[at]!;
    codes[i] = i;
    offsets[i + 1] = to;
  }
  return { type: 'strings', codes, dictionary: { bytes, offsets } };
}

/** Impala and Hive store texts without an annotation, so printable ASCII is not converted value by value. */
function decodeBinary(page: Uint8Array, count: number): StringColumn {
  const column = decodeStrings(page, count);
  const { bytes, offsets } = toUtf8(column);
  if (bytes.subarray(0, offsets[count]).every((byte) => byte >= 32 && byte < 127)) return column;
  const convert = (i: number) => convertBinary(bytes.subarray(offsets[i], offsets[i + 1]));
  return encodeCells(Array.from(column.codes, convert));
}

function decodeBooleans(bytes: Uint8Array, count: number): SimpleColumn {
  requireBytes(bytes, count / 8);
  const codes = new Int32Array(count);
  for (let i = 0; i < count; i++) codes[i] = (bytes[i >> 3]! >> (i & 7)) & 1;
  return formatBooleans(codes);
}

/** Divides 64-bit integers by at most a million, exactly, and rounds towards zero. */
function divideIntegers(page: PlainValues, divisor: number): Float64Array {
  const words = viewAs(Int32Array, page, 2);
  const values = page.allocate(Float64Array, page.count);
  for (let i = 0; i < values.length; i++) {
    const high = words[2 * i + 1]!;
    const whole = Math.floor(high / divisor);
    const rest = ((high - whole * divisor) * 2 ** 32 + (words[2 * i]! >>> 0)) / divisor;
    values[i] = whole * 2 ** 32 + (high < 0 ? Math.ceil(rest) : Math.floor(rest));
  }
  return values;
}

/** The timestamps of Impala and Spark: nanoseconds of the day, and the Julian day. */
function decodeInt96(page: PlainValues): Float64Array {
  const words = viewAs(Uint32Array, page, 3);
  return new Float64Array(page.count).map((_, i) => {
    const nanoseconds = words[3 * i + 1]! * 2 ** 32 + words[3 * i]!;
    return (words[3 * i + 2]! - JULIAN_DAY_OF_1970) * DAY_MS + Math.floor(nanoseconds / 1e6);
  });
}

/** True for timestamps in UTC, as opposed to dates and wall-clock times. */
export const isInstantType = (element: SchemaElement): boolean => isInstant(getLeafType(element));

/** The milliseconds of a column of dates or timestamps; undefined for other columns. */
function findDateDecoder(element: SchemaElement) {
  const type = getLeafType(element);
  if (element.type === 'INT96') return decodeInt96;
  if (element.type === 'INT64' && type.kind === 'timestamp')
    return (page: PlainValues) => divideIntegers(page, ticksPerMs[type.unit]);
  if (element.type !== 'INT32' || type.kind !== 'date') return undefined;
  return (page: PlainValues) => widenValues(Int32Array, page).map((days) => days * DAY_MS);
}

/** Decimals that are stored as INT32 or INT64. */
function decodeDecimals(element: SchemaElement, page: PlainValues, scale: number): SimpleColumn {
  const isLong = element.type === 'INT64';
  const values = isLong ? divideIntegers(page, 1) : widenValues(Int32Array, page);
  if (values.every((x) => isShortDecimal(x, scale)))
    return { type: 'numbers', values: values.map((x) => x / 10 ** scale) };
  const exact: ArrayLike<unknown> = isLong ? viewAs(BigInt64Array, page) : values;
  return buildColumn(Array.from(exact, createLeafConverter(element)!) as Cell[]);
}

function findNumberDecoder(
  element: SchemaElement,
): ((page: PlainValues) => SimpleColumn) | undefined {
  const type = getLeafType(element);
  if (element.type === 'DOUBLE')
    return (page) => ({ type: 'numbers', values: viewAs(Float64Array, page) });
  if (element.type === 'FLOAT')
    return (page) => ({ type: 'numbers', values: widenValues(Float32Array, page) });
  if (element.type !== 'INT32' && element.type !== 'INT64') return undefined;
  if (type.kind === 'decimal') return (page) => decodeDecimals(element, page, type.scale);
  if (type.kind !== 'integer') return undefined;
  if (element.type === 'INT32')
    return (page) => ({
      type: 'numbers',
      values: widenValues(type.isSigned ? Int32Array : Uint32Array, page),
    });
  const Type: ArrayType<BigInt64Array | BigUint64Array> = type.isSigned
    ? BigInt64Array
    : BigUint64Array;
  return (page) => simplifyColumn({ type: 'int64', values: viewAs(Type, page) }, page.allocate);
}

/** The decoder of a leaf's PLAIN pages; undefined for a rare type, which needs `createLeafConverter`. */
export function findPlainDecoder(
  element: SchemaElement,
  allocate: AllocateArray,
): PlainDecoder | undefined {
  const { kind } = getLeafType(element);
  if (element.type === 'BOOLEAN') return decodeBooleans;
  if (element.type === 'BYTE_ARRAY')
    return kind === 'string' ? decodeStrings : kind === 'binary' ? decodeBinary : undefined;
  const decodeDates = findDateDecoder(element);
  if (decodeDates === undefined) {
    const decode = findNumberDecoder(element);
    return decode && ((bytes, count) => decode({ bytes, count, allocate }));
  }
  return (bytes, count) => ({
    type: 'dates',
    values: decodeDates({ bytes, count, allocate }),
    isInstant: isInstantType(element),
  });
}
