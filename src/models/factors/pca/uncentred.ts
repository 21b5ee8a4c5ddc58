// The variances of a truncated SVD's codes. An eigenvalue is a code's mean square, so its variance is a difference, which
// cancels if the mean dominates, as with a column of years. The codes are orthogonal, so that holds for at most one of
// them. Its variance is measured in a pass over the rows.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Session } from '../../core/model.ts';
import { f32, f64 } from '../../core/solver/buffers.ts';
import { Solver, type SolverSetup } from '../../core/solver/solver.ts';
import { run } from '../../core/train/run.ts';
import { forEachRowBlock, productBytes, rowsPerCall } from '../products.ts';
import type { ColumnStats } from './covariance.ts';
import { allocateFloats } from './directions.ts';

/** `vector`, `scales`: addresses of d f32 each. `mean`: that of the code. */
type Options = Readonly<Record<'vector' | 'scales' | 'mean', number>>;

/** The narrowest product. Only its first column is used. */
const width = 4;
const copyBytes = rowsPerCall * width * 4;

const solver = new Solver({
  name: 'code-variance',
  shape: ({ data: { storage, columns } }: SolverSetup<Options>) => ({ storage, columns }),
  // `sums`: Σ w (z − mean)², then totals that are not used.
  buffers: ({ columns }) => ({
    V: f32(columns * width),
    shifts: f32(2 * width),
    sums: f64(1 + width),
  }),
  indexesOnScan: true,
  workBytes: (shape) => copyBytes + productBytes(shape, width),
});

const sumSquares = solver.task(
  'squares',
  { reads: ['V', 'shifts'], sums: 'sums' },
  (ctx, { scan, term }) => {
    const {
      kernels,
      buffers: { V, shifts },
    } = ctx;
    const [copy, totals] = [ctx.work.byteOffset, term.byteOffset + 8];
    const [mean, zeros] = [shifts.byteOffset, shifts.byteOffset + width * 4];
    const workspace = { width, work: copy + copyBytes, origin: 0, sums: 0 };
    scan((chunk) =>
      forEachRowBlock(ctx, chunk, workspace, ({ first, count, z, multiply }) => {
        multiply({ V, panels: V });
        kernels.rows_shift(count, width, mean, 0, z, totals);
        ctx.arena.copy(copy, z, count * width * 4);
        kernels.rows_shift(
          count,
          width,
          zeros,
          chunk.weights && chunk.weights + first * 8,
          z,
          totals,
        );
        term[0]! += kernels.f32_dot_wide(count * width, z, copy);
      }),
    );
  },
);

export const codeVarianceProgram = solver.program([], function* (ctx) {
  const { vector, scales, mean } = ctx.options;
  const { V, shifts } = ctx.buffers;
  ctx.kernels.factor_columns(1, ctx.shape.columns, scales, vector, width, V.byteOffset);
  shifts.fill(0)[0] = mean;
  yield* sumSquares(ctx);
});

type Components = Omit<ColumnStats, 'scales'> & {
  /** Addresses of the components and of the column scales, which are 1. */
  readonly tensors: Readonly<Record<'components' | 'scales', number>>;
  /** The mean square of each code. */
  readonly squares: readonly number[];
  /** The number of rows, by their weights if these are counts. */
  readonly rows: number;
  readonly partitions: number;
};

/** The facts of components that were found without centring. All hosts must call it. */
export async function describeUncentred(session: Session, data: Samples, components: Components) {
  const { means, deviations, tensors, squares, rows, partitions } = components;
  const { arena, kernels } = session.host;
  const meansAt = allocateFloats(arena, means);
  const locate = (t: number) => tensors.components + t * data.columns * 4;
  const codeMeans = squares.map((_, t) => kernels.f32_dot_wide(data.columns, meansAt, locate(t)));
  const variances = squares.map((square, t) => Math.max(0, square - codeMeans[t]! ** 2));
  const inexact = codeMeans.findIndex((mean, t) => mean ** 2 > variances[t]!);
  if (inexact >= 0) {
    const options = { vector: locate(inexact), scales: tensors.scales, mean: codeMeans[inexact]! };
    const unsaved = { ...session, checkpointer: undefined };
    const { buffers } = await run(unsaved, codeVarianceProgram, { data, partitions, options });
    variances[inexact] = buffers.sums[0]! / (data.weights?.total ?? data.rows);
  }
  const total = deviations.reduce((sum, deviation) => sum + deviation ** 2, 0);
  return {
    variances,
    shares: variances.map((variance) => (total > 0 ? variance / total : 0)),
    singularValues: squares.map((square) => Math.sqrt(Math.max(0, square) * rows)),
  };
}
