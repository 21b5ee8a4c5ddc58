// Types for the minimum work of a kernel call: see costs.ts.
import type { KernelName, NamedArguments } from './signatures.ts';

export type Cost = {
  /** Bytes read and written. */
  readonly bytes: number;
  /** Floating-point operations: a multiplication and an addition are two. */
  readonly operations: number;
  /** Random accesses; each loads a cache line. */
  readonly loads?: number;
  /** Bytes that these accesses are spread over, if known. */
  readonly among?: number;
};

/** Values in memory that a cost may read, by byte offset. */
export type MemoryReader = {
  readonly u8: (at: number) => number;
  readonly i32: (at: number) => number;
  readonly f32: (at: number) => number;
  readonly address: (at: number) => number;
};

/** Cost functions of some kernels. Each gets the kernel's arguments by name. */
export type Costs = {
  readonly [K in KernelName]?: (
    args: NamedArguments<K> & { readonly result: number },
    data: MemoryReader,
  ) => Cost;
};
