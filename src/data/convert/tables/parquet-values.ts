// Decodes the PLAIN values of Parquet pages into typed columns. See Encodings.md of apache/parquet-format.
import type { SchemaElement } from 'hyparquet';
import { DAY_MS } from '../../../base/format-day.ts';
import type { AllocateArray, ArrayType } from '../../columns/buffers.ts';
import { simplifyColumn, type SimpleColumn } from '../../columns/transform.ts';

/** Decodes the first `count` values of a page. */
type PlainDecoder = (bytes: Uint8Array, count: number) => SimpleColumn;

export const CUT_PAGE = 'a page ends before its values';
const BOOLEANS = ['false', 'true'];
const JULIAN_DAY_OF_1970 = 2_440_588;

function requireBytes(bytes: Uint8Array, size: number): void {
  if (size > bytes.length) throw new RangeError(CUT_PAGE);
}

export const toDataView = ({ buffer, byteOffset, length }: Uint8Array): DataView =>
  new DataView(buffer, byteOffset, length);

/** True if runs of one bit begin with `count` repetitions of 1, as the levels of a page without nulls do. */
export function isRunOfOnes(bytes: Uint8Array, count: number): boolean {
  let [header, at] = [0, 0];
  for (let byte = 128; byte >= 128; at++) {
    byte = bytes[at] ?? 0;
    header |= (byte & 127) << (7 * at);
  }
  return (header & 1) === 0 && header >>> 1 >= count && bytes[at] === 1;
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

function decodeStrings(page: Uint8Array, count: number): SimpleColumn {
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

function decodeBooleans(bytes: Uint8Array, count: number): SimpleColumn {
  requireBytes(bytes, count / 8);
  const codes = new Int32Array(count);
  for (let i = 0; i < count; i++) codes[i] = (bytes[i >> 3]! >> (i & 7)) & 1;
  return { type: 'strings', codes, dictionary: BOOLEANS };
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

const ticksPerMs = { MILLIS: 1, MICROS: 1e3, NANOS: 1e6 } as const;

function findTimestampUnit({ converted_type, logical_type }: SchemaElement) {
  if (logical_type?.type === 'TIMESTAMP') return logical_type.unit;
  if (converted_type === 'TIMESTAMP_MILLIS') return 'MILLIS';
  return converted_type === 'TIMESTAMP_MICROS' ? 'MICROS' : undefined;
}

/** True for timestamps in UTC, as opposed to dates and wall-clock times. */
export function isInstantType(element: SchemaElement): boolean {
  const { type, logical_type } = element;
  if (logical_type?.type === 'TIMESTAMP') return logical_type.isAdjustedToUTC;
  return type === 'INT96' || findTimestampUnit(element) !== undefined;
}

/** The milliseconds of a column of dates or timestamps; undefined for other columns. */
function findDateDecoder(element: SchemaElement) {
  const unit = findTimestampUnit(element);
  if (element.type === 'INT96') return decodeInt96;
  if (element.type === 'INT64' && unit !== undefined)
    return (page: PlainValues) => divideIntegers(page, ticksPerMs[unit]);
  if (element.type !== 'INT32' || element.converted_type !== 'DATE') return undefined;
  return (page: PlainValues) => widenValues(Int32Array, page).map((days) => days * DAY_MS);
}

function findNumberDecoder(
  element: SchemaElement,
  allocate: AllocateArray,
): PlainDecoder | undefined {
  const { type, converted_type, logical_type, scale = 0 } = element;
  const isUnsigned =
    converted_type?.startsWith('UINT') ??
    (logical_type?.type === 'INTEGER' && !logical_type.isSigned);
  const isDecimal = converted_type === 'DECIMAL';
  if (type === 'INT64' && !isDecimal) {
    const Type: ArrayType<BigInt64Array | BigUint64Array> = isUnsigned
      ? BigUint64Array
      : BigInt64Array;
    return (bytes, count) =>
      simplifyColumn({ type: 'int64', values: viewAs(Type, { bytes, count, allocate }) }, allocate);
  }
  const decoders: Partial<Record<string, (page: PlainValues) => Float64Array>> = {
    DOUBLE: (page) => viewAs(Float64Array, page),
    FLOAT: (page) => widenValues(Float32Array, page),
    INT32: (page) => widenValues(isUnsigned ? Uint32Array : Int32Array, page),
    INT64: (page) => divideIntegers(page, 1),
  };
  const decode = decoders[type ?? ''];
  if (decode === undefined) return undefined;
  return (bytes, count) => {
    const values = decode({ bytes, count, allocate });
    return { type: 'numbers', values: isDecimal ? values.map((x) => x / 10 ** scale) : values };
  };
}

/** The decoder of a column's PLAIN pages; undefined for a rare type. */
export function findPlainDecoder(
  element: SchemaElement,
  allocate: AllocateArray,
): PlainDecoder | undefined {
  const { type, converted_type = 'UTF8', logical_type } = element;
  if (type === 'BOOLEAN') return decodeBooleans;
  if (type === 'BYTE_ARRAY') {
    const isText = /^(UTF8|STRING|ENUM)$/.test(logical_type?.type ?? converted_type);
    return isText ? decodeStrings : undefined;
  }
  const decodeDates = findDateDecoder(element);
  if (decodeDates === undefined) return findNumberDecoder(element, allocate);
  const isInstant = isInstantType(element);
  return (bytes, count) => ({
    type: 'dates',
    values: decodeDates({ bytes, count, allocate }),
    isInstant,
  });
}
