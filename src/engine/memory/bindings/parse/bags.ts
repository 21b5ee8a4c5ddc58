// The build writes this file from assembly/parse/bags.ts.
export const LABEL = 1;
export const TERMS = 2;
