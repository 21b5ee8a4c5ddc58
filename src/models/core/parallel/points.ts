// Converts rows to points: dense f32, centred and scaled. assembly/models/neighbours.ts describes the layout.
// Every host does this for all of its rows.
import type { Context } from '../../../engine/program/program.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import { f32, i32 } from '../solver/buffers.ts';
import type { Chunk } from '../solver/partition.ts';
import { Solver, type SolverSetup } from '../solver/solver.ts';

/** Number of rows in a chunk. Rows are read, and compared with points, one chunk at a time. */
export const chunkRows = 64;
export type Scaling = {
  /** Addresses of the columns' centres and scales. */
  readonly centres: number;
  readonly scales: number;
  /** The scales include this factor (../prepare/range-factor.ts). Default: 1. */
  readonly rangeFactor?: number;
  /** Rows are then scaled to length 1. */
  readonly isNormalized?: boolean;
};

/** Writes the rows of a chunk to `to`, centred and scaled. */
export function scaleRows(
  { kernels, options }: Pick<Context<Scaling>, 'kernels' | 'options'>,
  { storage, count, directory, d, scale, work }: Chunk,
  to: number,
): void {
  for (let i = 0; i < count; i++)
    kernels.row_dense(storage, directory + i * 16, d, scale, to + i * d * 4, work);
  kernels.near_scale(count, d, options.centres, options.scales, to);
  if (options.isNormalized) kernels.near_normalize(count, d, to);
}

/** Copies the labels of a chunk to `targets`, from index `first` on. Classes and numbers are both copied as bits. */
export function copyTargets(
  { i32: cells }: Arena,
  { count, directory }: Chunk,
  targets: Int32Array,
  first: number,
): void {
  for (let i = 0; i < count; i++) targets[first + i] = cells[directory / 4 + 4 * i + 3]!;
}

type AppendOptions = Scaling & {
  /** Number of points that come before these rows. */
  readonly before: number;
  /** True if the rows already are the points, or become them by being normalized in place. */
  readonly isTargetsOnly?: boolean;
};

const solver = new Solver({
  name: 'neighbours-place',
  shape: ({ data, options: { before, isTargetsOnly } }: SolverSetup<AppendOptions>) => ({
    count: before + data.rows,
    width: isTargetsOnly ? 0 : data.columns,
  }),
  buffers: ({ count, width }) => ({ points: f32(count * width), targets: i32(count) }),
  chunkRows: () => chunkRows,
});

/** Appends the rows of a data set to the points. */
export const appendPointsProgram = solver.localProgram((ctx, { scan }) => {
  const { arena, buffers, options } = ctx;
  scan((chunk) => {
    const point = options.before + chunk.row;
    if (!options.isTargetsOnly)
      scaleRows(ctx, chunk, buffers.points.byteOffset + point * chunk.d * 4);
    else if (options.isNormalized)
      ctx.kernels.near_normalize(chunk.count, chunk.d, arena.u32[chunk.directory / 4]!);
    copyTargets(arena, chunk, buffers.targets, point);
  });
});
