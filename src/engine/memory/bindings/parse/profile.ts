// The build writes this file from assembly/parse/profile.ts.
export const DistinctText = {
  bytes: 32,
  fields: {
    at: { type: 'u32', offset: 0 },
    bytes: { type: 'i32', offset: 4 },
    hash: { type: 'u64', offset: 8 },
    column: { type: 'i32', offset: 16 },
    occurrences: { type: 'i32', offset: 20 },
    isNumber: { type: 'i32', offset: 24 },
    valueType: { type: 'i32', offset: 28 },
  },
} as const;
export const STATS_BYTES = 432;
export const ENTRY_FACTS = 16;
export const NUMBER_TEXTS = 1;
export const MARKER_TEXTS = 2;
export const MISSING = 0;
export const NUMBERS = 4;
export const FRACTIONS = 8;
export const CODES = 12;
export const STEPS = 16;
export const RISES = 20;
export const OTHERS = 24;
export const POINTS = 28;
export const COMMAS = 32;
export const EITHERS = 36;
export const DATES = 40;
export const SHORT_YEARS = 44;
export const LIMITS = 48;
export const TIMES = 52;
export const UNRECOGNIZED = 56;
export const OTHER_UNITS = 60;
export const FORMS = 64;
export const UNIT_POINTS = 88;
export const UNIT_COMMAS = 92;
export const UNIT_EITHERS = 96;
export const FIRST_TEXT = 100;
export const MARKERS = 104;
export const TEXTS = 108;
export const MANY = 112;
export const DATED = 116;
export const TIME_BITS = 120;
export const ZONE_BITS = 124;
export const UNRECOGNIZED_BITS = 128;
export const UNIT = 136;
export const NUMBER_BITS = 152;
export const TEXT_BYTES = 184;
export const FIRST = 192;
export const LAST = 200;
export const PLAIN = 208;
export const GROUPED = 232;
export const POINTED = 256;
export const COMMA = 280;
export const HOURS = 304;
export const DAYS_FIRST = 328;
export const MONTHS_FIRST = 352;
export const YEARS_FIRST = 376;
export const SKETCH = 400;
