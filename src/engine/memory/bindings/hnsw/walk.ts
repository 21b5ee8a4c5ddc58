// The build writes this file from assembly/hnsw/walk.ts.
export const ARRIVED = 0;
export const ASKS = 1;
export const GAVE_UP = 2;
