// The types of a run's state between two passes: plain data, buffers and pieces.

/** Data without functions, classes and addresses. */
export type Plain =
  | number
  | bigint
  | string
  | boolean
  | null
  | undefined
  | Float64Array
  | Float32Array
  | Int32Array
  | Uint32Array
  | Int16Array
  | Uint16Array
  | Int8Array
  | Uint8Array
  | Uint8ClampedArray
  | BigInt64Array
  | BigUint64Array
  | ReadonlyMap<Plain, Plain>
  | ReadonlySet<Plain>
  | readonly Plain[]
  | { readonly [name: string]: Plain };

/** Maps the name of a buffer, or of a table that is written in place, to the number of leading bytes to save. */
export type Parts = Readonly<Record<string, number>>;

/** Maps the name of each checkpointed sharded state to the sizes of its pieces, in bytes. */
export type PieceSizes = Readonly<Record<string, readonly number[]>>;

/** The pieces that belong to a state. */
export type PieceSizer = (state: Plain) => PieceSizes | undefined;

/** The pieces that are checkpointed. `home` gives the worker whose host holds a piece between two passes. */
export type ShardedState = { readonly sizes: PieceSizes; home(piece: number): number };

// A registered symbol, since a user's module may import another copy of the library than the thread that runs it.
const passesKey = Symbol.for('perpetuum.walksPasses');

/** Marks a program that calls `walkPasses`, though only after some clocks of preparation. */
export const withPasses: object = { [passesKey]: true };

export const walksPasses = (program: object): boolean => passesKey in program;
