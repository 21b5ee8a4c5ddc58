// The build writes this file from assembly/topics/plan.ts.
export const TopicsPlan = {
  bytes: 56,
  fields: {
    k: { type: 'i32', offset: 0 },
    words: { type: 'i32', offset: 4 },
    starts: { type: 'u32', offset: 8 },
    topic: { type: 'u32', offset: 12 },
    count: { type: 'u32', offset: 16 },
    stats: { type: 'u32', offset: 20 },
    beta: { type: 'f64', offset: 24 },
    alphaSum: { type: 'f64', offset: 32 },
    tail: { type: 'f64', offset: 40 },
    maxAlpha: { type: 'f64', offset: 48 },
  },
} as const;
export const TopicStats = {
  bytes: 24,
  fields: {
    alpha: { type: 'f64', offset: 0 },
    inverse: { type: 'f64', offset: 8 },
    tail: { type: 'f64', offset: 16 },
  },
} as const;
