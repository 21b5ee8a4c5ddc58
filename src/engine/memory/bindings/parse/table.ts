// The build writes this file from assembly/parse/table.ts.
export const KNOWN_SLOTS = 64;
export const KNOWN = 32;
