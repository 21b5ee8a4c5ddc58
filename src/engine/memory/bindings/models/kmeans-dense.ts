// The build writes this file from assembly/models/kmeans-dense.ts.
import { quantizedBytes } from '../linalg/quantized.ts';
export const MAX_DIRECT_CENTRES = 8;
export const GOLDEN_RATIO = 2654435769;
export function cachedRowBytes(d: number): number {
  return 16 + quantizedBytes(d);
}
export function countBlockBytes(d: number): number {
  return (d > 256 ? Math.floor(128 / 2 ** 2) : 128) * (48 + cachedRowBytes(d));
}
export function assignWorkBytes(d: number): number {
  return 96 + 2 * quantizedBytes(d) + 8 * 1024 + 2128 + countBlockBytes(d);
}
