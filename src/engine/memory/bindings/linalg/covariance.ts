// The build writes this file from assembly/linalg/covariance.ts.
import { padToPanels } from './quantized.ts';
import { quantizedBytes } from './quantized.ts';
export function covarianceWorkBytes(d: number): number {
  const width = padToPanels(d);
  return 512 + width * 20 + (width + 8) * quantizedBytes(512);
}
export function covarianceCells(d: number): number {
  const width = padToPanels(d);
  return Math.floor(width * (width + 8) / 2);
}
