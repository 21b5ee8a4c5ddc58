// The interior point method (predictor–corrector), the scheduler's side. With few columns of different scales, a dozen
// of its steps do more than thousands of passes of the ascent. The ascent then continues from the duals it found.
//
//   system     the Gram matrix, with rows weighted by how close they are to their margin, and its Cholesky factor
//   foretell   the predictor step, which aims at μ = 0: how far it gets decides how much μ is lowered
//   step       the corrector step, which is taken as far as all variables stay positive
import {
  cell,
  gramBytes,
  lineOf,
  partOf,
  shapeOf,
  sumCell,
  weightsOf,
  type Inside,
  type Phases,
  type Scheduler,
} from './layout.ts';
import { everyUnit, penaltyFactor, type Problem } from './problem.ts';
import { call } from '../../../core/parallel/call.ts';

const stepsMax = 60;
/** Fraction-to-boundary rule: a step covers at most this share of a variable's distance to 0. */
const short = 0.995;
/** Initial slack, as a multiple of the mean loss per row. Measured. */
const far = 3;
/** Rounding error of f64 in a sum of squares. */
const slack = 1e-13;

/** State of the interior point method for the problem with index `number`. */
export type Path = {
  readonly number: number;
  isLive: boolean;
  mu: number;
  step: number;
  /** Residual of the condition l2 w = Σ βx, relative to the residual at the initial point. */
  off: number;
};

export type Numbered = Pick<Problem, 'number'>;

/** Largest number of problems in a phase: each takes some 35 bytes of a message, whose size is limited. */
const togetherMax = 512;

export function* runInside<Path extends Numbered>(
  ctx: Scheduler,
  paths: readonly Path[],
  callOf: (path: Path) => Inside,
): Phases<void> {
  for (let from = 0; from < paths.length; from += togetherMax) {
    const some = paths.slice(from, from + togetherMax);
    const calls: Inside[] = [];
    for (const path of some) calls[path.number] = callOf(path);
    const numbers = some.map(({ number }) => number);
    yield* everyUnit(ctx, numbers, { kind: 'inside', calls });
  }
}

const gramOf = (ctx: Scheduler, number: number) =>
  ctx.buffer('grams') + number * ctx.partitions * gramBytes(shapeOf(ctx));
export const rightOf = (ctx: Scheduler, number: number) =>
  partOf(ctx, shapeOf(ctx), number * ctx.partitions);

/** Builds and factorizes the Crammer–Singer system. */
function factorizeTogether(ctx: Scheduler, l2: number): boolean {
  const { kernels, options } = ctx;
  const { d, K, cells, length } = shapeOf(ctx);
  const A = ctx.buffer('system');
  call(ctx, 'together_matrix', {
    K,
    rowBytes: cells * 8,
    d,
    intercept: options.intercept ? 1 : 0,
    l2,
    slack,
    G: gramOf(ctx, 0),
    A,
  });
  return kernels.cholesky(length, A) === 0;
}

/** Adds up the right-hand side of a problem's system. */
export function sumRight(ctx: Scheduler, { number }: Numbered): void {
  const { kernels, partitions } = ctx;
  const shape = shapeOf(ctx);
  const { d, length, cells } = shape;
  const r = rightOf(ctx, number);
  kernels.f64_sum_parts(length, partitions, r, r);
  kernels.f64_axpy(d * cells, -penaltyFactor(ctx), weightsOf(ctx, shape, number), r);
}

/** Factorizes a problem's system; false if rounding errors leave no solution. */
export function factorize(ctx: Scheduler, { number }: Numbered): boolean {
  const { kernels, arena, partitions, options } = ctx;
  const shape = shapeOf(ctx);
  const { d, length, together } = shape;
  const l2 = penaltyFactor(ctx);
  const G = gramOf(ctx, number);
  kernels.f64_sum_parts(gramBytes(shape) / 8, partitions, G, G);
  if (together) return factorizeTogether(ctx, l2);
  const { f64 } = arena;
  for (let j = 0; j < length; j++) {
    const diagonal = G / 8 + j * (length + 1);
    f64[diagonal]! += slack * f64[diagonal]! + (j < d ? l2 : 0);
  }
  const last = G / 8 + d * length;
  // If there is no intercept, or all rows have weight 0, decouple the last unknown (the intercept).
  if (!options.intercept || f64[last + d] === 0) {
    f64.fill(0, last, last + d);
    f64[last + d] = 1;
  }
  return kernels.cholesky(length, G) === 0;
}

/** Solves the factorized system, and shares the solution with the workers in `point`. */
export function solve(ctx: Scheduler, { number }: Numbered): void {
  const { kernels, arena, options } = ctx;
  const { length, bytes, cells, K, together } = shapeOf(ctx);
  const [r, point] = [rightOf(ctx, number), ctx.buffer('point') + number * bytes];
  arena.copy(point, r, bytes);
  // Zero the intercepts that stay fixed: all if the model has no intercept, and the last one with Crammer–Singer.
  const intercepts = point / 8 + length - cells;
  const free = together ? K - 1 : 1;
  arena.f64.fill(0, intercepts + (options.intercept ? free : 0), intercepts + cells);
  kernels.cholesky_solve_vector(
    length,
    together ? ctx.buffer('system') : gramOf(ctx, number),
    point,
  );
  ctx.share('point', number * bytes, bytes);
}

/** Shares a problem's weights with the workers, in `point`. */
export function showWeights(ctx: Scheduler, { number }: Numbered): void {
  const shape = shapeOf(ctx);
  const { bytes } = shape;
  const [point, w] = [ctx.buffer('point') + number * bytes, weightsOf(ctx, shape, number)];
  ctx.arena.copy(point, w, bytes);
  ctx.share('point', number * bytes, bytes);
}

/** The longest feasible step, and the mean complementarity product before and after it. */
function reachOf(ctx: Scheduler, { number }: Path) {
  const { partitions, arena } = ctx;
  const of = (index: number) => sumCell(ctx, number, cell.loss + index);
  let most = 0;
  for (let p = 0; p < partitions; p++) {
    const line = lineOf(ctx, number * partitions + p) / 8;
    most = Math.max(most, arena.f64[line + cell.loss]!);
  }
  const step = Math.min(1, short / most);
  const sum = of(1) + step * (of(2) + step * of(3));
  return { step, sum, mean: of(1) / of(4), meanThere: sum / of(4) };
}

/** Chooses μ for the corrector step: the more progress the predictor makes, the lower μ. */
function aim(ctx: Scheduler, path: Path): void {
  const { kernels, partitions } = ctx;
  const { length, bytes } = shapeOf(ctx);
  const { number } = path;
  const { mean, meanThere } = reachOf(ctx, path);
  path.mu = mean * Math.max(0, meanThere / mean) ** 3;
  const besides = ctx.buffer('besides') + number * partitions * 2 * bytes;
  kernels.f64_sum_parts(2 * length, partitions, besides, besides);
  const r = rightOf(ctx, number);
  kernels.f64_axpy(length, 1, besides, r);
  kernels.f64_axpy(length, path.mu, besides + bytes, r);
}

/** Takes the corrector step; returns true if the problem has converged. */
function advance(ctx: Scheduler, path: Path): boolean {
  const { kernels, options } = ctx;
  const { number } = path;
  const shape = shapeOf(ctx);
  const { step, sum } = reachOf(ctx, path);
  const [point, w] = [ctx.buffer('point') + number * shape.bytes, weightsOf(ctx, shape, number)];
  const squares = kernels.f64_dot(shape.d * shape.cells, w, w);
  const value = sumCell(ctx, number, cell.loss + 5) + (penaltyFactor(ctx) / 2) * squares;
  kernels.f64_axpy(shape.length, step, point, w);
  path.step = step;
  path.off *= 1 - step;
  return sum <= 0.1 * options.tolerance * value && path.off <= 1e-6;
}

/** Starts the interior point method on these problems. */
export function* enter(ctx: Scheduler, problems: readonly Problem[]): Phases<readonly Path[]> {
  const { n } = shapeOf(ctx);
  for (const problem of problems) showWeights(ctx, problem);
  yield* runInside(ctx, problems, ({ primal }) => {
    const loss = Math.max(primal / n, Number.MIN_VALUE);
    return { part: 'begin', delta: far * loss };
  });
  return problems.map(({ number }) => ({ number, isLive: true, mu: 0, step: 0, off: 1 }));
}

/** Takes one predictor–corrector step. `steps`: the number of steps so far. */
export function* goOn(ctx: Scheduler, paths: readonly Path[], steps: number): Phases<void> {
  const isLast = steps + 1 === stepsMax || ctx.ending;
  let live = paths.filter((path) => path.isLive);
  yield* runInside(ctx, live, ({ step, mu }) => ({ part: 'system', step, mu }));
  for (const path of live) {
    path.step = 0;
    sumRight(ctx, path);
    path.isLive = factorize(ctx, path);
    if (path.isLive) solve(ctx, path);
  }
  live = live.filter((path) => path.isLive);
  yield* runInside(ctx, live, () => ({ part: 'foretell' }));
  for (const path of live) {
    aim(ctx, path);
    solve(ctx, path);
  }
  yield* runInside(ctx, live, ({ mu }) => ({ part: 'step', mu }));
  for (const path of live) path.isLive = !advance(ctx, path) && !isLast;
}

/** Ends the interior point method: stores its duals, and recomputes the weights from them. */
export function* leave(ctx: Scheduler, paths: readonly Path[]): Phases<void> {
  const { kernels, arena, partitions } = ctx;
  const shape = shapeOf(ctx);
  const { d, length, cells } = shape;
  yield* runInside(ctx, paths, ({ step, mu }) => ({ part: 'end', step, mu }));
  for (const { number } of paths) {
    const [r, w] = [rightOf(ctx, number), weightsOf(ctx, shape, number)];
    kernels.f64_sum_parts(length, partitions, r, r);
    arena.f64.fill(0, w / 8, w / 8 + d * cells);
    kernels.f64_axpy(d * cells, 1 / penaltyFactor(ctx), r, w);
  }
}
