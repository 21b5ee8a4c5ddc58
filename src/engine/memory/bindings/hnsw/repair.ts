// The build writes this file from assembly/hnsw/repair.ts.
export const CANDIDATES_PER_LINK = 4;
