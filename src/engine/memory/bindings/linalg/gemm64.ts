// The build writes this file from assembly/linalg/gemm64.ts.
export function gemm64WorkBytes(n: number): number {
  return 4096 * (1 + (Math.floor((Math.min(n, 256) + 3) / 2 ** 2)));
}
