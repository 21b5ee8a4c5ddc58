// The types of a run's state between two passes: plain data, buffers and pieces.

/** Data without functions, classes and addresses. */
export type Plain =
  | number
  | string
  | boolean
  | null
  | undefined
  | Float64Array
  | readonly Plain[]
  | { readonly [name: string]: Plain };

/** For each buffer, and each table that is written in place, by name: how many leading bytes belong to the state. */
export type Parts = Readonly<Record<string, number>>;

/** For each kind of spread state that is checkpointed, by name: the size in bytes of each of its pieces. */
export type PieceSizes = Readonly<Record<string, readonly number[]>>;

/** The pieces that belong to a state. */
export type PiecesOf = (state: Plain) => PieceSizes | undefined;

/** The pieces that are checkpointed. `home` gives the worker whose host holds a piece between two passes. */
export type Spread = { readonly sizes: PieceSizes; home(piece: number): number };
