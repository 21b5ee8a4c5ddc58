// The build writes this file from assembly/models/fm-layout.ts.
export const RARE_BUCKETS = 256;
