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
function softmaxCost(
  data: MemoryReader,
  args: Arguments,
  passes: number,
  extraOps: number,
  laneBytes = 4,
) {
  const { bytes, entries } = estimateRowStats(data, args);
  const { count, d, rowBytes } = args;
  const lanes = rowBytes / laneBytes;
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
  softmax_gradient: (args, data) => softmaxCost(data, args, 2, expOps + 3, 8),
  softmax_product: (args, data) => softmaxCost(data, args, 2, 8, 8),
  softmax_moments: (args, data) => softmaxCost(data, args, 1, 4, 8),
  softmax_curvature(args, data) {
    const { bytes, operations, ...rest } = softmaxCost(data, args, 3, expOps + 4, 8);
    const { entries } = estimateRowStats(data, args);
    const { count, step, grams } = args;
    const squares = grams === 0 ? 0 : (grams * entries * (entries / Math.max(1, count))) / step;
    return { bytes, operations: operations + squares, ...rest };
  },
  mlr_dual_pass({ first, last, n, ...args }, data) {
    const all = estimateRowStats(data, { ...args, count: n });
    const share = (last - first) / Math.max(1, n);
    const lanes = args.rowBytes / 4;
    const entries = all.entries * share;
    // The softmax of a row's scores, and two Newton steps of 20 operations, with another softmax each.
    const extraOps = 3 * expOps + 2 * 20 + 15;
    return {
      bytes:
        all.bytes * share + (last - first) * (2 * args.rowBytes + 16) + 2 * args.d * args.rowBytes,
      operations: lanes * (4 * entries + extraOps * (last - first)),
      loads: 2 * entries,
      among: args.d * args.rowBytes,
    };
  },
  mlr_dual_rebuild(args, data) {
    const { bytes, ...rest } = softmaxCost(data, args, 1, expOps + 6);
    return { bytes: bytes + 2 * args.count * args.rowBytes, ...rest };
  },
  mlr_dual_score(args, data) {
    const { bytes, ...rest } = softmaxCost(data, args, 1, 2 * expOps);
    return { bytes: bytes + args.count * args.rowBytes, ...rest };
  },
  mlr_dual_start(args, data) {
    const { bytes, entries } = estimateRowStats(data, args);
    return { bytes: bytes + args.count * (args.rowBytes + 12), operations: 4 * entries };
  },
  mlr_dual_delta: ({ n }) => ({ bytes: 12 * n, operations: 2 * n }),
  rows_sum_columns(args, data) {
    const { bytes, entries } = estimateRowStats(data, args);
    return { bytes, operations: entries, loads: entries, among: 8 * args.d };
  },
  mlr_sgd_step: ({ rows, rowBytes }) => {
    return { bytes: 3 * rows * rowBytes, operations: (3 * rows * rowBytes) / 4 };
  },
  batch_columns({ count, directory }, data) {
    const { entries } = estimateRowStats(data, { storage: 2, count, directory, d: 0 });
    return { bytes: 8 * entries + 32 * count, operations: 0, loads: entries };
  },
};
