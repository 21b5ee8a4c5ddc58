// Estimates the cost of blocks: a size that is known beforehand (nonzeros, say) times the measured milliseconds per
// unit, as an exponential moving average.
//
//   cost(b) = units(b) · rate(b)
//   rate(b) ← (1 − a) rate(b) + a · ms / Σ units(b')      b' the blocks of b's worker
//
// A worker's time is measured for all of its blocks together. The blocks that share a worker change, so individual
// rates emerge over time. Pass the costs to `balance` (rotation.ts) only if the result does not depend on which worker
// does which work: measured times are not reproducible.
export type Costs = {
  estimate(block: number): number;
  /** Records that a worker took `ms` for these blocks together. */
  recordTime(blocks: readonly number[], ms: number): void;
};

export function createCosts(
  units: (block: number) => number,
  { weight = 0.25 }: { readonly weight?: number } = {},
): Costs {
  const rates = new Map<number, number>();
  /** Average rate over all blocks: the default for a block that has not been measured. */
  let meanRate: number | undefined;
  const averaged = (old: number | undefined, rate: number) =>
    old === undefined ? rate : old + weight * (rate - old);
  return {
    estimate: (block) => units(block) * (rates.get(block) ?? meanRate ?? 1),
    recordTime(blocks, ms) {
      const totalUnits = blocks.reduce((sum, block) => sum + units(block), 0);
      if (!(totalUnits > 0) || !(ms > 0)) return;
      const rate = ms / totalUnits;
      for (const block of blocks) rates.set(block, averaged(rates.get(block) ?? meanRate, rate));
      meanRate = averaged(meanRate, rate);
    },
  };
}
