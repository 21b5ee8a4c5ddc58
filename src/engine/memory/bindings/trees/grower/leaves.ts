// The build writes this file from assembly/trees/grower/leaves.ts.
export const COUNTERS = 258;
