// The augmented Lagrangian method for piecewise linear losses (Rockafellar 1976). Newton's method minimizes the loss as
// assembly/primal/losses.ts smooths it. Then the multipliers move to the rows' gradients, and σ grows.
//
// σ follows the size of the multipliers. On separable data these are tiny, and with a larger σ every step would stop at
// the next row that reaches its margin. Squared margin losses have the same trouble there, and get the same cure.
import type { TaskSteps } from '../../../core/solver/solver.ts';
import { estimateScoreUnit, getAllowedGap, getTarget } from './certificate.ts';
import { solver } from './layout.ts';
import { describeLoss, evaluate, hasClassLabels, storeMultipliers } from './objective.ts';
import { isPiecewiseLinear } from '../problem.ts';
import { locateGiven } from './row-state.ts';
import { getProblem, isSmoothed, type Run } from './state.ts';

const schedule = {
  /** The first σ as a multiple of the mean multiplier, and the excess over its due value at which σ is lowered. */
  first: 3,
  maxExcess: 10,
  /** σ doubles after a subproblem that took at most this many iterations. Faster growth costs more than it saves. */
  easyIterations: 2,
  /** A subproblem is solved when a step gains less than this fraction of the rows' gaps. */
  minGain: 0.05,
  maxSharpness: 1e6,
  widening: 4,
} as const;

/** The relative error of the smoothed loss: σ amplifies the rounding errors of the scores. */
export const estimateSmoothingError = ({ state }: Run): number =>
  4 * Number.EPSILON * state.progress.sharpness;

const clearMultipliers = solver.task('clear-multipliers', {}, (ctx, { index }) => {
  const multipliers = ctx.pieces('multipliers');
  ctx.arena.wipe(multipliers.at(index), multipliers.bytes(index));
});

/** Copies one problem's multipliers between the solver's pieces and the array of all problems. */
const transferMultipliers = solver.task(
  'transfer-multipliers',
  {},
  (ctx, { index, first, last }, [problem, stores]: [number, boolean]) => {
    const [{ kernels }, { classes, width, outputs }] = [ctx, ctx.shape];
    const own = ctx.pieces('multipliers').at(index);
    const all = locateGiven(ctx, first) + problem * 8;
    if (stores) kernels.rows_repack(last - first, classes * 8, width * 8, outputs * 8, own, all);
    else kernels.rows_repack(last - first, classes * 8, outputs * 8, width * 8, all, own);
  },
);

/** Leaves the rows' gradients at the last evaluation for a later method. */
export function* keepMultipliers(run: Run): TaskSteps<void> {
  yield* storeMultipliers(run.ctx, describeLoss(run));
  yield* transferMultipliers(run.ctx, [getProblem(run), true]);
}

/** Call it with weights of 0. At first a loss is quadratic within a typical error of its kink. */
export function* startMultipliers(run: Run): TaskSteps<void> {
  const { ctx, state } = run;
  const { progress } = state;
  const { loss } = ctx.options;
  yield* clearMultipliers(ctx);
  if (isPiecewiseLinear(loss)) progress.sharpness = 1;
  if (!hasClassLabels(loss.kind)) {
    yield* evaluate(run, 'value');
    progress.unit = estimateScoreUnit(run, run.point.loss) || 1;
  }
  progress.sigma = 1 / progress.unit;
}

/** σ for a sharpness of 1. The objective is about the sum of the multipliers times the unit of the scores. */
function scaleSigma({ ctx, point, state }: Run): number {
  const { unit } = state.progress;
  const multiplier =
    Math.abs(point.value) / unit / Math.max(1, Math.min(ctx.shape.columns, point.active));
  return (
    Math.min(schedule.first * multiplier, isPiecewiseLinear(ctx.options.loss) ? 1 : Infinity) / unit
  );
}

/** Doubles σ from the next update on. */
export function sharpen({ state: { progress } }: Run): void {
  progress.sharpness = Math.min(schedule.maxSharpness, 2 * progress.sharpness);
}

/** A little slack keeps the rows at a kink on its flat side, even after the weights are rounded. */
function chooseSlack(run: Run): number {
  const [{ point }, { loss }, { widening = 1 }] = [run, run.ctx.options, run.state.progress];
  const gap = (isPiecewiseLinear(loss) ? getAllowedGap : getTarget)(run, Math.abs(point.value));
  const widest = (hasClassLabels(loss.kind) ? 1 : (loss.parameter ?? 0)) / 100;
  return Math.min(widest, (0.3 * widening * gap) / point.mass || 0);
}

/**
 * Widens the slack if rounding the weights has `cost` more than that would. On separable data, a row beyond its kink costs
 * millions of times as much as one before it. `run.point` is that of the unrounded weights. Returns true if it did.
 */
export function widenSlack(run: Run, cost: number): boolean {
  const { progress } = run.state;
  const [{ slack }, widening] = [progress, schedule.widening * (progress.widening ?? 1)];
  const wider = widening * getAllowedGap(run, run.point.objective);
  if (!isPiecewiseLinear(run.ctx.options.loss) || cost <= wider) return false;
  progress.widening = widening;
  progress.slack = chooseSlack(run);
  return progress.slack > slack;
}

/** Moves the multipliers if Newton's method gains little beside the rows' gaps, which only they can close. */
function* advance(run: Run): TaskSteps<boolean> {
  const { ctx, point, state } = run;
  const { progress } = state;
  const remaining = Math.min(point.rowGaps, 0.1 * Math.abs(point.value));
  const isSolved =
    progress.decrease <= schedule.minGain * remaining &&
    (progress.step > 0.3 || progress.step === 0);
  if (!isSolved || point.rowGaps <= 0.7 * getTarget(run, point.objective)) return false;
  yield* storeMultipliers(ctx, describeLoss(run));
  if (progress.inner <= schedule.easyIterations) sharpen(run);
  progress.slack = chooseSlack(run);
  return true;
}

/** Returns true if the smoothed loss has changed. */
export function* updateMultipliers(run: Run): TaskSteps<boolean> {
  const { progress } = run.state;
  const [scale, sharpness] = [scaleSigma(run), progress.sharpness || 1];
  // A squared loss has the curvature 2.
  const isTooSharp =
    (isSmoothed(run) ? progress.sigma : 2) > schedule.maxExcess * sharpness * scale;
  if (scale === 0) return false;
  if (isTooSharp) progress.sharpness = sharpness;
  else if (!isSmoothed(run) || !(yield* advance(run))) return false;
  progress.sigma = progress.sharpness * scale;
  Object.assign(progress, {
    inner: 0,
    decrease: Number.MAX_VALUE,
    gradientNorm: 0,
    preconditioner: 'none',
  });
  yield* evaluate(run);
  return true;
}

/**
 * Continues from the multipliers of an earlier method, whose weights are loaded. With multipliers of 0, the first steps
 * would lead far away from even the best weights.
 */
export function* loadMultipliers(run: Run): TaskSteps<void> {
  yield* transferMultipliers(run.ctx, [getProblem(run), false]);
  yield* evaluate(run, 'value');
  yield* updateMultipliers(run);
  if (isSmoothed(run)) run.state.progress.slack = chooseSlack(run);
}
