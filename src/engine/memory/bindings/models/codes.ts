// The build writes this file from assembly/models/codes.ts.
import { panelBytes } from '../linalg/gemm.ts';
export function scaleWorkBytes(width: number): number {
  return (64 * 4 * width) + panelBytes(width, width) + 164224;
}
export function momentsWorkBytes(width: number): number {
  const size = Math.min(width, 64);
  return (4 * size * size);
}
