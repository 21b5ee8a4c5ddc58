// The build writes this file from assembly/models/span-link.ts.
export const LINK_ENTRIES = 4;
export const SpanningForest = {
  bytes: 76,
  fields: {
    rows: { type: 'i32', offset: 0 },
    metric: { type: 'i32', offset: 4 },
    alpha: { type: 'f32', offset: 8 },
    k: { type: 'i32', offset: 12 },
    distances: { type: 'u32', offset: 16 },
    indices: { type: 'u32', offset: 20 },
    cores: { type: 'u32', offset: 24 },
    components: { type: 'u32', offset: 28 },
    bounds: { type: 'u32', offset: 32 },
    targets: { type: 'u32', offset: 36 },
    areOuter: { type: 'u32', offset: 40 },
    keys: { type: 'u32', offset: 44 },
    pairs: { type: 'u32', offset: 48 },
    counts: { type: 'u32', offset: 52 },
    largest: { type: 'i32', offset: 56 },
    edges: { type: 'i32', offset: 60 },
    ends: { type: 'u32', offset: 64 },
    heights: { type: 'u32', offset: 68 },
    lengths: { type: 'u32', offset: 72 },
  },
} as const;
