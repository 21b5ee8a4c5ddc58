// The build writes this file from assembly/lda/plan.ts.
export const SamplerPlan = {
  bytes: 128,
  fields: {
    k: { type: 'i32', offset: 0 },
    bits: { type: 'i32', offset: 4 },
    places: { type: 'u32', offset: 8 },
    topics: { type: 'u32', offset: 12 },
    starts: { type: 'u32', offset: 16 },
    rows: { type: 'u32', offset: 20 },
    lengths: { type: 'u32', offset: 24 },
    entries: { type: 'u32', offset: 28 },
    alpha: { type: 'u32', offset: 32 },
    totals: { type: 'u32', offset: 36 },
    q: { type: 'u32', offset: 40 },
    counts: { type: 'u32', offset: 44 },
    marks: { type: 'u32', offset: 48 },
    listed: { type: 'u32', offset: 52 },
    sums: { type: 'u32', offset: 56 },
    tops: { type: 'u32', offset: 60 },
    running: { type: 'u32', offset: 64 },
    documents: { type: 'u32', offset: 68 },
    beta: { type: 'f64', offset: 72 },
    vBeta: { type: 'f64', offset: 80 },
    alphaSum: { type: 'f64', offset: 88 },
    isUniform: { type: 'i32', offset: 96 },
    steps: { type: 'i32', offset: 100 },
    tokenTopics: { type: 'u32', offset: 104 },
    ends: { type: 'u32', offset: 108 },
    tableTopics: { type: 'u32', offset: 112 },
    guide: { type: 'u32', offset: 116 },
    alphaEnds: { type: 'u32', offset: 120 },
    alphaGuide: { type: 'u32', offset: 124 },
  },
} as const;
export const MAX_VISIT_TOKENS = 16384;
export function padTopics(k: number): number {
  return (32 * Math.floor((k + 31) / 32));
}
export function sumsBytes(k: number): number {
  return Math.floor(padTopics(k) / 32) * 8;
}
export function topsBytes(k: number): number {
  return Math.floor((k + 1023) / 1024) * 8;
}
export function guideBytes(k: number): number {
  return (2 * k + 2) * 4;
}
