// The workers' side of mlr's batch solver: each phase over one partition of the rows. The formulas are above the
// kernels in assembly/models/: softmax-dual.ts and softmax-certificate.ts for the ascent, softmax64.ts for the descent.
import type { Samples } from '../../../../engine/dataset/dataset.ts';
import { sumPartitions } from '../../../../engine/program/partition-sums.ts';
import type { Context, PushContext } from '../../../../engine/program/program.ts';
import {
  createRowReader,
  visitRows,
  type RowReader,
} from '../../../../engine/dataset/rows/blocks.ts';
import { runPartitionTask } from '../../../core/parallel/phases.ts';
import {
  partitionRows,
  storageCode,
  unpackBytes,
  weightsAddress,
} from '../../../core/parallel/rows.ts';
import {
  balanceBytes,
  batchShape,
  cell,
  correlationsBytes,
  correlationSampleStep,
  countCorrelationMatrices,
  momentBytes,
  wideBytes,
  type MlrBatchOptions,
  type MlrBatchWork,
  type RoundPlan,
} from './layout.ts';
import { call } from '../../../core/parallel/call.ts';
import { clearPart, sumsRecordBytes } from '../../shared/sums.ts';
import type { MlrShape } from '../../mlr/shape.ts';

export type BatchState = {
  readonly data: Samples;
  readonly shape: MlrShape;
  readonly rows: RowReader;
  /** Address of the kernels' work space. */
  readonly work: number;
  /** Address of a round's local copy of the table `state`: 3 rows. */
  readonly local: number;
};
type Push = PushContext<MlrBatchOptions, BatchState>;

/** Rows per kernel call: about a millisecond of work. */
const chunkRows = 512;

export function startBatch(ctx: Context<MlrBatchOptions>): BatchState {
  const shape = batchShape(ctx);
  const data = ctx.data as Samples;
  const work = ctx.arena.allocate(unpackBytes(data, 4 * shape.rowBytes + 64));
  const rows = createRowReader(ctx, data, { directory: ctx.buffer('directory'), grain: chunkRows });
  return { data, shape, rows, work, local: ctx.arena.allocate(3 * shape.rowBytes) };
}

/** Consecutive rows, from `row` on. `directory`: address of their entries in the row index. */
type Slice = { readonly row: number; readonly count: number; readonly directory: number };

/** Visits the rows of partition p in order, one slice for each kernel call. */
function forEachSlice(ctx: Push, p: number, visit: (slice: Slice) => void): void {
  const { data, rows } = ctx.state;
  const range = partitionRows(data.rows, ctx.partitions, p);
  visitRows(rows, range, ({ first: row, last, directory }) => {
    ctx.poll();
    visit({ row, count: last - row, directory });
  });
}

/** Arguments that the kernels share: the form of the rows, the shape of the weights, and the work space. */
function commonArguments({ state: { data, shape, work } }: Push) {
  return {
    storage: storageCode[data.storage],
    d: shape.features,
    scale: data.scale,
    K: shape.classes,
    rowBytes: shape.rowBytes,
    intercept: shape.intercept ? 1 : 0,
    work,
  };
}

const sliceArguments = (ctx: Push, slice: Slice) => ({ ...commonArguments(ctx), ...slice });

/** Arguments of the descent's kernels, which compute in f64 and weigh the rows. */
function wideArguments(ctx: Push, slice: Slice) {
  const { data, shape } = ctx.state;
  return {
    ...sliceArguments(ctx, slice),
    factor: data.scale,
    rowBytes: wideBytes(shape),
    weights: weightsAddress(data, slice.row),
  };
}

/** 1/λn: scales a change of the duals to a change of the weights. */
const inverseRidge = ({ options, state }: Push) => 1 / (options.lambda * state.data.rows);

const sumsAddress = (ctx: Push, p: number): number => ctx.buffer('sums') + p * sumsRecordBytes;

/** Addresses of the duals and the other per-row values, from `row` on. */
function locateDuals({ buffer, state }: Push, row: number) {
  return {
    alpha: buffer('alpha') + row * state.shape.rowBytes,
    negEntropy: buffer('negEntropy') + row * 4,
    dots: buffer('dots') + row * 4,
    norms: buffer('norms') + row * 4,
  };
}

function open({ state, partitions }: Push, p: number): void {
  state.rows.open(partitionRows(state.data.rows, partitions, p));
}

function sumColumns(ctx: Push, p: number): void {
  const { features } = ctx.state.shape;
  clearPart(ctx, 'sums', p, sumsRecordBytes);
  const sums = clearPart(ctx, 'columnSums', p, features * 8);
  forEachSlice(ctx, p, (slice) => {
    call(ctx, 'rows_sum_columns', { ...sliceArguments(ctx, slice), sums });
  });
}

/** Initializes the duals to e_y, and computes every row's m_i and ‖x_i − x̄‖². */
function startDuals(ctx: Push, p: number, { M }: { readonly M: number }): void {
  const { arena, options } = ctx;
  const mean = options.intercept ? ctx.buffer('mean') : 0;
  let sum = 0;
  forEachSlice(ctx, p, (slice) => {
    sum += call(ctx, 'mlr_dual_start', {
      ...sliceArguments(ctx, slice),
      ...locateDuals(ctx, slice.row),
      mean,
      M,
    });
  });
  arena.f64[sumsAddress(ctx, p) / 8 + cell.norms] = sum;
}

/** Runs a round of dual coordinate ascent on a local copy of the shared weights, then adds the change with `inc`. */
function dualRound(ctx: Push, p: number, plan: RoundPlan): void {
  const { kernels, arena, state, options } = ctx;
  const { data, shape, local } = state;
  const { features, rowBytes } = shape;
  const weights = ctx.table('weights');
  const shared = ctx.table('state');
  const copy = weights.incRange(0, features);
  arena.copy(copy, weights.at, features * rowBytes);
  arena.copy(local, shared.at, 3 * rowBytes);
  const sums = sumsAddress(ctx, p);
  // The sums accumulate over the rounds of a pass.
  if (plan.from === 0) arena.f64.fill(0, sums / 8, sums / 8 + 2);
  const range = partitionRows(plan.to - plan.from, options.lanes, p);
  const last = plan.from + range.last;
  for (let from = plan.from + range.first; from < last; from += chunkRows) {
    ctx.poll();
    call(ctx, 'mlr_dual_pass', {
      costs: 0,
      ...plan,
      ...commonArguments(ctx),
      ...locateDuals(ctx, 0),
      first: from,
      last: Math.min(from + chunkRows, last),
      n: data.rows,
      directory: ctx.buffer('directory'),
      w: copy,
      state: local,
      il: inverseRidge(ctx),
      sums,
    });
  }
  kernels.mlr_dual_delta((features * rowBytes) / 4, plan.sigma, weights.at, copy);
  kernels.mlr_dual_delta((3 * rowBytes) / 4, plan.sigma, shared.at, local);
  const change = shared.incRange(0, 3);
  arena.copy(change, local, 3 * rowBytes);
}

/** Sums Σ (α − e_y) and Σ (diag α − ααᵀ), which the scheduler needs to make the duals feasible. */
function measureBalance(ctx: Push, p: number): void {
  const { shape } = ctx.state;
  const { classes: K, rowBytes } = shape;
  const r = clearPart(ctx, 'balance', p, balanceBytes(shape));
  forEachSlice(ctx, p, ({ row, count, directory }) => {
    const { alpha } = locateDuals(ctx, row);
    ctx.kernels.mlr_dual_balance(count, directory, K, rowBytes, alpha, r, r + K * 8);
  });
}

/** Makes the duals feasible and rebuilds the weights from them (the tables were cleared before). */
function rebuild(ctx: Push, p: number): void {
  const w = ctx.table('weights').incRange(0, ctx.state.shape.features);
  const change = ctx.table('state').incRange(0, 3);
  const il = inverseRidge(ctx);
  const correction = ctx.buffer('correction');
  forEachSlice(ctx, p, (slice) => {
    call(ctx, 'mlr_dual_rebuild', {
      ...sliceArguments(ctx, slice),
      ...locateDuals(ctx, slice.row),
      correction,
      il,
      w,
      state: change,
    });
  });
}

/** Loss, errors and gap in f64, of the weights in `out` and the duals. */
function score(ctx: Push, p: number): void {
  const { arena, state } = ctx;
  const sums = sumsAddress(ctx, p) + cell.scoreLoss * 8;
  arena.f64.fill(0, sums / 8, sums / 8 + 4);
  const r = clearPart(ctx, 'balance', p, balanceBytes(state.shape));
  const w = ctx.buffer('out');
  forEachSlice(ctx, p, (slice) => {
    const { alpha } = locateDuals(ctx, slice.row);
    call(ctx, 'mlr_dual_score', { costs: 0, ...sliceArguments(ctx, slice), w, alpha, sums, r });
  });
}

/** Σ loss and its gradient at `point`. */
function measureGradient(ctx: Push, p: number, g: number): void {
  const { arena } = ctx;
  const sums = sumsAddress(ctx, p) + cell.pointLoss * 8;
  arena.f64.fill(0, sums / 8, sums / 8 + cell.pointWrong + 1);
  const addresses = { w: ctx.buffer('point'), chances: 0, g, sums };
  forEachSlice(ctx, p, (slice) => {
    call(ctx, 'softmax_gradient', { ...wideArguments(ctx, slice), ...addresses });
  });
}

/** Column moments, weighted by the rows' curvature at `point`. Those of column pairs may follow them. */
function addCurvature(ctx: Push, p: number, first: number, isCorrelated: boolean): void {
  const { data, shape } = ctx.state;
  const second = first + (shape.features + 1) * wideBytes(shape);
  const addresses = {
    w: ctx.buffer('point'),
    first,
    second,
    grams: isCorrelated ? countCorrelationMatrices(shape) : 0,
    step: correlationSampleStep(data, shape),
    G: isCorrelated ? first + momentBytes(shape) : 0,
  };
  forEachSlice(ctx, p, (slice) => {
    call(ctx, 'softmax_curvature', { ...wideArguments(ctx, slice), ...addresses });
  });
}

/** Sums a vector of the descent over all partitions, into the buffer `total`. */
function reduceVector(ctx: Push, { kind, first, last }: MlrBatchWork): void {
  const { shape } = ctx.state;
  const isCorrelated = kind === 'correlations';
  const curvatureBytes = momentBytes(shape) + (isCorrelated ? correlationsBytes(shape) : 0);
  const bytes = kind === 'gradient' ? shape.rows * wideBytes(shape) : curvatureBytes;
  const vector = { type: 'f64', length: bytes / 8 } as const;
  const terms = sumPartitions(ctx, { ...vector, range: { first, last } }, (p, at) =>
    kind === 'gradient' ? measureGradient(ctx, p, at) : addCurvature(ctx, p, at, isCorrelated),
  );
  if (kind === 'gradient') {
    ctx.share('sums', first * sumsRecordBytes, (last - first) * sumsRecordBytes);
  }
  ctx.allReduce({ ...vector, terms, into: ctx.buffer('total') });
}

const phases = {
  open: { run: open, writes: [] },
  sumColumns: { run: sumColumns, writes: ['sums', 'columnSums'] },
  start: { run: startDuals, writes: ['sums'] },
  round: { run: dualRound, writes: ['sums'] },
  balance: { run: measureBalance, writes: ['balance'] },
  rebuild: { run: rebuild, writes: [] },
  score: { run: score, writes: ['sums', 'balance'] },
} as const;

/** Runs a phase over a worker's partitions, and shares its results. */
export function pushBatch(ctx: Push, work: MlrBatchWork): void {
  const { shape } = ctx.state;
  if (!(work.kind in phases)) return reduceVector(ctx, work);
  runPartitionTask(ctx, phases, work, {
    sums: sumsRecordBytes,
    columnSums: shape.features * 8,
    balance: balanceBytes(shape),
  });
}
