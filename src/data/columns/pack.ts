// A batch as contiguous bytes, which threads share and files store.
//
//   u32 length of the header   header: the batch as JSON, with a reference for each array   arrays, 8-byte aligned
import type { ColumnBatch, Utf8Strings } from './batch.ts';

const arrayTypes = {
  Float64Array,
  Float32Array,
  BigInt64Array,
  BigUint64Array,
  Int32Array,
  Uint32Array,
  Int16Array,
  Uint16Array,
  Int8Array,
  Uint8Array,
};

type ArrayReference = {
  readonly array: keyof typeof arrayTypes;
  /** The index of the source that has the array; absent for one in the packed batch. */
  readonly buffer?: number;
  /** Offset from the first array, or in the source. */
  readonly at: number;
  readonly length: number;
};
type NamedArray = ArrayBufferView & {
  readonly length: number;
  readonly [Symbol.toStringTag]: keyof typeof arrayTypes;
};

const align = (bytes: number) => Math.ceil(bytes / 8) * 8;

export function encodeUtf8(strings: readonly string[]): Utf8Strings {
  const joined = strings.join('');
  const offsets = new Int32Array(strings.length + 1);
  const encoder = new TextEncoder();
  const ascii = encoder.encode(joined);
  if (ascii.length === joined.length) {
    for (let i = 0; i < strings.length; i++) offsets[i + 1] = offsets[i]! + strings[i]!.length;
    return { bytes: ascii, offsets };
  }
  const bytes = new Uint8Array(3 * joined.length);
  for (const [i, text] of strings.entries()) {
    offsets[i + 1] = offsets[i]! + encoder.encodeInto(text, bytes.subarray(offsets[i])).written;
  }
  return { bytes: bytes.subarray(0, offsets.at(-1)), offsets };
}

/** Copies a batch into memory from `allocate`. It only refers to the arrays that lie in `sources`. */
export function packBatch<B extends ArrayBufferLike>(
  batch: ColumnBatch<unknown>,
  allocate: (bytes: number) => B,
  sources: readonly ArrayBufferLike[] = [],
): B {
  const arrays = new Map<NamedArray, number>();
  let size = 0;
  const describe = (key: string, value: unknown): unknown => {
    if (key === 'dictionary' && Array.isArray(value)) return encodeUtf8(value as string[]);
    if (!ArrayBuffer.isView(value)) return value;
    const view = value as NamedArray;
    const [array, { length }] = [view[Symbol.toStringTag], view];
    const buffer = sources.indexOf(view.buffer);
    if (buffer >= 0) return { array, buffer, at: view.byteOffset, length };
    if (!arrays.has(view)) {
      arrays.set(view, size);
      size += align(view.byteLength);
    }
    return { array, at: arrays.get(view), length };
  };
  // The second argument is the result of `toJSON`, which a Buffer has.
  const json = JSON.stringify(batch, function (this: Record<string, unknown>, key) {
    return describe(key, this[key]);
  });
  const header = new TextEncoder().encode(json);
  const start = align(4 + header.length);
  const packed = allocate(start + size);
  const bytes = new Uint8Array(packed);
  new Uint32Array(packed, 0, 1)[0] = header.length;
  bytes.set(header, 4);
  for (const [{ buffer, byteOffset, byteLength }, at] of arrays) {
    bytes.set(new Uint8Array(buffer, byteOffset, byteLength), start + at);
  }
  return packed;
}

/** The batch in `packed`. Its arrays are views. */
export function unpackBatch(
  packed: ArrayBufferLike,
  sources: readonly ArrayBufferLike[] = [],
): ColumnBatch {
  const headerBytes = new Uint32Array(packed, 0, 1)[0]!;
  const start = align(4 + headerBytes);
  // Browsers do not decode shared memory.
  const json = new TextDecoder().decode(new Uint8Array(packed, 4, headerBytes).slice());
  // A reviver of `JSON.parse` would take several times as long.
  const revive = (value: unknown): unknown => {
    if (typeof value !== 'object' || value === null) return value;
    if (Array.isArray(value)) return value.map(revive);
    const { array, buffer, at, length } = value as Partial<ArrayReference>;
    if (array) {
      const [memory, from] = buffer === undefined ? [packed, start + at!] : [sources[buffer], at];
      return new arrayTypes[array](memory as ArrayBuffer, from, length);
    }
    const fields = value as Record<string, unknown>;
    for (const key in fields) fields[key] = revive(fields[key]);
    return fields;
  };
  return revive(JSON.parse(json)) as ColumnBatch;
}
