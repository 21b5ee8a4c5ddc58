// The build writes this file from assembly/primal/products.ts.
export function hessianWorkBytes(width: number): number {
  return 64 * (width + 1);
}
