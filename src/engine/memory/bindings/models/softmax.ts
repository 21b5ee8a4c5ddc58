// The build writes this file from assembly/models/softmax.ts.
import { panelBytes } from '../linalg/gemm.ts';
export function softmaxWorkBytes(d: number, classes: number): number {
  return (128 * 4 * ((4 * Math.floor((classes + 3) / 4)))) + panelBytes(d + 128, classes) + 164224;
}
