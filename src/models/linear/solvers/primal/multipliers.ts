// The augmented Lagrangian method for piecewise linear losses (Rockafellar 1976). Newton's method minimizes the loss as
// assembly/primal/losses.ts smooths it. Then the multipliers move to the rows' gradients, and σ grows.
import { TUNE } from './tune.ts';
import type { Steps } from '../../../core/solver/solver.ts';
import { estimateScoreUnit, getTarget } from './certificate.ts';
import { solver } from './layout.ts';
import { describeLoss, evaluate, storeMultipliers } from './objective.ts';
import type { Run } from './state.ts';

const clearMultipliers = solver.task('clear-multipliers', {}, (ctx, { index }) => {
  const multipliers = ctx.pieces('multipliers');
  ctx.arena.wipe(multipliers.at(index), multipliers.bytes(index));
});

/** At first the loss is quadratic within about a typical error of its kink. */
export function* startMultipliers(run: Run): Steps<void> {
  yield* clearMultipliers(run.ctx);
  yield* evaluate(run, 'value');
  run.state.progress.sigma = TUNE('s0', 1) / (estimateScoreUnit(run, run.point.loss) || 1);
}

/** Updates the multipliers if Newton's method gains little beside the rows' gaps, which only they can close. */
export function* updateMultipliers(run: Run): Steps<boolean> {
  const { ctx, point, state } = run;
  const { progress } = state;
  const target = getTarget(run, point.objective);
  const isSolved = progress.decrease <= TUNE('inner', 0.1) * point.rowGaps && (progress.step > 0.3 || progress.step === 0);
  if (!isSolved || point.rowGaps <= 0.7 * target) return false;
  yield* storeMultipliers(ctx, describeLoss(run));
  const unit = estimateScoreUnit(run, point.loss) || 1;
  if (progress.inner <= TUNE('few', 10)) progress.sigma = Math.min(1e6 / unit, TUNE('grow', 3) * progress.sigma);
  // A little slack keeps the rows at a kink on its flat side, even after the weights are rounded.
  const maxSlack = ctx.options.loss.kind === 'epsilon-insensitive' ? (ctx.options.loss.parameter ?? 0) : 1;
  progress.slack = Math.min(maxSlack / 100, (0.1 * getTarget(run, Math.max(0, point.value))) / point.mass || 0);
  Object.assign(progress, { inner: 0, decrease: Number.MAX_VALUE, gradientNorm: 0 });
  yield* evaluate(run);
  return true;
}
