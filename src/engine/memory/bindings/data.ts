// The build writes this file from assembly/data.ts.
export const STORAGE_U8 = 0;
export const STORAGE_F32 = 1;
export const STORAGE_CSR = 2;
