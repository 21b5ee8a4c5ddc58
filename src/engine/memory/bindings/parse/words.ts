// The build writes this file from assembly/parse/words.ts.
export const WordTable = {
  bytes: 68,
  fields: {
    count: { type: 'i32', offset: 0 },
    bytes: { type: 'i32', offset: 4 },
    hasOverflowed: { type: 'i32', offset: 8 },
    mask: { type: 'u32', offset: 12 },
    slots: { type: 'u32', offset: 16 },
    entries: { type: 'u32', offset: 20 },
    maxEntries: { type: 'i32', offset: 24 },
    texts: { type: 'u32', offset: 28 },
    maxBytes: { type: 'i32', offset: 32 },
    letters: { type: 'u32', offset: 36 },
    stopWords: { type: 'i32', offset: 40 },
    minLength: { type: 'i32', offset: 44 },
    isComplete: { type: 'i32', offset: 48 },
    where: { type: 'u32', offset: 52 },
    hasPairs: { type: 'i32', offset: 56 },
    counted: { type: 'i32', offset: 60 },
    separator: { type: 'u32', offset: 64 },
  },
} as const;
export const WordEntry = {
  bytes: 16,
  fields: {
    text: { type: 'u32', offset: 0 },
    bytes: { type: 'i32', offset: 4 },
    hash: { type: 'u32', offset: 8 },
    documents: { type: 'i32', offset: 12 },
  },
} as const;
export const JOINER = 2147483648;
export const PARTS = 1073741824;
export const PICTOGRAPH = 536870912;
export const LETTERS_END = 131072;
