// Sparse points, stored as lists of their nonzero entries: assembly/models/near-sparse.ts has the layout. A model
// with such points predicts rows of any storage.
import type { Samples } from '../../engine/dataset/dataset.ts';
import { createRowVisitor, type RowVisitor } from '../../engine/dataset/rows/blocks.ts';
import { defineProgram, type PartitionWork } from '../../engine/program/program.ts';
import { chunkRows, type Scaling } from '../core/parallel/points.ts';
import { storageCode, unpackBytes } from '../core/parallel/rows.ts';
import { countEntries } from '../core/train/run.ts';
import { call } from '../core/parallel/call.ts';

/** Addresses of the arrays that store the lists. */
export type SparseLists = Readonly<Record<'starts' | 'columns' | 'values', number>>;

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
    const bytes = (entries + countEntries(samples)) * 4 + 16;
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
      call(ctx, 'near_entries', {
        storage: storageCode[data.storage],
        count,
        directory,
        d: data.columns,
        scale: data.scale,
        scales: ctx.options.scales,
        starts: starts + point * 4,
        columns,
        values,
        work: ctx.state.work,
      });
      const targets = ctx.buffer('targets') / 4 + point;
      for (let i = 0; i < count; i++) i32[targets + i] = i32[directory / 4 + 4 * i + 3]!;
    });
  },
});
