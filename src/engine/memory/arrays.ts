// Typed arrays over the shared memory of a host. Kernels find them by their `byteOffset`.
import { readArrayTag } from '../../base/built-ins.ts';
import type { Arena } from './arena.ts';

/** Array types, by the names that kernels have for their elements. */
const arrayTypes = {
  f32: Float32Array,
  f64: Float64Array,
  i32: Int32Array,
  u32: Uint32Array,
  u8: Uint8Array,
} as const;

export type ArrayType = keyof typeof arrayTypes;
export type ArrayOf<T extends ArrayType> = InstanceType<(typeof arrayTypes)[T]>;
export type SharedArray = ArrayOf<ArrayType>;

/** The array of `length` elements from byte `at` on. */
export function viewArray<T extends ArrayType>(
  { memory }: Pick<Arena, 'memory'>,
  type: T,
  { at, length }: { readonly at: number; readonly length: number },
): ArrayOf<T> {
  const ArrayClass = arrayTypes[type] as new (
    buffer: ArrayBufferLike,
    at: number,
    n: number,
  ) => object;
  return new ArrayClass(memory.buffer, at, length) as ArrayOf<T>;
}

/** Bytes of an element; undefined if there is no such type. */
export const arrayBytes = (type: ArrayType): number | undefined =>
  Object.hasOwn(arrayTypes, type) ? arrayTypes[type].BYTES_PER_ELEMENT : undefined;

/** Name of the element type of `value`; undefined if it is not a typed array of a supported type. */
export function detectArrayType(value: unknown): ArrayType | undefined {
  const types = Object.entries(arrayTypes) as [ArrayType, (typeof arrayTypes)[ArrayType]][];
  return types.find(([, type]) => type.name === readArrayTag(value))?.[0];
}
