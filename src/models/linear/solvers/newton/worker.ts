// The workers' side of the Newton solver: each phase over one partition of the rows. The formulas are above the kernels
// in assembly/logistic/.
import type { Range } from '../../../../base/ranges.ts';
import { gramWorkBytes } from '../../../core/work-sizes.ts';
import type { Context } from '../../../../engine/program/program.ts';
import { rangeItems, runPartitionTask } from '../../../core/parallel/phases.ts';
import { createRowReader } from '../../../../engine/dataset/rows/blocks.ts';
import { partitionRows, unpackBytes, weightsAddress } from '../../../core/parallel/rows.ts';
import { loadSweepColumns, runSweeps } from './sweeps.ts';
import { pickFeatures, receiveSlots, receiveSteps } from './picks.ts';
import { boundEntries, shiftFields, sumFields, usesFields } from './fields.ts';
import { broadcastOutput, sendOwnedWeights, loadOwnedWeights } from './weights.ts';
import { call } from '../../../core/parallel/call.ts';
import { allocateShards, createColumnPattern } from '../../shared/sharded-vectors.ts';
import { reduceVectors, runShardOps } from './exchange.ts';
import { clearPart, sumsRecordBytes } from '../../shared/sums.ts';
import { probabilityBytes } from './softmax-ascent.ts';
import {
  usesDualAscent,
  balanceBytes,
  cell,
  countGradients,
  isSharded,
  maxHessianSize,
  getShape,
  listVectorNames,
  type WorkerReply,
  type NewtonOptions,
  type MachineRef,
  type Work,
  triangleBytes,
} from './layout.ts';
import {
  type NewtonWorkerState,
  type Push,
  type PhaseOfKind,
  chunkRows,
  forEachSlice,
  sumsAddress,
  locateRowVectors,
  beginSums,
  endSums,
  locateRows,
  getLossArgs,
} from './partition.ts';
import { runRound } from './ascent-round.ts';

/** Bytes of scratch for rows with `columns` columns. */
function workBytes(ctx: Context<NewtonOptions>, columns: number): number {
  const { data, width } = getShape(ctx);
  const products = data.storage === 'csr' ? 0 : gramWorkBytes(maxHessianSize(ctx));
  const scratch = Math.max(256 + 12 * (columns + 2), 28 * width);
  return Math.max(unpackBytes({ ...data, columns }, scratch), products);
}

export function startNewtonWorker(ctx: Context<NewtonOptions>): NewtonWorkerState {
  const { data, last } = getShape(ctx);
  return {
    work: ctx.arena.allocate(workBytes(ctx, last)),
    rows: createRowReader(ctx, data, { directory: ctx.buffer('directory'), grain: chunkRows }),
    pattern: undefined,
    columns: new Map(),
  };
}

/** Requests the sparse pattern of the worker's rows. */
function requestPattern(ctx: Push, work: Range & PhaseOfKind<'open'>): void {
  const rows = rangeItems(work).map((partition) => ({ partition, ...locateRows(ctx, partition) }));
  ctx.state.pattern = createColumnPattern(ctx, rows, {
    width: getShape(ctx).width,
    groups: work.groups,
    scratch: ctx.buffer('out'),
  });
}

/** Allocates the vectors over the columns of the worker's rows, and tells the scheduler their lengths. */
function allocateVectors(ctx: Push): void {
  const { arena, options, state } = ctx;
  const sizes = { vectors: listVectorNames(options).names.length, width: getShape(ctx).width };
  const shards = allocateShards(ctx, state.pattern!, sizes);
  state.work = arena.allocate(workBytes(ctx, Math.max(0, ...shards.map(({ all }) => all))));
  for (const shard of shards) {
    const { partition: p } = shard;
    state.columns.set(p, shard);
    arena.i32[ctx.buffer('counts') / 4 + p] = shard.own;
    ctx.share('counts', p * 4, 4);
    if (options.classes !== undefined) ctx.pieces('chances').make(p, probabilityBytes(ctx, p));
  }
}

function loadWeights(ctx: Push, p: number, phase: MachineRef): void {
  loadOwnedWeights(ctx, ctx.state.columns.get(p)!, phase);
}

function sendWeights(ctx: Push, p: number, phase: PhaseOfKind<'bring'>): void {
  if (phase.partitions.includes(p)) sendOwnedWeights(ctx, ctx.state.columns.get(p)!, phase);
}

/** Sends the duals to the scheduler. */
function shareDuals(ctx: Push, p: number): void {
  const { first, last } = partitionRows(getShape(ctx).n, ctx.partitions, p);
  ctx.share('alpha', first * 8, (last - first) * 8);
}

/** Starts a one-vs-rest classifier: resets the duals to 0 and sums its labels. */
function begin(ctx: Push, p: number, { machine }: MachineRef): void {
  const { kernels, arena } = ctx;
  if (usesDualAscent(ctx)) {
    const { first, last } = partitionRows(getShape(ctx).n, ctx.partitions, p);
    arena.f64.fill(0, ctx.buffer('alpha') / 8 + first, ctx.buffer('alpha') / 8 + last);
  }
  const record = sumsAddress(ctx, p) / 8;
  arena.f64.fill(0, record + cell.positives, record + cell.exposure + 1);
  forEachSlice(ctx, p, ({ row, count, directory }) => {
    const lossArgs = getLossArgs(ctx, row, machine);
    if (lossArgs === undefined) {
      arena.f64[record + cell.positives]! += kernels.directory_count(count, 1, directory);
      return;
    }
    const { loss, shape, weights, offsets } = lossArgs;
    const sums = (record + cell.positives) * 8;
    kernels.losses_begin(loss, shape, count, directory, weights, offsets, sums);
  });
}

/** Opens the row index, resets the scores to 0, and sums the labels and the norms of the rows. */
function open(ctx: Push, p: number): void {
  const { data } = getShape(ctx);
  const { kernels, arena } = ctx;
  const range = partitionRows(data.rows, ctx.partitions, p);
  ctx.state.rows.open(range);
  const { first, last } = range;
  const isSoftmax = ctx.options.classes !== undefined;
  for (const name of isSoftmax ? [] : ['z', 'h']) {
    arena.f64.fill(0, ctx.buffer(name) / 8 + first, ctx.buffer(name) / 8 + last);
  }
  const record = sumsAddress(ctx, p) / 8;
  arena.f64.fill(0, record, record + sumsRecordBytes / 8);
  if (!isSoftmax) begin(ctx, p, { machine: 0 });
  if (!usesDualAscent(ctx) && !isSoftmax) return;
  forEachSlice(ctx, p, ({ count, directory, row }) => {
    const norms = ctx.buffer('norms') + row * 8;
    arena.f64[record + cell.norms]! += kernels.logistic_norms(count, directory, norms);
    if (!isSoftmax) return;
    const longest = Math.sqrt(kernels.f64_max_abs(count, norms));
    arena.f64[record + cell.maxNorm] = Math.max(arena.f64[record + cell.maxNorm]!, longest);
  });
}

function sumClassWeights(ctx: Push, p: number): void {
  const { data, bytes } = getShape(ctx);
  const sums = clearPart(ctx, 'parts', p, bytes);
  forEachSlice(ctx, p, ({ row, count, directory }) => {
    ctx.kernels.directory_weigh(count, directory, weightsAddress(data, row), sums);
  });
}

/** Σ (diag p − ppᵀ), the curvature of a softmax's intercepts alone. */
function sumInterceptHessian(ctx: Push, p: number): void {
  const { classes = 0 } = ctx.options;
  const { width } = getShape(ctx);
  const sums = clearPart(ctx, 'balance', p, balanceBytes(ctx));
  const matrix = sums + classes * 8;
  forEachSlice(ctx, p, ({ count, directory, h }) => {
    ctx.kernels.mlr_dual_balance(count, directory, classes, width * 4, h, sums, matrix);
  });
}

/** Loss, gradient and probabilities of a softmax at the weights. */
function evaluateSoftmax(ctx: Push, p: number): void {
  const { arena, state, options } = ctx;
  const { data, width } = getShape(ctx);
  const { vector, parts } = beginSums(ctx, p);
  const record = sumsAddress(ctx, p);
  arena.f64.fill(0, record / 8, record / 8 + cell.wrong + 1);
  forEachSlice(ctx, p, ({ row, head: [storage, count, directory, d, factor], h }) => {
    call(ctx, 'softmax_gradient', {
      storage,
      count,
      directory,
      d,
      factor,
      K: options.classes!,
      rowBytes: width * 8,
      intercept: 1,
      weights: weightsAddress(data, row),
      w: vector,
      chances: h,
      g: parts,
      sums: record,
      work: state.work,
    });
  });
  endSums(ctx, p);
}

function evaluate(ctx: Push, p: number, { c0, c1, machine }: PhaseOfKind<'evaluate'>): void {
  const { arena, state, options } = ctx;
  if (options.classes !== undefined) return evaluateSoftmax(ctx, p);
  const gradientCount = countGradients(options);
  const { vector: w, parts: g, apart } = beginSums(ctx, p, gradientCount);
  const record = sumsAddress(ctx, p);
  arena.f64.fill(0, record / 8, record / 8 + cell.curvature + 1);
  for (const index of [cell.entropyBelow, cell.lossBelow]) arena.f64[record / 8 + index] = 0;
  const addresses = { w, g, apart: (gradientCount - 1) * apart, sums: record, work: state.work };
  forEachSlice(ctx, p, ({ row, head: [storage, count, directory, d, scale], z, h }) => {
    const rows = { ...addresses, storage, count, directory, d, scale, c0, c1, z, h };
    const lossArgs = getLossArgs(ctx, row, machine);
    if (lossArgs === undefined) call(ctx, 'logistic_evaluate', rows);
    else call(ctx, 'losses_evaluate', { ...rows, ...lossArgs });
  });
  endSums(ctx, p, gradientCount);
}

function multiplyHessian(ctx: Push, p: number): void {
  const { options, state } = ctx;
  const { data, width } = getShape(ctx);
  const { vector, parts } = beginSums(ctx, p);
  forEachSlice(ctx, p, ({ row, head: [storage, count, directory, d, scale], h }) => {
    if (options.classes === undefined)
      call(ctx, 'logistic_product', {
        storage,
        count,
        directory,
        d,
        scale,
        h,
        v: vector,
        out: parts,
        work: state.work,
      });
    else
      call(ctx, 'softmax_product', {
        storage,
        count,
        directory,
        d,
        factor: scale,
        rowBytes: width * 8,
        weights: weightsAddress(data, row),
        chances: h,
        v: vector,
        out: parts,
        work: state.work,
      });
  });
  endSums(ctx, p);
}

/** Sums h x² per column, or h x in a softmax's phase `means`. */
function sumMoments(ctx: Push, p: number, { kind }: Pick<Work, 'kind'>): void {
  const { options, state } = ctx;
  const { data, width } = getShape(ctx);
  const { parts } = beginSums(ctx, p);
  forEachSlice(ctx, p, ({ row, head: [storage, count, directory, d, scale], h }) => {
    if (options.classes === undefined)
      call(ctx, 'logistic_diagonal', {
        storage,
        count,
        directory,
        d,
        scale,
        h,
        out: parts,
        work: state.work,
      });
    else {
      const power = kind === 'means' ? 1 : 2;
      call(ctx, 'softmax_moments', {
        storage,
        count,
        directory,
        d,
        factor: scale,
        rowBytes: width * 8,
        power,
        weights: weightsAddress(data, row),
        chances: h,
        out: parts,
        work: state.work,
      });
    }
  });
  endSums(ctx, p);
}

/** Sums h x² and h x per column, for a model with one output. */
function sumBothMoments(ctx: Push, p: number): void {
  const { parts: out, apart } = beginSums(ctx, p, 2);
  const { work } = ctx.state;
  forEachSlice(ctx, p, ({ head: [storage, count, directory, d, scale], h }) =>
    call(ctx, 'logistic_moments', { storage, count, directory, d, scale, h, out, apart, work }),
  );
  endSums(ctx, p, 2);
}

/** Address of the map from partition p's columns to their slots in the Gram matrix. */
function slotMapAddress(ctx: Push, p: number): number {
  if (!isSharded(ctx)) return ctx.buffer('map');
  const { vector, parts, bytes } = locateRowVectors(ctx, p);
  ctx.kernels.f64_slots(bytes / 8, vector, parts);
  return parts;
}

function sumGram(ctx: Push, p: number, { k, spacing }: PhaseOfKind<'gram'>): void {
  const out = clearPart(ctx, 'gram', p, triangleBytes(k));
  const map = slotMapAddress(ctx, p);
  forEachSlice(ctx, p, ({ head: [storage, count, directory, d, scale], h }) =>
    call(ctx, 'logistic_gram', {
      storage,
      count,
      directory,
      d,
      scale,
      spacing,
      h,
      map,
      k,
      G: out,
      work: ctx.state.work,
    }),
  );
}

const phases = {
  open: { run: open, writes: ['sums'] },
  begin: { run: begin, writes: ['sums'] },
  take: { run: loadWeights, writes: [] },
  bring: { run: sendWeights, writes: [] },
  evaluate: { run: evaluate, writes: ['sums'] },
  product: { run: multiplyHessian, writes: [] },
  diagonal: { run: sumMoments, writes: [] },
  means: { run: sumMoments, writes: [] },
  moments: { run: sumBothMoments, writes: [] },
  shiftFields: { run: shiftFields, writes: [] },
  weigh: { run: sumClassWeights, writes: ['parts'] },
  balance: { run: sumInterceptHessian, writes: ['balance'] },
  gram: { run: sumGram, writes: ['gram'] },
  columns: { run: loadSweepColumns, writes: [] },
  round: { run: runRound, writes: ['sums'] },
  duals: { run: shareDuals, writes: [] },
  pick: { run: pickFeatures, writes: [] },
  number: { run: receiveSlots, writes: [] },
  move: { run: receiveSteps, writes: [] },
} as const;

/** Runs a phase over a worker's partitions, and returns the parts that other hosts need. */
export function pushNewton(ctx: Push, work: Work): WorkerReply {
  // Covers all rows at once. It runs only on a single host, so nothing has to be shared.
  if (work.kind === 'cycles') return [[runSweeps(ctx, work)]];
  if (work.kind === 'steps') return runShardOps(ctx, work.steps);
  if (work.kind === 'sumFields') return sumFields(ctx, work);
  if (work.kind === 'make' || work.kind === 'publish') {
    (work.kind === 'make' ? allocateVectors : broadcastOutput)(ctx);
    return [];
  }
  runPartitionTask(ctx, phases, work, {
    sums: sumsRecordBytes,
    parts: getShape(ctx).bytes,
    gram: triangleBytes(work.kind === 'gram' ? work.k : 0),
    balance: balanceBytes(ctx),
  });
  if (work.kind === 'open' && isSharded(ctx)) requestPattern(ctx, work);
  if (work.reduction !== undefined) reduceVectors(ctx, work, work.reduction);
  return work.kind === 'open' && usesFields(ctx) ? [boundEntries(ctx, work)] : [];
}
