// The validation loss of a run: its best round, and whether the model overfits since then.
import { selectCurrentSteps, type Step } from './progress.ts';
import { fitSlope, trendWindow, type Point } from './trend.ts';
import { readIteration } from '../../../engine/program/progress.ts';

const name = 'validationLoss';
/** The names under which models report the training loss. The first that occurs counts. */
const trainingNames = ['trainLoss', 'objective', 'loss'];

export type ValidationCurve = {
  readonly name: string;
  /** The validation loss by pass. */
  readonly points: readonly Point[];
  /** The step with the lowest validation loss. */
  readonly best: Step;
  /** True if the validation loss has risen since `best`, and the training loss has fallen. */
  readonly isOverfitting: boolean;
};

/** The slope must exceed twice its standard error, so that noise around a plateau is no rise. */
function isRising(points: readonly Point[]): boolean {
  if (points.length < trendWindow) return false;
  const [slope, error] = fitSlope(points);
  return slope > 2 * error;
}

/** Undefined if the run reports no validation loss. */
export function readValidationCurve(allSteps: readonly Step[]): ValidationCurve | undefined {
  const current = selectCurrentSteps(allSteps);
  const trainingName =
    trainingNames.find((each) => current.some(({ values }) => each in values)) ?? '';
  const steps = current.filter(({ values }) =>
    Number.isFinite(values[name]! + readIteration(values)!),
  );
  const last = steps.at(-1);
  if (last === undefined) return undefined;
  const best = steps.reduce((low, step) => (step.values[name]! < low.values[name]! ? step : low));
  const points = steps.map(({ values }): Point => [readIteration(values)!, values[name]!]);
  const hasFallen = last.values[trainingName]! < best.values[trainingName]!;
  const isOverfitting = hasFallen && isRising(points.slice(steps.indexOf(best) + 1));
  return { name, points, best, isOverfitting };
}

/** The curve without its steep start: the rise after the best round takes at least half of the remaining range. */
export function zoomToRise({ points, best }: ValidationCurve): readonly Point[] {
  const later = points.filter(([pass]) => pass >= readIteration(best.values)!);
  const highest = later.reduce((high, [, loss]) => Math.max(high, loss), -Infinity);
  const ceiling = 2 * highest - best.values[name]!;
  return points.slice(points.findLastIndex(([, loss]) => loss > ceiling) + 1);
}
