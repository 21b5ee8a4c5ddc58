// Moves the weights along `direction`. The full step is evaluated first, and is usually taken.
import type { TaskSteps } from '../../../core/solver/solver.ts';
import { axpy, copy, dot } from '../../../core/solver/vectors.ts';
import { vectors } from './layout.ts';
import { describeLoss, evaluate, probeScores } from './objective.ts';
import { getPenalty, type Run } from './state.ts';

const maxTrials = 60;
/** Relative error of a sum over the rows. */
export const roundingError = 1e-13;

/** The slope may keep these fractions of its size: where another trial takes a pass over the rows, where only their scores, and in descent.ts. */
const flatness = { full: 0.2, searched: 0.05, conjugate: 0.002 } as const;

const beginLine = vectors.reduce(
  'line',
  (ctx, { cells, weights, previous, direction, gradient }) => {
    const [w, p] = [weights.subarray(0, cells), direction.subarray(0, cells)];
    copy(ctx, weights, previous);
    return { slope: dot(ctx, gradient, direction), cross: dot(ctx, w, p), squares: dot(ctx, p, p) };
  },
);

const move = vectors.update('move', (ctx, { weights, previous, direction }, step: number) => {
  copy(ctx, previous, weights);
  if (step > 0) axpy(ctx, step, direction, weights);
});

const measureSlope = vectors.reduce('slope', (ctx, { gradient, direction }) => ({
  slope: dot(ctx, gradient, direction),
}));

type Trial = Readonly<Record<'step' | 'value' | 'slope', number>>;

function* moveTo(run: Run, step: number): TaskSteps<Trial> {
  move(run.ctx, step);
  yield* evaluate(run);
  return { step, value: run.point.value, ...(yield* measureSlope(run.ctx)) };
}

/** The next step in the search for a zero of the slope: by the secant, kept away from the ends of the bracket. */
function proposeStep(
  start: Trial,
  low: Trial,
  high: Trial | undefined,
  mustBisect: boolean,
): number {
  if (high === undefined)
    return (
      low.step *
      Math.min(4, Math.max(1.3, start.slope / Math.min(-1e-300, start.slope - low.slope)))
    );
  const fraction = low.slope / (low.slope - high.slope) || 0;
  if (low.step === 0) return high.step * Math.min(mustBisect ? 0.1 : 0.9, Math.max(0.01, fraction));
  if (mustBisect) return Math.sqrt(low.step * high.step);
  return low.step + (high.step - low.step) * Math.min(0.9, Math.max(0.1, fraction));
}

/** Finds nearly the minimum of a smooth objective along the line. Returns the step; 0 if none descends. */
export function* searchLine(run: Run): TaskSteps<number> {
  const { ctx, point } = run;
  const { l2 } = getPenalty(run);
  const { slope, cross, squares } = yield* beginLine(ctx);
  if (!(slope < 0)) return 0;
  const start: Trial = { step: 0, value: point.value, slope };
  const isFlat = (trial: Trial, fraction: number) =>
    Math.abs(trial.slope) <= -fraction * slope &&
    trial.value <= start.value + roundingError * Math.abs(start.value);
  function* probe(step: number): TaskSteps<Trial> {
    const rows = yield* probeScores(ctx, [describeLoss(run), step]);
    const penalty = point.value - point.smoothed + l2 * step * (cross + (step * squares) / 2);
    return { step, value: rows.value + penalty, slope: rows.slope + l2 * (cross + step * squares) };
  }
  const { probesScores } = ctx.shape;
  let trial = yield* moveTo(run, 1);
  if (isFlat(trial, flatness.full)) return 1;
  let [low, high, wasShort]: [Trial, (Trial | undefined)?, (boolean | undefined)?] = [start];
  for (let i = 0; !isFlat(trial, probesScores ? flatness.searched : flatness.full); i++) {
    const isShort = trial.slope < 0;
    if (isShort) low = trial;
    else high = trial;
    if (i === maxTrials || low.step > (1 - 1e-9) * (high?.step ?? Infinity))
      return (yield* moveTo(run, low.step)).step;
    const step = proposeStep(start, low, high, isShort === wasShort);
    trial = yield* probesScores ? probe(step) : moveTo(run, step);
    wasShort = isShort;
  }
  if (probesScores) yield* moveTo(run, trial.step);
  return trial.step;
}

/** The minimum along a `line` that `aimScores` has seen, as exactly as conjugate directions need. 0 if no step descends. */
export function* findMinimum(run: Run, line: Float64Array): TaskSteps<number> {
  const [{ ctx }, { l2 }] = [run, getPenalty(run)];
  const { cells, weights, gradient } = vectors.view(ctx);
  const p = line.subarray(0, cells);
  const [cross, squares] = [dot(ctx, weights.subarray(0, cells), p), dot(ctx, p, p)];
  const start: Trial = { step: 0, value: 0, slope: dot(ctx, gradient, line) };
  let [low, high, wasShort]: [Trial, (Trial | undefined)?, (boolean | undefined)?] = [start];
  for (let i = 0, step = 1; i < maxTrials && start.slope < 0; i++) {
    const rows = yield* probeScores(ctx, [describeLoss(run), step]);
    const trial = { step, value: 0, slope: rows.slope + l2 * (cross + step * squares) };
    if (Math.abs(trial.slope) <= -flatness.conjugate * start.slope) return step;
    const isShort = trial.slope < 0;
    if (isShort) low = trial;
    else high = trial;
    step = proposeStep(start, low, high, isShort === wasShort);
    wasShort = isShort;
  }
  return low.step;
}

/** For the L1 penalty: halves the step until it gives some of the `predicted` change (Armijo). */
export function* backtrack(run: Run, predicted: number): TaskSteps<number> {
  if (!(predicted < 0)) return 0;
  const { value } = run.point;
  yield* beginLine(run.ctx);
  for (let step = 1; step > 2 ** -maxTrials; step /= 2) {
    const trial = yield* moveTo(run, step);
    if (trial.value <= value + 0.01 * step * predicted + roundingError * value) return step;
  }
  return (yield* moveTo(run, 0)).step;
}
