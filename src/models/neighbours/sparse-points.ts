// Sparse points, stored as lists of their nonzero entries: assembly/models/near-sparse.ts has the layout. A model
// with such points predicts rows of any storage.
import { chunkRows, copyTargets, type Scaling } from '../core/parallel/points.ts';
import { countEntries } from '../core/train/run.ts';
import { callKernel, f32, i32 } from '../core/solver/buffers.ts';
import type { Chunk } from '../core/solver/partition.ts';
import { Solver, type SolverSetup } from '../core/solver/solver.ts';
import { metricCodes } from './metric.ts';

/** Addresses of the arrays that store the lists. */
export type SparseLists = Readonly<Record<'starts' | 'columns' | 'values', number>>;

type EntriesOptions = Scaling & {
  /** Number of points that exist already, and number of their entries. */
  readonly before: number;
  readonly entries: number;
};

const solver = new Solver({
  name: 'neighbours-entries',
  shape: ({ data, options }: SolverSetup<EntriesOptions>) => ({
    count: options.before + data.rows,
    // Kernels read up to a vector beyond the last entry. A normalized row has at least one.
    entries: options.entries + countEntries(data) + (options.isNormalized ? data.rows : 0) + 4,
  }),
  buffers: ({ count, entries }) => ({
    starts: i32(count + 1),
    columns: i32(entries),
    points: f32(entries),
    targets: i32(count),
  }),
  chunkRows: () => chunkRows,
});

/**
 * Appends the rows' entries to the existing points' entries. The first partition processes all rows, since each row
 * begins where the previous one ends.
 */
export const neighboursEntries = solver.localProgram((ctx, { index, scan }) => {
  if (index > 0) return;
  const { before, entries, scales, isNormalized } = ctx.options;
  const metric = metricCodes[isNormalized ? 'cosine' : 'euclidean'];
  const { starts, columns, points: values, targets } = ctx.buffers;
  starts[before] = entries;
  const append = (chunk: Chunk) => {
    const point = before + chunk.row;
    const lists = { starts: starts.byteOffset + point * 4, columns, values, scales, metric };
    callKernel(ctx, 'near_entries', lists, chunk);
    copyTargets(ctx.arena, chunk, targets, point);
  };
  scan(append, { first: 0, last: ctx.data.rows });
});
