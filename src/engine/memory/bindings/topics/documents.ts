// The build writes this file from assembly/topics/documents.ts.
export const RankedItem = {
  bytes: 12,
  fields: {
    score: { type: 'f64', offset: 0 },
    item: { type: 'i32', offset: 8 },
  },
} as const;
export const RANKED_BYTES = 16;
export function rankedListBytes(top: number): number {
  return (top + 1) * 16;
}
