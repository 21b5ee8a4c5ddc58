// The workers' side of the Newton solver: each phase over one partition of the rows. The formulas are above the kernels
// in assembly/logistic/.
import { createPrng } from '../../../../base/prng.ts';
import type { Range } from '../../../../base/ranges.ts';
import { isInGroup } from '../../../../engine/collectives/sparse-operations.ts';
import { gramWorkBytes } from '../../../core/work-sizes.ts';
import type { Context, PushContext } from '../../../../engine/program/program.ts';
import type { RowArguments } from '../../../core/parallel/map-rows.ts';
import { drawOrder } from '../../../core/parallel/orders.ts';
import { rangeItems, runPartitionTask } from '../../../core/parallel/phases.ts';
import type { Samples } from '../../../../engine/dataset/dataset.ts';
import {
  createRowReader,
  visitRows,
  type RowReader,
} from '../../../../engine/dataset/rows/blocks.ts';
import {
  partitionRows,
  storageCode,
  unpackBytes,
  weightsAddress,
} from '../../../core/parallel/rows.ts';
import { loadSweepColumns, runSweeps } from './sweeps.ts';
import { pickFeatures, receiveSlots, receiveSteps } from './picks.ts';
import { boundEntries, shiftFields, sumFields, usesFields } from './fields.ts';
import { broadcastOutput, sendOwnedWeights, loadOwnedWeights } from './weights.ts';
import { call } from '../../../core/parallel/call.ts';
import { allocateShards, createColumnPattern } from '../../shared/sharded-vectors.ts';
import { reduceVectors, runShardOps, type ShardState } from './exchange.ts';
import { clearPart, sumsRecordBytes } from '../../shared/sums.ts';
import { initDuals, probabilityBytes, ascendSoftmax } from './softmax-ascent.ts';
import { losses } from './losses.ts';
import {
  usesDualAscent,
  balanceBytes,
  cell,
  countGradients,
  isMarginLoss,
  isSharded,
  maxHessianSize,
  getShape,
  listVectorNames,
  type WorkerReply,
  type NewtonOptions,
  type MachineRef,
  type Phase,
  type Work,
  triangleBytes,
} from './layout.ts';

export type NewtonWorkerState = ShardState & {
  /** Scratch for kernels. With sharded vectors it is reallocated once the partitions' columns are counted. */
  work: number;
  readonly rows: RowReader;
};
type Push = PushContext<NewtonOptions, NewtonWorkerState>;
type PhaseOfKind<Kind extends Phase['kind']> = Extract<Phase, { kind: Kind }>;

/** Rows per kernel call: about a millisecond of work. */
const chunkRows = 2048;
/** Rows per group in the dual ascent, as in assembly/logistic/ascent.ts, and groups per kernel call. */
const groupRows = 32;
const chunkGroups = chunkRows / groupRows;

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

type Slice = {
  readonly row: number;
  readonly count: number;
  readonly head: RowArguments;
  readonly directory: number;
  readonly z: number;
  /** Address of the rows' curvatures, or of their probabilities for a softmax. */
  readonly h: number;
};

/** Address of a row's curvature, or of its probabilities for a softmax. The row is in partition p. */
function curvatureAddress(ctx: Push, p: number, row: number): number {
  const { classes } = ctx.options;
  if (classes === undefined) return ctx.buffer('h') + row * 8;
  const { n, width } = getShape(ctx);
  const { first } = partitionRows(n, ctx.partitions, p);
  const probabilities = ctx.pieces('chances');
  return probabilities.has(p) ? probabilities.at(p) + (row - first) * width * 4 : 0;
}

/** Calls `visit` with slices of partition p's rows, in order. */
function forEachSlice(ctx: Push, p: number, visit: (slice: Slice) => void): void {
  const { data } = getShape(ctx);
  const { storage, columns, scale } = data;
  const range = partitionRows(data.rows, ctx.partitions, p);
  const usedColumns = ctx.state.columns.get(p)?.all ?? columns;
  visitRows(ctx.state.rows, range, ({ first: row, last, directory }) => {
    ctx.poll();
    const count = last - row;
    const head = [storageCode[storage], count, directory, usedColumns, scale] as const;
    const z = ctx.buffer('z') + row * 8;
    visit({ row, count, directory, head, z, h: curvatureAddress(ctx, p, row) });
  });
}

const sumsAddress = (ctx: Push, p: number) => ctx.buffer('sums') + p * sumsRecordBytes;

/** Addresses of partition p's input vector and of its partial sums. Each has `bytes` bytes; sums are `apart` bytes apart. */
function locateRowVectors(ctx: Push, p: number, count = 1) {
  const { bytes, width } = getShape(ctx);
  const vector = ctx.buffer('vector');
  const columns = ctx.state.columns.get(p);
  if (columns === undefined) {
    return { vector, parts: ctx.buffer('parts') + p * count * bytes, bytes, apart: bytes };
  }
  const { seen, summed, all, sumStride } = columns;
  ctx.arena.copy(seen + all * width * 8, vector, bytes);
  return { vector: seen, parts: summed, bytes: (all + 1) * width * 8, apart: sumStride };
}

function beginSums(ctx: Push, p: number, count = 1) {
  const vectors = locateRowVectors(ctx, p, count);
  for (let i = 0; i < count; i++) ctx.arena.wipe(vectors.parts + i * vectors.apart, vectors.bytes);
  return vectors;
}

/** With sharded vectors, copies the intercept's sums to where the scheduler gets them from. */
function endSums(ctx: Push, p: number, count = 1): void {
  const columns = ctx.state.columns.get(p);
  if (columns === undefined) return;
  const { summed, all, width, sumStride } = columns;
  const bytes = width * 8;
  const intercepts = ctx.buffer('parts') + p * count * bytes;
  for (let i = 0; i < count; i++) {
    ctx.arena.copy(intercepts + i * bytes, summed + i * sumStride + all * bytes, bytes);
  }
}

/** Address of partition p's row index, and its number of rows. */
function locateRows(ctx: Push, p: number) {
  const { first, last } = partitionRows(getShape(ctx).n, ctx.partitions, p);
  return { directory: ctx.buffer('directory') + first * 16, count: last - first };
}

/** Requests the sparse pattern of the worker's rows. */
function requestPattern(ctx: Push, work: Range & PhaseOfKind<'open'>): void {
  const rows = rangeItems(work).map((partition) => ({ partition, ...locateRows(ctx, partition) }));
  ctx.state.pattern = createColumnPattern(ctx, rows, {
    sums: countGradients(ctx.options),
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

/**
 * Kernel arguments for a machine's loss, with the addresses of the row weights and offsets from `row` on. Undefined
 * for the logistic loss on unweighted rows.
 */
function getLossArgs({ data, options }: Push, row: number, machine: number) {
  const samples = data as Samples;
  const { weights, offsets, first } = samples;
  const { loss } = options;
  if (loss === undefined && weights === undefined) return undefined;
  const { code, shape } = loss ?? { code: losses.logistic, shape: 0 };
  const added = offsets === undefined ? 0 : offsets + (row - first) * 8;
  return {
    loss: code,
    shape: shape + machine,
    weights: weightsAddress(samples, row),
    offsets: added,
  };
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

type Replica = {
  /** Rows [first, last). Their groups are visited in the shuffled order (a·j + c) mod `groups`. */
  readonly first: number;
  readonly last: number;
  readonly groups: number;
  readonly a: number;
  readonly c: number;
  /** `w`: address of the replica's copy of the weights. `d`: their count, without the intercept. */
  readonly w: number;
  readonly d: number;
  readonly sums: number;
};
type AscentArgs = Omit<PhaseOfKind<'round'>, 'pass' | 'round' | 'rounds'>;

/** Addresses of a replica's row index, norms and duals. */
const locateReplicaRows = ({ buffer }: Push, { first }: Replica) => ({
  directory: buffer('directory') + first * 16,
  norms: buffer('norms') + first * 8,
  alpha: buffer('alpha') + first * 8,
});

/** Ascends over groups [from, to) of a replica, with the logistic loss. */
function ascendLogistic(
  ctx: Push,
  replica: Replica,
  args: AscentArgs,
  from: number,
  to: number,
): void {
  const steps = { first: from, last: to, count: replica.last - replica.first };
  call(ctx, 'logistic_ascent', {
    ...args,
    ...replica,
    ...locateReplicaRows(ctx, replica),
    ...steps,
  });
}

/** f64 cells of a replica in assembly/margin/ascent.ts. */
const marginCell = { size: 0, limit: 3, gapEstimate: 4, loss: 8, length: 9 } as const;

/**
 * Ascends over groups [from, to) of a replica, with a margin loss. The list of rows stays in file order; only rows with
 * weight 0 are removed from it.
 */
function ascendMargin(
  ctx: Push,
  replica: Replica,
  args: AscentArgs,
  from: number,
  to: number,
): void {
  const { arena, state } = ctx;
  const { first, last, sums, a, c } = replica;
  const { loss, shape, weights } = getLossArgs(ctx, first, args.machine)!;
  const isHinge = loss === losses.hinge;
  const record = state.work / 8;
  arena.f64.fill(0, record, record + marginCell.length);
  arena.f64[record + marginCell.size] = last - first;
  arena.f64[record + marginCell.limit] = Infinity;
  const rows = locateReplicaRows(ctx, replica);
  call(ctx, 'margin_ascent', {
    ...args,
    ...replica,
    ...rows,
    first: from,
    last: to,
    group: groupRows,
    hop: a,
    start: c,
    mixed: 0,
    storage: storageCode.csr,
    scale: 1,
    wanted: isHinge ? shape : -1,
    squared: 1,
    epsilon: isHinge ? 0 : shape,
    costs: weights,
    list: ctx.buffer('order') + first * 4,
    beta: rows.alpha,
    line: state.work,
    work: state.work,
  });
  arena.f64[sums / 8]! += arena.f64[record + marginCell.gapEstimate]!;
  arena.f64[sums / 8 + 1]! += arena.f64[record + marginCell.loss]!;
}

function listRows(ctx: Push, { first, last }: Range): void {
  const order = ctx.buffer('order') / 4;
  for (let row = first; row < last; row++) ctx.arena.i32[order + row] = row - first;
}

/** Runs one round of dual ascent on a copy of the weights. Stores the copy's change as the partition's partial sum. */
function runRound(
  ctx: Push,
  p: number,
  { pass, round: roundIndex, rounds, ...args }: PhaseOfKind<'round'>,
): void {
  if (!isInGroup(args.turn, p)) return;
  const { arena, seed, partitions, options } = ctx;
  const { data } = getShape(ctx);
  const { first, last } = partitionRows(data.rows, partitions, p);
  const { vector, parts: w, bytes } = locateRowVectors(ctx, p);
  const sums = sumsAddress(ctx, p) + cell.gapEstimate * 8;
  if (roundIndex === 0) arena.f64.fill(0, sums / 8, sums / 8 + 2);
  if (ctx.options.classes !== undefined) {
    const { work } = ctx.state;
    const columns = ctx.state.columns.get(p)!;
    const rows = { ...locateRows(ctx, p), duals: ctx.pieces('chances').at(p) };
    if (pass === 1 && roundIndex === 0) initDuals(ctx, rows, columns, work);
    const order = drawOrder(createPrng(seed, pass * partitions + p), rows.count);
    const roundStart = (round: number) => Math.floor((rows.count * round) / rounds);
    ascendSoftmax(ctx, rows, columns, {
      from: roundStart(roundIndex),
      to: roundStart(roundIndex + 1),
      ...order,
      of: args,
      sums,
      work,
    });
    return endSums(ctx, p);
  }
  arena.copy(w, vector, bytes);
  const groups = Math.ceil((last - first) / groupRows);
  const { a, c } = drawOrder(createPrng(seed, pass * partitions + p), groups);
  const end = Math.floor((groups * (roundIndex + 1)) / rounds);
  const replica = { first, last, groups, a, c, w, d: bytes / 8 - 1, sums };
  const ascendGroups = isMarginLoss(options.loss) ? ascendMargin : ascendLogistic;
  // Rebuild the list: the previous pass removed the rows with weight 0.
  if (roundIndex === 0 && isMarginLoss(options.loss)) listRows(ctx, replica);
  for (let from = Math.floor((groups * roundIndex) / rounds); from < end; from += chunkGroups) {
    ctx.poll();
    ascendGroups(ctx, replica, args, from, Math.min(from + chunkGroups, end));
  }
  ctx.kernels.f64_axpy(bytes / 8, -1, vector, w);
  endSums(ctx, p);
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
