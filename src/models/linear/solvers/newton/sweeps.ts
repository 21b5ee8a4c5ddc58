// The Newton direction when very many weights are nonzero: coordinate descent on the quadratic model, directly on the
// data's columns (assembly/logistic/cycle.ts). The Gram matrix of a block would need memory quadratic in its size.
//
//   all features ─▶ sweeps over the active ones, shuffled each time ─▶ settled?
//        ▲                                                                 │ near the end
//        └─────── once more over all: has another begun to violate? ◀──────┘
//
// One worker does all sweeps and needs all rows, so runs on several hosts solve blocks (block.ts) instead.
import { createPrng } from '../../../../base/prng.ts';
import type { Samples } from '../../../../engine/dataset/dataset.ts';
import type { PushContext } from '../../../../engine/program/program.ts';
import { loadColumns } from '../../shared/columns.ts';
import { partitionRows } from '../../../core/parallel/rows.ts';
import { computePredictedChange } from './conjugate.ts';
import {
  sweepLimits,
  runOnPartitions,
  getShape,
  locateVectors,
  type SweepParams,
  type NewtonOptions,
  type Phase,
  type Phases,
  type Scheduler,
} from './layout.ts';
import { getPenalties, type Solver } from './state.ts';
import { runAndReduce } from './vectors.ts';
import { call } from '../../../core/parallel/call.ts';

type Push = PushContext<NewtonOptions, unknown>;

/** Matrix entries per kernel call: a few milliseconds of work. */
const chunkEntries = 1 << 20;
/** Size of one entry in the buffers `places` (one per partition) and `records` (one per row). */
const [addressEntryBytes, recordBytes] = [16, 16] as const;
/** Maximum number of sweeps in one Newton step. */
const maxSweeps = 400;

/** v.direction ← the step; returns the predicted decrease. */
export function* computeSweepDirection(solver: Solver): Phases<number> {
  const { ctx, state } = solver;
  yield* runAndReduce(ctx, { kind: 'diagonal' }, { vector: 'diagonal' }, ['clear', 'direction']);
  // Solve only as accurately as the quadratic model deserves: its error grows with the square of the step.
  const share = Math.max(1e-4, Math.min(0.3, Math.sqrt(state.fall)));
  const sweepArgs = {
    share,
    whole: state.fall <= sweepLimits.closing,
    turn: state.passes,
  } as const;
  const phase: Phase = { kind: 'cycles', ...getPenalties(solver), ...sweepArgs };
  const [answer] = yield [{ ...phase, first: 0, last: ctx.partitions }];
  state.passes += answer![0]![0]!;
  return yield* computePredictedChange(solver);
}

/** Loads the columns of all partitions, in a process that does not have them yet. */
export function* loadAllColumns(ctx: Scheduler): Phases<void> {
  yield* runOnPartitions(ctx, { kind: 'columns' });
}

/** Loads a partition's columns and writes their addresses to `places`. */
export function loadSweepColumns(ctx: Push, p: number): void {
  const { data, n } = getShape(ctx);
  const range = partitionRows(n, ctx.partitions, p);
  const { place, starts, entries } = loadColumns(ctx, data, range).places;
  const records = ctx.buffer('records') + range.first * recordBytes;
  ctx.arena.i32.set(
    [place, starts, entries, records],
    (ctx.buffer('places') + p * addressEntryBytes) / 4,
  );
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
export function runSweeps(ctx: Push, { l1, l2, share, whole, turn }: SweepParams): number {
  const { arena, kernels, seed } = ctx;
  const { n, d } = getShape(ctx);
  const { below } = createPrng(seed, turn);
  const list = arena.i32.subarray(ctx.buffer('list') / 4, ctx.buffer('list') / 4 + d);
  const activateAll = () => {
    for (let j = 0; j < d; j++) list[j] = j;
    return d;
  };
  kernels.logistic_records(n, ctx.buffer('h'), ctx.buffer('records'));
  let count = activateAll();
  let firstViolation = 0;
  for (let sweep = 1; sweep <= maxSweeps; sweep++) {
    const isFullSweep = count === d;
    shuffle(list.subarray(0, count), below);
    const { kept, violation } = runSweep(ctx, count, { l1, l2 });
    if (ctx.options.intercept) moveIntercept(ctx);
    if (sweep === 1) firstViolation = violation;
    const settled = violation <= share * firstViolation;
    if (settled && (isFullSweep || !whole)) return sweep;
    count = settled ? activateAll() : kept;
  }
  return maxSweeps;
}

/**
 * One sweep over the features, in chunks of a few milliseconds. The kernel moves the features that stay active to the
 * front of each chunk; here they are joined at the front of the list.
 */
function runSweep(ctx: Push, count: number, { l1, l2 }: Pick<SweepParams, 'l1' | 'l2'>) {
  const { arena, partitions } = ctx;
  const { w, g, diagonal, direction } = locateVectors(ctx);
  const { nonzeros } = ctx.data as Samples;
  const list = ctx.buffer('list');
  const places = ctx.buffer('places');
  const sum = places + partitions * addressEntryBytes;
  arena.f64[sum / 8] = 0;
  const chunks = Math.max(1, Math.ceil(nonzeros / chunkEntries));
  const step = Math.max(1, Math.ceil(count / chunks));
  const args = { partitions, places, l1, l2, w, g, diagonal, step: direction, sum };
  let active = 0;
  for (let from = 0; from < count; from += step) {
    ctx.poll();
    const at = list + from * 4;
    const remaining = call(ctx, 'logistic_cycle', {
      ...args,
      count: Math.min(step, count - from),
      list: at,
    });
    arena.copy(list + active * 4, at, remaining * 4);
    active += remaining;
  }
  return { kept: active, violation: arena.f64[sum / 8] ?? 0 };
}

/** Takes a Newton step for the intercept on the quadratic model. */
function moveIntercept(ctx: Push): void {
  const { kernels, arena } = ctx;
  const { n, d } = getShape(ctx);
  const { g, diagonal, direction } = locateVectors(ctx);
  const records = ctx.buffer('records');
  const curvature = arena.f64[diagonal / 8 + d] ?? 0;
  const slope = (arena.f64[g / 8 + d] ?? 0) + kernels.logistic_drift(n, records);
  if (!(curvature > 0)) return;
  arena.f64[direction / 8 + d] = (arena.f64[direction / 8 + d] ?? 0) - slope / curvature;
  kernels.logistic_shift(n, -slope / curvature, records);
}
