/** Data sizes that kernels are timed on, one for each of L1 cache, L2 cache, shared L3 cache and main memory. */
export const dataSizes = [16 * 2 ** 10, 256 * 2 ** 10, 4 * 2 ** 20, 64 * 2 ** 20] as const;

/** Picks the measurement at the L2 size, or the first if there is only one. */
export const pickL2Measurement = <T>(measured: readonly T[]): T =>
  measured[Math.min(1, measured.length - 1)]!;

/** Rounds a data size up to a power of 2, within the range of `dataSizes`. */
export const roundDataSize = (bytes: number): number =>
  Math.min(dataSizes[3], Math.max(dataSizes[0], 2 ** Math.ceil(Math.log2(bytes))));
