// The build writes this file from assembly/trees/grower/run.ts.
export const DONE = 0;
export const CONTINUE = 1;
export const BARRIER = 2;
export const REDUCE_HISTOGRAMS = 3;
export const GATHER_CANDIDATES = 4;
export const REDUCE_RESIDUALS = 5;
