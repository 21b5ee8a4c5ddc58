// Arithmetic on vectors over the features (../../shared/steps.ts). The scheduler holds the vectors. For wide sparse
// rows they may be spread over the partitions (../../shared/spread.ts); the scheduler then holds only the intercepts.
import { doSteps, isInTurn, type Place, type Step } from '../../shared/steps.ts';
import {
  everyPartition,
  isSpread,
  namesOf,
  shapeOf,
  type Phase,
  type Phases,
  type Scheduler,
} from './layout.ts';

function placeOf(ctx: Scheduler): Place {
  const { arena, kernels, partitions } = ctx;
  const { width, last, length, bytes } = shapeOf(ctx);
  const names: readonly string[] = namesOf(ctx.options).names;
  const first = ctx.buffer('vectors');
  const [vector, parts] = [ctx.buffer('vector'), ctx.buffer('parts')];
  return {
    columns: last,
    all: length,
    width,
    at: (name) => first + names.indexOf(name) * bytes,
    sum: (count, x) => void kernels.f64_sum_parts(count * length, partitions, parts, x),
    add(factor, x, turn) {
      for (let p = 0; p < partitions; p++) {
        if (isInTurn(turn, p)) kernels.f64_axpy(length, factor, parts + p * bytes, x);
      }
    },
    show(x) {
      arena.copy(vector, x, bytes);
      ctx.share('vector', 0, bytes);
    },
  };
}

/** View of the intercepts in one of the scheduler's vectors. */
export function interceptsOf(ctx: Scheduler, vector: number): Float64Array {
  const { last, length } = shapeOf(ctx);
  return ctx.arena.f64.subarray(vector / 8 + last, vector / 8 + length);
}

/**
 * Carries out steps with the scheduler's vectors, and with the partitions' if vectors are spread. Returns the values
 * from each place.
 */
function* everywhere(
  ctx: Scheduler,
  steps: readonly Step[],
): Phases<readonly [number[], ...(readonly number[])[]]> {
  const here = doSteps(ctx, placeOf(ctx), steps);
  if (!isSpread(ctx)) return [here];
  return [here, ...(yield* everyPartition(ctx, { kind: 'steps', steps })).flat()];
}

/** Carries out steps wherever the features are; returns the sum of each step's values. */
export function* over(ctx: Scheduler, ...steps: readonly Step[]): Phases<readonly number[]> {
  const [sums, ...others] = yield* everywhere(ctx, steps);
  for (const own of others) own.forEach((value, i) => (sums[i]! += value));
  return sums;
}

/** Returns the largest |x_j| over the features. First runs the steps `before`, which must not return values. */
export function* largest(
  ctx: Scheduler,
  vector: string,
  ...before: readonly Step[]
): Phases<number> {
  const found = yield* everywhere(ctx, [...before, ['f64_max_abs', 'columns', vector]]);
  return Math.max(...found.flat());
}

/**
 * Runs a phase in which each partition computes `count` partial sums of vectors. Stores the totals in `vector` and the
 * vectors after it, then runs `steps`.
 */
export function* summed(
  ctx: Scheduler,
  phase: Phase,
  { count = 1, vector }: { readonly count?: number; readonly vector: string },
  ...steps: readonly Step[]
): Phases<readonly number[]> {
  yield* everyPartition(ctx, phase);
  return yield* over(ctx, ['sum', count, vector], ...steps);
}
