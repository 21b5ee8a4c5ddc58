// Arithmetic on vectors over the features (shared/vector-ops.ts). The scheduler holds the vectors. For wide sparse
// rows they may be sharded over the partitions (shared/sharded-vectors.ts); the scheduler then holds only the intercepts.
import {
  runVectorOps,
  isInGroup,
  type VectorStore,
  type VectorOp,
} from '../../shared/vector-ops.ts';
import {
  runOnPartitions,
  isSharded,
  listVectorNames,
  getShape,
  type Phase,
  type Phases,
  type Scheduler,
} from './layout.ts';

function createSchedulerStore(ctx: Scheduler): VectorStore {
  const { arena, kernels, partitions } = ctx;
  const { width, last, length, bytes } = getShape(ctx);
  const names: readonly string[] = listVectorNames(ctx.options).names;
  const first = ctx.buffer('vectors');
  const [vector, parts] = [ctx.buffer('vector'), ctx.buffer('parts')];
  return {
    columns: last,
    all: length,
    width,
    at: (name) => first + names.indexOf(name) * bytes,
    sum: (count, x) => void kernels.f64_sum_parts(count * length, partitions, parts, x),
    add(factor, x, group) {
      for (let p = 0; p < partitions; p++) {
        if (isInGroup(group, p)) kernels.f64_axpy(length, factor, parts + p * bytes, x);
      }
    },
    broadcast(x) {
      arena.copy(vector, x, bytes);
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

/**
 * Runs a phase in which each partition computes `count` partial sums of vectors. Stores the totals in `vector` and the
 * vectors after it, then runs `steps`.
 */
export function* runAndReduce(
  ctx: Scheduler,
  phase: Phase,
  { count = 1, vector }: { readonly count?: number; readonly vector: string },
  ...steps: readonly VectorOp[]
): Phases<readonly number[]> {
  yield* runOnPartitions(ctx, phase);
  return yield* applyOps(ctx, ['sum', count, vector], ...steps);
}
