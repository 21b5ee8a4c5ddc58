// The build writes this file from assembly/trees/grower/leaves.ts.
export const COUNTERS = 258;
export const GROWN_NODES = 8;
export function grownNotesOffset(leaves: number): number {
  return 8 + 32 * leaves;
}
export function grownWordsOffset(leaves: number): number {
  return grownNotesOffset(leaves) + 16 * leaves;
}
export function grownTreeBytes(leaves: number): number {
  return grownWordsOffset(leaves) + 32 * leaves;
}
