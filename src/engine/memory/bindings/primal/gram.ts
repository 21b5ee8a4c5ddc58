// The build writes this file from assembly/primal/gram.ts.
export const PANEL_DEPTH = 256;
export function gramPanelsBytes(order: number): number {
  return 256 + (Math.floor((order + 3) / 2 ** 2)) * 8256;
}
