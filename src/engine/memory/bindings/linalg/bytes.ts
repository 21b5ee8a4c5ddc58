// The build writes this file from assembly/linalg/bytes.ts.
export const BYTE_PRODUCTS_AT = 516;
export const MAX_BYTE_VALUES = 65536;
export const BYTE_TERMS_BYTES = 16;
