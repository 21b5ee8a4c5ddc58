// The build writes this file from assembly/parse/csv.ts.
export const TEXT_TARGETS = 0;
export const NUMBER_TARGETS = 1;
export const NUMBER_TEXTS = 2;
