// The build writes this file from assembly/linear/gram.ts.
import { panelBytes } from '../linalg/gemm.ts';
export const Places = {
  bytes: 32,
  fields: {
    rows: { type: 'i32', offset: 0 },
    stride: { type: 'i32', offset: 4 },
    place: { type: 'u32', offset: 8 },
    starts: { type: 'u32', offset: 12 },
    entries: { type: 'u32', offset: 16 },
    x: { type: 'u32', offset: 20 },
    rowStart: { type: 'u32', offset: 24 },
    byRow: { type: 'u32', offset: 28 },
  },
} as const;
export const BEGINS = 1;
export const ENDS = 2;
export function gramSumsBytes(rows: number, columns: number): number {
  return 8 * rows * ((4 * Math.floor((columns + 3) / 4)));
}
export function gramDenseBytes(rows: number, columns: number): number {
  const chunks = (4 * (rows + 8) * 256);
  return Math.floor(gramSumsBytes(rows, columns) / 2) + chunks + panelBytes(256, columns) + 164224;
}
