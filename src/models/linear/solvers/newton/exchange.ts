// The workers' side of vectors.ts: sums the partitions' vectors, and sends sharded vectors to the rows that read them.
//
//   sharded vectors       sparse reduce-scatter to the columns' owners; sparse all-gather back
//   long whole vectors    reduce-scatter over all hosts, which send their shards of the sum to the scheduler
//   short whole vectors   each partition sends its own, and so do the intercepts of sharded vectors
import { evenShards } from '../../../../engine/collectives/operations.ts';
import type {
  PartitionGroup,
  SparsePattern,
} from '../../../../engine/collectives/sparse-operations.ts';
import { isInGroup } from '../../../../engine/collectives/sparse-operations.ts';
import type { PushContext } from '../../../../engine/program/program.ts';
import { hostOfWorker, rangeItems } from '../../../core/parallel/phases.ts';
import { createShardStore, type ColumnShard } from '../../shared/sharded-vectors.ts';
import { runVectorOps, type Precision, type VectorOp } from '../../shared/vector-ops.ts';
import {
  getShape,
  hasLongVectors,
  isSharded,
  listVectorNames,
  type NewtonOptions,
  type Reduction,
  type Work,
  type WorkerReply,
} from './layout.ts';

export type ShardState = {
  /** Undefined unless vectors are sharded. */
  pattern: SparsePattern | undefined;
  /** The columns of each of the worker's partitions, in order, if vectors are sharded. */
  readonly columns: Map<number, ColumnShard>;
};
type Push = PushContext<NewtonOptions, ShardState>;

function listStores({ state, options }: Push) {
  const { names } = listVectorNames(options);
  return [...state.columns.values()].map((columns) => createShardStore(columns, names));
}

/** Several outputs mean a lot of traffic. So hosts send f32 in the turns of their ascent, which computes in f32. */
const describeTransfer = (
  ctx: Push,
  group: PartitionGroup | undefined,
  precision: Precision = 'f64',
) =>
  ({
    pattern: ctx.state.pattern!,
    group,
    precision: group !== undefined && getShape(ctx).width > 1 ? 'f32' : precision,
  }) as const;

/** Runs operations on the worker's shards. A vector that they broadcast is sent after the last one. */
export function runShardOps(ctx: Push, ops: readonly VectorOp[]): WorkerReply {
  const stores = listStores(ctx);
  for (const op of ops) {
    if (op[0] !== 'show') continue;
    const from = stores.map(({ at }) => at(op[1]));
    ctx.sparseAllGather({ ...describeTransfer(ctx, op[2] ?? undefined, op[3]), from });
  }
  return stores.map((store) => runVectorOps(ctx, store, ops));
}

function reduceShards(ctx: Push, { vector, count, turn, precision }: Reduction): void {
  const { names } = listVectorNames(ctx.options);
  const stores = listStores(ctx);
  for (let i = 0; i < count; i++) {
    const into = stores.map(({ at }) => at(names[names.indexOf(vector) + i]!));
    const transfer = describeTransfer(ctx, turn?.group, precision);
    ctx.sparseReduceScatter({
      ...transfer,
      into,
      vector: i === 0 ? 0 : 'values',
      factor: turn?.factor,
    });
  }
}

/** The sum of a turn goes to the vector `curved`: the scheduler adds it from there. */
function reduceWholeVectors(ctx: Push, work: Work, { vector, count, turn }: Reduction): void {
  const { arena, hosts, worker, options } = ctx;
  const { length, bytes } = getShape(ctx);
  const terms = rangeItems(work).map((p) => {
    const at = ctx.buffer('parts') + p * count * bytes;
    if (!isInGroup(turn?.group, p)) arena.wipe(at, bytes);
    return { first: p, last: p + 1, at };
  });
  const [rank, shards] = [hostOfWorker(ctx, worker), evenShards(count * length, hosts.length)];
  const index = listVectorNames(options).names.indexOf(turn === undefined ? vector : 'curved');
  const offset = index * bytes + shards[rank]! * 8;
  const into = ctx.buffer('vectors') + offset;
  ctx.reduceScatter({ type: 'f64', length: count * length, terms, into, shards });
  if (worker === hosts[rank]!.first)
    ctx.share('vectors', offset, (shards[rank + 1]! - shards[rank]!) * 8);
}

/** Sums the vectors that the worker's partitions have computed in this push. */
export function reduceVectors(ctx: Push, work: Work, reduction: Reduction): void {
  if (hasLongVectors(ctx)) return reduceWholeVectors(ctx, work, reduction);
  const bytes = reduction.count * getShape(ctx).bytes;
  ctx.share('parts', work.first * bytes, (work.last - work.first) * bytes);
  if (isSharded(ctx)) reduceShards(ctx, reduction);
}
