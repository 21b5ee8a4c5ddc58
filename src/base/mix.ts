// A stateless random number for an index. Kernels compute the same: `mix` in assembly/math.ts.

/** A 32-bit hash. */
export function mix(seed: number, index: number): number {
  let z = (seed + Math.imul(index, 0x9e3779b9)) | 0;
  z = Math.imul(z ^ (z >>> 16), 0x21f0aaad);
  z = Math.imul(z ^ (z >>> 15), 0x735a2d97);
  return (z ^ (z >>> 15)) >>> 0;
}

/** The seed with which indices from 0 hash like those from `first` on. */
export const shiftSeed = (seed: number, first: number): number =>
  (seed + Math.imul(first, 0x9e3779b9)) >>> 0;
