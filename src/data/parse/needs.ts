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
} as const;
