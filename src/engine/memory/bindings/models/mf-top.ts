// The build writes this file from assembly/models/mf-top.ts.
import { quantizedBytes } from '../linalg/quantized.ts';
export function sortWorkBytes(n: number, rowBytes: number): number {
  return 4 * 4096 + (4 * n + rowBytes + 16);
}
export function topUsersWorkBytes(count: number, rowBytes: number): number {
  const bytes = quantizedBytes(Math.floor(rowBytes / 4));
  return (4 * 128 * 4) + 2 * bytes + count * (bytes + 48 + 4);
}
