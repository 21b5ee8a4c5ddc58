// Bins each value into a byte; trees are grown on these bins. Every host bins its rows in a local run. The cuts come
// from a sample of the rows, so they are the same for any number of threads.
//
//   open    builds the row index and the row weights
//   cut     per column: cuts at quantiles of a sample; with many rows, the cuts are denser in both tails
//   fill    per row: a byte for each value               layout: assembly/trees/bins.ts
//
// The raw rows may be spilled to a file: trees need only the bins and labels, which stay in memory. Rows that are
// mostly zeros are stored as lists of their nonzero entries: assembly/trees/sparse.ts.
import type { Range } from '../../base/ranges.ts';
import type { SampleBlock, Samples } from '../../engine/dataset/dataset.ts';
import { createRowReader, visitRows, type RowReader } from '../../engine/dataset/rows/blocks.ts';
import { defineProgram, type PushContext, type Setup } from '../../engine/program/program.ts';
import { stepwise } from '../../engine/program/steps.ts';
import { ranges } from '../../engine/scheduler/rotation.ts';
import type { Session } from '../core/model.ts';
import { estimateBufferBytes, type SizeEstimate } from '../core/size-estimate.ts';
import { bufferAddress, runLocal } from '../core/run.ts';
import { onEveryPartition } from '../core/parallel/phases.ts';
import { writeRowIndex } from '../../engine/dataset/rows/row-index.ts';
import type { Arena } from '../../engine/memory/arena.ts';
import { countRepeatedRows, getResamplingWeights, resampleRows } from '../resample.ts';
import { call } from '../core/parallel/call.ts';
import { partitionRows, storageCode } from '../core/parallel/rows.ts';

/** `count` row indices (i32) at `at`, evenly spaced among `rows` rows, in which each is repeated by its weight. */
type Resampled = Readonly<Record<'at' | 'count' | 'rows', number>>;

type BinOptions = {
  /** Number of columns that are interleaved in memory: see assembly/trees/bins.ts. */
  readonly width: number;
  /** The categorical columns, each with its number of categories. */
  readonly categories: readonly (readonly [column: number, count: number])[];
  /** Address of the class weights (f32), or 0 if all are 1. */
  readonly classWeights: number;
  /** Address of the row weights, or 0 if all are 1. */
  readonly rowWeights: number;
  /** The cuts are computed from the first `trainingRows` rows only. */
  readonly trainingRows: number;
  /** With sample weights: the rows that the cuts are computed from. */
  readonly resampled?: Resampled | undefined;
  /** True to store the binned rows as lists of entries. */
  readonly sparse: boolean;
};

type Work = Range & { readonly kind: 'open' | 'cut' | 'fill' };
type Context = PushContext<BinOptions, RowReader>;

/** Maximum bins per column. With more columns than rows, fewer bins give equally good trees in half the time. */
const maxBins = ({ rows, columns }: Pick<Samples, 'rows' | 'columns'>) =>
  columns > rows ? 63 : 255;
/** Number of values sampled for the cuts, over all columns together. */
const sampledValues = 8_000_000;
const [chunkRows, cutBytes, minSampleRows] = [2048, 1024, 2000];

/** Number of sampled rows from which cuts are made. */
function countSampledRows({ rows, columns, nonzeros, storage }: Samples): number {
  const cells = storage === 'csr' ? nonzeros / rows : columns;
  return Math.min(rows, Math.max(minSampleRows, Math.floor(sampledValues / Math.max(cells, 1))));
}

/** Passes the sampled rows to `onRange`, as ranges of indices into the sample. */
function forEachSampled(
  ctx: Context,
  { rows, sample }: { readonly rows: number; readonly sample: number },
  onRange: (range: Range, directory: number) => void,
): void {
  const source = ctx.state.blocks({ first: 0, last: rows });
  const toSampleIndex = (row: number) => Math.ceil((row * sample) / rows);
  for (let i = 0; i < source.count; i++) {
    const block = source.lease(i);
    const last = toSampleIndex(block.last);
    for (let first = toSampleIndex(block.first); first < last; first += chunkRows) {
      ctx.poll();
      // Shift the block's row index, so that kernels can address it by global row number.
      const directory = block.directory - block.first * 16;
      onRange({ first, last: Math.min(last, first + chunkRows) }, directory);
    }
    source.release(i);
  }
}

/** Like `forEachSampled`, for resampled rows. They are never spilled. */
function forEachResampled(
  ctx: Context,
  { at, count }: Resampled,
  onRange: (range: Range, directory: number) => void,
): void {
  const { i32, allocate } = ctx.arena;
  const [rowIndex, chunk] = [ctx.buffer('directory') / 4, allocate(chunkRows * 16)];
  for (let first = 0; first < count; first += chunkRows) {
    ctx.poll();
    const rows = i32.subarray(at / 4 + first, at / 4 + Math.min(count, first + chunkRows));
    rows.forEach((row, i) =>
      i32.copyWithin(chunk / 4 + 4 * i, rowIndex + 4 * row, rowIndex + 4 * row + 4),
    );
    onRange({ first: 0, last: rows.length }, chunk);
  }
}

function computeCuts(ctx: Context, { first, last }: Range): void {
  const { arena, kernels, options } = ctx;
  const data = { ...(ctx.data as Samples), rows: options.trainingRows };
  const { resampled } = options;
  const sample = resampled?.count ?? countSampledRows(data);
  const visit = (onRange: (range: Range, directory: number) => void) =>
    resampled
      ? forEachResampled(ctx, resampled, onRange)
      : forEachSampled(ctx, { rows: data.rows, sample }, onRange);
  const binsMax = maxBins({ ...data, rows: resampled?.rows ?? data.rows });
  const count = last - first;
  const ends = arena.allocate(count * 4);
  const cells = arena.i32.subarray(ends / 4, ends / 4 + count);
  const collectValues = (values: number) =>
    visit((range, directory) => {
      call(ctx, 'trees_values', {
        storage: storageCode[data.storage],
        n: resampled ? sample : data.rows,
        sample,
        from: range.first,
        to: range.last,
        directory,
        scale: data.scale,
        first,
        last,
        ends,
        values,
      });
    });
  cells.fill(0);
  collectValues(0);
  const counts = cells.slice();
  const maxCount = counts.reduce((a, b) => Math.max(a, b), 0);
  let total = 0;
  counts.forEach((nonzeros, i) => {
    cells[i] = total;
    total += nonzeros;
  });
  const values = arena.allocate(total * 4 + 16);
  collectValues(values);
  const work = arena.allocate(12 * (maxCount + 1) + 8192 + 64);
  const categories = new Map(options.categories);
  const kinds = arena.i32.subarray(ctx.buffer('kinds') / 4);
  counts.forEach((nonzeros, i) => {
    ctx.poll();
    const column = first + i;
    const at = values + (cells[i]! - nonzeros) * 4;
    const cuts = ctx.buffer('cuts') + column * cutBytes;
    const bins = kernels.trees_cuts(nonzeros, at, sample - nonzeros, binsMax, cuts, work);
    const codes = categories.get(column);
    kinds[column] = codes === undefined ? bins : -Math.max(codes, bins);
  });
}

/** A spilled block reduced to its labels: its values are in a file. */
const stripValues = (block: SampleBlock): SampleBlock => ({ ...block, x: 0, index: 0, value: 0 });

function indexRows(ctx: Context, { first, last }: Range): void {
  const { kernels, options } = ctx;
  const data = ctx.data as Samples;
  const at = ctx.buffer('directory') + first * 16;
  if (data.spill === undefined) ctx.state.open({ first, last });
  else writeRowIndex(ctx, { ...data, blocks: data.blocks.map(stripValues) }, { first, last }, at);
  const { classWeights, rowWeights } = options;
  const weightsAddress = rowWeights === 0 ? 0 : rowWeights + first * 4;
  kernels.trees_weights(
    last - first,
    at,
    classWeights,
    weightsAddress,
    ctx.buffer('weights') + first * 4,
  );
}

/** Work memory of trees_bins. */
const workBytes = 256;

function fillBins(ctx: Context, { first, last }: Range): void {
  const { kernels, options } = ctx;
  const data = ctx.data as Samples;
  const [kinds, cuts] = [ctx.buffer('kinds'), ctx.buffer('cuts')];
  const work = ctx.scratch.at;
  visitRows(ctx.state, { first, last }, ({ first: row, last: end, directory }) => {
    ctx.poll();
    if (options.sparse) {
      const starts = ctx.buffer('starts') + row * 4;
      const args = [end - row, directory, data.scale, kinds, cuts, starts] as const;
      kernels.sparse_bins(...args, ctx.buffer('entries'));
      return;
    }
    call(ctx, 'trees_bins', {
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
      bins: ctx.buffer('bins'),
      work,
    });
  });
}

export const treesBins = defineProgram({
  name: 'trees-bins',
  tables: () => [],
  buffers({ data, options }: Setup<BinOptions>) {
    const { rows, columns, nonzeros } = data as Samples;
    const { width, sparse } = options;
    return [
      { name: 'directory', bytes: rows * 16 },
      { name: 'weights', bytes: rows * 4 },
      { name: 'kinds', bytes: columns * 4 },
      { name: 'cuts', bytes: columns * cutBytes },
      // Kernels read 8 bytes at a time.
      { name: 'bins', bytes: sparse ? 0 : Math.ceil(columns / width) * width * rows + 16 },
      { name: 'starts', bytes: sparse ? (rows + 1) * 4 : 0 },
      { name: 'entries', bytes: sparse ? nonzeros * 4 : 0 },
      { name: 'usual', bytes: sparse ? columns : 0 },
    ];
  },
  scratchBytes: () => workBytes,
  start: (ctx) =>
    createRowReader(ctx, ctx.data as Samples, {
      directory: ctx.buffer('directory'),
      grain: chunkRows,
    }),
  push(ctx: Context, { kind, first, last }: Work) {
    if (kind === 'cut') return computeCuts(ctx, { first, last });
    const { rows } = ctx.data as Samples;
    const from = partitionRows(rows, ctx.partitions, first).first;
    const to = partitionRows(rows, ctx.partitions, last - 1).last;
    return (kind === 'open' ? indexRows : fillBins)(ctx, { first: from, last: to });
  },
  ...stepwise<BinOptions, Work, void>(function* (ctx) {
    const { rows, columns } = ctx.data as Samples;
    yield* onEveryPartition(ctx, { kind: 'open' as const });
    yield ranges(columns, Math.min(columns, ctx.workers)).map((range) => ({
      kind: 'cut',
      ...range,
    }));
    if (ctx.options.sparse) {
      const address = (name: string) => ctx.buffer(name);
      const args = [rows, address('directory'), address('starts')] as const;
      ctx.kernels.sparse_open(
        ...args,
        columns,
        address('kinds'),
        address('cuts'),
        address('usual'),
      );
    }
    yield* onEveryPartition(ctx, { kind: 'fill' as const });
  }),
});

/** Bytes of the binned rows, computed from the sizes of the data. */
export const binnedBytes = (estimate: SizeEstimate, sparse = false): number =>
  estimateBufferBytes(treesBins, estimate, {
    options: {
      width: 1,
      categories: [],
      classWeights: 0,
      rowWeights: 0,
      trainingRows: estimate.data.rows,
      sparse,
    } satisfies BinOptions,
    partitions: 1,
  });

/** Addresses of the binned rows. */
export type BinnedRows = Awaited<ReturnType<typeof binRows>>;

function resample(arena: Arena, data: Samples, known: number): Resampled | undefined {
  const weights = getResamplingWeights(arena, data)?.subarray(0, known);
  if (weights === undefined) return undefined;
  const rows = countRepeatedRows(weights);
  const sample = resampleRows(
    weights,
    countSampledRows({ ...data, rows, nonzeros: (data.nonzeros * rows) / data.rows }),
  );
  const at = arena.allocate(sample.byteLength);
  arena.i32.set(sample, at / 4);
  return { at, count: sample.length, rows };
}

export async function binRows(session: Session, data: Samples, binOptions: BinOptions) {
  const options = {
    ...binOptions,
    resampled: resample(session.host.arena, data, binOptions.trainingRows),
  };
  const run = await runLocal(session, treesBins, { data, options });
  const at = (name: string) => bufferAddress(run, name);
  return {
    bins: at('bins'),
    kinds: at('kinds'),
    cuts: at('cuts'),
    directory: at('directory'),
    weights: at('weights'),
    /** The binned rows as lists of entries, in place of `bins`: assembly/trees/sparse.ts. */
    sparse: options.sparse
      ? { starts: at('starts'), entries: at('entries'), usual: at('usual') }
      : undefined,
  };
}
