// Copies a caller's arrays, or with `copy: false` watches them for changes while they are read.
import {
  isArrayBuffer,
  isFloat32Array,
  isFloat64Array,
  readArrayTag,
} from '../../../base/built-ins.ts';
import { SystemError } from '../../../base/errors.ts';
import { reportGarbage } from '../../../base/free.ts';

const sampledValues = 256;

/** Values from all over each array; of a list of rows, a value of each row that is sampled. */
const sampleArrays = (arrays: readonly ArrayLike<unknown>[]) =>
  arrays.flatMap((values) =>
    Array.from({ length: sampledValues }, (_, i) => {
      const value = values[Math.floor(((i * 0.618034) % 1) * values.length)];
      return Array.isArray(value) || ArrayBuffer.isView(value)
        ? (value as unknown[])[i % (value as unknown[]).length]
        : value;
    }),
  );

/** Returns a check that throws ERR_CONFIG if a sample of the values has changed since. */
export function watchArrays(arrays: readonly ArrayLike<unknown>[]): () => void {
  const before = sampleArrays(arrays);
  return () => {
    if (sampleArrays(arrays).every((value, i) => Object.is(value, before[i]))) return;
    const rule =
      'the data must not change while it is read: with copy: false that is after the call has returned';
    throw new SystemError('ERR_CONFIG', `${rule}; await the call first, or leave the option out`);
  };
}

/** A shallow copy of an array, a typed array or an array-like object. */
export const copyArray = <T>(values: ArrayLike<T>): ArrayLike<T> =>
  ArrayBuffer.isView(values)
    ? (Float64Array.prototype.slice.call(values) as never)
    : values && Array.from(values);

/** The arrays of `createSharedArray` that workers can read, each with its number. */
export const sharedCopies = new WeakMap<object, number>();
let copyCount = 0;

/** A typed array, `offset` bytes into its buffer. Workers can read it unless it has 4 GiB, which no message can refer to. */
export function createSharedArray(Type: Float64ArrayConstructor, length: number, offset = 0) {
  const bytes = offset + length * Type.BYTES_PER_ELEMENT;
  const buffer = new (bytes < 2 ** 32 ? SharedArrayBuffer : ArrayBuffer)(bytes);
  // Earlier ones are freed as other arrays would be.
  reportGarbage(bytes);
  const array = new Type(buffer, offset, length);
  if (!isArrayBuffer(buffer)) sharedCopies.set(array, copyCount++);
  return array;
}

/** `copyArray`, but a typed array goes to shared memory. V8 writes that byte by byte unless both sides are aligned alike. */
export function shareArray(values: ArrayLike<number>): ArrayLike<number> {
  if (!isNumberArray(values)) return copyArray(values);
  const Type = Reflect.get(globalThis, readArrayTag(values)!) as Float64ArrayConstructor;
  const copy = createSharedArray(Type, values.length, values.byteOffset % 8);
  copy.set(values);
  return copy;
}

export const isFloats = (values: unknown) => isFloat32Array(values) || isFloat64Array(values);

/** True for a typed array of numbers, which needs no conversion of single values. They all have the methods of this type. */
export const isNumberArray = (values: ArrayLike<unknown>): values is Float64Array =>
  ArrayBuffer.isView(values) && typeof values[0] === 'number';
