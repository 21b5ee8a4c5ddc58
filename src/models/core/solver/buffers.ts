// Typed buffers in the host's shared memory, and kernel calls that take them as operands.
import {
  arrayBytes,
  viewArray,
  type ArrayOf,
  type ArrayType,
} from '../../../engine/memory/arrays.ts';
import { modelArguments } from '../../../engine/memory/model-arguments.ts';
import { createKernelBinder } from '../../../engine/memory/named.ts';
import type { Context } from '../../../engine/program/program.ts';

export type TypedArray = Float64Array | Float32Array | Int32Array | Uint32Array | Uint8Array;
type BufferType = { readonly type: ArrayType; readonly length: number };
export type Layout = Readonly<Record<string, BufferType>>;
export type Arrays<L extends Layout> = { readonly [Name in keyof L]: ArrayOf<L[Name]['type']> };

export const f32 = (length: number) => ({ type: 'f32', length }) as const;
export const f64 = (length: number) => ({ type: 'f64', length }) as const;
export const i32 = (length: number) => ({ type: 'i32', length }) as const;
export const u32 = (length: number) => ({ type: 'u32', length }) as const;
export const u8 = (length: number) => ({ type: 'u8', length }) as const;

/** Record `index` of an array that consists of records of `length` elements. */
export const viewRecord = <T extends TypedArray>(array: T, index: number, length: number) =>
  array.subarray(index * length, (index + 1) * length) as T;

/** The addresses of arrays, for kernels that are called directly. */
export const toAddresses = <Name extends string>(arrays: Readonly<Record<Name, TypedArray>>) =>
  Object.fromEntries(
    Object.entries<TypedArray>(arrays).map(([name, { byteOffset }]) => [name, byteOffset]),
  ) as Readonly<Record<Name, number>>;

/** Allocates an array for the rest of the run. Its memory is not cleared. */
export const allocateArray = <T extends ArrayType>(
  { arena }: Pick<Context<unknown>, 'arena'>,
  { type, length }: { readonly type: T; readonly length: number },
): ArrayOf<T> => viewArray(arena, type, { at: arena.allocate(length * arrayBytes(type)!), length });

/** An array stands for its address, and `null` for the address 0. */
type Operand = number | boolean | TypedArray | null;
type KernelName = keyof typeof modelArguments;
type ArgumentName<K extends KernelName> = (typeof modelArguments)[K][number];

/**
 * Calls a kernel with named operands. Those that `operands` lacks come from `common`, which saves merging the two
 * objects for each call.
 */
export function callKernel<K extends KernelName, Common extends object = object>(
  { kernels }: Pick<Context<unknown>, 'kernels'>,
  name: K,
  operands: Readonly<Record<Exclude<ArgumentName<K>, keyof NoInfer<Common>>, Operand>> &
    Partial<Readonly<Record<ArgumentName<K>, Operand>>>,
  common?: Common,
): number {
  const [own, others] = [operands, common] as readonly Readonly<Record<string, Operand>>[];
  const names: readonly string[] = modelArguments[name];
  // A loop takes a third of the time of `map`.
  const values = new Array<number>(names.length);
  for (let i = 0; i < names.length; i++) {
    const key = names[i]!;
    const value = own![key] === undefined ? others![key] : own![key];
    values[i] = typeof value === 'object' ? (value?.byteOffset ?? 0) : +value!;
  }
  const kernel: (...args: readonly number[]) => number = kernels[name];
  return kernel(...values);
}

export const bindKernel = /* @__PURE__ */ createKernelBinder(modelArguments);

/** Cells of a partition's sums: a cache line, which no other thread writes. */
const sumCells = 8;

/** A buffer with a few sums for each partition. */
export const partitionSums = (partitions: number) => f64(partitions * sumCells);

export const viewSums = (sums: Float64Array, partition: number) =>
  viewRecord(sums, partition, sumCells);

/** Σ over the partitions, in their order, of their first `count` sums. */
export function addPartitionSums(sums: Float64Array, count: number): number[] {
  const totals = new Array<number>(count).fill(0);
  for (let at = 0; at < sums.length; at += sumCells) {
    for (let i = 0; i < count; i++) totals[i]! += sums[at + i]!;
  }
  return totals;
}
