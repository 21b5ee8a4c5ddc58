// Products of a block of vectors with Yᵀ Y, Y and Yᵀ, where row i of Y is √(w_i / (n − 1)) s (x_i − m). Sparse rows and
// bytes keep their zeros: m is subtracted from the products instead. Every result goes to the buffer `block`.
import { defineState, type TaskSteps } from '../../../core/solver/solver.ts';
import { factorExtents, forEachRowBlock, packFactor, type RowBlock } from '../../products.ts';
import { createTallOps, viewTall } from '../../tall.ts';
import { findSampleFactor, selectSample } from './sample.ts';
import { solver, type Driver } from './solver.ts';
import { allocateArray, callKernel, f64 } from '../../../core/solver/buffers.ts';

type Worker = typeof solver.Worker;
/** `row`: the number of a block's first row; `weights`: the address of its weight, or 0. */
type Position = Readonly<Record<'row' | 'weights', number>>;

type Rows = typeof solver.Partition & { readonly term: Float64Array | Float32Array };

const getTotals = defineState((ctx: Worker) => allocateArray(ctx, f64(ctx.shape.blockSize)));

function scanBlocks(
  ctx: Worker,
  { scan, term }: Rows,
  visit: (block: RowBlock, position: Position) => void,
): void {
  const { origin, gaps } = ctx.options;
  const { d, blockSize: width } = ctx.shape;
  const hasFloatSums = term.BYTES_PER_ELEMENT === 4;
  const workspace = {
    width,
    work: ctx.work.byteOffset,
    origin,
    sums: term.byteOffset,
    hasFloatSums,
  };
  scan((chunk) =>
    forEachRowBlock(ctx, chunk, workspace, (block) => {
      const { first, count, x } = block;
      if (gaps === true) ctx.kernels.rows_complete(count, d, x, 0, 0, 0);
      visit(block, { row: chunk.row + first, weights: chunk.weights && chunk.weights + first * 8 });
    }),
  );
}

function applyRootWeights(
  { kernels, arena, shape }: Worker,
  { count, z }: RowBlock,
  weights: number,
) {
  for (let i = 0; i < count && weights !== 0; i++) {
    const root = Math.sqrt(arena.f64[weights / 8 + i]!);
    kernels.f32_scale(shape.blockSize, root, z + i * shape.blockSize * 4);
  }
}

/** Sums Xᵀ z and then z, for z = w (X V − shift), over all rows or over the sample. */
const sumCovarianceProduct = solver.task(
  'apply',
  {
    reads: ['V', 'panels', 'shift'],
    extents: ({ data, blockSize }) => factorExtents(data, blockSize),
    sums: 'sums',
    sparse: true,
  },
  (ctx, partition, isSample: boolean) => {
    const rows = isSample ? selectSample(partition) : partition;
    const { kernels, buffers, shape } = ctx;
    const [shift, totals] = [
      buffers.shift.byteOffset,
      rows.term.subarray(-shape.blockSize).byteOffset,
    ];
    scanBlocks(ctx, rows, (block, { weights }) => {
      block.multiply(buffers);
      kernels.rows_shift(block.count, shape.blockSize, shift, weights, block.z, totals);
      block.addTransposedProduct();
    });
  },
);

/** Adds Xᵀ z to the term, for z = √w rowBlock − shift. Returns the sum of the z. */
function addTransposedProduct(
  ctx: Worker & { readonly buffers: Pick<Driver['buffers'], 'rowBlock' | 'shift'> },
  rows: Rows,
) {
  const { rowBlock, shift } = ctx.buffers;
  const { blockSize } = ctx.shape;
  const totals = getTotals(ctx).fill(0);
  scanBlocks(ctx, rows, (block, { row, weights }) => {
    const { count, z } = block;
    ctx.arena.copy(z, rowBlock.byteOffset + row * blockSize * 4, count * blockSize * 4);
    applyRootWeights(ctx, block, weights);
    ctx.kernels.rows_shift(count, blockSize, shift.byteOffset, 0, z, totals.byteOffset);
    block.addTransposedProduct();
  });
  return { totals: Array.from(totals) };
}

const sumSparseTransposed = solver.task(
  'transposed',
  { reads: ['rowBlock', 'shift'], sums: 'sums', sparse: true },
  addTransposedProduct,
);

/** A partition of wide data has few rows, so f32 is accurate enough, and clearing and adding f64 would rival the product. */
const sumDenseTransposed = solver.task(
  'dense-transposed',
  { reads: ['rowBlock', 'shift'], sums: 'floatSums' },
  addTransposedProduct,
);

/** rowBlock ← √w (X V − shift), on the driver's host. */
const gatherProduct = solver.task(
  'product',
  {
    reads: ['V', 'panels', 'shift', 'rowBlock'],
    extents: ({ data, blockSize }) => ({ ...factorExtents(data, blockSize), rowBlock: 0 }),
    sums: 'sums',
    length: ({ blockSize }) => blockSize,
  },
  (ctx, rows) => {
    const { rowBlock, shift } = ctx.buffers;
    const { blockSize } = ctx.shape;
    scanBlocks(ctx, rows, (block, { row, weights }) => {
      const { count, z } = block;
      block.multiply(ctx.buffers);
      ctx.kernels.rows_shift(count, blockSize, shift.byteOffset, 0, z, rows.term.byteOffset);
      applyRootWeights(ctx, block, weights);
      ctx.arena.copy(rowBlock.byteOffset + row * blockSize * 4, z, count * blockSize * 4);
    });
    ctx.shareArray(rowBlock.subarray(rows.first * blockSize, rows.last * blockSize));
  },
);

/** Fills the constant buffers. `means` gets the scaled means that remain after subtracting the origin. */
export function prepareOperator({ arena: { f32 }, options, data, buffers }: Driver): void {
  const { scales, means, ones } = buffers;
  const root = Math.sqrt(Math.max(1, (data.weights?.total ?? data.rows) - 1));
  for (let j = 0; j < scales.length; j++) {
    scales[j] = f32[options.scales / 4 + j]! / root;
    means[j] =
      scales[j]! * (f32[options.means / 4 + j]! - (options.origin && f32[options.origin / 4 + j]!));
  }
  ones.fill(1);
}

const openColumns = (ctx: Driver, { shape: { d, blockSize }, buffers } = ctx) => ({
  tall: createTallOps(ctx, { d, maxColumns: blockSize, work: buffers.small.byteOffset }),
  means: viewTall(buffers.means, 1),
  block: viewTall(buffers.block, blockSize),
  scales: buffers.scales.byteOffset,
});

/** Sets V and the shift from the block. */
function writeFactor(ctx: Driver): void {
  const { d, blockSize } = ctx.shape;
  const { tall, means, block, scales } = openColumns(ctx);
  ctx.kernels.basis_floats(
    d,
    blockSize,
    scales,
    block.rowBytes,
    block.at,
    ctx.buffers.V.byteOffset,
  );
  const shift = tall.cross(means, 1, block, blockSize);
  for (let t = 0; t < blockSize; t++) ctx.buffers.shift[t] = shift(0, t);
  packFactor(ctx, blockSize);
}

/** Sets the block from the sums. */
function readSums(ctx: Driver): void {
  const { d, blockSize } = ctx.shape;
  const { sums } = ctx.buffers;
  const { tall, means, block, scales } = openColumns(ctx);
  ctx.kernels.basis_scale(
    d,
    blockSize,
    scales,
    block.rowBytes,
    sums.byteOffset,
    block.rowBytes,
    block.at,
  );
  tall.multiply(means, 1, (_, t) => -sums[d * blockSize + t]!, block, blockSize, true);
}

/** block ← Yᵀ Y block, or the sample's estimate of it */
export function* multiplyCovariance(ctx: Driver, isSample: boolean): TaskSteps<void> {
  const { block } = ctx.buffers;
  writeFactor(ctx);
  yield* sumCovarianceProduct(ctx, isSample);
  readSums(ctx);
  if (isSample) ctx.kernels.f64_scale(block.length, findSampleFactor(ctx), block.byteOffset);
}

function writeRowBlock({
  kernels,
  shape: { n, blockSize },
  buffers: { ones, block, rowBlock },
}: Driver): void {
  kernels.basis_floats(
    n,
    blockSize,
    ones.byteOffset,
    blockSize * 8,
    block.byteOffset,
    rowBlock.byteOffset,
  );
}

/** block ← Yᵀ block */
export function* multiplyTransposed(ctx: Driver): TaskSteps<void> {
  writeRowBlock(ctx);
  const { shift, sums, floatSums } = ctx.buffers;
  const isDense = ctx.data.storage !== 'csr';
  shift.fill(0);
  const { totals } = yield* (isDense ? sumDenseTransposed : sumSparseTransposed)(ctx);
  if (isDense) ctx.kernels.f32_widen(floatSums.length, floatSums.byteOffset, sums.byteOffset);
  sums.set(totals, sums.length - totals.length);
  readSums(ctx);
}

/** block ← Y Yᵀ block */
export function* multiplyGram(ctx: Driver): TaskSteps<void> {
  const { n, blockSize, hasGram } = ctx.shape;
  const { block, rowBlock, gram, V } = ctx.buffers;
  const [product, bytes] = [(hasGram ? V : rowBlock).byteOffset, blockSize * 4];
  if (hasGram) {
    writeRowBlock(ctx);
    callKernel(ctx, 'f32_gemm_strided', {
      add: 0,
      m: n,
      n: blockSize,
      k: n,
      across: n * 4,
      along: 4,
      A: gram,
      bBytes: bytes,
      B: rowBlock,
      cBytes: bytes,
      C: product,
    });
  } else {
    yield* multiplyTransposed(ctx);
    writeFactor(ctx);
    yield* gatherProduct(ctx);
  }
  ctx.kernels.f32_widen(n * blockSize, product, block.byteOffset);
}
