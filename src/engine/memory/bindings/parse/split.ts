// The build writes this file from assembly/parse/split.ts.
export const USED = 1;
export const NUMBERS = 2;
export const DATES = 4;
export const SPELLED = 8;
export const WORDS = 16;
export const VERBATIM = 32;
export const EXACT = 64;
export const CELL_BYTES = 17;
export const SLOT_COUNT = 16384;
export function countRoomBytes(rows: number): number {
  return rows * 17 + 7;
}
