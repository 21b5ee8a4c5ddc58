// Writes and reads messages of Protocol Buffers, as far as ONNX and TensorBoard need them.
//
//   field │ its number and kind, a varint │ a varint, or a length and as many bytes
import { isFloat32Array, isFloat64Array } from '../../../base/built-ins.ts';

/** A message's values, keyed by field number. A list is written as a repeated field. */
export type Fields = Readonly<Record<number, Value | readonly Value[]>>;
/** A Float32Array or Float64Array holds a single float or double. Plain numbers are integers. */
type Value = number | string | Uint8Array | Float32Array | Float64Array;

const kinds = { varint: 0, double: 1, bytes: 2, float: 5 } as const;

function varint(value: number): Uint8Array {
  const bytes: number[] = [];
  let rest = value;
  for (; rest > 127; rest = Math.floor(rest / 128)) bytes.push((rest % 128) + 128);
  return Uint8Array.from([...bytes, rest]);
}

function encodeField(number: number, value: Value): Uint8Array[] {
  const head = (kind: keyof typeof kinds) => varint(number * 8 + kinds[kind]);
  if (typeof value === 'number') return [head('varint'), varint(value)];
  if (isFloat32Array(value)) return [head('float'), new Uint8Array(value.buffer)];
  if (isFloat64Array(value)) return [head('double'), new Uint8Array(value.buffer)];
  const bytes = typeof value === 'string' ? new TextEncoder().encode(value) : value;
  return [head('bytes'), varint(bytes.length), bytes];
}

export function encodeMessage(fields: Fields): Uint8Array {
  return Buffer.concat(
    Object.entries(fields).flatMap(([number, value]) =>
      [value].flat().flatMap((item) => encodeField(Number(number), item)),
    ),
  );
}

/** Encodes integers as a packed field. */
export const encodePacked = (values: readonly number[]): Uint8Array =>
  Buffer.concat(values.map(varint));

/** Value of a field: a number, or bytes that may be a text, numbers or a message. */
type FieldValue = number | Uint8Array;

/** A message, with its fields by number. */
export type Message = {
  readonly bytes: (field: number) => readonly Uint8Array[];
  readonly texts: (field: number) => readonly string[];
  readonly messages: (field: number) => readonly Message[];
  /** Integers, from a repeated or a packed field. */
  readonly integers: (field: number) => readonly number[];
  readonly floats: (field: number) => readonly number[];
};

const varintKind = 0;
const wordBytes: Readonly<Record<number, number>> = { 1: 8, 5: 4 };

/** Reads consecutive varints: signed 64-bit numbers, which are exact below 2^53. */
function createVarintReader(bytes: Uint8Array) {
  let at = 0;
  return {
    get position() {
      return at;
    },
    skip(count: number): Uint8Array {
      if (at + count > bytes.length) throw new RangeError('it is truncated');
      return bytes.subarray(at, (at += count));
    },
    next(): number {
      let [value, scale] = [0n, 0n];
      for (;;) {
        const byte = bytes[at++];
        if (byte === undefined || scale > 63n) throw new RangeError('it is truncated');
        value |= BigInt(byte & 127) << scale;
        scale += 7n;
        if (byte < 128) return Number(BigInt.asIntN(64, value));
      }
    },
  };
}

/** Floating-point numbers of `size` bytes each. */
export function decodeFloats(bytes: Uint8Array, size: 4 | 8 = 4): readonly number[] {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  return Array.from({ length: Math.floor(bytes.length / size) }, (_, i) =>
    size === 4 ? view.getFloat32(4 * i, true) : view.getFloat64(8 * i, true),
  );
}

function decodeIntegers(bytes: Uint8Array): readonly number[] {
  const [reader, values]: [ReturnType<typeof createVarintReader>, number[]] = [
    createVarintReader(bytes),
    [],
  ];
  while (reader.position < bytes.length) values.push(reader.next());
  return values;
}

/** @throws RangeError if the bytes are not a valid message */
export function readMessage(bytes: Uint8Array): Message {
  const fields = new Map<number, FieldValue[]>();
  const reader = createVarintReader(bytes);
  while (reader.position < bytes.length) {
    const head = reader.next();
    const [field, kind] = [Math.floor(head / 8), head & 7];
    if (field < 1 || (kind !== varintKind && kind !== kinds.bytes && !(kind in wordBytes))) {
      throw new RangeError('it has fields of unknown type');
    }
    const value =
      kind === varintKind ? reader.next() : reader.skip(wordBytes[kind] ?? reader.next());
    const values = fields.get(field);
    if (values === undefined) fields.set(field, [value]);
    else values.push(value);
  }
  const all = (field: number) => fields.get(field) ?? [];
  const getBytes = (field: number) =>
    all(field).map((value) => (typeof value === 'number' ? new Uint8Array(0) : value));
  return {
    bytes: getBytes,
    texts: (field) => getBytes(field).map((value) => new TextDecoder().decode(value)),
    messages: (field) => getBytes(field).map(readMessage),
    integers: (field) =>
      all(field).flatMap((value) => (typeof value === 'number' ? [value] : decodeIntegers(value))),
    floats: (field) => getBytes(field).flatMap((value) => decodeFloats(value)),
  };
}
