// A softmax's dual ascent over the rows of one partition (assembly/models/softmax-dual.ts), on a copy of the weights
// in f32.
//
//   summed   [ steps, f64                       ]     steps ← copy − weights, in the end
//            [               │ copy, f32        ]
import type { Samples } from '../../../../engine/dataset/dataset.ts';
import type { PushContext, Setup } from '../../../../engine/program/program.ts';
import { partitionRows, storageCode } from '../../../core/parallel/rows.ts';
import { call } from '../../../core/parallel/call.ts';
import type { Columns } from '../../shared/spread.ts';
import { ascends, shapeOf, type LogisticOptions, type Round } from './layout.ts';

type Push = Pick<
  PushContext<LogisticOptions, unknown>,
  'arena' | 'data' | 'kernels' | 'options' | 'poll'
>;

type Sized = Pick<Setup<LogisticOptions>, 'data' | 'options' | 'partitions'>;

/** Rows per kernel call: about a millisecond of work. */
const chunkRows = 512;

/** Bytes per row in addition to its duals: x·x̄, which is 0 here, ‖x‖², and Σ α ln α; f32. */
const dualBytes = 12;

/** Bytes of a partition's duals. The same memory later holds the probabilities of the rows. */
export function chancesBytes(ctx: Sized, partition: number): number {
  const { n, width } = shapeOf(ctx);
  const { first, last } = partitionRows(n, ctx.partitions, partition);
  return Math.max(16, (last - first) * (width * 4 + (ascends(ctx) ? dualBytes : 0)));
}

/** The rows of a partition. `duals`: address of width f32 per row, followed by the other per-row arrays. */
type Rows = { readonly directory: number; readonly count: number; readonly duals: number };

/** Addresses of the per-row arrays. */
function placesOf({ count, duals }: Rows, width: number) {
  const dots = duals + count * width * 4;
  return { alpha: duals, dots, norms: dots + count * 4, negEntropy: dots + count * 8 };
}

/** Initialises the duals to e_y (one-hot labels), which corresponds to all weights being 0. */
export function beginDuals(ctx: Push, rows: Rows, { width, all }: Columns, work: number): void {
  const { alpha, dots, norms, negEntropy } = placesOf(rows, width);
  const known = { storage: storageCode.csr, d: all, scale: 1, rowBytes: width * 4, mean: 0, M: 0 };
  for (let row = 0; row < rows.count; row += chunkRows) {
    ctx.poll();
    call(ctx, 'mlr_dual_start', {
      ...known,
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

type Lane = {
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
export function climbClasses(ctx: Push, rows: Rows, columns: Columns, lane: Lane): void {
  const { kernels, options } = ctx;
  const { width, all, seen, summed } = columns;
  const { of, to, work } = lane;
  const cells = all * width;
  const [copy, end] = [summed + cells * 4, cells * 8];
  // Three rows: the intercepts, and two rows for centring the columns, which are 0 here.
  const own = work;
  kernels.weights_narrow(1, cells, 0, seen, 0, copy);
  ctx.arena.wipe(own, 3 * width * 4);
  kernels.weights_narrow(1, width, 0, seen + end, 0, own);
  const terms = { il: of.inverse, boost: of.boost, sigma: of.lanes, M: 0 };
  const shape = { K: options.classes!, rowBytes: width * 4, intercept: options.intercept ? 1 : 0 };
  for (let from = lane.from; from < to; from += chunkRows) {
    ctx.poll();
    call(ctx, 'mlr_dual_pass', {
      ...lane,
      ...terms,
      ...shape,
      ...placesOf(rows, width),
      storage: storageCode.csr,
      first: from,
      last: Math.min(from + chunkRows, to),
      n: rows.count,
      directory: rows.directory,
      d: all,
      scale: (ctx.data as Samples).scale,
      w: copy,
      state: own,
      work: work + 3 * width * 4,
    });
  }
  kernels.mlr_dual_moved(cells, seen, copy, summed);
  kernels.mlr_dual_moved(width, seen + end, own, summed + end);
}
