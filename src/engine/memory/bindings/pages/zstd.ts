// The build writes this file from assembly/pages/zstd.ts.
export const BLOCK_BYTES_MAX = 131072;
export const RAW = 0;
export const REPEATED_BYTE = 1;
export const COMPRESSED = 2;
