// The build writes this file from assembly/primal/products.ts.
export function hessianWorkBytes(width: number): number {
  return (32 * width + 4 * 32 * (width + 6));
}
