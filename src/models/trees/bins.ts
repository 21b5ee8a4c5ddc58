// Bins each value into a byte; trees are grown on these bins. Every host bins its own rows, and numbers them from 0.
//
//   label   copies the labels into one array, and computes the row weights
//   cut     per column: cuts at quantiles of a sample of all hosts' rows (cuts.ts)
//   fill    per row: a byte for each value               layout: assembly/trees/bins.ts
//
// The raw rows may be spilled to a file: trees need only the bins and labels, which stay in memory. Rows that are
// mostly zeros are stored as lists of their nonzero entries: assembly/trees/sparse.ts.
import { maxBy, sumBy } from '../../base/lists.ts';
import { defaultPartitionCount } from '../../base/world.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { align } from '../../engine/memory/address.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import type { Setup } from '../../engine/program/program.ts';
import type { Session } from '../core/model.ts';
import { estimateBufferBytes, type SizeEstimate } from '../core/train/size-estimate.ts';
import { run, runLocal } from '../core/train/run.ts';
import { copyLabels } from '../core/prepare/read-labels.ts';
import { BINS_WORK_BYTES } from '../../engine/memory/bindings/trees/bins.ts';
import { getResamplingWeights, resampleShards } from '../resample.ts';
import { countLocalRows, localSamples, storageCode } from '../core/parallel/rows.ts';
import { callKernel, i32, toAddresses, u32, u8 } from '../core/solver/buffers.ts';
import { Solver, type SolverSetup } from '../core/solver/solver.ts';
import { countSampledRows, cutBuffers, cutPhases, getRowVisitor } from './cuts.ts';
import type { CutOptions, Resampled } from './cuts.ts';
import { locateWorker, splitOnHost } from './shards.ts';

type BinOptions = CutOptions & {
  /** Number of columns that are interleaved in memory: see assembly/trees/bins.ts. */
  readonly width: number;
  /** Address of the class weights (f32), or 0 if all are 1. */
  readonly classWeights: number;
  /** Address of the row weights (f32), which are multiplied by the class weights in place; 0 if there are neither. */
  readonly weights: number;
  /** True to store the binned rows as lists of entries. */
  readonly sparse: boolean;
  /** Levels of all trees together, each of which reads a bin of every row; by default many. */
  readonly levels?: number | undefined;
};

const solver = new Solver({
  name: 'trees-bins',
  shape: (setup: SolverSetup<BinOptions>) => setup,
  buffers(setup) {
    const { rows, columns, blocks } = localSamples(setup.data);
    const nonzeros = sumBy(blocks, (block) => block.nonzeros);
    const { width, sparse } = setup.options;
    return {
      labels: i32(rows),
      ...cutBuffers(setup),
      // Kernels read 8 bytes at a time.
      bins: u8(sparse ? 0 : Math.ceil(columns / width) * width * rows + 16),
      columnBins: u8(hasColumnCopy(setup) ? columns * rows : 0),
      starts: u32(sparse ? rows + 1 : 0),
      entries: u32(sparse ? nonzeros : 0),
      usual: u8(sparse ? columns : 0),
    };
  },
  workBytes: () => BINS_WORK_BYTES,
});
type Context = typeof solver.DirectWorker;

/** A binned row's weight. */
export const readWeight = ({ f32 }: Arena, weights: number, row: number): number =>
  weights === 0 ? 1 : f32[weights / 4 + row]!;

function labelRows(ctx: Context): void {
  const data = localSamples(ctx.data);
  const { first, last } = splitOnHost(ctx, data.rows);
  const labels = ctx.buffers.labels.byteOffset + first * 4;
  copyLabels(ctx.arena, data, { first, last, to: labels });
  const { classWeights, weights } = ctx.options;
  if (weights !== 0)
    ctx.kernels.trees_weights(last - first, labels, classWeights, weights + first * 4);
}

/** For sparse rows: finds where each row's entries begin, and each column's bin of 0. */
function openEntries(ctx: Context): void {
  if (locateWorker(ctx).index > 0) return;
  const { starts, kinds, cuts, usual } = toAddresses(ctx.buffers);
  ctx.buffers.starts[0] = 0;
  let at = starts;
  for (const { rows, rowStart } of ctx.data.blocks) {
    ctx.kernels.sparse_starts(rows, rowStart, at);
    at += 4 * rows;
  }
  ctx.kernels.sparse_zero_bins(ctx.data.columns, kinds, cuts, usual);
}

/** Sizes of a host's bins, in bytes, between which they get a copy that is stored column by column. */
const columnCopyBytes = { min: 2 ** 21, max: 2 ** 28 };

/**
 * True if the bins get that copy. A split reads one column, which then stays in the cache; interleaved bins do not,
 * unless the table is small. The copy is made only where it adds little: beside f32 values in memory. Copying a
 * column costs about what it saves on one level.
 */
function hasColumnCopy({ data, options }: Pick<Setup<BinOptions>, 'data' | 'options'>): boolean {
  const { rows, columns, storage, spill } = localSamples(data as Samples);
  const isInRange = rows * columns >= columnCopyBytes.min && rows * columns <= columnCopyBytes.max;
  const pays = options.width > 1 && (options.levels ?? Infinity) >= columns;
  return pays && storage === 'f32' && spill === undefined && isInRange;
}

function fillBins(ctx: Context): void {
  const { kernels, options } = ctx;
  const data = localSamples(ctx.data);
  const { kinds, cuts, bins, columnBins, starts, entries } = toAddresses(ctx.buffers);
  const [work, isCopied] = [ctx.work.byteOffset, hasColumnCopy(ctx)];
  getRowVisitor(ctx)(splitOnHost(ctx, data.rows), ({ first: row, last: end, directory }) => {
    if (options.sparse) {
      kernels.sparse_bins(end - row, directory, data.scale, kinds, cuts, starts + row * 4, entries);
      return;
    }
    callKernel(ctx, 'trees_bins', {
      storage: storageCode[data.storage],
      count: end - row,
      directory,
      d: data.columns,
      scale: data.scale,
      kinds,
      cuts,
      n: data.rows,
      first: row,
      width: options.width,
      bins,
      work,
    });
    if (!isCopied) return;
    kernels.trees_transpose(
      end - row,
      data.columns,
      data.rows,
      row,
      options.width,
      bins,
      columnBins,
    );
  });
}

export const treesBins = solver.workerProgram(labelRows, ...cutPhases, (ctx) => {
  if (!ctx.options.sparse) return fillBins(ctx);
  openEntries(ctx);
  // A barrier: all workers need the rows' starts.
  ctx.afterCollectives(() => fillBins(ctx));
});

type WeightOptions = Partial<Record<'sampleWeight' | 'classWeight' | 'scalePosWeight', unknown>>;

const hasWeights = ({ sampleWeight, classWeight = 'none', scalePosWeight = 1 }: WeightOptions) =>
  sampleWeight !== undefined || classWeight !== 'none' || scalePosWeight !== 1;

/** Bytes of the binned rows, computed from the sizes of the data. */
export const binnedBytes = (
  estimate: SizeEstimate,
  layout: Pick<BinOptions, 'width' | 'sparse'>,
  options: WeightOptions,
): number =>
  (hasWeights(options) ? 4 * countLocalRows(estimate.data) : 0) +
  estimateBufferBytes(treesBins, estimate, {
    options: {
      ...layout,
      categories: [],
      classWeights: 0,
      weights: 0,
      trainingRows: estimate.data.rows,
    } satisfies BinOptions,
    partitions: 1,
  });

/** Addresses of binned rows as lists of entries, and of each column's zero bin: assembly/trees/sparse.ts. */
export type SparseBins = Readonly<Record<'starts' | 'entries' | 'usual', number>>;

/** Addresses of the binned rows. */
export type BinnedRows = Awaited<ReturnType<typeof binRows>>;

async function resample(
  { host: { arena }, world }: Session,
  data: Samples,
  trainingRows: number,
): Promise<Resampled | undefined> {
  const end = Math.min(countLocalRows(data), Math.max(0, trainingRows - data.first));
  const weights = getResamplingWeights(arena, data)?.subarray(0, end);
  if (weights === undefined) return undefined;
  const { rows, count, repeated } = await resampleShards(world, weights, (all) =>
    countSampledRows({ ...data, rows: all, nonzeros: (data.nonzeros * all) / data.rows }),
  );
  const at = arena.allocate(rows.byteLength);
  arena.i32.set(rows, at / 4);
  return { at, localCount: rows.length, count, repeated };
}

/** Bins this host's rows. All hosts must call it. */
export async function binRows(session: Session, data: Samples, binOptions: BinOptions) {
  const { world } = session;
  const resampled = await resample(session, data, binOptions.trainingRows);
  const options = { ...binOptions, resampled };
  const request = { data, options, partitions: defaultPartitionCount(world) };
  // Checkpoints are looked up by run number, and this run has none.
  const start = world.size === 1 ? runLocal : run;
  const result = await start({ ...session, checkpointer: undefined }, treesBins, request);
  // Frees the sample of the cuts, and the workers' copies of its columns.
  const ends = Object.values(result.buffers).map((view) => view.byteOffset + view.byteLength);
  session.host.arena.release(align(maxBy(ends), 16));
  const at = toAddresses(result.buffers);
  return {
    bins: at.bins,
    /** A copy of `bins` that is stored column by column, or 0. */
    columnBins: hasColumnCopy(request) ? at.columnBins : 0,
    kinds: at.kinds,
    cuts: at.cuts,
    distinct: at.distinct,
    /** i32 classes, or f32 numbers. */
    labels: at.labels,
    /** f32, or 0 if all are 1. */
    weights: options.weights,
    /** The binned rows as lists of entries, in place of `bins`: assembly/trees/sparse.ts. */
    sparse: options.sparse
      ? { starts: at.starts, entries: at.entries, usual: at.usual }
      : undefined,
  };
}
