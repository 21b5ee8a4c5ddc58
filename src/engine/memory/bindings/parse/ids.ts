// The build writes this file from assembly/parse/ids.ts.
export const IdTable = {
  bytes: 56,
  fields: {
    count: { type: 'i32', offset: 0 },
    mask: { type: 'u32', offset: 4 },
    slots: { type: 'u32', offset: 8 },
    entries: { type: 'u32', offset: 12 },
    bytes: { type: 'i32', offset: 16 },
    text: { type: 'u32', offset: 20 },
    numbers: { type: 'u32', offset: 24 },
    isComplete: { type: 'i32', offset: 28 },
    assigned: { type: 'i32', offset: 32 },
    lowest: { type: 'i32', offset: 36 },
    highest: { type: 'i32', offset: 40 },
    capacity: { type: 'i32', offset: 44 },
    textEnd: { type: 'u32', offset: 48 },
    lock: { type: 'i32', offset: 52 },
  },
} as const;
export const ENTRY_BYTES = 12;
