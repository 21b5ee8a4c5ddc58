// The build writes this file from assembly/parse/dates.ts.
export const DAY_FIRST = 4;
export const MONTH_FIRST = 8;
export const COMPACT = 64;
export const YEAR = 128;
export const SERIAL = 256;
export const UNIX = 512;
export const SHORT_YEAR_FIRST = 1024;
export const WEEKDAY_PART = 1;
export const MONTH_PART = 2;
