/** Data sizes that kernels are timed on: they fit into the L1, L2 and shared L3 cache, and into main memory only. */
export const dataSizes = [16 * 2 ** 10, 256 * 2 ** 10, 4 * 2 ** 20, 64 * 2 ** 20] as const;

/** Picks the measurement at the L2 size, or the first if there is only one. */
export const inSecondCache = <T>(measured: readonly T[]): T =>
  measured[Math.min(1, measured.length - 1)]!;
