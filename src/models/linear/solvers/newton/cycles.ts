// The Newton direction when very many weights are nonzero: coordinate descent on the quadratic model, directly on the
// data's columns (assembly/logistic/cycle.ts). The Gram matrix of a block would need memory quadratic in its size.
//
//   all features ─▶ sweeps over the active ones, shuffled each time ─▶ settled?
//        ▲                                                                 │ near the end
//        └─────── once more over all: has another begun to violate? ◀──────┘
//
// The code calls a sweep a "turn". One worker does all sweeps and needs all rows, so runs on several hosts solve
// blocks (block.ts) instead.
import { createPrng } from '../../../../base/prng.ts';
import type { Samples } from '../../../../engine/dataset/dataset.ts';
import type { PushContext } from '../../../../engine/program/program.ts';
import { openColumns } from '../../shared/columns.ts';
import { partitionRows } from '../../../core/parallel/rows.ts';
import { promiseOf } from './conjugate.ts';
import {
  cycles,
  everyPartition,
  shapeOf,
  vectorsOf,
  type Cycles,
  type LogisticOptions,
  type Phase,
  type Phases,
  type Scheduler,
} from './layout.ts';
import { penalties, type Solver } from './state.ts';
import { summed } from './vectors.ts';
import { call } from '../../../core/parallel/call.ts';

type Push = PushContext<LogisticOptions, unknown>;

/** Matrix entries per kernel call: a few milliseconds of work. */
const chunkEntries = 1 << 20;
/** Size of one entry in the buffers `places` (one per partition) and `records` (one per row). */
const [placeBytes, recordBytes] = [16, 16] as const;
/** Maximum number of sweeps in one Newton step. */
const turnsMax = 400;

/** v.direction ← the step; returns the predicted decrease. */
export function* cyclesDirection(solver: Solver): Phases<number> {
  const { ctx, state } = solver;
  yield* summed(ctx, { kind: 'diagonal' }, { vector: 'diagonal' }, ['clear', 'direction']);
  // Solve only as accurately as the quadratic model deserves: its error grows with the square of the step.
  const share = Math.max(1e-4, Math.min(0.3, Math.sqrt(state.fall)));
  const of = { share, whole: state.fall <= cycles.closing, turn: state.passes } as const;
  const phase: Phase = { kind: 'cycles', ...penalties(solver), ...of };
  const [answer] = yield [{ ...phase, first: 0, last: ctx.partitions }];
  state.passes += answer![0]![0]!;
  return yield* promiseOf(solver);
}

/** Opens the columns of all partitions, in a process that does not have them yet. */
export function* openColumnsHere(ctx: Scheduler): Phases<void> {
  yield* everyPartition(ctx, { kind: 'columns' });
}

/** Opens a partition's columns and writes their addresses to `places`. */
export function openCycles(ctx: Push, p: number): void {
  const { data, n } = shapeOf(ctx);
  const range = partitionRows(n, ctx.partitions, p);
  const { place, starts, entries } = openColumns(ctx, data, range).places;
  const records = ctx.buffer('records') + range.first * recordBytes;
  ctx.arena.i32.set([place, starts, entries, records], (ctx.buffer('places') + p * placeBytes) / 4);
}

/** Fisher–Yates shuffle. */
function shuffle(list: Int32Array, below: (bound: number) => number): void {
  for (let last = list.length - 1; last > 0; last--) {
    const other = below(last + 1);
    const moved = list[last] ?? 0;
    list[last] = list[other] ?? 0;
    list[other] = moved;
  }
}

/** Sweeps until the violations have shrunk to `share` of the first sweep's. Returns the number of sweeps. */
export function turnCycles(ctx: Push, { l1, l2, share, whole, turn }: Cycles): number {
  const { arena, kernels, seed } = ctx;
  const { n, d } = shapeOf(ctx);
  const { below } = createPrng(seed, turn);
  const list = arena.i32.subarray(ctx.buffer('list') / 4, ctx.buffer('list') / 4 + d);
  const everything = () => {
    for (let j = 0; j < d; j++) list[j] = j;
    return d;
  };
  kernels.logistic_records(n, ctx.buffer('h'), ctx.buffer('records'));
  let count = everything();
  let first = 0;
  for (let turns = 1; turns <= turnsMax; turns++) {
    const all = count === d;
    shuffle(list.subarray(0, count), below);
    const { kept, off } = oneTurn(ctx, count, { l1, l2 });
    if (ctx.options.intercept) moveIntercept(ctx);
    if (turns === 1) first = off;
    const settled = off <= share * first;
    if (settled && (all || !whole)) return turns;
    count = settled ? everything() : kept;
  }
  return turnsMax;
}

/**
 * One sweep over the features, in pieces of a few milliseconds. The kernel moves the features that it keeps to the
 * front of each piece; here they are joined at the front of the list.
 */
function oneTurn(ctx: Push, count: number, { l1, l2 }: Pick<Cycles, 'l1' | 'l2'>) {
  const { arena, partitions } = ctx;
  const { w, g, diagonal, direction } = vectorsOf(ctx);
  const { nonzeros } = ctx.data as Samples;
  const list = ctx.buffer('list');
  const places = ctx.buffer('places');
  const sum = places + partitions * placeBytes;
  arena.f64[sum / 8] = 0;
  const pieces = Math.max(1, Math.ceil(nonzeros / chunkEntries));
  const step = Math.max(1, Math.ceil(count / pieces));
  const all = { partitions, places, l1, l2, w, g, diagonal, step: direction, sum };
  let kept = 0;
  for (let from = 0; from < count; from += step) {
    ctx.poll();
    const at = list + from * 4;
    const left = call(ctx, 'logistic_cycle', {
      ...all,
      count: Math.min(step, count - from),
      list: at,
    });
    arena.copy(list + kept * 4, at, left * 4);
    kept += left;
  }
  return { kept, off: arena.f64[sum / 8] ?? 0 };
}

/** Takes a Newton step for the intercept on the quadratic model. */
function moveIntercept(ctx: Push): void {
  const { kernels, arena } = ctx;
  const { n, d } = shapeOf(ctx);
  const { g, diagonal, direction } = vectorsOf(ctx);
  const records = ctx.buffer('records');
  const curvature = arena.f64[diagonal / 8 + d] ?? 0;
  const slope = (arena.f64[g / 8 + d] ?? 0) + kernels.logistic_drift(n, records);
  if (!(curvature > 0)) return;
  arena.f64[direction / 8 + d] = (arena.f64[direction / 8 + d] ?? 0) - slope / curvature;
  kernels.logistic_shift(n, -slope / curvature, records);
}
