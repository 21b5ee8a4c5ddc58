// The build writes this file from assembly/models/near-tree.ts.
export function treeWorkBytes(count: number, d: number, points: number): number {
  const gaps = (4 * d + 64), order = 4 * points;
  return 64 + gaps + count * 12 + order + d * (order + 64);
}
