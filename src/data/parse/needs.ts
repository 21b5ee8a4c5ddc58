// What a pass over a table needs of each field: a byte of these bits. A cell of a type that is not allowed reaches the
// kernels as text. assembly/parse/split.ts has the same numbers.
export const fieldNeed = {
  used: 1,
  numbers: 2,
  dates: 4,
  /** The spelling matters, as for codes of missing values: cells of a text file stay text. */
  spelled: 8,
  /** The cells are split into words. */
  words: 16,
  /** The cells of a text file are only located, with their blanks. Set for all used fields, or for none. */
  verbatim: 32,
  /** Numbers get their rounding errors (assembly/parse/rounding.ts). One whose error is unknown stays text. */
  exact: 64,
} as const;

/** These sizes must match assembly/parse/columns.ts and split.ts. */
export const COLUMN_BYTES = 32;
export const CELL_BYTES = 17;

/** The scratch that `table_split` needs for one field. */
export const countRoomBytes = (rows: number): number => rows * CELL_BYTES + 7;
