// The build writes this file from assembly/models/fm-layout.ts.
export const RARE_BUCKETS = 256;
export function padRank(nComponents: number): number {
  return (4 * Math.floor((nComponents + 3) / 4));
}
export function countAccumulators(outputs: number, hasFactors: number): number {
  return outputs * (1 + hasFactors);
}
export function countRowFloats(outputs: number, nComponents: number, hasFactors: number): number {
  return outputs * (hasFactors * padRank(nComponents) + 1) + 1 + countAccumulators(outputs, hasFactors);
}
