// Encodes the values that programs and collectives send. Plain data is MessagePack. Values that MessagePack
// would change (typed arrays become bytes, a Map an empty object) are sent as extensions, and values that cannot be
// sent are refused. Threads and hosts use the same encoding, so a value arrives the same either way.
//
//   extension 1   u8 number of the type, then the bytes of the array
//   extension 2   u8 0 Map, 1 Set, 2 BigInt, 3 object with a field `__proto__`, then its entries or its text as MessagePack
import { Decoder, Encoder, ExtensionCodec, type ExtensionCodecType } from '@msgpack/msgpack';
import {
  findViewType,
  isArrayBuffer,
  isMap,
  isSet,
  isUint8Array,
  readArrayTag,
} from './built-ins.ts';
import { SystemError } from './errors.ts';

/** By their numbers. Uint8Array is not in the list: it is sent as bytes, and arrives as a Uint8Array. */
const types = [
  ...['Float32Array', 'Float64Array', 'Int32Array', 'Uint32Array', 'Int16Array', 'Uint16Array'],
  ...['Int8Array', 'Uint8ClampedArray', 'BigInt64Array', 'BigUint64Array', 'ArrayBuffer'],
  ...['Float16Array', 'DataView'],
];
const buffer = types.indexOf('ArrayBuffer');

/** The decoder refuses this key, but a column or a class may have it as its name. */
const hasProtoField = (value: unknown) => Object.hasOwn(value as object, '__proto__');

const codec = new ExtensionCodec();
/** Plain objects and arrays, which are nearly all values, need not be offered to each extension. */
const extensionCodec: ExtensionCodecType<undefined> = {
  tryToEncode: (value) =>
    Array.isArray(value) ||
    (Object.getPrototypeOf(value) === Object.prototype && !hasProtoField(value))
      ? null
      : codec.tryToEncode(value, undefined),
  decode: (data, type) => codec.decode(data, type, undefined),
};
const options = { extensionCodec, ignoreUndefined: true };
/** The encoder omits `undefined` fields: reading a missing field gives `undefined` anyway. */
export const createValueEncoder = () => new Encoder(options);
export const createValueDecoder = () => new Decoder(options);

function tagged(tag: number, bytes: Uint8Array): Uint8Array {
  const whole = new Uint8Array(1 + bytes.length);
  whole[0] = tag;
  whole.set(bytes, 1);
  return whole;
}

codec.register({
  type: 1,
  encode(value) {
    if (isArrayBuffer(value)) return tagged(buffer, new Uint8Array(value));
    if (!ArrayBuffer.isView(value) || isUint8Array(value)) return null;
    const type = types.indexOf(readArrayTag(value)!);
    if (type < 0) return null;
    return tagged(type, new Uint8Array(value.buffer, value.byteOffset, value.byteLength));
  },
  decode(data) {
    // The `slice` of a Buffer would not copy.
    const bytes = new Uint8Array(data.subarray(1)).buffer;
    const name = types[data[0] ?? buffer] ?? 'ArrayBuffer';
    return name === 'ArrayBuffer' ? bytes : new (findViewType(name))(bytes);
  },
});

codec.register({
  type: 2,
  encode(value) {
    if (typeof value === 'bigint') return tagged(2, createValueEncoder().encode(String(value)));
    if (isMap(value)) return tagged(0, createValueEncoder().encode([...value]));
    if (hasProtoField(value))
      return tagged(3, createValueEncoder().encode(Object.entries(value as object)));
    return isSet(value) ? tagged(1, createValueEncoder().encode([...value])) : null;
  },
  decode(data) {
    const value = createValueDecoder().decode(data.subarray(1));
    if (data[0] === 2) return BigInt(value as string);
    if (data[0] === 3) return Object.fromEntries(value as [string, unknown][]);
    return data[0] === 0 ? new Map(value as [unknown, unknown][]) : new Set(value as unknown[]);
  },
});

/** Registered last. Refuses class instances without own fields, which would arrive as `{}`. */
codec.register({
  type: 3,
  encode(value) {
    if (typeof value !== 'object' || value === null || Array.isArray(value)) return null;
    const type = Object.getPrototypeOf(value) as { constructor?: { name?: string } } | null;
    const isPlain = type === null || Object.getPrototypeOf(type) === null;
    if (isPlain || ArrayBuffer.isView(value)) return null;
    if (Object.keys(value).length > 0) return null;
    const rule = 'the return values of push and schedule must be plain data';
    const actual = type.constructor?.name ?? 'an object';
    throw new SystemError(
      'ERR_PROGRAM',
      `${rule}: numbers, strings, arrays, objects; got ${actual}`,
    );
  },
  decode: () => undefined,
});

/** Copies a value as encoding and decoding would, for two loops that share a thread. Plain data is copied directly. */
export function cloneValue(value: unknown): unknown {
  // MessagePack has no −0.
  if (typeof value === 'number') return value + 0;
  if (typeof value === 'string' || typeof value === 'boolean') return value;
  if (value === undefined || value === null) return null;
  if (Array.isArray(value)) return Array.from(value, cloneValue);
  if (typeof value !== 'object' || value.constructor !== Object) {
    return createValueDecoder().decode(createValueEncoder().encode(value));
  }
  const copy: Record<string, unknown> = {};
  for (const [name, field] of Object.entries(value)) {
    if (field !== undefined) copy[name] = cloneValue(field);
  }
  return copy;
}
