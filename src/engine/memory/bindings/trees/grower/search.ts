// The build writes this file from assembly/trees/grower/search.ts.
export const ALLOWED = 4096;
