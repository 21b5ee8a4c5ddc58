// The tasks of the lasso's solver that update the residuals, and sum over the rows of each column.
import { splitRange } from '../../../../base/ranges.ts';
import { weightsAddress } from '../../../../engine/dataset/rows/row-index.ts';
import { writeFoldMask } from '../../../core/holdout/inner-splits.ts';
import { callKernel } from '../../../core/solver/buffers.ts';
import { clear, copy } from '../../../core/solver/vectors.ts';
import type { ColumnList } from '../../shared/column-file.ts';
import { addColumns, computeColumnDots, computeColumnMoments } from '../../shared/columns.ts';
import { computeActiveDots, selectActiveRows } from './active-rows.ts';
import { cell, lassoSolver, type Survivors, type Worker } from './layout.ts';
import { describeHost, maskAddress, readPartitionColumns, viewRows } from './partitions.ts';

/** Shifts the residuals, and sends their sums to the driver. Returns the weighted residuals. */
function finishResiduals(ctx: Worker, p: number, shift: number): Float64Array {
  const [views, mask] = [viewRows(ctx, p), maskAddress(ctx, p)];
  const z = mask === 0 ? views.v : views.z;
  callKernel(
    ctx,
    'residual_finish',
    { shift, mask, weights: weightsAddress(ctx.data, views.first), z },
    views,
  );
  ctx.shareArray(views.sums);
  return z;
}

/** Sets the residuals to the labels, masks the rows of `fold` (−1: none), and sums labels and columns. */
export const resetResiduals = lassoSolver.task(
  'start',
  { sums: 'totals', sparse: true },
  (ctx, { first, last, index: p, term }, fold: number) => {
    const { rows, y, v, z, mask, sums } = viewRows(ctx, p);
    const weights = weightsAddress(ctx.data, first);
    const isMasked = fold >= 0 || ctx.data.weights !== undefined;
    ctx.buffers.masks[p] = isMasked ? mask.byteOffset : 0;
    copy(ctx, y, v);
    let total = rows;
    if (isMasked) {
      z.fill(0, rows);
      const held = { index: fold, count: ctx.options.folds, table: ctx.options.foldTable };
      if (fold < 0) mask.fill(1);
      else total = writeFoldMask(ctx, held, { first, last, mask: mask.byteOffset });
      if (weights > 0) total = ctx.kernels.mask_weigh(rows, weights, mask.byteOffset);
    }
    sums[cell.totalWeight] = total;
    finishResiduals(ctx, p, 0);
    const moments = { weights: maskAddress(ctx, p), total, sums: term.byteOffset, squares: 0 };
    computeColumnMoments(ctx, readPartitionColumns(ctx, p), moments);
  },
);

/** Divides the column sums by the total weight n, on every host. Without an intercept, columns are not centred. */
export const computeMeans = lassoSolver.workerTask('means', {}, (ctx, _, n: number) => {
  const { index, workers } = describeHost(ctx);
  const { first, last } = splitRange(ctx.shape.columns, workers, index);
  const [part, out] = [ctx.buffers.totals.subarray(first), ctx.buffers.means.subarray(first, last)];
  if (!ctx.options.fitIntercept) clear(ctx, out);
  else callKernel(ctx, 'parts_mean', { columns: out.length, parts: 1, partBytes: 0, n, part, out });
});

/** Computes Σ (x − mean)² of every column. */
export const sumSquares = lassoSolver.task(
  'squares',
  { sums: 'totals', sparse: true },
  (ctx, { index: p, term }) =>
    computeColumnMoments(ctx, readPartitionColumns(ctx, p), {
      weights: maskAddress(ctx, p),
      total: viewRows(ctx, p).sums[cell.totalWeight]!,
      centres: ctx.buffers.means.byteOffset,
      sums: 0,
      squares: term.byteOffset,
    }),
);

/** The number of coefficients whose changes the workers have to apply, and the shift of all residuals. */
export type Changes = { readonly changes: number; readonly shift: number };

/** Adds Σ changes · x + shift to the residuals r, and then computes x · r for the `measured` columns. */
function updateResiduals(
  ctx: Worker & { readonly buffers: { readonly changes: Float64Array } },
  { index: p, term }: { readonly index: number; readonly term: Float64Array },
  {
    changed,
    measured,
    shift,
  }: { changed: ColumnList; measured: ColumnList | 'all'; shift: number },
): void {
  const columns = readPartitionColumns(ctx, p);
  addColumns(ctx, columns, {
    list: changed,
    a: ctx.buffers.changes.byteOffset,
    v: viewRows(ctx, p).v.byteOffset,
  });
  const v = finishResiduals(ctx, p, shift).byteOffset;
  computeColumnDots(ctx, columns, { list: measured, v, out: term.byteOffset });
}

export const sumGradient = lassoSolver.task(
  'gradient',
  {
    reads: ['changed', 'changes', 'survivors'],
    extents: (_, { changes, survivors }: Changes & { readonly survivors: Survivors }) => ({
      changed: changes,
      changes,
      survivors: survivors === 'all' ? 0 : survivors,
    }),
    sums: 'totals',
    length: ({ columns }, { survivors }) => (survivors === 'all' ? columns : survivors),
    sparse: true,
  },
  (ctx, partition, { changes, shift, survivors }) =>
    updateResiduals(ctx, partition, {
      changed: { at: ctx.buffers.changed.byteOffset, count: changes },
      measured:
        survivors === 'all' ? 'all' : { at: ctx.buffers.survivors.byteOffset, count: survivors },
      shift,
    }),
);

/** Like `sumGradient`, with a change for each of the first survivors: the active set. `isNew`: that set has changed. */
export const sumActiveGradient = lassoSolver.task(
  'move',
  {
    reads: ['changes', 'survivors'],
    extents: (_, { changes, isNew }: Changes & { readonly isNew: boolean }) => ({
      changes,
      survivors: isNew ? changes : 0,
    }),
    sums: 'totals',
    length: (_, { changes }) => changes,
  },
  (ctx, partition, { changes: count, shift, isNew }) => {
    const { index: p, term } = partition;
    const { survivors, changes, hasActiveRows } = ctx.buffers;
    const list = { at: survivors.byteOffset, count };
    if (isNew)
      hasActiveRows[p] = Number(ctx.data.storage === 'csr' && selectActiveRows(ctx, p, list));
    if (hasActiveRows[p] === 0)
      return updateResiduals(ctx, partition, { changed: list, measured: list, shift });
    computeActiveDots(ctx, p, { a: changes, shift, out: term });
    finishResiduals(ctx, p, 0);
  },
);
