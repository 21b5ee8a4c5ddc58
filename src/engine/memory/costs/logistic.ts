// Costs of kernels of two-class logistic regression: see ../costs.ts. Vectors are f64.
import type { Costs, MemoryReader } from '../cost.ts';
import { expOps, estimateRowStats } from './rows.ts';

type Arguments = Parameters<typeof estimateRowStats>[1];

/** Cost of `passes` products of the rows with a vector, plus `rowBytes` bytes and `extraOps` operations per row. */
function rowPassCost(
  data: MemoryReader,
  args: Arguments,
  passes: number,
  rowBytes: number,
  extraOps: number,
) {
  const { bytes, entries } = estimateRowStats(data, args);
  return {
    bytes: bytes + args.count * rowBytes + 8 * args.d * passes,
    operations: 2 * passes * entries + extraOps * args.count,
    loads: passes * entries,
    among: 8 * args.d,
  };
}

export const logisticCosts: Costs = {
  logistic_evaluate: (args, data) => rowPassCost(data, args, 2, 32, 2 * expOps),
  losses_evaluate: (args, data) => rowPassCost(data, args, 2, 48, 4 * expOps),
  logistic_product: (args, data) => rowPassCost(data, args, 2, 8, 2),
  logistic_diagonal: (args, data) => rowPassCost(data, args, 1, 8, 1),
  /** Assumes that every row has a nonzero weight, because the sampled rows do not show how many have one. */
  logistic_gram({ k, ...args }, data) {
    const { bytes, entries } = estimateRowStats(data, args);
    // Entries per row of the features with slots, assuming that they are as frequent as the others.
    const picked = Math.min(k, (entries / Math.max(1, args.count)) * Math.min(1, k / args.d) + 1);
    return { bytes: bytes + 2 * k * k, operations: args.count * picked * picked };
  },
};
