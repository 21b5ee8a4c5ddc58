// The build writes this file from assembly/trees/prune.ts.
export const SplitRows = {
  bytes: 16,
  fields: {
    node: { type: 'i32', offset: 0 },
    first: { type: 'i32', offset: 4 },
    middle: { type: 'i32', offset: 8 },
    last: { type: 'i32', offset: 12 },
  },
} as const;
