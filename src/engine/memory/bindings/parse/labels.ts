// The build writes this file from assembly/parse/labels.ts.
export const LABEL_ENTRIES = 32832;
export const MAX_LABELS = 4096;
export const LABEL_TABLE_BYTES = 98368;
export const Label = {
  bytes: 16,
  fields: {
    text: { type: 'u32', offset: 0 },
    bytes: { type: 'i32', offset: 4 },
    line: { type: 'i32', offset: 8 },
    hash: { type: 'u32', offset: 12 },
  },
} as const;
