// Converts rows to points: dense f32, centred and scaled. assembly/models/neighbours.ts describes the layout.
// Every host does this for all of its rows.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import {
  defineProgram,
  type PartitionWork,
  type PushContext,
} from '../../../engine/program/program.ts';
import { createRowVisitor, type RowVisitor } from '../../../engine/dataset/rows/blocks.ts';
import { partitionRows, unpackBytes, storageCode } from './rows.ts';

/** Number of rows in a chunk. Rows are read, and compared with points, one chunk at a time. */
export const chunkRows = 64;
/** Addresses of the columns' centres and scales. */
export type Scaling = { readonly centres: number; readonly scales: number };

/** Writes rows to `to`, centred and scaled. */
export function scaleRows(
  ctx: PushContext<Scaling, { readonly work: number }>,
  { count, directory, to }: { count: number; directory: number; to: number },
): void {
  const { kernels, options, state } = ctx;
  const { columns: d, scale, storage } = ctx.data as Samples;
  for (let i = 0; i < count; i++) {
    const entry = directory + i * 16;
    kernels.row_dense(storageCode[storage], entry, d, scale, to + i * d * 4, state.work);
  }
  kernels.near_scale(count, d, options.centres, options.scales, to);
}

type Chunk = { readonly first: number; readonly count: number; readonly directory: number };

/** Calls `use` with the rows of a partition, some at a time. */
export function visitChunks(
  ctx: PushContext<Scaling, { readonly visit: RowVisitor }>,
  partition: number,
  use: (rows: Chunk) => void,
): void {
  const data = ctx.data as Samples;
  const range = partitionRows(data.rows, ctx.partitions, partition);
  ctx.state.visit(range, ({ first, last, directory }) =>
    use({ first, count: last - first, directory }),
  );
}

type AppendOptions = Scaling & {
  /** Number of points that come before these rows. */
  readonly before: number;
  /** True if the rows already are the points. */
  readonly isTargetsOnly?: boolean;
};

type AppendState = { readonly work: number; readonly visit: RowVisitor };

/** Appends the rows of a data set to the points. */
export const appendPointsProgram = defineProgram<AppendOptions, PartitionWork, AppendState>({
  name: 'neighbours-place',
  tables: () => [],
  clocks: () => 1,
  buffers({ data, options: { before, isTargetsOnly } }) {
    const { rows, columns } = data as Samples;
    return [
      { name: 'points', bytes: isTargetsOnly ? 0 : (before + rows) * columns * 4 },
      { name: 'targets', bytes: (before + rows) * 4 },
    ];
  },
  start: (ctx) => ({
    work: ctx.arena.allocate(unpackBytes(ctx.data as Samples, 0)),
    visit: createRowVisitor(ctx, ctx.data as Samples, chunkRows),
  }),
  push(ctx, { partition }) {
    const { i32 } = ctx.arena;
    const { columns } = ctx.data as Samples;
    visitChunks(ctx, partition, ({ first, count, directory }) => {
      const point = ctx.options.before + first;
      if (!ctx.options.isTargetsOnly)
        scaleRows(ctx, { count, directory, to: ctx.buffer('points') + point * columns * 4 });
      const targets = ctx.buffer('targets') / 4 + point;
      for (let i = 0; i < count; i++) i32[targets + i] = i32[directory / 4 + 4 * i + 3]!;
    });
  },
});
