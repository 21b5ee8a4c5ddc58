// The build writes this file from assembly/models/mf-grid.ts.
export function partitionWorkBytes(count: number, G: number): number {
  return 12 * count + 4 * G + 64;
}
