// Arithmetic on vectors over the features (shared/vector-ops.ts). The scheduler holds the vectors. For wide sparse
// rows they may be sharded over the partitions (shared/sharded-vectors.ts); the scheduler then holds only the intercepts.
import { isInGroup } from '../../../../engine/collectives/sparse-operations.ts';
import { runVectorOps, type VectorStore, type VectorOp } from '../../shared/vector-ops.ts';
import {
  runOnPartitions,
  hasLongVectors,
  isSharded,
  listVectorNames,
  getShape,
  type Phase,
  type Phases,
  type Reduction,
  type Scheduler,
} from './layout.ts';

function createSchedulerStore(ctx: Scheduler): VectorStore {
  const { arena } = ctx;
  const { width, last, length, bytes } = getShape(ctx);
  const { names } = listVectorNames(ctx.options);
  const first = ctx.buffer('vectors');
  return {
    columns: last,
    all: length,
    width,
    at: (name) => first + names.indexOf(name) * bytes,
    broadcast(x) {
      arena.copy(ctx.buffer('vector'), x, bytes);
      ctx.share('vector', 0, bytes);
    },
  };
}

/** View of the intercepts in one of the scheduler's vectors. */
export function viewIntercepts(ctx: Scheduler, vector: number): Float64Array {
  const { last, length } = getShape(ctx);
  return ctx.arena.f64.subarray(vector / 8 + last, vector / 8 + length);
}

/**
 * Runs operations on the scheduler's vectors, and on the partitions' if vectors are sharded. Returns the values from
 * each store.
 */
function* runOnAllStores(
  ctx: Scheduler,
  steps: readonly VectorOp[],
): Phases<readonly [number[], ...(readonly number[])[]]> {
  const local = runVectorOps(ctx, createSchedulerStore(ctx), steps);
  if (!isSharded(ctx)) return [local];
  return [local, ...(yield* runOnPartitions(ctx, { kind: 'steps', steps })).flat()];
}

/** Runs operations wherever the features are; returns the sum of each operation's values. */
export function* applyOps(
  ctx: Scheduler,
  ...steps: readonly VectorOp[]
): Phases<readonly number[]> {
  const [sums, ...others] = yield* runOnAllStores(ctx, steps);
  for (const values of others) values.forEach((value, i) => (sums[i]! += value));
  return sums;
}

/** Returns the largest |x_j| over the features. First runs the steps `before`, which must not return values. */
export function* computeMaxAbs(
  ctx: Scheduler,
  vector: string,
  ...before: readonly VectorOp[]
): Phases<number> {
  const results = yield* runOnAllStores(ctx, [...before, ['f64_max_abs', 'columns', vector]]);
  return Math.max(...results.flat());
}

/** The scheduler's part of a reduction. The workers have summed long vectors, and the shards (exchange.ts). */
function finishReduction(ctx: Scheduler, { vector, count, turn }: Reduction): void {
  const { kernels, partitions } = ctx;
  const { length, bytes } = getShape(ctx);
  const { at } = createSchedulerStore(ctx);
  const parts = ctx.buffer('parts');
  if (hasLongVectors(ctx)) {
    if (turn !== undefined) kernels.f64_axpy(length, turn.factor, at('curved'), at(vector));
  } else if (turn === undefined)
    kernels.f64_sum_parts(count * length, partitions, parts, at(vector));
  else {
    for (let p = 0; p < partitions; p++) {
      if (isInGroup(turn.group, p))
        kernels.f64_axpy(length, turn.factor, parts + p * bytes, at(vector));
    }
  }
}

/** Runs a phase in which each partition computes partial sums of vectors, adds them up, and then runs `steps`. */
export function* runAndReduce(
  ctx: Scheduler,
  phase: Phase,
  target: Omit<Reduction, 'count'> & { readonly count?: number },
  ...steps: readonly VectorOp[]
): Phases<readonly number[]> {
  const reduction = { count: 1, ...target };
  yield* runOnPartitions(ctx, { ...phase, reduction });
  finishReduction(ctx, reduction);
  return steps.length === 0 ? [] : yield* applyOps(ctx, ...steps);
}
