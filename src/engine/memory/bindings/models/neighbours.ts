// The build writes this file from assembly/models/neighbours.ts.
import { quantizedWorkBytes } from './near-quantized.ts';
import { zerosWorkBytes } from './near-zeros.ts';
export function nearWorkBytes(count: number, d: number): number {
  return Math.max(quantizedWorkBytes(count, d), zerosWorkBytes(d));
}
