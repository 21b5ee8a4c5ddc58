// The build writes this file from assembly/models/codes-newton.ts.
export function settleWorkBytes(width: number, most: number): number {
  return ((8 * most + 12) * most + 4 * width);
}
