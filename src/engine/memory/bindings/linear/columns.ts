// The build writes this file from assembly/linear/columns.ts.
export const BUCKETS_BYTES = 4096;
