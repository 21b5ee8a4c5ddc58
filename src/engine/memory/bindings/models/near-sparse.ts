// The build writes this file from assembly/models/near-sparse.ts.
import { padToPanels } from '../linalg/quantized.ts';
export function sparseSearchWorkBytes(d: number, points: number, entries: number): number {
  const row = 8 + 8 * d + 8 * (d + 16), index = 8 * d + 16 * entries;
  return 12 * padToPanels(points) + row + index;
}
