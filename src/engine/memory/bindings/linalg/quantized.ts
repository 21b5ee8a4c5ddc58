// The build writes this file from assembly/linalg/quantized.ts.
export function quantizedBytes(d: number): number {
  return (((8 * Math.floor((d + 7) / 8))) * 2 ** 1);
}
export function padToPanels(count: number): number {
  return (8 * Math.floor((count + 7) / 8));
}
