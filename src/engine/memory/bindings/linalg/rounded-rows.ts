// The build writes this file from assembly/linalg/rounded-rows.ts.
import { quantizedBytes } from './quantized.ts';
export const ROUNDED_BLOCK_ROWS = 256;
export function roundedRowBytes(d: number): number {
  return Math.floor(quantizedBytes(d) / 2 ** 1);
}
export function roundedVectorBytes(d: number): number {
  return 16 + roundedRowBytes(d);
}
export function roundedWorkBytes(d: number, width: number): number {
  const products = width * (4 * 256 + 272) + (256 + 16) * 64;
  return Math.max(products, 16 + 5 * roundedRowBytes(d));
}
