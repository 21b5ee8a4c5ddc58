// The build writes this file from assembly/medlda/plan.ts.
export const MedldaPlan = {
  bytes: 124,
  fields: {
    k: { type: 'i32', offset: 0 },
    rowBytes: { type: 'i32', offset: 4 },
    classes: { type: 'i32', offset: 8 },
    starts: { type: 'u32', offset: 12 },
    words: { type: 'u32', offset: 16 },
    topics: { type: 'u32', offset: 20 },
    counts: { type: 'u32', offset: 24 },
    table: { type: 'u32', offset: 28 },
    totals: { type: 'u32', offset: 32 },
    targets: { type: 'u32', offset: 36 },
    lambda: { type: 'u32', offset: 40 },
    eta: { type: 'u32', offset: 44 },
    inverse: { type: 'u32', offset: 48 },
    running: { type: 'u32', offset: 52 },
    factors: { type: 'u32', offset: 56 },
    stamps: { type: 'u32', offset: 60 },
    residuals: { type: 'u32', offset: 64 },
    gains: { type: 'u32', offset: 68 },
    without: { type: 'u32', offset: 72 },
    stayWeights: { type: 'u32', offset: 76 },
    alpha: { type: 'f64', offset: 80 },
    beta: { type: 'f64', offset: 88 },
    vBeta: { type: 'f64', offset: 96 },
    cost: { type: 'f64', offset: 104 },
    margin: { type: 'f64', offset: 112 },
    sets: { type: 'u32', offset: 120 },
  },
} as const;
export function tableWidth(k: number): number {
  return (8 * Math.floor((k + 7) / 8));
}
export function weightsWorkBytes(k: number): number {
  return 16 * k;
}
