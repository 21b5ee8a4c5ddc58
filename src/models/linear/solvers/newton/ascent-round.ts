// A worker's round of dual ascent over one partition, on a replica of the weights. ascent.ts schedules the rounds.
import { createPrng } from '../../../../base/prng.ts';
import type { Range } from '../../../../base/ranges.ts';
import { isInGroup } from '../../../../engine/collectives/sparse-operations.ts';
import { drawOrder } from '../../../core/parallel/orders.ts';
import { partitionRows, storageCode } from '../../../core/parallel/rows.ts';
import { call } from '../../../core/parallel/call.ts';
import { initDuals, ascendSoftmax } from './softmax-ascent.ts';
import { losses } from './losses.ts';
import { cell, isMarginLoss, getShape } from './layout.ts';
import {
  type Push,
  type PhaseOfKind,
  chunkRows,
  sumsAddress,
  locateRowVectors,
  endSums,
  locateRows,
  getLossArgs,
} from './partition.ts';

/** Rows per group in the dual ascent, as in assembly/logistic/ascent.ts, and groups per kernel call. */
const groupRows = 32;
const chunkGroups = chunkRows / groupRows;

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
export function runRound(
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
