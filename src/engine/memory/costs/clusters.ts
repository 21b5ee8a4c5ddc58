// Costs of kernels of clusters: see ../costs.ts.
import type { Costs } from '../cost.ts';
import { countTouchedBytes, estimateRowStats } from './rows.ts';

export const clusterCosts: Costs = {
  /** Counts all distances, even if bounds skip them. So late passes seem far faster than the machine's limit. */
  kmeans_assign(args, data) {
    const { bytes, entries } = estimateRowStats(data, args);
    const { count, d, rowBytes } = args;
    return {
      bytes: bytes + 24 * count + countTouchedBytes(entries, d, rowBytes),
      operations: (rowBytes / 4) * (2 * entries + 3 * count) + entries,
      loads: entries,
      among: d * rowBytes,
    };
  },
  /** Two 16-bit operations count as one of f32. */
  kmeans_assign_dense(args, data) {
    const { count, d, K } = args;
    return {
      bytes: estimateRowStats(data, args).bytes + 24 * count + 6 * K * d,
      operations: count * (K * (d + 5) + 8 * d),
    };
  },
};
