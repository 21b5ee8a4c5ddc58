// The build writes this file from assembly/linalg/gemm.ts.
export const DEPTH = 512;
export const ROWS = 64;
export const GEMM_WORK_BYTES = 164224;
export function panelBytes(k: number, n: number): number {
  return 32 * k * (Math.floor((n + 7) / 2 ** 3));
}
