// The build writes this file from assembly/models/divergence.ts.
export function divergenceWorkBytes(d: number, width: number): number {
  return 4 * (d + 4) * (width + 1);
}
