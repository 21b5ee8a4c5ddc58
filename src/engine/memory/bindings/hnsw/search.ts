// The build writes this file from assembly/hnsw/search.ts.
export const UNASKED = 0;
export const ALLOWED = 1;
export const REFUSED = 2;
export const LIVE = 0;
export const DELETED = 1;
export const RETIRED = 2;
export const FREE = 3;
export const Search = {
  bytes: 152,
  fields: {
    metric: { type: 'i32', offset: 0 },
    d: { type: 'i32', offset: 4 },
    count: { type: 'i32', offset: 8 },
    points: { type: 'u32', offset: 12 },
    starts: { type: 'u32', offset: 16 },
    columns: { type: 'u32', offset: 20 },
    factors: { type: 'u32', offset: 24 },
    m: { type: 'i32', offset: 28 },
    lists: { type: 'i32', offset: 32 },
    links: { type: 'u32', offset: 36 },
    upperLinks: { type: 'u32', offset: 40 },
    upperStarts: { type: 'u32', offset: 44 },
    copies: { type: 'u32', offset: 48 },
    states: { type: 'u32', offset: 52 },
    entry: { type: 'i32', offset: 56 },
    nodes: { type: 'i32', offset: 60 },
    x: { type: 'u32', offset: 64 },
    xColumns: { type: 'u32', offset: 68 },
    xBytes: { type: 'u32', offset: 72 },
    xFactor: { type: 'f32', offset: 76 },
    k: { type: 'i32', offset: 80 },
    limit: { type: 'f32', offset: 84 },
    ef: { type: 'i32', offset: 88 },
    reach: { type: 'f32', offset: 92 },
    upperEf: { type: 'i32', offset: 96 },
    filter: { type: 'u32', offset: 100 },
    visits: { type: 'u32', offset: 104 },
    stamp: { type: 'i32', offset: 108 },
    met: { type: 'i32', offset: 112 },
    metAllowed: { type: 'i32', offset: 116 },
    next: { type: 'u32', offset: 120 },
    nextBytes: { type: 'u32', offset: 124 },
    frontier: { type: 'u32', offset: 128 },
    frontierBytes: { type: 'u32', offset: 132 },
    nearest: { type: 'u32', offset: 136 },
    nearestBytes: { type: 'u32', offset: 140 },
    found: { type: 'u32', offset: 144 },
    foundBytes: { type: 'u32', offset: 148 },
  },
} as const;
export const SCAN_POINTS = 64;
