// What the encoders of binary table formats take and return.

export type ValueType = {
  readonly kind: 'string' | 'boolean' | 'date' | 'int32' | 'float32' | 'float64';
};

export type OutputField = { readonly name: string; readonly type: ValueType };

/** The values of a column. Dates are days since 1970. */
export type Values = Float32Array | Float64Array | Int32Array | readonly unknown[];

/** Encodes one file. Each call returns the file's next bytes. */
export type TableEncoder = {
  /** `columns`: the values of each field, for at least one row. */
  encode(columns: readonly Values[]): Uint8Array;
  finish(): Uint8Array;
};
