// The build writes this file from assembly/parse/libsvm.ts.
export const QUERIES = 1;
export const UNSORTED = 2;
export const UNLABELLED = 4;
export const EMPTY_LINES = 8;
export const CLASS_LABELS = 0;
export const NUMBER_LABELS = 1;
export const IGNORED_LABELS = 2;
