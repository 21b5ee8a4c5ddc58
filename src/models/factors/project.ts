// Products of rows with some vectors: z_t = Σ_j v_tj s_j (x_j − m_j).
import type { Samples } from '../../engine/dataset/dataset.ts';
import type { Setup } from '../../engine/program/program.ts';
import { defaultPartitionCount } from '../../base/world.ts';
import type { Session } from '../core/model.ts';
import { bufferAddress, viewBufferF64, run, runLocal } from '../core/run.ts';
import { mapRows } from '../core/parallel/map-rows.ts';
import { forEachRowBlock, factorBytes, packFactor, productBytes, paddedWidth } from './products.ts';

type ProjectOptions = {
  /** `vectors`: address of `count` × d f32. `scales`, `means`: addresses of s and m, d f32 each. */
  readonly count: number;
  readonly vectors: number;
  readonly scales: number;
  readonly means: number;
};

export const projectRows = mapRows({
  name: 'project-rows',
  shape({ data, options: { count } }: Setup<ProjectOptions>) {
    const { columns: d, storage } = data as Samples;
    return { d, count, width: paddedWidth(count), data: { storage, columns: d } };
  },
  perRow: ({ count }) => ({ codes: count * 4 }),
  buffers: ({ d, width, data }) => ({
    ...factorBytes(data, width),
    c: width * 4,
    origin: (d + 4) * 4,
    scaled: d * 4,
    squares: 8,
  }),
  sums: ({ width }) => 1 + width,
  work: ({ data, width }) => productBytes(data, width),
  maps: {
    project(ctx, { each, sums, work }) {
      const { kernels, arena, shape } = ctx;
      const { count: k, width } = shape;
      const factor = { V: ctx.buffer('V'), panels: ctx.buffer('panels') };
      const blockOptions = { width, work, origin: ctx.buffer('origin'), sums };
      each({}, (rows, at) =>
        forEachRowBlock(ctx, rows, blockOptions, ({ first, count, z, multiply }) => {
          multiply(factor);
          kernels.rows_shift(count, width, ctx.buffer('c'), 0, z, sums + 8);
          arena.f64[sums / 8]! += kernels.f32_sum_squares(count * width, z);
          kernels.rows_repack(count, k * 4, width * 4, k * 4, z, at('codes') + first * k * 4);
        }),
      );
    },
  },
  *steps(ctx, rows, { d, count, width, data }) {
    const { kernels, arena, options } = ctx;
    const { f32 } = arena;
    const { scales, means, vectors } = options;
    const [V, c, origin, scaled] = ['V', 'c', 'origin', 'scaled'].map((name) =>
      ctx.buffer(name),
    ) as [number, number, number, number];
    kernels.factor_columns(count, d, scales, vectors, width, V);
    const packed = packFactor(ctx, data, { V, panels: ctx.buffer('panels'), width });
    ctx.share(packed, 0, factorBytes(data, width)[packed]);
    // Only f32 rows are centred before the product. Byte and sparse rows must keep their zeros, so the product of
    // the means, `c`, is subtracted afterwards.
    const isShifted = data.storage === 'f32';
    f32.fill(0, c / 4, c / 4 + width);
    f32.fill(0, origin / 4, origin / 4 + d + 4);
    for (let j = 0; j < d; j++) {
      const mean = f32[means / 4 + j]!;
      if (isShifted) f32[origin / 4 + j] = mean;
      else f32[scaled / 4 + j] = mean * f32[scales / 4 + j]!;
    }
    for (let t = 0; t < count && !isShifted; t++) {
      f32[c / 4 + t] = kernels.f32_dot_wide(d, scaled, vectors + t * d * 4);
    }
    ctx.share('c', 0, width * 4);
    ctx.share('origin', 0, (d + 4) * 4);
    const sums = yield* rows.map('project', 1 + width);
    arena.f64[ctx.buffer('squares') / 8] = arena.f64[sums / 8]!;
    ctx.share('squares', 0, 8);
  },
});

/** z of the rows on this host, `count` numbers for each, and Σ ‖z‖² over all rows. */
export async function project(
  session: Session,
  data: Samples,
  options: ProjectOptions,
  runner: typeof run | typeof runLocal = run,
) {
  const partitions = defaultPartitionCount(session.world);
  const runResult = await runner(session, projectRows, { data, partitions, options });
  const [squares = NaN] = viewBufferF64(session, runResult, 'squares');
  const codes = bufferAddress(runResult, 'codes') / 4;
  const values = session.host.arena.f32.subarray(codes, codes + data.rows * options.count);
  return { squares, values };
}
