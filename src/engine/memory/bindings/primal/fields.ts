// The build writes this file from assembly/primal/fields.ts.
export function countBounds(size: number): number {
  return 4 * size + 1;
}
