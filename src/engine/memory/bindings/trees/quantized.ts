// The build writes this file from assembly/trees/quantized.ts.
export const TILE_ROWS = 128;
export function quantizedTreesBytes(inputCount: number, nodeCount: number): number {
  return 1088 * inputCount + 32 * nodeCount;
}
