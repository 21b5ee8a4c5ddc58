// The build writes this file from assembly/models/near-ball.ts.
export const BALL_ENTRIES = 4;
export const LISTS_POINTS = -1;
export const Ball = {
  bytes: 32,
  fields: {
    missing: { type: 'f64', offset: 0 },
    weights: { type: 'u32', offset: 8 },
    parents: { type: 'u32', offset: 12 },
    row: { type: 'i32', offset: 16 },
    root: { type: 'i32', offset: 20 },
    radius: { type: 'f32', offset: 24 },
    marker: { type: 'i32', offset: 28 },
  },
} as const;
