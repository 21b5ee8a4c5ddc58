// The build writes this file from assembly/models/near-quantized.ts.
import { quantizedBytes } from '../linalg/quantized.ts';
import { padToPanels } from '../linalg/quantized.ts';
export function quantizedWorkBytes(count: number, d: number): number {
  const bytes = quantizedBytes(d);
  return 8 * bytes + 48 + padToPanels(count) * (40 + bytes);
}
