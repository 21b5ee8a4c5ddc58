// The build writes this file from assembly/models/near-zeros.ts.
export function zerosWorkBytes(d: number): number {
  return 4 * (128 * (64 + 1) + 64 * (d + 1));
}
