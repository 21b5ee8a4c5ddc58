// What the encoders of binary table formats take and return.

/** The values of a column. See data/cells/exact-values.ts. */
export type Values = Float32Array | Float64Array | Int32Array | readonly unknown[];

/** Encodes one file. Each call returns the file's next bytes. */
export type TableEncoder = {
  /** `columns`: the values of each field, for at least one row. */
  encode(columns: readonly Values[]): Uint8Array;
  finish(): Uint8Array;
};
