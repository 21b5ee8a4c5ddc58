// The build writes this file from assembly/parse/ratings.ts.
export const MATRIX_MARKET = 1;
export const BLANKS = 2;
export const COLONS = 3;
