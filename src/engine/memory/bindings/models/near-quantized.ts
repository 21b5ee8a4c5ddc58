// The build writes this file from assembly/models/near-quantized.ts.
import { quantizedBytes } from '../linalg/quantized.ts';
import { padToPanels } from '../linalg/quantized.ts';
export function quantizedWorkBytes(count: number, d: number): number {
  const bytes = quantizedBytes(d), block = 64 * (bytes + (Math.floor(64 / 2 ** 2)));
  return 96 + 4 * bytes + 16 + block + padToPanels(count) * (40 + bytes);
}
