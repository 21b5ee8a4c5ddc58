// Rewrites the values of a Parquet page from a rare encoding to PLAIN, so that each type needs only one decoder.
// See Encodings.md of apache/parquet-format.
import type { Encoding, SchemaElement } from 'hyparquet';
import type { PageDecoder } from './parquet-decoder.ts';
import { assertEnd, assertRunCount, measureValue, UNMATCHED_VALUES } from './parquet-lengths.ts';
import { alpDecode, deltaBinaryUnpack, readVarInt } from './parquet-packages.ts';
import { toBytes, toDataView, toReader } from './parquet-values.ts';

/** All values of a page. */
type EncodedValues = {
  readonly bytes: Uint8Array;
  readonly count: number;
  readonly element: SchemaElement;
  readonly decoder: PageDecoder;
};

type Reader = ReturnType<typeof toReader>;

/** Fills `values` from DELTA_BINARY_PACKED. hyparquet does not check the header. */
function readDeltas<T extends Int32Array | BigInt64Array>(reader: Reader, values: T): T {
  const header = { ...reader };
  const blockValues = readVarInt(header);
  const miniblocks = readVarInt(header);
  if (!(blockValues > 0 && miniblocks > 0 && blockValues % (8 * miniblocks) === 0))
    throw new RangeError('a page has blocks of an invalid size');
  if (readVarInt(header) !== values.length) throw new RangeError(UNMATCHED_VALUES);
  deltaBinaryUnpack(reader, values.length, values);
  return values;
}

function convertDeltas({ bytes, count, element }: EncodedValues): Uint8Array {
  const reader = toReader(bytes);
  const values = element.type === 'INT32' ? new Int32Array(count) : new BigInt64Array(count);
  readDeltas(reader, values);
  assertEnd(bytes, reader.offset);
  return toBytes(values);
}

/** Each value is a prefix of the one before it, and a suffix of its own. The page has all lengths, then all suffixes. */
function convertByteArrays({ bytes, count, element }: EncodedValues, hasPrefixes: boolean) {
  const reader = toReader(bytes);
  const prefixes = hasPrefixes ? readDeltas(reader, new Int32Array(count)) : new Int32Array(count);
  const suffixes = readDeltas(reader, new Int32Array(count));
  const fixed = measureValue(element);
  const lengthBytes = fixed === undefined ? 4 : 0;
  let size = 0;
  let end = reader.offset;
  for (let i = 0, previous = 0; i < count; i++) {
    const length = prefixes[i]! + suffixes[i]!;
    const isValid = prefixes[i]! >= 0 && prefixes[i]! <= previous && suffixes[i]! >= 0;
    if (!isValid || length !== (fixed ?? length))
      throw new RangeError('a value has an invalid length');
    previous = length;
    size += lengthBytes + length;
    end += suffixes[i]!;
  }
  assertEnd(bytes, end);
  const plain = Buffer.alloc(size);
  for (let i = 0, from = reader.offset, to = 0, previous = 0; i < count; i++) {
    const prefix = prefixes[i]!;
    const suffix = suffixes[i]!;
    if (lengthBytes > 0) to = plain.writeUInt32LE(prefix + suffix, to);
    if (prefix > 0) plain.copyWithin(to, previous, previous + prefix);
    previous = to;
    to += prefix;
    for (const last = to + suffix; to < last; to++) plain[to] = bytes[from++]!;
  }
  return plain;
}

function convertBooleanRuns({ bytes, count, decoder }: EncodedValues): Uint8Array {
  const end = 4 + toDataView(bytes).getUint32(0, true);
  assertEnd(bytes, end);
  const runs = bytes.subarray(4, end);
  assertRunCount(runs, 1, count);
  const values = decoder.decodeHybrid(runs, { width: 1, count, limit: 2 });
  const plain = new Uint8Array(Math.ceil(count / 8));
  for (let i = 0; i < count; i++) plain[i >> 3]! |= values[i]! << (i & 7);
  return plain;
}

/** The page has the first byte of every value, then the second, and so on. */
function convertStreams({ bytes, count, element }: EncodedValues): Uint8Array {
  const size = measureValue(element)!;
  if (bytes.length !== count * size) throw new RangeError(UNMATCHED_VALUES);
  const plain = new Uint8Array(bytes.length);
  for (let stream = 0, from = 0; stream < size; stream++)
    for (let to = stream; to < plain.length; to += size) plain[to] = bytes[from++]!;
  return plain;
}

/** Bytes of the header of an ALP page, and the largest decimal exponent for each size of a value. */
const ALP = { headerBytes: 7, exponentMax: { 4: 10, 8: 18 } };

/** See AlpEncoding.md of apache/parquet-format. hyparquet checks the header, but not the vectors. */
function convertAlp({ bytes, count, element }: EncodedValues): Uint8Array {
  // A copy, because hyparquet checks the bounds of a damaged page only against its buffer.
  const values = alpDecode(toReader(new Uint8Array(bytes)), count, element.type!);
  const view = toDataView(bytes.subarray(ALP.headerBytes));
  const size = element.type === 'FLOAT' ? 4 : 8;
  const vectorValues = 1 << bytes[2]!;
  const vectors = Math.ceil(count / vectorValues);
  let at = 4 * vectors;
  for (let i = 0; i < vectors; i++) {
    const length = Math.min(vectorValues, count - i * vectorValues);
    const exponent = view.getUint8(at);
    const exceptions = view.getUint16(at + 2, true);
    const width = view.getUint8(at + 4 + size);
    let isValid = view.getUint32(4 * i, true) === at && width <= 8 * size;
    isValid &&= view.getUint8(at + 1) <= exponent && exponent <= ALP.exponentMax[size];
    at += 5 + size + Math.ceil((length * width) / 8);
    for (let k = 0; k < exceptions; k++) isValid &&= view.getUint16(at + 2 * k, true) < length;
    if (!isValid) throw new RangeError('a page has an invalid vector');
    at += exceptions * (2 + size);
  }
  assertEnd(bytes, ALP.headerBytes + at);
  return toBytes(values as Float32Array | Float64Array);
}

/** The physical types that each encoding can hold. */
const converters: Partial<
  Record<Encoding, readonly [types: RegExp, convert: (values: EncodedValues) => Uint8Array]>
> = {
  RLE: [/BOOLEAN/, convertBooleanRuns],
  DELTA_BINARY_PACKED: [/INT32|INT64/, convertDeltas],
  DELTA_LENGTH_BYTE_ARRAY: [/BYTE_ARRAY/, (values) => convertByteArrays(values, false)],
  DELTA_BYTE_ARRAY: [/BYTE_ARRAY/, (values) => convertByteArrays(values, true)],
  BYTE_STREAM_SPLIT: [/INT32|INT64|FLOAT|DOUBLE|FIXED/, convertStreams],
  ALP: [/FLOAT|DOUBLE/, convertAlp],
};

/** @throws RangeError if the page's lengths and counts disagree */
export function convertToPlain(encoding: Encoding, values: EncodedValues): Uint8Array {
  const { bytes, count, element } = values;
  // A page of nulls may lack the header of its encoding.
  if (encoding === 'PLAIN' || (count === 0 && bytes.length === 0)) return bytes;
  const [types, convert] = converters[encoding] ?? [];
  if (types?.test(element.type!)) return convert!(values);
  throw new RangeError(`a page of the type ${element.type} has an invalid encoding`);
}
