// The build writes this file from assembly/models/fm-layout.ts.
export const RARE_BUCKETS = 256;
export function padRank(rank: number): number {
  return (4 * Math.floor((rank + 3) / 4));
}
export function countAccumulators(outputs: number, hasFactors: number): number {
  return outputs * (1 + hasFactors);
}
export function countRowFloats(outputs: number, rank: number, hasFactors: number): number {
  return outputs * (hasFactors * padRank(rank) + 1) + 1 + countAccumulators(outputs, hasFactors);
}
