// The build writes this file from assembly/linalg/bytes.ts.
export const BYTE_PRODUCTS_AT = 516;
export const PREFERS_BYTES = 1;
export const HAS_BYTE_INSTRUCTION = 2;
export const BYTE_TERMS_BYTES = 16;
