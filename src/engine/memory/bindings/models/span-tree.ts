// The build writes this file from assembly/models/span-tree.ts.
export function spanCellBytes(d: number): number {
  return 8 + 8 * d;
}
