// The build writes this file from assembly/models/atoms.ts.
export function pursuitWorkBytes(width: number, most: number): number {
  return (8 * (most + 2) * most + 4 * (width + most));
}
