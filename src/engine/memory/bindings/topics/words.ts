// The build writes this file from assembly/topics/words.ts.
export function overlapWorkBytes(slots: number): number {
  return 16 * slots;
}
