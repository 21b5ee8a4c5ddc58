// Reported numbers of a run: selects the meaningful ones.
import { maxBy } from '../../../base/lists.ts';
import type { Progress } from '../../../engine/program/events.ts';
import { isCount } from '../../../models/metrics/progress.ts';

export type Step = { readonly at: number; readonly clock: number; readonly values: Progress };

/** The numeric values of a report. JSON writes NaN and infinity as null, which becomes NaN here. */
export function pickNumbers(values: Readonly<Record<string, unknown>>): Progress {
  const numbers = Object.entries(values).flatMap(([name, value]) => {
    const number = value === null ? NaN : value;
    return typeof number === 'number' ? [[name, number] as const] : [];
  });
  return Object.fromEntries(numbers);
}

/** Reported values that describe the current step, not quality: neither higher nor lower is better. */
export const stepInfoNames = new Set(['updates', 'alpha', 'lambda', 'nonzeros', 'nodes']);

/** Known metrics, the most meaningful first; others belong to users' programs. */
const knownMetrics = [
  'objective',
  'loss',
  'logLikelihood',
  'inertia',
  'rmse',
  'trainRmse',
  'error',
  'accuracy',
  'gap',
  'estimatedGap',
  'drift',
];

/** Boosting's trial runs report only a validation loss. */
const isTrialStep = ({ values }: Step): boolean =>
  'validationLoss' in values &&
  'iteration' in values &&
  !['trainLoss', 'objective', 'loss'].some((name) => name in values);

/** The steps of each trial run. Every trial counts its rounds from 0. */
export function listTrials(steps: readonly Step[]): readonly (readonly Step[])[] {
  const trials: Step[][] = [];
  let previous = Infinity;
  for (const step of steps.filter(isTrialStep)) {
    const { iteration = 0 } = step.values;
    if (iteration < previous) trials.push([]);
    trials.at(-1)!.push(step);
    previous = iteration;
  }
  return trials;
}

/** The steps that describe the state of a run: those of the final fit, or until then those of the latest trial. */
export function selectCurrentSteps(steps: readonly Step[]): readonly Step[] {
  const final = steps.filter((step) => !isTrialStep(step));
  return final.length > 0 ? final : (listTrials(steps).at(-1) ?? []);
}

/** Names of the metrics that can be plotted, the most meaningful first. */
export function listMetrics(steps: readonly Step[]): readonly string[] {
  const counts = new Map<string, number>();
  for (const { values } of selectCurrentSteps(steps))
    for (const name of Object.keys(values))
      if (!isCount(name, values) && !stepInfoNames.has(name))
        counts.set(name, (counts.get(name) ?? 0) + 1);
  const maxCount = Math.max(0, maxBy(counts.values()));
  const rank = (name: string) => {
    const index = knownMetrics.indexOf(name);
    const count = counts.get(name)!;
    // A metric with too few points for a curve goes last.
    const rare = count < 4 && count * 3 < maxCount ? knownMetrics.length + 1 : 0;
    return rare + (index < 0 ? knownMetrics.length : index);
  };
  return [...counts.keys()].sort((a, b) => rank(a) - rank(b));
}

export const lossCurves = ['trainLoss', 'validationLoss'];

/** The metrics to draw for `name`. If a run has a validation set, its loss is drawn as two curves. */
export function listDrawnMetrics(steps: readonly Step[], name: string): readonly string[] {
  const hasBoth = steps.some(({ values }) => lossCurves.every((curve) => curve in values));
  return hasBoth && ['objective', 'loss'].includes(name) ? lossCurves : [name];
}

export const isHigherBetter = (name: string) =>
  /likelihood|accuracy|precision|recall|auc|ndcg|score|reward|^r2$/i.test(name);

export const isLowerBetter = (name: string) =>
  !isHigherBetter(name) &&
  /objective|loss|error|rmse|mse$|mae$|inertia|perplexity|distance|brier|deviance/i.test(name);

/** True if a metric measures convergence, not the model's quality. */
export const isConvergenceMetric = (name: string) =>
  ['gap', 'estimatedGap', 'drift'].includes(name);
