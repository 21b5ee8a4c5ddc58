// The build writes this file from assembly/trees/walk.ts.
export const MISSING_LEFT = 1;
export const CATEGORY = 2;
export const CLASS = 4;
export const MIXTURE = 8;
export const SIZED = 16;
export const ZERO_MISSING = 32;
export function scoreWorkBytes(count: number, d: number, isBytes: boolean): number {
  return 4 * (((4 * Math.floor((count + 3) / 4))) + (isBytes ? (count + 2) * (d + 16) : 0));
}
