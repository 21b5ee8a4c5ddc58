// The build writes this file from assembly/models/mf-plan.ts.
export const RowsPlan = {
  bytes: 64,
  fields: {
    b: { type: 'i32', offset: 0 },
    blocks: { type: 'i32', offset: 4 },
    otherBytes: { type: 'i32', offset: 8 },
    otherRows: { type: 'i32', offset: 12 },
    fixed: { type: 'i32', offset: 16 },
    free: { type: 'i32', offset: 20 },
    flags: { type: 'i32', offset: 24 },
    gatherBytes: { type: 'i32', offset: 28 },
    lambda: { type: 'f32', offset: 32 },
    omega: { type: 'f32', offset: 36 },
    own: { type: 'u32', offset: 40 },
    other: { type: 'u32', offset: 44 },
    ownDeltas: { type: 'u32', offset: 48 },
    otherDeltas: { type: 'u32', offset: 52 },
    moments: { type: 'u32', offset: 56 },
    work: { type: 'u32', offset: 60 },
  },
} as const;
export const NON_NEGATIVE = 1;
export const PENALTY_PER_RATING = 2;
export const PartRatings = {
  bytes: 32,
  fields: {
    unit: { type: 'u32', offset: 0 },
    starts: { type: 'u32', offset: 4 },
    ends: { type: 'u32', offset: 8 },
    ids: { type: 'u32', offset: 12 },
    values: { type: 'u32', offset: 16 },
    weights: { type: 'u32', offset: 20 },
    residuals: { type: 'u32', offset: 24 },
    bytes: { type: 'u32', offset: 28 },
  },
} as const;
export const CHUNK = 256;
export function rowsWorkBytes(b: number, blocks: number, gatherBytes: number, longest: number): number {
  return 4 * b * blocks + (b + 3) * (4 * b + 16) + gatherBytes + 4 * longest + 16;
}
export function cgWorkBytes(lanes: number, longest: number): number {
  return 12 * lanes + 16 * (longest + 3);
}
