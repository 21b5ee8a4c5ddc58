// A softmax's dual ascent over the rows of one partition (assembly/models/softmax-dual.ts), on a copy of the weights
// in f32.
//
//   summed   [ steps, f64                       ]     steps ← copy − weights, in the end
//            [               │ copy, f32        ]
import type { Samples } from '../../../../engine/dataset/dataset.ts';
import type { PushContext, Setup } from '../../../../engine/program/program.ts';
import { partitionRows, storageCode } from '../../../core/parallel/rows.ts';
import { call } from '../../../core/parallel/call.ts';
import type { ColumnShard } from '../../shared/sharded-vectors.ts';
import { usesDualAscent, getShape, type NewtonOptions, type Round } from './layout.ts';

type Push = Pick<
  PushContext<NewtonOptions, unknown>,
  'arena' | 'data' | 'kernels' | 'options' | 'poll'
>;

type SizeContext = Pick<Setup<NewtonOptions>, 'data' | 'options' | 'partitions'>;

/** Rows per kernel call: about a millisecond of work. */
const chunkRows = 512;

/** Bytes per row in addition to its duals: x·x̄, which is 0 here, ‖x‖², and Σ α ln α; f32. */
const dualBytes = 12;

/** Bytes of a partition's duals. The same memory later holds the probabilities of the rows. */
export function probabilityBytes(ctx: SizeContext, partition: number): number {
  const { n, width } = getShape(ctx);
  const { first, last } = partitionRows(n, ctx.partitions, partition);
  return Math.max(16, (last - first) * (width * 4 + (usesDualAscent(ctx) ? dualBytes : 0)));
}

/** The rows of a partition. `duals`: address of width f32 per row, followed by the other per-row arrays. */
type Rows = { readonly directory: number; readonly count: number; readonly duals: number };

/** Addresses of the per-row arrays. */
function locateRowArrays({ count, duals }: Rows, width: number) {
  const dots = duals + count * width * 4;
  return { alpha: duals, dots, norms: dots + count * 4, negEntropy: dots + count * 8 };
}

/** Initialises the duals to e_y (one-hot labels), which corresponds to all weights being 0. */
export function initDuals(ctx: Push, rows: Rows, { width, all }: ColumnShard, work: number): void {
  const { alpha, dots, norms, negEntropy } = locateRowArrays(rows, width);
  const baseArgs = {
    storage: storageCode.csr,
    d: all,
    scale: 1,
    rowBytes: width * 4,
    mean: 0,
    M: 0,
  };
  for (let row = 0; row < rows.count; row += chunkRows) {
    ctx.poll();
    call(ctx, 'mlr_dual_start', {
      ...baseArgs,
      count: Math.min(chunkRows, rows.count - row),
      directory: rows.directory + row * 16,
      alpha: alpha + row * width * 4,
      dots: dots + row * 4,
      norms: norms + row * 4,
      negEntropy: negEntropy + row * 4,
      work,
    });
  }
}

type ReplicaPass = {
  /** Visits rows in the shuffled order a·j + c, for j in [from, to). */
  readonly from: number;
  readonly to: number;
  readonly a: number;
  readonly c: number;
  readonly of: Pick<Round, 'inverse' | 'boost' | 'lanes'>;
  /** Address for the sums of gap and loss, which are accumulated during the ascent. */
  readonly sums: number;
  readonly work: number;
};

/** Ascends from the weights in `seen`, and writes the change of the weights to `summed`. */
export function ascendSoftmax(
  ctx: Push,
  rows: Rows,
  columns: ColumnShard,
  pass: ReplicaPass,
): void {
  const { kernels, options } = ctx;
  const { width, all, seen, summed } = columns;
  const { of, to, work } = pass;
  const cells = all * width;
  const [copy, end] = [summed + cells * 4, cells * 8];
  // Three rows: the intercepts, and two rows for centring the columns, which are 0 here.
  const interceptState = work;
  kernels.weights_narrow(1, cells, 0, seen, 0, copy);
  ctx.arena.wipe(interceptState, 3 * width * 4);
  kernels.weights_narrow(1, width, 0, seen + end, 0, interceptState);
  const termArgs = { il: of.inverse, boost: of.boost, sigma: of.lanes, M: 0 };
  const shape = { K: options.classes!, rowBytes: width * 4, intercept: options.intercept ? 1 : 0 };
  for (let from = pass.from; from < to; from += chunkRows) {
    ctx.poll();
    call(ctx, 'mlr_dual_pass', {
      costs: 0,
      ...pass,
      ...termArgs,
      ...shape,
      ...locateRowArrays(rows, width),
      storage: storageCode.csr,
      first: from,
      last: Math.min(from + chunkRows, to),
      n: rows.count,
      directory: rows.directory,
      d: all,
      scale: (ctx.data as Samples).scale,
      w: copy,
      state: interceptState,
      work: work + 3 * width * 4,
    });
  }
  kernels.mlr_dual_moved(cells, seen, copy, summed);
  kernels.mlr_dual_moved(width, seen + end, interceptState, summed + end);
}
