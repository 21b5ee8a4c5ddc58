// The build writes this file from assembly/models/mixture.ts.
export const MIXTURE_ROWS = 64;
export function paddedColumns(d: number): number {
  return (4 * Math.floor((d + 3) / 4));
}
export function countMomentCells(d: number, isFull: number): number {
  if (isFull) return 2 + paddedColumns(d) * (1 + paddedColumns(d));
  return 2 + 2 * paddedColumns(d);
}
export function mixtureScratchBytes(d: number): number {
  return 512 * (3 * paddedColumns(d) + 4) + 32 * paddedColumns(d);
}
export function mixtureResultBytes(K: number): number {
  return 512 * (K + 1);
}
