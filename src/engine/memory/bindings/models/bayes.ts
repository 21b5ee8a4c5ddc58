// The build writes this file from assembly/models/bayes.ts.
export function countClassCells(d: number, hasSquares: number): number {
  return 1 + (1 + hasSquares) * d;
}
