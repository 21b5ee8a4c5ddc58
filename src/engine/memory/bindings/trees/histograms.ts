// The build writes this file from assembly/trees/histograms.ts.
export const FILL_WORK_BYTES = 36864;
