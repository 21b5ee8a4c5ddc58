// The build writes this file from assembly/trees/isolation.ts.
export const SET_WORDS = 8;
export const OTHER_CODE = 255;
export function isolationRecordBytes(n: number, d: number): number {
  return 8 + (n < 0 ? (d * 2 ** 2) : (n * 2 ** 3));
}
export function isolationWorkBytes(samples: number, d: number): number {
  return (128 + 8 * 8) + 8 * samples + 5 * d;
}
