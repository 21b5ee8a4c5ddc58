// Recognizes instances of the built-in classes, from any realm. Jest, jsdom, `node:vm` and iframes have their own
// `Error`, `Date` and `Uint8Array`, so `instanceof` misses Node's errors and Buffers there, or the caller's values.
// The names are those of `node:util/types`, which browsers lack.

/** The name of a value's built-in type: Date, Set, Object. */
export const readTypeTag = (value: unknown) => Object.prototype.toString.call(value).slice(8, -1);

const hasTag = (value: unknown, tag: string) =>
  typeof value === 'object' && Object.prototype.toString.call(value) === tag;

/** The class of a typed array; undefined for any other value. A Buffer is a Uint8Array. */
export const readArrayTag = (value: unknown): string | undefined =>
  ArrayBuffer.isView(value) ? (value as Uint8Array)[Symbol.toStringTag] : undefined;

type ViewType = new (buffer: ArrayBuffer) => ArrayBufferView;

/** The class of a tag of `readArrayTag`. @throws Error if this runtime lacks it */
export function findViewType(tag: string): ViewType {
  const type = /^(\w+Array|DataView)$/.test(tag) && (Reflect.get(globalThis, tag) as ViewType);
  if (type) return type;
  throw new Error(`this runtime has no ${tag}: use the same one for the whole run`);
}

export const isUint8Array = (value: unknown): value is Uint8Array =>
  readArrayTag(value) === 'Uint8Array';

export const isUint16Array = (value: unknown): value is Uint16Array =>
  readArrayTag(value) === 'Uint16Array';

export const isUint32Array = (value: unknown): value is Uint32Array =>
  readArrayTag(value) === 'Uint32Array';

export const isInt32Array = (value: unknown): value is Int32Array =>
  readArrayTag(value) === 'Int32Array';

export const isBigInt64Array = (value: unknown): value is BigInt64Array =>
  readArrayTag(value) === 'BigInt64Array';

export const isFloat32Array = (value: unknown): value is Float32Array =>
  readArrayTag(value) === 'Float32Array';

export const isFloat64Array = (value: unknown): value is Float64Array =>
  readArrayTag(value) === 'Float64Array';

export const isArrayBuffer = (value: unknown): value is ArrayBuffer =>
  hasTag(value, '[object ArrayBuffer]');

export const isDate = (value: unknown): value is Date =>
  value instanceof Date || hasTag(value, '[object Date]');

export const isMap = (value: unknown): value is Map<unknown, unknown> =>
  value instanceof Map || hasTag(value, '[object Map]');

export const isSet = (value: unknown): value is Set<unknown> =>
  value instanceof Set || hasTag(value, '[object Set]');

export const isPromise = (value: unknown): value is Promise<unknown> =>
  value instanceof Promise || hasTag(value, '[object Promise]');

export const isUrl = (value: unknown): value is URL => hasTag(value, '[object URL]');

export const isBlob = (value: unknown): value is Blob =>
  value instanceof Blob || hasTag(value, '[object Blob]') || hasTag(value, '[object File]');

export const isError = (value: unknown): value is Error =>
  value instanceof Error ||
  hasTag(value, '[object Error]') ||
  hasTag(value, '[object DOMException]');

/** True for an error of a built-in class, such as `RangeError`. */
export const isErrorType = <T extends Error>(
  value: unknown,
  type: new (...parts: never[]) => T,
): value is T => value instanceof type || (isError(value) && value.name === type.name);
