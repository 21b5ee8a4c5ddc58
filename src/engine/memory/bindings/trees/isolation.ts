// The build writes this file from assembly/trees/isolation.ts.
export const SET_WORDS = 8;
export function isolationWorkBytes(samples: number, d: number): number {
  return (128 + 8 * 8) + 8 * samples + 5 * d;
}
