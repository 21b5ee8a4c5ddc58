// The build writes this file from assembly/parse/columns.ts.
export const COLUMN_BYTES = 32;
export const NUMBER_VALUES = 1;
export const DATE_VALUES = 2;
export const INSTANT_VALUES = 3;
export const StagedColumn = {
  bytes: 24,
  fields: {
    cells: { type: 'u32', offset: 0 },
    entries: { type: 'u32', offset: 4 },
    entryCount: { type: 'i32', offset: 8 },
    valueType: { type: 'i32', offset: 12 },
    spellings: { type: 'u32', offset: 16 },
    allowed: { type: 'i32', offset: 20 },
  },
} as const;
