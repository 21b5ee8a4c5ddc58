// The workers' side of coordinate descent by phases: each step over one partition of the rows. The formulas of the
// kernels are in assembly/linear/phases.ts.
import { allocateArray, callKernel, f64, i32, viewRecord } from '../../../core/solver/buffers.ts';
import { defineState } from '../../../core/solver/solver.ts';
import { clear } from '../../../core/solver/vectors.ts';
import type { ColumnList, Columns } from '../../shared/column-file.ts';
import { computeColumnProducts, type ProductWork } from '../../shared/column-products.ts';
import {
  addColumns,
  computeColumnDots,
  computeColumnMoments,
  buildColumns,
  readChunks,
} from '../../shared/columns.ts';
import { isWeighted, phaseSolver, sendPartial, viewPhase, type Worker } from './layout.ts';

/** One partition: its columns, and vectors over its rows. */
type Part = {
  readonly columns: Columns;
  /** Address of the row index. */
  readonly directory: number;
  /** Targets: numbers, or ±1 for classes. */
  readonly y: number;
  /** Scores without their offset. For the squared loss, the targets are subtracted. */
  readonly z: number;
  /** Address of the row weights, or 0 if all are 1. */
  readonly weights: number;
  /** Slopes of the loss. For the squared loss they are the vector z itself. */
  readonly g: number;
  /** A vector over the rows for temporary use: all zeros before and after each use. */
  readonly column: number;
};

/** The phases whose changes are to be applied: from `from` to `to` − 1. */
type PhaseRange = { readonly from: number; readonly to: number };

/** The first `newCount` of the `count` candidates are new: their products with all candidates are computed. */
export type MomentsRequest = { readonly count: number; readonly newCount: number };

/** A point to measure: `t` is the offset of the scores; slopes are multiplied by s0 or s1, by the row's class. */
export type DualPoint = { readonly t: number; readonly s0: number; readonly s1: number };

/** `cells`: the kernels' sums over rows. `marks`: 0 for each variable, except while `computeProducts` runs. */
const getState = defineState((ctx: Worker) => ({
  parts: [] as Part[],
  cells: allocateArray(ctx, f64(6)),
  marks: clear(ctx, allocateArray(ctx, i32(ctx.shape.candidates > 0 ? ctx.shape.variables : 0))),
}));

const getPart = (ctx: Worker, index: number): Part => getState(ctx).parts[index]!;

/** Σ (z + t)²/2, Σ (z + t) and Σ (z + t) y. */
function sumSquaredLoss(ctx: Worker, { columns, y, z }: Part, t: number): Float64Array {
  const cells = getState(ctx).cells.fill(0);
  ctx.kernels.phase_square_sums(columns.rows, t, y, z, cells.byteOffset);
  return cells;
}

const sumVector = (ctx: Worker, part: Part, z: number) =>
  sumSquaredLoss(ctx, { ...part, z }, 0)[1]!;

/** Builds the columns; adds up each of them, and the targets. */
export const openColumns = phaseSolver.task('start', {}, (ctx, rows) => {
  const { kernels, options, data } = ctx;
  const columns = buildColumns(ctx, data, {
    rows: rows.last - rows.first,
    chunks: readChunks(ctx, rows),
    allocateEntries: (bytes) => ctx.arena.allocate(bytes),
  });
  const { directory } = ctx.reader.blocks(rows).lease(0);
  const vector = () => clear(ctx, allocateArray(ctx, f64(columns.length + 2))).byteOffset;
  const [y, z, column] = [vector(), vector(), vector()];
  const g = options.loss === 'square' ? z : vector();
  const weights = isWeighted(options) ? vector() : 0;
  const part = { columns, directory, y, z, weights, g, column };
  getState(ctx).parts[rows.index] = part;
  kernels.phase_targets(data.labels === 'number' ? 1 : 0, columns.rows, directory, y);
  computeColumnMoments(ctx, columns, { sums: sendPartial(ctx, rows.index), squares: 0 });
  return { targets: sumVector(ctx, part, y) };
});

/** Resets the scores to w = 0. For the squared loss, the targets are first centred by `mean`, and then subtracted. */
export const resetScores = phaseSolver.task('reset', {}, (ctx, { index }, mean: number) => {
  const { columns, y, z } = getPart(ctx, index);
  if (ctx.options.loss === 'square') ctx.kernels.phase_residuals(columns.rows, mean, y, z);
  else ctx.arena.wipe(z, columns.rows * 8);
});

/** Adds the weights in `out` to the scores. */
export const addScores = phaseSolver.task('begin', { reads: ['out'] }, (ctx, { index }) => {
  const { columns, z } = getPart(ctx, index);
  addColumns(ctx, columns, { list: 'all', a: ctx.buffers.out.byteOffset, v: z });
});

/** Adds up the weighted squares of each column about its mean. */
export const sumSquares = phaseSolver.task(
  'squares',
  { reads: ['means', 'classWeights'] },
  (ctx, { index }) => {
    const part = getPart(ctx, index);
    const { columns, weights, y } = part;
    const { means, classWeights } = ctx.buffers;
    const out = { centres: means.byteOffset, sums: 0, squares: sendPartial(ctx, index) };
    if (weights === 0) return computeColumnMoments(ctx, columns, out);
    ctx.kernels.phase_row_weights(columns.rows, classWeights[0]!, classWeights[1]!, y, weights);
    computeColumnMoments(ctx, columns, { ...out, weights, total: sumVector(ctx, part, weights) });
  },
);

/** A partition's columns, with the worker's memory for their products. */
export function getProductWork(ctx: Worker, index: number): ProductWork {
  const { cells, marks } = getState(ctx);
  return { ...getPart(ctx, index), cell: cells, marks: marks.byteOffset };
}

export const readsCandidates = {
  reads: ['candidates'],
  extents: (_: unknown, { count }: MomentsRequest) => ({ candidates: count }),
} as const;

/** Computes the dot product of each new candidate's column with every candidate's column: `newCount` × `count` values. */
export const computeProducts = phaseSolver.task(
  'moments',
  readsCandidates,
  (ctx, { index }, { count, newCount }) => {
    computeColumnProducts(ctx, getProductWork(ctx, index), {
      list: { at: ctx.buffers.candidates.byteOffset, count },
      some: { first: 0, last: newCount },
      out: sendPartial(ctx, index, newCount * count),
    });
  },
);

const toColumnList = (list: Int32Array): ColumnList => ({
  at: list.byteOffset + 4,
  count: list[0]!,
});

function applyChanges(ctx: Worker, { columns, z }: Part, { from, to }: PhaseRange): void {
  for (let phase = from; phase < to; phase++) {
    const { list, changes } = viewPhase(ctx, phase);
    addColumns(ctx, columns, { list: toColumnList(list), a: changes.byteOffset, v: z });
  }
}

/** Computes the slopes g of the logistic loss. Returns the sums of the loss, g, the curvature, and |g| by class. */
function computeSlopes(
  ctx: Worker & { readonly buffers: { readonly classWeights: Float64Array } },
  { columns, y, z, g }: Part,
  point: DualPoint,
): Float64Array {
  const [c0 = 1, c1 = 1] = ctx.buffers.classWeights;
  const sums = getState(ctx).cells.fill(0);
  callKernel(ctx, 'phase_logistic_slopes', { n: columns.rows, c0, c1, y, z, g, sums }, point);
  return sums;
}

const readsWeights = { reads: ['classWeights'] } as const;

export const pushPhase = phaseSolver.task(
  'phase',
  readsWeights,
  (ctx, { index }, work: PhaseRange & Readonly<Record<'phase' | 't', number>>) => {
    const part = getPart(ctx, index);
    applyChanges(ctx, part, work);
    const { size } = ctx.shape;
    const { list, sums } = viewPhase(ctx, work.phase);
    const record = viewRecord(sums, index, size + 1);
    if (ctx.options.loss === 'logistic')
      record[size] = computeSlopes(ctx, part, { t: work.t, s0: 1, s1: 1 })[1]!;
    computeColumnDots(ctx, part.columns, {
      list: toColumnList(list),
      v: part.g,
      out: record.byteOffset,
    });
    ctx.shareArray(record);
  },
);

export const measureLoss = phaseSolver.task(
  'measure',
  readsWeights,
  (ctx, { index }, work: DualPoint & PhaseRange) => {
    const part = getPart(ctx, index);
    applyChanges(ctx, part, work);
    const sums =
      ctx.options.loss === 'logistic'
        ? computeSlopes(ctx, part, work)
        : sumSquaredLoss(ctx, part, work.t);
    return { sums: [...sums] };
  },
);

export const computeGradient = phaseSolver.task(
  'gradient',
  readsWeights,
  (ctx, { index }, point: DualPoint) => {
    const part = getPart(ctx, index);
    if (ctx.options.loss === 'logistic') computeSlopes(ctx, part, point);
    computeColumnDots(ctx, part.columns, { list: 'all', v: part.g, out: sendPartial(ctx, index) });
  },
);

export const sumEntropy = phaseSolver.task('entropy', readsWeights, (ctx, { index }, s: number) => {
  const { columns, y, g } = getPart(ctx, index);
  const [c0 = 1, c1 = 1] = ctx.buffers.classWeights;
  return { entropy: ctx.kernels.phase_logistic_entropy(columns.rows, s, c0, c1, y, g) };
});
