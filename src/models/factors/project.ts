// Products of rows with some vectors: z_t = Σ_j v_tj s_j (x_j − m_j).
import type { Samples } from '../../engine/dataset/dataset.ts';
import type { Setup } from '../../engine/program/program.ts';
import { defaultPartitionCount } from '../../base/world.ts';
import type { Session } from '../core/model.ts';
import { runPass } from '../core/train/pass.ts';
import { run, type runLocal } from '../core/train/run.ts';
import {
  forEachRowBlock,
  factorBuffers,
  factorExtents,
  packFactor,
  productBytes,
  paddedWidth,
} from './products.ts';
import { f32, f64 } from '../core/solver/buffers.ts';
import { Solver } from '../core/solver/solver.ts';

type ProjectOptions = {
  /** `vectors`: address of `count` × d f32. `scales`, `means`: addresses of s and m, d f32 each. */
  readonly count: number;
  readonly vectors: number;
  readonly scales: number;
  readonly means: number;
};

const solver = new Solver({
  name: 'project-rows',
  shape({ data, options: { count } }: Setup<ProjectOptions>) {
    const { columns: d, storage } = data as Samples;
    return { d, count, width: paddedWidth(count), data: { storage, columns: d } };
  },
  perRow: ({ count }) => ({ codes: f32(count) }),
  buffers: ({ d, width, data }) => ({
    ...factorBuffers(data, width),
    shift: f32(width),
    origin: f32(d + 4),
    scaled: f32(d),
    // Σ ‖z‖², then Σ z.
    sums: f64(1 + width),
  }),
  constants: ['origin'],
  workBytes: ({ data, width }) => productBytes(data, width),
});

const computeCodes = solver.task(
  'project',
  {
    reads: ['V', 'panels', 'shift', 'origin'],
    extents: ({ data, width }) => factorExtents(data, width),
    sums: 'sums',
    sparse: true,
  },
  (ctx, { scan, term }) => {
    const { kernels, buffers, shape } = ctx;
    const { count: k, width } = shape;
    const workspace = {
      width,
      work: ctx.work.byteOffset,
      origin: buffers.origin.byteOffset,
      sums: 0,
    };
    const totals = term.subarray(1).byteOffset;
    scan((chunk) =>
      forEachRowBlock(ctx, chunk, workspace, ({ first, count, z, multiply }) => {
        multiply(buffers);
        kernels.rows_shift(count, width, buffers.shift.byteOffset, 0, z, totals);
        term[0]! += kernels.f32_sum_squares(count * width, z);
        kernels.rows_repack(count, k * 4, width * 4, k * 4, z, chunk.codes + first * k * 4);
      }),
    );
  },
);

export const projectRows = solver.program([], function* (ctx) {
  const { kernels, arena } = ctx;
  const { d, count, width } = ctx.shape;
  const { scales, means, vectors } = ctx.options;
  const { V, shift, origin, scaled } = ctx.buffers;
  kernels.factor_columns(count, d, scales, vectors, width, V.byteOffset);
  packFactor(ctx, width);
  // Only f32 rows are centred before the product. Byte and sparse rows must keep their zeros, so the product of
  // the means, `shift`, is subtracted afterwards.
  const isCentred = ctx.data.storage === 'f32';
  shift.fill(0);
  origin.fill(0);
  for (let j = 0; j < d; j++) {
    const mean = arena.f32[means / 4 + j]!;
    if (isCentred) origin[j] = mean;
    else scaled[j] = mean * arena.f32[scales / 4 + j]!;
  }
  for (let t = 0; t < count && !isCentred; t++) {
    shift[t] = kernels.f32_dot_wide(d, scaled.byteOffset, vectors + t * d * 4);
  }
  yield* computeCodes(ctx);
});

/** z of the rows on this host, `count` numbers for each, and Σ ‖z‖² over all rows. */
export async function project(
  session: Session,
  data: Samples,
  options: ProjectOptions,
  runner: typeof run | typeof runLocal = run,
) {
  const partitions = defaultPartitionCount(session.world);
  const { buffers } = await runPass(session, projectRows, { data, partitions, options }, runner);
  return { squares: buffers.sums[0]!, values: buffers.codes };
}
