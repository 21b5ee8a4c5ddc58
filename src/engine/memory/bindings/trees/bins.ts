// The build writes this file from assembly/trees/bins.ts.
export function cutsWorkBytes(count: number): number {
  return 12 * (count + 1) + 8192;
}
export const BINS_WORK_BYTES = 256;
