// The build writes this file from assembly/hnsw/search.ts.
export const UNASKED = 0;
export const ALLOWED = 1;
export const REFUSED = 2;
export const Search = {
  bytes: 136,
  fields: {
    metric: { type: 'i32', offset: 0 },
    d: { type: 'i32', offset: 4 },
    count: { type: 'i32', offset: 8 },
    points: { type: 'u32', offset: 12 },
    starts: { type: 'u32', offset: 16 },
    columns: { type: 'u32', offset: 20 },
    m: { type: 'i32', offset: 24 },
    lists: { type: 'i32', offset: 28 },
    links: { type: 'u32', offset: 32 },
    upperLinks: { type: 'u32', offset: 36 },
    upperStarts: { type: 'u32', offset: 40 },
    copies: { type: 'u32', offset: 44 },
    entry: { type: 'i32', offset: 48 },
    nodes: { type: 'i32', offset: 52 },
    x: { type: 'u32', offset: 56 },
    xColumns: { type: 'u32', offset: 60 },
    xBytes: { type: 'u32', offset: 64 },
    k: { type: 'i32', offset: 68 },
    limit: { type: 'f32', offset: 72 },
    ef: { type: 'i32', offset: 76 },
    reach: { type: 'f32', offset: 80 },
    filter: { type: 'u32', offset: 84 },
    visits: { type: 'u32', offset: 88 },
    stamp: { type: 'i32', offset: 92 },
    met: { type: 'i32', offset: 96 },
    metAllowed: { type: 'i32', offset: 100 },
    next: { type: 'u32', offset: 104 },
    nextBytes: { type: 'u32', offset: 108 },
    frontier: { type: 'u32', offset: 112 },
    frontierBytes: { type: 'u32', offset: 116 },
    nearest: { type: 'u32', offset: 120 },
    nearestBytes: { type: 'u32', offset: 124 },
    found: { type: 'u32', offset: 128 },
    foundBytes: { type: 'u32', offset: 132 },
  },
} as const;
export const SCAN_POINTS = 64;
