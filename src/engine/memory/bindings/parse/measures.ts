// The build writes this file from assembly/parse/measures.ts.
export const UNIT_BYTES = 16;
