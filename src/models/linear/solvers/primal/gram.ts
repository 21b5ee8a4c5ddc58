// Gram matrices of the centred rows, weighted by their curvature: over features, or over rows.
import { sumBy } from '../../../../base/lists.ts';
import type { Range } from '../../../../base/ranges.ts';
import { align } from '../../../../engine/memory/address.ts';
import { rangeItems } from '../../../core/parallel/phases.ts';
import { callKernel } from '../../../core/solver/buffers.ts';
import type { Chunk } from '../../../core/solver/partition.ts';
import type { TaskSteps } from '../../../core/solver/solver.ts';
import { copy } from '../../../core/solver/vectors.ts';
import { rowBands, squareRows } from '../dense-gram.ts';
import { sliceCells, solver, vectors, type Driver, type Rows, type Worker } from './layout.ts';
import { getMemory, locateRow } from './row-state.ts';
import { PANEL_DEPTH } from '../../../../engine/memory/bindings/primal/gram.ts';

/** Rows whose curvature in `output` is below `spacing` are sampled. */
type Sample = Readonly<Record<'output' | 'spacing', number>>;
const allRows: Sample = { output: 0, spacing: 0 };

/** Bytes of a value in the panels. */
const countValueBytes = (isQuantized: boolean): number => (isQuantized ? 4 : 8);

/** The time of a multiply-add in a Gram matrix of dense vectors, relative to f64. */
export const estimateSquareCost = (isQuantized: boolean): number => (isQuantized ? 0.3 : 1);

/** Visits the sampled rows. Their index entries are in the scratch `kept`, and their weights in U. */
function scanSample(
  ctx: Worker,
  rows: Rows,
  { output, spacing }: Sample,
  visit: (chunk: Chunk<unknown>, count: number) => void,
): void {
  const [{ kernels }, { width }, { U, kept }] = [ctx, ctx.shape, getMemory(ctx)];
  const isSoftmax = ctx.options.loss.kind === 'softmax';
  let carry = spacing / 2;
  rows.scan((chunk) => {
    const { count, directory } = chunk;
    const H = locateRow(ctx, rows, chunk.row).curvature;
    const operands = { width, output, spacing, carry, isSoftmax, H, U };
    carry = callKernel(ctx, 'curvature_sample', operands, chunk);
    visit(chunk, kernels.rows_keep_nonzero(count, directory, 1, U, kept));
  });
}

/** Sums rows [first, last) of the matrix, each padded like the last. Sparse rows are not centred. */
const sumBand = solver.task(
  'gram',
  {
    reads: ['features', 'slots', 'centre'],
    sums: 'band',
    length: (_, { first, last }: Range & Sample & { size: number }) =>
      align(last - first, 4) * align(last, 4),
  },
  (ctx, rows, band) => {
    const { kernels, buffers, data } = ctx;
    const { first, last, size } = band;
    const [stride, G] = [align(last, 4), rows.term.byteOffset];
    const { U, kept, panels } = getMemory(ctx);
    const { features, centre, slots } = buffers;
    const sparse = { directory: kept, U, slots, first, last, stride, G };
    const dense = { order: last, features, centre, size, panels };
    let filled = 0;
    const flush = () => {
      if (filled === 0) return;
      if (size === 4) kernels.panel_quantize(last, filled, panels);
      kernels.panel_square(first, last, filled, size, panels, stride, G);
      filled = 0;
    };
    scanSample(ctx, rows, band, ({ storage, scale, work }, count) => {
      if (data.storage === 'csr') callKernel(ctx, 'gram_add_sparse', { count, work }, sparse);
      for (let i = 0; data.storage !== 'csr' && i < count;) {
        const n = Math.min(count - i, PANEL_DEPTH - filled);
        const operands = {
          storage,
          count: n,
          directory: kept + i * 16,
          scale,
          U: U + i * 8,
          filled,
        };
        callKernel(ctx, 'panel_append', operands, dense);
        [i, filled] = [i + n, filled + n];
        if (filled === PANEL_DEPTH) flush();
      }
    });
    flush();
  },
);

/** `search` ← Σ h x over a sample, for one output. */
const sumSample = vectors.rowTask(
  'sample',
  { sums: ['search'] },
  (ctx, rows, { terms }, sample: Sample) => {
    const { U, kept: directory } = getMemory(ctx);
    scanSample(ctx, rows, sample, (chunk, count) => {
      callKernel(
        ctx,
        'rows_multiply_transposed',
        { count, directory, width: 1, squared: 0, U, G: terms[0]! },
        chunk,
      );
    });
  },
);

/** Multiply-adds, or their equivalent in time, of a Gram matrix over `order` features and `rows` rows. */
export function estimateGramCost(
  { shape, partitions }: Driver,
  { order, rows, isQuantized }: { order: number; rows: number; isQuantized: boolean },
): number {
  const { data, rowEntries } = shape;
  const bands = Math.ceil(order ** 2 / 2 / sliceCells);
  const perRow =
    data.storage === 'csr'
      ? 6 * Math.min(order, rowEntries) ** 2 + 12 * bands * rowEntries
      : order * ((order * estimateSquareCost(isQuantized)) / 2 + 8 * bands);
  return (
    Math.min(rows, shape.rows) * perRow + 30 * bands * shape.rows + 3 * partitions * order ** 2
  );
}

/**
 * Writes the Hessian of the loss for one output over the listed `features` to G, from a sample of about `rows` rows, or all if Infinity.
 * `means` and `diagonal` must be up to date.
 */
export function* computeFeatureGram(
  ctx: Driver,
  G: Float64Array,
  {
    features,
    output,
    rows,
    isQuantized,
  }: { features: readonly number[]; output: number; rows: number; isQuantized: boolean },
): TaskSteps<void> {
  const { kernels, buffers, shape, data } = ctx;
  const { means, diagonal, search, cells, width } = vectors.view(ctx);
  const [order, stride, spacing] = [
    features.length,
    align(features.length, 4),
    means[cells + output]! / rows,
  ];
  // Sparse rows are centred afterwards, which takes the sample's own means. Without an intercept, nothing is centred.
  const hasOwnMeans = ctx.options.fitIntercept && data.storage === 'csr' && spacing > 0;
  if (hasOwnMeans) yield* sumSample(ctx, { output, spacing });
  const total = hasOwnMeans ? search[shape.columns]! : means[cells + output]!;
  buffers.features.set(features);
  buffers.slots.fill(-1);
  features.forEach((j, slot) => {
    if (data.storage === 'csr') buffers.slots[j] = slot;
    buffers.centre[slot] = hasOwnMeans ? search[j]! / total || 0 : means[j * width + output]!;
  });
  for (let first = 0; first < order;) {
    const height = (Math.sqrt(first ** 2 + 4 * sliceCells) - first) / 2;
    const last = Math.min(order, first + 4 * Math.floor(height / 4));
    yield* sumBand(ctx, { first, last, output, spacing, size: countValueBytes(isQuantized) });
    const [bytes, to] = [align(last, 4) * 8, G.byteOffset + first * stride * 8];
    kernels.rows_repack(
      align(last - first, 4),
      bytes,
      bytes,
      stride * 8,
      buffers.band.byteOffset,
      to,
    );
    first = last;
  }
  features.forEach((j, slot) => {
    const [row, cell, exact] = [
      G.byteOffset + slot * stride * 8,
      slot * (stride + 1),
      diagonal[j * width + output]!,
    ];
    const { centre } = buffers;
    if (data.storage === 'csr')
      kernels.f64_axpy(slot + 1, -total * centre[slot]!, centre.byteOffset, row);
    // A sample can miss a rare feature.
    if (G[cell]! < exact * (shape.hasL1 ? 0.8 : 0.25) || exact === 0) G[cell] = exact;
  });
}

const countActiveRows = solver.workerTask('count-active', {}, (ctx, partitions) =>
  rangeItems(partitions).map((index) => {
    let sum = 0;
    scanSample(ctx, ctx.partition(index), allRows, (_, count) => (sum += count));
    return sum;
  }),
);

const gatherActiveRows = solver.task(
  'gather-active',
  { reads: ['centre'] },
  (ctx, rows, [counts, isQuantized]: [readonly number[], boolean]) => {
    const { activeRows, centre: means } = ctx.buffers;
    const [stride, { U, kept: directory }] = [align(ctx.shape.columns, 4), getMemory(ctx)];
    const first = sumBy(counts.slice(0, rows.index)) * stride;
    const own = activeRows.subarray(first, first + counts[rows.index]! * stride);
    let out = own.byteOffset;
    scanSample(ctx, rows, allRows, (chunk, count) => {
      callKernel(ctx, 'rows_centre', { count, directory, U, means, stride, out }, chunk);
      if (isQuantized) ctx.kernels.rows_quantize(count, stride, out);
      out += count * stride * 4;
    });
    ctx.shareArray(own);
  },
);

const squareActiveRows = solver.parallelFor(
  'row-gram',
  (ctx, bands, [order, size]: [number, number]) => {
    const [{ columns }, { panels }] = [ctx.shape, getMemory(ctx)];
    const directory = ctx.buffers.activeIndex.byteOffset;
    squareRows(ctx, bands, { order, columns, directory, size, panels });
  },
);

/**
 * Gathers S, the rows with curvature, in `activeRows`, and writes S Sᵀ to `gram`. Returns their number. Woodbury's formula
 * needs the exact product, so S itself is what gets quantized.
 */
export function* computeRowGram(ctx: Driver, isQuantized: boolean): TaskSteps<number> {
  const { centre, activeRows, activeIndex } = ctx.buffers;
  const { means, columns } = vectors.view(ctx);
  copy(ctx, means.subarray(0, columns), centre);
  const counts = (yield* countActiveRows(ctx)).flat();
  const order = sumBy(counts);
  yield* gatherActiveRows(ctx, [counts, isQuantized]);
  for (let i = 0; i < order; i++)
    activeIndex[4 * i] = activeRows.byteOffset + i * align(columns, 4) * 4;
  yield* squareActiveRows(ctx, rowBands, [order, countValueBytes(isQuantized)]);
  return order;
}
