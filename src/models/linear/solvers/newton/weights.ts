// Converts between a model's f32 weights and the solver's w. Sharded vectors are never gathered: each partition reads
// its own columns from the first (warm-start) model, and some partitions at a time write theirs to the result.
//
//   first model, on every host ── take ──▶ own w ── bring ──▶ `out`, on the scheduler's host
import { findPartIndex } from '../../../../base/ranges.ts';
import { evenShards } from '../../../../engine/collectives/operations.ts';
import type { PushContext } from '../../../../engine/program/program.ts';
import { hostOfWorker } from '../../../core/parallel/phases.ts';
import { createShardStore, type ColumnShard } from '../../shared/sharded-vectors.ts';
import {
  countOwnedColumns,
  runOnPartitions,
  isSharded,
  listVectorNames,
  outBytes,
  getShape,
  getVectorWidth,
  type NewtonOptions,
  type MachineRef,
  type Phases,
  type Scheduler,
} from './layout.ts';
import { currentMachine, type Solver } from './state.ts';

type Push = PushContext<NewtonOptions, unknown>;
type AnyContext = Push | Scheduler;

/** Addresses of a vector of `count` columns and of a scratch buffer of the same size. */
type Vector = { readonly count: number; readonly w: number; readonly scratch: number };

function locateOwnedVector(ctx: Push, columns: ColumnShard): Vector {
  const { at } = createShardStore(columns, listVectorNames(ctx.options).names);
  return { count: columns.own, w: at('w'), scratch: at('curved') };
}

/** w ← rows of f32 at `from`, `stride` bytes apart; the padding after the classes becomes 0. */
function widen(
  { arena, kernels, options }: AnyContext,
  { count, w, scratch }: Vector,
  from: number,
  stride: number,
): void {
  const { classes = 1 } = options;
  const width = getVectorWidth(options);
  arena.wipe(scratch, count * width * 4);
  kernels.rows_repack(count, classes * 4, stride, width * 4, from, scratch);
  kernels.f32_widen(count * width, scratch, w);
}

/** Bytes per column in the warm-start model. */
const modelStride = ({ classes = 1, machines = 1 }: NewtonOptions) => classes * machines * 4;

/** w ← the weights of the warm-start model. */
export function* loadWarmStart(solver: Solver): Phases<void> {
  const { ctx, v } = solver;
  const { options } = ctx;
  const { weights, intercept } = options.from!;
  const { last } = getShape(ctx);
  const machine = currentMachine(solver);
  const whole = { count: last, w: v.w, scratch: v.curved };
  widen(ctx, whole, weights + machine * 4, modelStride(options));
  if (options.intercept && intercept > 0) {
    ctx.kernels.f32_widen(options.classes ?? 1, intercept + machine * 4, v.w + last * 8);
  }
  if (isSharded(ctx)) yield* runOnPartitions(ctx, { kind: 'take', machine });
}

/** A partition's part of `loadWarmStart`. */
export function loadOwnedWeights(ctx: Push, columns: ColumnShard, { machine }: MachineRef): void {
  const { options } = ctx;
  const { classes = 1, from } = options;
  const owned = locateOwnedVector(ctx, columns);
  const weights = from!.weights + machine * 4;
  ctx.kernels.rows_pack(
    0,
    owned.count,
    classes,
    modelStride(options),
    columns.ids,
    weights,
    owned.w,
  );
  widen(ctx, owned, owned.w, classes * 4);
}

type ListedWeights = MachineRef & Readonly<Record<'count' | 'ids' | 'values', number>>;

/** Writes the f32 weights of the listed columns into `out`. */
function writeOutput(
  { kernels, options, buffer }: AnyContext,
  { count, ids, values, machine }: ListedWeights,
): void {
  const width = getVectorWidth(options);
  const stride = width * (options.machines ?? 1) * 4;
  kernels.rows_set(count, width, stride, ids, values, buffer('out') + machine * 4);
}

const isRemote = ({ partitions, workers, hosts }: AnyContext, partition: number): boolean =>
  hosts.length > 1 && findPartIndex(partitions, workers, partition) >= hosts[0]!.last;

/** About this many bytes of weights are on their way to the scheduler's host in one clock. */
const transferBytes = 16 << 20;

/** Writes the current machine's weights to the buffer `out`, where the model reads them. */
export function* writeWeights(solver: Solver): Phases<void> {
  const { ctx, v } = solver;
  const { d, width, last, length } = getShape(ctx);
  const { machines = 1 } = ctx.options;
  const machine = currentMachine(solver);
  const first = ctx.buffer('out') + ((d - last) * width * machines + machine) * 4;
  ctx.kernels.weights_narrow(length, 1, 8, v.w, machines * 4, first);
  if (!isSharded(ctx)) return;
  const counts = Array.from({ length: ctx.partitions }, (_, p) => countOwnedColumns(ctx, p));
  const countBytes = (count: number) => count * (1 + width) * 4;
  const capacity = countBytes(Math.max(1, ...counts));
  const batchSize = Math.ceil(transferBytes / capacity);
  const received = ctx.pieces('brought');
  for (const remaining = [...counts.keys()]; remaining.length > 0;) {
    const partitions = remaining.splice(0, batchSize);
    const remote = partitions.filter((p) => isRemote(ctx, p));
    for (const p of remote) received.make(p, countBytes(counts[p]!), capacity);
    yield* runOnPartitions(ctx, { kind: 'bring', partitions, machine });
    for (const p of remote) {
      const [count, ids] = [counts[p]!, received.at(p)];
      writeOutput(ctx, { count, ids, values: ids + count * 4, machine });
      received.drop(p);
    }
  }
}

/** A partition's part of `writeWeights`. */
export function sendOwnedWeights(ctx: Push, columns: ColumnShard, { machine }: MachineRef): void {
  const { partition, width, ids } = columns;
  const { count, w, scratch: values } = locateOwnedVector(ctx, columns);
  ctx.kernels.weights_narrow(1, count * width, 0, w, 0, values);
  if (!isRemote(ctx, partition)) return writeOutput(ctx, { count, ids, values, machine });
  const into = { name: 'brought', piece: partition };
  ctx.send(0, { at: ids, bytes: count * 4 }, into);
  ctx.send(0, { at: values, bytes: count * width * 4 }, { ...into, first: count * 4 });
}

/** Copies `out` from the scheduler's host to all others. A scatter and an all-gather spare that host most of the sending. */
export function broadcastOutput(ctx: Push): void {
  const [at, rank] = [ctx.buffer('out'), hostOfWorker(ctx, ctx.worker)];
  const shards = evenShards(outBytes(ctx) / 4, ctx.hosts.length).map((first) => first * 4);
  const locate = (host: number, isSent: boolean) => ({
    at: at + shards[host]!,
    bytes: isSent ? shards[host + 1]! - shards[host]! : 0,
  });
  ctx.allToAll({
    sends: ctx.hosts.map((_, to) => locate(to, rank === 0 && to > 0)),
    receives: ctx.hosts.map((_, from) => locate(rank, from === 0 && rank > 0)),
  });
  // Skipping zeros needs a second copy of the weights, and only L1 leaves many.
  ctx.allGather({ at, shards, sparse: ctx.options.alpha > 0 });
}
