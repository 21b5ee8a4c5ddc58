// Costs of the softmax regression kernels: see ../costs.ts. Each column has a row of weights, one per class.
import type { Costs, Data } from '../cost.ts';
import { chosenBytes, exponential, rowsOf } from './rows.ts';

type Arguments = {
  readonly storage: number;
  readonly count: number;
  readonly directory: number;
  readonly d: number;
  readonly rowBytes: number;
};

/**
 * Cost of multiplying rows by weights. `passes`: 1 for the forward product, 2 with the backward product. `each`: extra
 * operations per row and class.
 */
function softmax(data: Data, args: Arguments, passes: number, each: number, laneBytes = 4) {
  const { bytes, entries } = rowsOf(data, args);
  const { count, d, rowBytes } = args;
  const lanes = rowBytes / laneBytes;
  return {
    bytes: bytes + passes * chosenBytes(entries, d, rowBytes),
    operations: lanes * (2 * passes * entries + each * count),
    loads: passes * entries,
    among: d * rowBytes,
  };
}

export const classes: Costs = {
  mlr_gradient: (args, data) => softmax(data, args, 2, exponential + 3),
  mlr_evaluate: (args, data) => softmax(data, args, 1, exponential),
  softmax_gradient: (args, data) => softmax(data, args, 2, exponential + 3, 8),
  softmax_product: (args, data) => softmax(data, args, 2, 8, 8),
  softmax_moments: (args, data) => softmax(data, args, 1, 4, 8),
  softmax_curvature(args, data) {
    const { bytes, operations, ...rest } = softmax(data, args, 3, exponential + 4, 8);
    const { entries } = rowsOf(data, args);
    const { count, step, grams } = args;
    const squares = grams === 0 ? 0 : (grams * entries * (entries / Math.max(1, count))) / step;
    return { bytes, operations: operations + squares, ...rest };
  },
  mlr_dual_pass({ first, last, n, ...args }, data) {
    const all = rowsOf(data, { ...args, count: n });
    const share = (last - first) / Math.max(1, n);
    const lanes = args.rowBytes / 4;
    const entries = all.entries * share;
    // The softmax of a row's scores, and two Newton steps of 20 operations, with another softmax each.
    const each = 3 * exponential + 2 * 20 + 15;
    return {
      bytes:
        all.bytes * share + (last - first) * (2 * args.rowBytes + 16) + 2 * args.d * args.rowBytes,
      operations: lanes * (4 * entries + each * (last - first)),
      loads: 2 * entries,
      among: args.d * args.rowBytes,
    };
  },
  mlr_dual_rebuild(args, data) {
    const { bytes, ...rest } = softmax(data, args, 1, exponential + 6);
    return { bytes: bytes + 2 * args.count * args.rowBytes, ...rest };
  },
  mlr_dual_score(args, data) {
    const { bytes, ...rest } = softmax(data, args, 1, 2 * exponential);
    return { bytes: bytes + args.count * args.rowBytes, ...rest };
  },
  mlr_dual_start(args, data) {
    const { bytes, entries } = rowsOf(data, args);
    return { bytes: bytes + args.count * (args.rowBytes + 12), operations: 4 * entries };
  },
  mlr_dual_delta: ({ n }) => ({ bytes: 12 * n, operations: 2 * n }),
  rows_sum_columns(args, data) {
    const { bytes, entries } = rowsOf(data, args);
    return { bytes, operations: entries, loads: entries, among: 8 * args.d };
  },
  mlr_sgd_step: ({ rows, rowBytes }) => {
    return { bytes: 3 * rows * rowBytes, operations: (3 * rows * rowBytes) / 4 };
  },
  batch_columns({ count, directory }, data) {
    const { entries } = rowsOf(data, { storage: 2, count, directory, d: 0 });
    return { bytes: 8 * entries + 32 * count, operations: 0, loads: entries };
  },
};
