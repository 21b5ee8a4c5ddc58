// The build writes this file from assembly/data.ts.
export const STORAGE_U8 = 0;
export const STORAGE_F32 = 1;
export const STORAGE_CSR = 2;
export function pairArrayBytes(d: number): number {
  return ((d + 16) * 2 ** 2);
}
export function rowWorkBytes(d: number): number {
  return 2 * pairArrayBytes(d);
}
export const ColumnMoments = {
  bytes: 32,
  fields: {
    count: { type: 'f64', offset: 0 },
    sum: { type: 'f64', offset: 8 },
    squares: { type: 'f64', offset: 16 },
    padding: { type: 'f64', offset: 24 },
  },
} as const;
