// The build writes this file from assembly/models/codes-lanes.ts.
export function descentWorkBytes(width: number): number {
  return 192 + (2 * width * 16 * 4);
}
