// The build writes this file from assembly/trees/walk-sparse.ts.
export function sparseScoreWorkBytes(capacity: number): number {
  return 3072 + 4 * capacity;
}
