// The build writes this file from assembly/models/kmeans-dense.ts.
import { quantizedBytes } from '../linalg/quantized.ts';
import { padToPanels } from '../linalg/quantized.ts';
export const MAX_GROUPS = 64;
export const MAX_DIRECT_CENTRES = 8;
export function packedCentreBytes(K: number, d: number): number {
  const bytes = quantizedBytes(d);
  return padToPanels(K) * (8 + bytes) + 4 * 64 + (K + 2) * 2 * bytes;
}
export function countBlockRows(bytes: number): number {
  return bytes > 512 ? Math.floor(128 / 2 ** 2) : 128;
}
export function assignWorkBytes(d: number): number {
  const bytes = quantizedBytes(d), lists = 4 * 64 * (1 + 128);
  return 64 + 2 * bytes + lists + 2128 + countBlockRows(bytes) * (32 + 3 * bytes);
}
