// The build writes this file from assembly/trees/sparse-split.ts.
export const ColumnTally = {
  bytes: 8,
  fields: {
    count: { type: 'u32', offset: 0 },
    minBin: { type: 'u8', offset: 4 },
    maxBin: { type: 'u8', offset: 5 },
    isUsable: { type: 'u8', offset: 6 },
    padding: { type: 'u8', offset: 7 },
  },
} as const;
