// The Gram matrix Y Yᵀ of a few dense rows, which then stands in for the data. A batch of rows is gathered as packed
// panels, and multiplied by the rows from there on: half a product for each row, in wide blocks.
import type { Range } from '../../../../base/ranges.ts';
import { defineState, type TaskSteps } from '../../../core/solver/solver.ts';
import { forEachRowBlock, type RowBlock } from '../../products.ts';
import { gramBatch, solver, type Driver } from './solver.ts';

/** The origin of the rows. A truncated SVD has none, so its rows are read in place, unless their gaps must be filled. */
const getOrigin = defineState(({ arena, options, shape }: typeof solver.Worker) => {
  const means = arena.f32.subarray(options.means / 4, options.means / 4 + shape.d);
  return options.gaps === true || means.some((mean) => mean !== 0) ? options.means : 0;
});

/** Visits the centred rows of a partition that are in `range`. `root(i)`: the square root of a row's weight. */
function scanRange(
  ctx: typeof solver.Worker,
  { rows, range }: { readonly rows: typeof solver.Partition; readonly range: Range },
  visit: (block: RowBlock, row: number, root: (i: number) => number) => void,
): void {
  const [first, last] = [Math.max(rows.first, range.first), Math.min(rows.last, range.last)];
  if (first >= last) return;
  const [{ gaps }, origin] = [ctx.options, getOrigin(ctx)];
  const workspace = { width: gramBatch, work: ctx.work.byteOffset, origin, sums: 0 };
  rows.scan(
    (chunk) =>
      forEachRowBlock(ctx, chunk, workspace, (block) => {
        if (gaps === true) ctx.kernels.rows_complete(block.count, chunk.d, block.x, 0, 0, 0);
        const root = (i: number) =>
          chunk.weights === 0 ? 1 : Math.sqrt(ctx.arena.f64[chunk.weights / 8 + block.first + i]!);
        visit(block, chunk.row + block.first, root);
      }),
    { first, last },
  );
}

/** Copies the rows of a batch to the driver, times the squared column scales. */
const gatherBatch = solver.task('batch', { reads: ['scales'] }, (ctx, rows, range: Range) => {
  const { scales, batch } = ctx.buffers;
  const { d } = ctx.shape;
  scanRange(ctx, { rows, range }, ({ count, x, rowBytes }, row, root) => {
    const part = batch.subarray((row - range.first) * d, (row - range.first + count) * d);
    for (let i = 0; i < count; i++) {
      ctx.kernels.row_scale_twice(
        d,
        root(i),
        scales.byteOffset,
        x + i * rowBytes,
        part.byteOffset + i * d * 4,
      );
    }
    ctx.shareArray(part);
  });
});

const multiplyBatch = solver.task(
  'gram',
  { reads: ['batchPanels'] },
  (ctx, rows, { first, last }: Range) => {
    const { batchPanels: panels, gram } = ctx.buffers;
    const { n } = ctx.shape;
    scanRange(ctx, { rows, range: { first, last: n } }, ({ count, z, multiply }, row, root) => {
      multiply({ V: panels, panels });
      for (let i = 0; i < count; i++) {
        const cells = gram.subarray((row + i) * n + first, (row + i) * n + last);
        ctx.arena.copy(cells.byteOffset, z + i * gramBatch * 4, cells.byteLength);
        ctx.kernels.f32_scale(cells.length, root(i), cells.byteOffset);
        ctx.shareArray(cells);
      }
    });
  },
);

export function* computeGram(ctx: Driver): TaskSteps<void> {
  const { d, n } = ctx.shape;
  const { batch, batchPanels, gram } = ctx.buffers;
  for (let first = 0; first < n; first += gramBatch) {
    const last = Math.min(n, first + gramBatch);
    yield* gatherBatch(ctx, { first, last });
    ctx.kernels.gemm_pack(1, d, last - first, d * 4, batch.byteOffset, batchPanels.byteOffset);
    yield* multiplyBatch(ctx, { first, last });
  }
  ctx.kernels.f32_mirror(n, n * 4, gram.byteOffset);
}
