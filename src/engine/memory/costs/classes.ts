// Costs of the softmax regression kernels: see ../costs.ts. Each column has a row of weights, one per class.
import type { Costs, MemoryReader } from '../cost.ts';
import { countTouchedBytes, expOps, estimateRowStats } from './rows.ts';

type Arguments = {
  readonly storage: number;
  readonly count: number;
  readonly directory: number;
  readonly d: number;
  readonly rowBytes: number;
};

/**
 * Cost of multiplying rows by weights. `passes`: 1 for the forward product, 2 with the backward product. `extraOps`: extra
 * operations per row and class.
 */
function softmaxCost(data: MemoryReader, args: Arguments, passes: number, extraOps: number) {
  const { bytes, entries } = estimateRowStats(data, args);
  const { count, d, rowBytes } = args;
  const lanes = rowBytes / 4;
  return {
    bytes: bytes + passes * countTouchedBytes(entries, d, rowBytes),
    operations: lanes * (2 * passes * entries + extraOps * count),
    loads: passes * entries,
    among: d * rowBytes,
  };
}

export const softmaxCosts: Costs = {
  mlr_gradient: (args, data) => softmaxCost(data, args, 2, expOps + 3),
  mlr_evaluate: (args, data) => softmaxCost(data, args, 1, expOps),
  mlr_sgd_step: ({ rows, rowBytes }) => {
    return { bytes: 3 * rows * rowBytes, operations: (3 * rows * rowBytes) / 4 };
  },
  batch_columns({ count, directory }, data) {
    const { entries } = estimateRowStats(data, { storage: 2, count, directory, d: 0 });
    return { bytes: 8 * entries + 32 * count, operations: 0, loads: entries };
  },
};
