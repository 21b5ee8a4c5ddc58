// Newton's method for squared losses, the scheduler's side: half a dozen steps end at the optimum. The formulas stand
// above the kernels in assembly/margin/newton.ts.
//
//   descend   Gram matrix and duals of the rows with a nonzero loss; the gradient gives the gap.
//             With many columns, conjugate gradients find the step instead: products.ts
//   score     how the step changes the scores
//   line      line search: slopes along the step, until it ends close to the minimum
import { cell, shapeOf, sumCell, weightsOf, type Phases, type Scheduler } from './layout.ts';
import {
  runInside,
  factorize,
  rightOf,
  showWeights,
  solve,
  sumRight,
  type Numbered,
} from './interior.ts';
import { penaltyFactor, showRounded, type Problem } from './problem.ts';
import { solveByProducts } from './products.ts';

const stepsMax = 100;
const lineStepsMax = 30;
/** The line search ends when the slope has fallen to this fraction of the initial slope. */
const flat = 0.1;
/** Newton's method stops at this share of the allowed gap, which leaves room for rounding the weights to f32. */
const exact = 0.01;

/** State of Newton's method for the problem with index `number`. `step`: the length of its last step. */
export type Path = { readonly number: number; isLive: boolean; step: number };

/** State of a line search: the step length lies between `low` and `high`. */
type Search = Path & {
  low: number;
  high: number;
  /** Slope of the objective where the step begins. */
  slope: number;
};

/** True if the duality gap, computed from the gradient, is small enough. */
function isAtEnd(ctx: Scheduler, { number }: Numbered): boolean {
  const { arena, kernels, options } = ctx;
  const shape = shapeOf(ctx);
  const { d } = shape;
  const [l2, w, r] = [penaltyFactor(ctx), weightsOf(ctx, shape, number), rightOf(ctx, number)];
  const value = sumCell(ctx, number, cell.loss) + (l2 / 2) * kernels.f64_dot(d, w, w);
  const balance = options.intercept ? Math.abs(arena.f64[r / 8 + d]!) : 0;
  const intercept = Math.max(1, Math.abs(arena.f64[w / 8 + d]!));
  const left = kernels.f64_dot(d, r, r) / (2 * l2) + balance * intercept;
  return left <= exact * options.tolerance * value;
}

/** True if the slope along a step is small enough to end the search. */
function isFlat(ctx: Scheduler, path: Search): boolean {
  const { kernels } = ctx;
  const shape = shapeOf(ctx);
  const { d, bytes } = shape;
  const { number } = path;
  const [w, point] = [weightsOf(ctx, shape, number), ctx.buffer('point') + number * bytes];
  const l2 = penaltyFactor(ctx);
  const squares = l2 * kernels.f64_dot(d, point, point);
  const slope =
    l2 * kernels.f64_dot(d, w, point) + path.step * squares + sumCell(ctx, number, cell.loss);
  if (Math.abs(slope) <= flat * path.slope) return true;
  if (slope > 0) path.high = path.step;
  else path.low = path.step;
  const next = path.step - slope / (squares + sumCell(ctx, number, cell.loss + 1));
  const isBetween = next > path.low && next < path.high;
  const half = path.high === Infinity ? 2 * path.step : (path.low + path.high) / 2;
  path.step = isBetween ? next : half;
  return false;
}

/** Starts the line search for a path's next step. */
function searchFrom(ctx: Scheduler, path: Path): Search {
  const { number } = path;
  const { length, bytes } = shapeOf(ctx);
  const point = ctx.buffer('point') + number * bytes;
  const slope = ctx.kernels.f64_dot(length, rightOf(ctx, number), point);
  return { ...path, step: 1, low: 0, high: Infinity, slope };
}

/** Solves for each path's Newton direction, and moves along it with a line search. */
function* goAlong(ctx: Scheduler, paths: readonly Path[]): Phases<void> {
  const shape = shapeOf(ctx);
  if (shape.products) yield* solveByProducts(ctx, paths);
  else for (const path of paths) solve(ctx, path);
  const searches = paths.map((path) => searchFrom(ctx, path));
  yield* runInside(ctx, paths, () => ({ part: 'score', first: 0 }));
  let searching = searches;
  for (let turn = 0; searching.length > 0 && turn < lineStepsMax; turn++) {
    yield* runInside(ctx, searching, ({ step }) => ({ part: 'line', step }));
    searching = searching.filter((search) => !isFlat(ctx, search));
  }
  paths.forEach((path, i) => {
    path.step = searches[i]!.step;
    const point = ctx.buffer('point') + path.number * shape.bytes;
    const w = weightsOf(ctx, shape, path.number);
    ctx.kernels.f64_axpy(shape.length, path.step, point, w);
  });
}

/** Starts Newton's method at the problems' current weights. */
export function* beginDescent(
  ctx: Scheduler,
  problems: readonly Problem[],
): Phases<readonly Path[]> {
  for (const problem of problems) showWeights(ctx, problem);
  yield* runInside(ctx, problems, () => ({ part: 'score', first: 1 }));
  return problems.map(({ number }) => ({ number, isLive: true, step: 1 }));
}

/**
 * Ends Newton's method, and shares its weights for measuring: they are better than the weights implied by the duals.
 * The ascent continues from the implied weights. The two sets differ by the remaining gradient / l2.
 */
export function takeDuals(ctx: Scheduler, paths: readonly Numbered[]): void {
  const shape = shapeOf(ctx);
  for (const { number } of paths) {
    showRounded(ctx, number);
    const w = weightsOf(ctx, shape, number);
    ctx.kernels.f64_axpy(shape.d, 1 / penaltyFactor(ctx), rightOf(ctx, number), w);
  }
}

/** Takes one Newton step. `steps`: the number of steps so far. */
export function* descend(ctx: Scheduler, paths: readonly Path[], steps: number): Phases<void> {
  const live = paths.filter((path) => path.isLive);
  yield* runInside(ctx, live, ({ step }) => ({ part: 'descend', step }));
  const isLast = steps + 1 === Math.min(stepsMax, ctx.options.passes) || ctx.ending;
  const shape = shapeOf(ctx);
  for (const path of live) {
    sumRight(ctx, path);
    path.isLive = !isLast && !isAtEnd(ctx, path) && (shape.products || factorize(ctx, path));
  }
  const others = live.filter((path) => path.isLive);
  if (others.length > 0) yield* goAlong(ctx, others);
}
