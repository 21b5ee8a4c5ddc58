// The build writes this file from assembly/trees/walk-compiled.ts.
export function compiledWorkBytes(tileRows: number, inputCount: number, isQuantized: boolean): number {
  return 4 * (tileRows * (inputCount + 3)) + 32 + (isQuantized ? 256 * inputCount : 0);
}
