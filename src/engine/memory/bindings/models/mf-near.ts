// The build writes this file from assembly/models/mf-near.ts.
export function needsBytes(n: number): number {
  return (Math.floor(n / 32) + 1) * 8;
}
