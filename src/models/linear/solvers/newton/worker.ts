// The workers' side of binary logistic regression: each phase over one partition of the rows. The
// formulas stand above the kernels in assembly/logistic/.
import { createPrng } from '../../../../base/prng.ts';
import type { Range } from '../../../../base/ranges.ts';
import { gramWorkBytes } from '../../../core/work-sizes.ts';
import type { Context, PushContext } from '../../../../engine/program/program.ts';
import type { RowArguments } from '../../../core/parallel/map-rows.ts';
import { drawOrder } from '../../../core/parallel/orders.ts';
import { carryOut } from '../../../core/parallel/phases.ts';
import type { Samples } from '../../../../engine/dataset/dataset.ts';
import {
  openRowReader,
  visitRows,
  type RowReader,
} from '../../../../engine/dataset/rows/blocks.ts';
import { partitionRows, storageCode, unpackBytes, weightsAt } from '../../../core/parallel/rows.ts';
import { openCycles, turnCycles } from './cycles.ts';
import { pick, takeNumbers, takeSteps } from './picks.ts';
import { bringOwn, takeOwn } from './weights.ts';
import { call } from '../../../core/parallel/call.ts';
import { markColumns, shareColumns, startOf } from '../../shared/share-columns.ts';
import {
  giveSums,
  linkColumns,
  openColumns,
  openSeen,
  placeOf,
  type Columns,
} from '../../shared/spread.ts';
import { doSteps, isInTurn } from '../../shared/steps.ts';
import { clearPart, sumsLine } from '../../shared/sums.ts';
import { beginDuals, chancesBytes, climbClasses } from './class-ascent.ts';
import { losses } from './losses.ts';
import {
  ascends,
  balanceBytes,
  cell,
  gradients,
  isMargin,
  isSpread,
  momentsMax,
  shapeOf,
  namesOf,
  type Answer,
  type LogisticOptions,
  type OfMachine,
  type Phase,
  type Work,
  triangleBytes,
} from './layout.ts';

export type LogisticState = {
  /** Scratch for kernels. With spread vectors it is reallocated once the partitions' columns are counted. */
  work: number;
  readonly rows: RowReader;
  /** The columns of each partition, where vectors are spread. */
  readonly columns: Map<number, Columns>;
};
type Push = PushContext<LogisticOptions, LogisticState>;
type Of<Kind extends Phase['kind']> = Extract<Phase, { kind: Kind }>;

/** Rows per kernel call: about a millisecond of work. */
const chunkRows = 2048;
/** Rows per group in the dual ascent, as in assembly/logistic/ascent.ts, and groups per kernel call. */
const groupRows = 32;
const chunkGroups = chunkRows / groupRows;

/** Bytes of scratch for rows with `columns` columns. */
function workBytes(ctx: Context<LogisticOptions>, columns: number): number {
  const { data, width } = shapeOf(ctx);
  const products = data.storage === 'csr' ? 0 : gramWorkBytes(momentsMax(ctx));
  const own = Math.max(256 + 12 * (columns + 2), 28 * width);
  return Math.max(unpackBytes({ ...data, columns }, own), products);
}

export function startLogistic(ctx: Context<LogisticOptions>): LogisticState {
  const { data, last } = shapeOf(ctx);
  return {
    work: ctx.arena.allocate(workBytes(ctx, last)),
    rows: openRowReader(ctx, data, { directory: ctx.buffer('directory'), grain: chunkRows }),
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
function curvatureAt(ctx: Push, p: number, row: number): number {
  const { classes } = ctx.options;
  if (classes === undefined) return ctx.buffer('h') + row * 8;
  const { n, width } = shapeOf(ctx);
  const { first } = partitionRows(n, ctx.partitions, p);
  const chances = ctx.pieces('chances');
  return chances.has(p) ? chances.at(p) + (row - first) * width * 4 : 0;
}

/** Calls `each` with pieces of partition p's rows, in order. */
function slices(ctx: Push, p: number, each: (slice: Slice) => void): void {
  const { data } = shapeOf(ctx);
  const { storage, columns, scale } = data;
  const range = partitionRows(data.rows, ctx.partitions, p);
  const seen = ctx.state.columns.get(p)?.all ?? columns;
  visitRows(ctx.state.rows, range, ({ first: row, last, directory }) => {
    ctx.poll();
    const count = last - row;
    const head = [storageCode[storage], count, directory, seen, scale] as const;
    const z = ctx.buffer('z') + row * 8;
    each({ row, count, directory, head, z, h: curvatureAt(ctx, p, row) });
  });
}

const lineOf = (ctx: Push, p: number) => ctx.buffer('sums') + p * sumsLine;

/** Addresses of partition p's input vector and of its partial sums. Each vector has `bytes` bytes. */
function vectorsOfRows(ctx: Push, p: number, count = 1) {
  const { bytes, width } = shapeOf(ctx);
  const vector = ctx.buffer('vector');
  const columns = ctx.state.columns.get(p);
  if (columns === undefined) {
    return { vector, parts: ctx.buffer('parts') + p * count * bytes, bytes };
  }
  openSeen(ctx, columns);
  const { seen, summed, all } = columns;
  ctx.arena.copy(seen + all * width * 8, vector, bytes);
  return { vector: seen, parts: summed, bytes: (all + 1) * width * 8 };
}

function openSums(ctx: Push, p: number, count = 1) {
  const own = vectorsOfRows(ctx, p, count);
  ctx.arena.wipe(own.parts, count * own.bytes);
  return own;
}

/** Sends each column's sum to its owner, and the intercept's sum to the scheduler. */
function closeSums(ctx: Push, p: number, count = 1, isTurn = false): void {
  const columns = ctx.state.columns.get(p);
  if (columns === undefined) return;
  const { summed, all, width } = columns;
  const bytes = width * 8;
  const intercepts = ctx.buffer('parts') + p * count * bytes;
  for (let i = 0; i < count; i++) {
    const from = summed + (i * (all + 1) + all) * bytes;
    ctx.arena.copy(intercepts + i * bytes, from, bytes);
  }
  giveSums(ctx, columns, { sums: count, isTurn });
}

/** Address of partition p's row directory, and its number of rows. */
function rowsOf(ctx: Push, p: number) {
  const { first, last } = partitionRows(shapeOf(ctx).n, ctx.partitions, p);
  return { directory: ctx.buffer('directory') + first * 16, count: last - first };
}

/** Allocates the vectors over the columns of partition p's rows. */
function make(ctx: Push, p: number): void {
  const { options } = ctx;
  const { width } = shapeOf(ctx);
  const sizes = { vectors: namesOf(options).names.length, sums: gradients(options), width };
  ctx.state.columns.set(p, openColumns(ctx, p, sizes));
  if (options.classes !== undefined) ctx.pieces('chances').make(p, chancesBytes(ctx, p));
}

/** Links partition p to the other partitions' pieces of the spread vectors. */
function link(ctx: Push, p: number): void {
  const { columns } = ctx.state;
  columns.set(p, linkColumns(ctx, columns.get(p)!));
}

function take(ctx: Push, p: number, of: OfMachine): void {
  takeOwn(ctx, ctx.state.columns.get(p)!, of);
}

function bring(ctx: Push, p: number, of: Of<'bring'>): void {
  if (of.partitions.includes(p)) bringOwn(ctx, ctx.state.columns.get(p)!, of);
}

/** Brings the duals to the scheduler. */
function shareDuals(ctx: Push, p: number): void {
  const { first, last } = partitionRows(shapeOf(ctx).n, ctx.partitions, p);
  ctx.share('alpha', first * 8, (last - first) * 8);
}

/** Starts a one-vs-rest classifier: resets the duals to 0 and sums its labels. */
function begin(ctx: Push, p: number, { machine }: OfMachine): void {
  const { kernels, arena } = ctx;
  if (ascends(ctx)) {
    const { first, last } = partitionRows(shapeOf(ctx).n, ctx.partitions, p);
    arena.f64.fill(0, ctx.buffer('alpha') / 8 + first, ctx.buffer('alpha') / 8 + last);
  }
  const line = lineOf(ctx, p) / 8;
  arena.f64.fill(0, line + cell.positives, line + cell.exposed + 1);
  slices(ctx, p, ({ row, count, directory }) => {
    const own = lossOf(ctx, row, machine);
    if (own === undefined) {
      arena.f64[line + cell.positives]! += kernels.directory_count(count, 1, directory);
      return;
    }
    const { loss, shape, weights, offsets } = own;
    const sums = (line + cell.positives) * 8;
    kernels.losses_begin(loss, shape, count, directory, weights, offsets, sums);
  });
}

/** Opens the row directory, resets the scores to 0, and sums the labels and the norms of the rows. */
function open(ctx: Push, p: number): void {
  const { data } = shapeOf(ctx);
  const { kernels, arena } = ctx;
  const range = partitionRows(data.rows, ctx.partitions, p);
  ctx.state.rows.open(range);
  const { first, last } = range;
  const isSoftmax = ctx.options.classes !== undefined;
  for (const name of isSoftmax ? [] : ['z', 'h']) {
    arena.f64.fill(0, ctx.buffer(name) / 8 + first, ctx.buffer(name) / 8 + last);
  }
  const line = lineOf(ctx, p) / 8;
  arena.f64.fill(0, line, line + sumsLine / 8);
  if (!isSoftmax) begin(ctx, p, { machine: 0 });
  if (isSpread(ctx)) markColumns(ctx, p, rowsOf(ctx, p));
  if (!ascends(ctx) && !isSoftmax) return;
  slices(ctx, p, ({ count, directory, row }) => {
    const norms = ctx.buffer('norms') + row * 8;
    arena.f64[line + cell.norms]! += kernels.logistic_norms(count, directory, norms);
    if (!isSoftmax) return;
    const longest = Math.sqrt(kernels.f64_max_abs(count, norms));
    arena.f64[line + cell.longest] = Math.max(arena.f64[line + cell.longest]!, longest);
  });
}

/** Adds up the weights of the classes. */
function weigh(ctx: Push, p: number): void {
  const { data, bytes } = shapeOf(ctx);
  const sums = clearPart(ctx, 'parts', p, bytes);
  slices(ctx, p, ({ row, count, directory }) => {
    ctx.kernels.directory_weigh(count, directory, weightsAt(data, row), sums);
  });
}

/** Σ (diag p − ppᵀ), the curvature of a softmax's intercepts alone. */
function balance(ctx: Push, p: number): void {
  const { classes = 0 } = ctx.options;
  const { width } = shapeOf(ctx);
  const sums = clearPart(ctx, 'balance', p, balanceBytes(ctx));
  const matrix = sums + classes * 8;
  slices(ctx, p, ({ count, directory, h }) => {
    ctx.kernels.mlr_dual_balance(count, directory, classes, width * 4, h, sums, matrix);
  });
}

/**
 * Kernel arguments for a machine's loss, with the addresses of the row weights and offsets from `row` on. Undefined
 * for the logistic loss on unweighted rows.
 */
function lossOf({ data, options }: Push, row: number, machine: number) {
  const samples = data as Samples;
  const { weights, offsets, first } = samples;
  const { loss } = options;
  if (loss === undefined && weights === undefined) return undefined;
  const { code, shape } = loss ?? { code: losses.logistic, shape: 0 };
  const added = offsets === undefined ? 0 : offsets + (row - first) * 8;
  return { loss: code, shape: shape + machine, weights: weightsAt(samples, row), offsets: added };
}

/** Loss, gradient and probabilities of a softmax at the weights. */
function evaluateSoftmax(ctx: Push, p: number): void {
  const { arena, state, options } = ctx;
  const { data, width } = shapeOf(ctx);
  const { vector, parts } = openSums(ctx, p);
  const line = lineOf(ctx, p);
  arena.f64.fill(0, line / 8, line / 8 + cell.wrong + 1);
  slices(ctx, p, ({ row, head: [storage, count, directory, d, factor], h }) => {
    call(ctx, 'softmax_gradient', {
      storage,
      count,
      directory,
      d,
      factor,
      K: options.classes!,
      rowBytes: width * 8,
      intercept: 1,
      weights: weightsAt(data, row),
      w: vector,
      chances: h,
      g: parts,
      sums: line,
      work: state.work,
    });
  });
  closeSums(ctx, p);
}

function evaluate(ctx: Push, p: number, { c0, c1, machine }: Of<'evaluate'>): void {
  const { arena, state, options } = ctx;
  if (options.classes !== undefined) return evaluateSoftmax(ctx, p);
  const all = gradients(options);
  const { vector: w, parts: g, bytes } = openSums(ctx, p, all);
  const line = lineOf(ctx, p);
  arena.f64.fill(0, line / 8, line / 8 + cell.curvature + 1);
  for (const index of [cell.entropyBelow, cell.lossBelow]) arena.f64[line / 8 + index] = 0;
  const places = { w, g, apart: (all - 1) * bytes, sums: line, work: state.work };
  slices(ctx, p, ({ row, head: [storage, count, directory, d, scale], z, h }) => {
    const rows = { ...places, storage, count, directory, d, scale, c0, c1, z, h };
    const own = lossOf(ctx, row, machine);
    if (own === undefined) call(ctx, 'logistic_evaluate', rows);
    else call(ctx, 'losses_evaluate', { ...rows, ...own });
  });
  closeSums(ctx, p, all);
}

function product(ctx: Push, p: number): void {
  const { options, state } = ctx;
  const { data, width } = shapeOf(ctx);
  const { vector, parts } = openSums(ctx, p);
  slices(ctx, p, ({ row, head: [storage, count, directory, d, scale], h }) => {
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
        weights: weightsAt(data, row),
        chances: h,
        v: vector,
        out: parts,
        work: state.work,
      });
  });
  closeSums(ctx, p);
}

/** Sums h x² per column, or h x in a softmax's phase `means`. Models with one output get the means from `product`. */
function moments(ctx: Push, p: number, { kind }: Pick<Work, 'kind'>): void {
  const { options, state } = ctx;
  const { data, width } = shapeOf(ctx);
  const { parts } = openSums(ctx, p);
  slices(ctx, p, ({ row, head: [storage, count, directory, d, scale], h }) => {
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
        weights: weightsAt(data, row),
        chances: h,
        out: parts,
        work: state.work,
      });
    }
  });
  closeSums(ctx, p);
}

/** Address of the map from partition p's columns to their slots in the Gram matrix. */
function mapOf(ctx: Push, p: number): number {
  if (!isSpread(ctx)) return ctx.buffer('map');
  const { vector, parts, bytes } = vectorsOfRows(ctx, p);
  ctx.kernels.f64_slots(bytes / 8, vector, parts);
  return parts;
}

function gram(ctx: Push, p: number, { k, spacing }: Of<'gram'>): void {
  const out = clearPart(ctx, 'gram', p, triangleBytes(k));
  const map = mapOf(ctx, p);
  slices(ctx, p, ({ head: [storage, count, directory, d, scale], h }) =>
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

type Lane = {
  /** Rows [first, last). Their groups are visited in the shuffled order (a·j + c) mod `groups`. */
  readonly first: number;
  readonly last: number;
  readonly groups: number;
  readonly a: number;
  readonly c: number;
  /** `w`: address of the lane's copy of the weights. `d`: their count, without the intercept. */
  readonly w: number;
  readonly d: number;
  readonly sums: number;
};
type Climb = Omit<Of<'round'>, 'pass' | 'round' | 'rounds'>;

/** Addresses of a lane's row directory, norms and duals. */
const rowsOfLane = ({ buffer }: Push, { first }: Lane) => ({
  directory: buffer('directory') + first * 16,
  norms: buffer('norms') + first * 8,
  alpha: buffer('alpha') + first * 8,
});

/** Ascends over groups [from, to) of a lane, with the logistic loss. */
function climbLogistic(ctx: Push, lane: Lane, of: Climb, from: number, to: number): void {
  const steps = { first: from, last: to, count: lane.last - lane.first };
  call(ctx, 'logistic_ascent', { ...of, ...lane, ...rowsOfLane(ctx, lane), ...steps });
}

/** f64 cells of a lane in assembly/margin/ascent.ts. */
const marginLine = { size: 0, limit: 3, met: 4, loss: 8, length: 9 } as const;

/**
 * Ascends over groups [from, to) of a lane, with a margin loss. The list of rows stays in file order; only rows with
 * weight 0 are removed from it.
 */
function climbMargin(ctx: Push, lane: Lane, of: Climb, from: number, to: number): void {
  const { arena, state } = ctx;
  const { first, last, sums, a, c } = lane;
  const { loss, shape, weights } = lossOf(ctx, first, of.machine)!;
  const isHinge = loss === losses.hinge;
  const line = state.work / 8;
  arena.f64.fill(0, line, line + marginLine.length);
  arena.f64[line + marginLine.size] = last - first;
  arena.f64[line + marginLine.limit] = Infinity;
  const rows = rowsOfLane(ctx, lane);
  call(ctx, 'margin_ascent', {
    ...of,
    ...lane,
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
  arena.f64[sums / 8]! += arena.f64[line + marginLine.met]!;
  arena.f64[sums / 8 + 1]! += arena.f64[line + marginLine.loss]!;
}

function listRows(ctx: Push, { first, last }: Range): void {
  const order = ctx.buffer('order') / 4;
  for (let row = first; row < last; row++) ctx.arena.i32[order + row] = row - first;
}

/** Runs one round of dual ascent on a copy of the weights. Stores the copy's change as the partition's partial sum. */
function round(ctx: Push, p: number, { pass, round: turn, rounds, ...of }: Of<'round'>): void {
  if (!isInTurn(of.turn, p)) return;
  const { arena, seed, partitions, options } = ctx;
  const { data } = shapeOf(ctx);
  const { first, last } = partitionRows(data.rows, partitions, p);
  const { vector, parts: w, bytes } = vectorsOfRows(ctx, p);
  const sums = lineOf(ctx, p) + cell.met * 8;
  if (turn === 0) arena.f64.fill(0, sums / 8, sums / 8 + 2);
  if (ctx.options.classes !== undefined) {
    const { work } = ctx.state;
    const columns = ctx.state.columns.get(p)!;
    const rows = { ...rowsOf(ctx, p), duals: ctx.pieces('chances').at(p) };
    if (pass === 1 && turn === 0) beginDuals(ctx, rows, columns, work);
    const order = drawOrder(createPrng(seed, pass * partitions + p), rows.count);
    const at = (round: number) => Math.floor((rows.count * round) / rounds);
    climbClasses(ctx, rows, columns, {
      from: at(turn),
      to: at(turn + 1),
      ...order,
      of,
      sums,
      work,
    });
    return closeSums(ctx, p, 1, true);
  }
  arena.copy(w, vector, bytes);
  const groups = Math.ceil((last - first) / groupRows);
  const { a, c } = drawOrder(createPrng(seed, pass * partitions + p), groups);
  const end = Math.floor((groups * (turn + 1)) / rounds);
  const lane = { first, last, groups, a, c, w, d: bytes / 8 - 1, sums };
  const climb = isMargin(options.loss) ? climbMargin : climbLogistic;
  // Rebuild the list: the previous pass removed the rows with weight 0.
  if (turn === 0 && isMargin(options.loss)) listRows(ctx, lane);
  for (let from = Math.floor((groups * turn) / rounds); from < end; from += chunkGroups) {
    ctx.poll();
    climb(ctx, lane, of, from, Math.min(from + chunkGroups, end));
  }
  ctx.kernels.f64_axpy(bytes / 8, -1, vector, w);
  closeSums(ctx, p, 1, true);
}

const phases = {
  open: { run: open, writes: ['sums'] },
  make: { run: make, writes: [] },
  link: { run: link, writes: [] },
  begin: { run: begin, writes: ['sums'] },
  take: { run: take, writes: [] },
  bring: { run: bring, writes: [] },
  evaluate: { run: evaluate, writes: ['sums', 'parts'] },
  product: { run: product, writes: ['parts'] },
  diagonal: { run: moments, writes: ['parts'] },
  means: { run: moments, writes: ['parts'] },
  weigh: { run: weigh, writes: ['parts'] },
  balance: { run: balance, writes: ['balance'] },
  gram: { run: gram, writes: ['gram'] },
  columns: { run: openCycles, writes: [] },
  round: { run: round, writes: ['sums', 'parts'] },
  duals: { run: shareDuals, writes: [] },
  pick: { run: pick, writes: [] },
  number: { run: takeNumbers, writes: [] },
  move: { run: takeSteps, writes: [] },
} as const;

/** Runs a phase over a worker's partitions, and returns the parts that other hosts need. */
export function pushLogistic(ctx: Push, work: Work): Answer {
  // Covers all rows at once. It runs only on a single host, so nothing has to be shared.
  if (work.kind === 'cycles') return [[turnCycles(ctx, work)]];
  const own = Array.from({ length: work.last - work.first }, (_, i) => work.first + i);
  if (work.kind === 'share') {
    shareColumns(ctx, own);
    return [];
  }
  if (work.kind === 'make') {
    const columns = Math.max(0, ...own.map((p) => startOf(ctx, p, ctx.partitions)));
    ctx.state.work = ctx.arena.allocate(workBytes(ctx, columns));
  }
  if (work.kind === 'steps') {
    const { names } = namesOf(ctx.options);
    return own.map((p) => doSteps(ctx, placeOf(ctx, ctx.state.columns.get(p)!, names), work.steps));
  }
  const count = work.kind === 'evaluate' ? gradients(ctx.options) : 1;
  carryOut(ctx, phases, work, {
    sums: sumsLine,
    parts: count * shapeOf(ctx).bytes,
    gram: triangleBytes(work.kind === 'gram' ? work.k : 0),
    balance: balanceBytes(ctx),
  });
  return [];
}
