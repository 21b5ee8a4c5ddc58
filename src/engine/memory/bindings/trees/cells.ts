// The build writes this file from assembly/trees/cells.ts.
export const PACKED_CELL = 8;
export const WIDE_CELL = 16;
