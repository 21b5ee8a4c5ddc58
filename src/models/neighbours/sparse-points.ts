// Sparse points, stored as lists of their nonzero entries: assembly/models/near-sparse.ts has the layout. A model
// with such points predicts rows of any storage.
import type { Samples } from '../../engine/dataset/dataset.ts';
import { createRowVisitor, type RowVisitor } from '../../engine/dataset/rows/blocks.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import {
  defineProgram,
  type PartitionWork,
  type PushContext,
} from '../../engine/program/program.ts';
import { chunkRows, type Scaling } from '../core/parallel/points.ts';
import { storageCode, unpackBytes } from '../core/parallel/rows.ts';
import { call } from '../core/parallel/call.ts';

/** Addresses of the arrays that store the lists. */
export type SparseLists = Readonly<Record<'starts' | 'columns' | 'values', number>>;

/** Upper bound for the number of entries in `rowCount` rows. */
const maxEntries = ({ storage, rows, columns, nonzeros }: Samples, rowCount: number) =>
  Math.min(storage === 'csr' ? nonzeros : rows * columns, rowCount * columns);

type EntriesOptions = Scaling & {
  /** Number of points that exist already, and number of their entries. */
  readonly before: number;
  readonly entries: number;
};

type State = { readonly work: number; readonly visit: RowVisitor };

/**
 * Appends the rows' entries to the existing points' entries. The first partition processes all rows, since each row
 * begins where the previous one ends.
 */
export const neighboursEntries = defineProgram<EntriesOptions, PartitionWork, State>({
  name: 'neighbours-entries',
  tables: () => [],
  clocks: () => 1,
  buffers({ data, options: { before, entries } }) {
    const samples = data as Samples;
    const bytes = (entries + maxEntries(samples, samples.rows)) * 4 + 16;
    return [
      { name: 'starts', bytes: (before + samples.rows + 1) * 4 },
      { name: 'columns', bytes },
      { name: 'points', bytes },
      { name: 'targets', bytes: (before + samples.rows) * 4 },
    ];
  },
  start: (ctx) => ({
    work: ctx.arena.allocate(unpackBytes(ctx.data as Samples, 0)),
    visit: createRowVisitor(ctx, ctx.data as Samples, chunkRows),
  }),
  push(ctx, { partition }) {
    if (partition > 0) return;
    const { i32 } = ctx.arena;
    const { before, entries } = ctx.options;
    const data = ctx.data as Samples;
    const [starts, columns, values] = [
      ctx.buffer('starts'),
      ctx.buffer('columns'),
      ctx.buffer('points'),
    ];
    i32[starts / 4 + before] = entries;
    ctx.state.visit({ first: 0, last: data.rows }, ({ first, last, directory }) => {
      const [point, count] = [before + first, last - first];
      listEntries(ctx, { count, directory }, { starts: starts + point * 4, columns, values });
      const targets = ctx.buffer('targets') / 4 + point;
      for (let i = 0; i < count; i++) i32[targets + i] = i32[directory / 4 + 4 * i + 3]!;
    });
  },
});

type Rows = { readonly count: number; readonly directory: number };

/** Appends rows to the lists. `starts`: address of the last existing start. */
function listEntries(
  ctx: PushContext<Scaling, { readonly work: number }>,
  { count, directory }: Rows,
  { starts, columns, values }: SparseLists,
): void {
  const { columns: d, scale, storage } = ctx.data as Samples;
  const source = { storage: storageCode[storage], count, directory, d, scale };
  call(ctx, 'near_entries', {
    ...source,
    starts,
    columns,
    values,
    scales: ctx.options.scales,
    work: ctx.state.work,
  });
}

/** A thread's buffers for its query rows: as lists, and transposed. */
export type QueryBuffers = SparseLists & { readonly turned: number; readonly limits: number };

export function allocateQueryBuffers(arena: Arena, data: Samples): QueryBuffers {
  const bytes = maxEntries(data, chunkRows) * 4 + 16;
  return {
    starts: arena.allocate((chunkRows + 1) * 4),
    columns: arena.allocate(bytes),
    values: arena.allocate(bytes),
    turned: arena.allocate((data.columns + 1) * chunkRows * 4),
    limits: arena.allocate(chunkRows * 4),
  };
}

/** Prepares some rows for `near_listed`. */
export function transposeRows(
  ctx: PushContext<Scaling, { readonly work: number }>,
  rows: Rows,
  buffers: QueryBuffers,
): void {
  const { columns: d } = ctx.data as Samples;
  const { starts, columns, values, turned } = buffers;
  ctx.arena.i32[starts / 4] = 0;
  listEntries(ctx, rows, buffers);
  ctx.kernels.near_turn(rows.count, d, starts, columns, values, turned);
}
