// Reported numbers of a run: selects the meaningful ones, and computes their trends.
import type { Progress } from '../../../engine/program/events.ts';
import { isCount } from '../../../models/metrics/progress.ts';
import { readIteration } from '../../../engine/program/progress.ts';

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
  const maxCount = Math.max(0, ...counts.values());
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

export type Trend = {
  readonly name: string;
  readonly value: number;
  readonly direction: 'better' | 'worse' | 'level' | 'unknown' | 'diverged';
  /** Change per pass or clock, as a share of the value. */
  readonly rate: number;
  readonly per: 'pass' | 'clock';
  /** The best value so far, if it is not the last. */
  readonly best?: number;
};

/** Number of steps that determine a trend. */
export const trendWindow = 5;
/** Smallest relative change per pass that counts as a trend. */
const minTrendRate = 2e-4;

export type Point = readonly [number, number];

/** Slope of the least-squares line through the points, and its standard error. */
export function fitSlope(points: readonly Point[]): readonly [slope: number, error: number] {
  const n = points.length;
  const mean = (axis: 0 | 1) => points.reduce((sum, point) => sum + point[axis], 0) / n;
  const [mx, my] = [mean(0), mean(1)];
  const xx = points.reduce((sum, [x]) => sum + (x - mx) ** 2, 0);
  const slope = points.reduce((sum, [x, y]) => sum + (x - mx) * (y - my), 0) / xx;
  if (n < 3) return [slope, 0];
  const rest = points.reduce((sum, [x, y]) => sum + (y - my - slope * (x - mx)) ** 2, 0);
  return [slope, Math.sqrt(rest / (n - 2) / xx)];
}

/** Relative change per step between two points. */
function relativeRate([x0, y0]: Point, [x1, y1]: Point): number {
  if (y0 * y1 > 0) return Math.abs((y1 / y0) ** (1 / (x1 - x0)) - 1);
  return Math.abs(y1 - y0) / (x1 - x0) / (Math.abs(y1) || 1);
}

export function computeTrend(steps: readonly Step[], name: string): Trend | undefined {
  const reported = selectCurrentSteps(steps).filter(({ values }) => values[name] !== undefined);
  const value = reported.at(-1)?.values[name];
  if (value === undefined) return undefined;
  const per = reported.every(({ values }) => readIteration(values) !== undefined)
    ? 'pass'
    : 'clock';
  const points = reported.map(({ clock, values }): Point => {
    return [per === 'pass' ? readIteration(values)! : clock, values[name]!];
  });
  const sign = isHigherBetter(name) ? -1 : 1;
  const finite = points.map(([, y]) => y).filter(Number.isFinite);
  const best = finite.reduce(
    (bestSoFar, y) => (sign * y < sign * bestSoFar ? y : bestSoFar),
    finite[0] ?? value,
  );
  const recent = points.slice(-trendWindow);
  const base = { name, value, per, ...(!Object.is(best, value) && { best }) } as const;
  if (!Number.isFinite(value)) return { ...base, direction: 'diverged', rate: 0 };
  const [from, to] = [recent[0], recent.at(-1)];
  if (!from || !to || from[0] === to[0]) return { ...base, direction: 'unknown', rate: 0 };
  const [slope, error] = fitSlope(recent);
  const rate = relativeRate(from, to);
  const isSignificant = rate > minTrendRate && Math.abs(slope) > error;
  return {
    ...base,
    rate,
    direction: !isSignificant ? 'level' : sign * slope < 0 ? 'better' : 'worse',
  };
}
