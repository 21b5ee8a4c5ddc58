// The build writes this file from assembly/models/kmeans-centres.ts.
import { quantizedBytes } from '../linalg/quantized.ts';
import { padToPanels } from '../linalg/quantized.ts';
export function packedCentreBytes(K: number, d: number): number {
  const bytes = quantizedBytes(d);
  return 16 + padToPanels(K) * (8 + bytes) + (K + 2) * 2 * bytes;
}
export function packingWorkBytes(d: number): number {
  return 3 * quantizedBytes(d) + 16;
}
