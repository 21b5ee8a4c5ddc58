// The build writes this file from assembly/dual/multiclass.ts.
import { pairArrayBytes } from '../data.ts';
export function dualWorkBytes(d: number, width: number): number {
  return (16 * width) + 3 * pairArrayBytes(d);
}
