// The build writes this file from assembly/models/near-short.ts.
import { quantizedBytes } from '../linalg/quantized.ts';
export const SHORT_VALUES = 64;
export function shortBasisBytes(d: number): number {
  return 64 + 2 * quantizedBytes(d) + d * 256;
}
export function shortenWorkBytes(d: number): number {
  return 32 * 2 * quantizedBytes(d);
}
export function basisWorkBytes(d: number): number {
  return (32 + 64) * 2 * quantizedBytes(d) + 32 * 256;
}
