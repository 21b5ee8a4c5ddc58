// The build writes this file from assembly/topics/sampling.ts.
export function leftToRightWorkBytes(k: number, n: number, particles: number): number {
  return 8 * k + 12 * particles + 4 * particles * (k + n);
}
