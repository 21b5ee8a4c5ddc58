// The build writes this file from assembly/parse/text.ts.
export const AMBIGUOUS_DATE = 1024;
export const DATES = 1;
export const LABELS = 2;
export const IGNORED = 2048;
