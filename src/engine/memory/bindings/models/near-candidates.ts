// The build writes this file from assembly/models/near-candidates.ts.
export function candidateBytes(k: number): number {
  return 28 + (((k + 1) * 2 ** 2)) + (((3 * k + 64) * 2 ** 3));
}
