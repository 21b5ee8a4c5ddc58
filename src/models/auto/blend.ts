// Chooses how to combine the members of an ensemble, by their out-of-fold predictions and the user's metric: a weighted
// mean by greedy selection with replacement (Caruana et al. 2004), or for classes a logarithmic pool if that scores better.
import { runCooperatively, yieldIfDue } from '../../base/run-cooperatively.ts';
import type { Steps } from '../../base/steps.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import { evaluateInSteps } from '../core/evaluate/evaluator.ts';
import type { Metrics } from '../core/options/options.ts';
import type { Predictions } from '../core/predict/predictions.ts';
import type { Combiner } from '../ensemble/stored.ts';
import { computeRowLogLoss } from '../metrics/classes.ts';
import { signedScore } from '../metrics/compare.ts';
import { readPositiveClass } from '../metrics/positive-class.ts';
import { extractMetrics } from '../metrics/report.ts';
import { fitLogPool, poolProbabilities, toLogs } from './log-pool.ts';
import type { HeldOutRows } from './runner.ts';

/** `metrics`: of the combined out-of-fold predictions. */
export type Blend = {
  readonly combiner: Combiner;
  readonly weights: readonly number[];
  readonly metrics: Metrics;
};

type Target = Pick<Samples, 'classes' | 'wanted'>;

/** More steps give finer weights, which gained nothing. */
const greedySteps = 10;

const run = <Result>(steps: Steps<Result>) => runCooperatively(steps, undefined);

function toPredictions(values: Float64Array, target: Target): Predictions {
  const { classes } = target;
  if (classes.length === 0) return { kind: 'numbers', values };
  const best = new Int32Array(values.length / classes.length).map((_, row) => {
    const at = row * classes.length;
    let k = 0;
    for (let other = 1; other < classes.length; other++)
      if (values[at + other]! > values[at + k]!) k = other;
    return k;
  });
  const probabilities = new Float32Array(values);
  return {
    kind: 'classes',
    classes,
    positiveIndex: readPositiveClass(target),
    best,
    probabilities,
  };
}

async function evaluate(
  { labels, weights, values }: HeldOutRows,
  target: Target,
): Promise<Metrics> {
  const truth = target.classes.length > 0 ? new Int32Array(labels) : labels;
  const report = await run(evaluateInSteps(toPredictions(values, target), truth, weights));
  return report ? extractMetrics(report) : {};
}

/** The weighted sum of log losses or squared errors, which is much quicker than all metrics. */
function sumLosses({ labels, weights, values }: HeldOutRows, classes: number): number {
  let sum = 0;
  for (let row = 0; row < labels.length; row++) {
    const label = labels[row]!;
    const loss =
      classes > 0 ? computeRowLogLoss(values[row * classes + label]!) : (values[row]! - label) ** 2;
    sum += weights[row]! * loss;
  }
  return sum;
}

type Scored = Omit<Blend, 'metrics'> & {
  readonly values: Float64Array;
  readonly score: number;
  readonly loss: number;
};

/** Metrics that count rows often tie. The loss then decides. */
const pickBetter = (best: Scored, other: Scored) =>
  (other.score - best.score || best.loss - other.loss) > 0 ? other : best;

/** `members`: the predictions of each for the same rows. `by`: the key of the metric. */
export async function chooseBlend(
  members: readonly HeldOutRows[],
  { by, target }: { readonly by: string; readonly target: Target },
): Promise<Blend> {
  const rows = members[0]!;
  const { length: classes } = target.classes;
  const isByLoss = by === (classes > 0 ? 'logLoss' : 'rmse');
  const score = async (combiner: Combiner, weights: readonly number[], values: Float64Array) => {
    await yieldIfDue();
    const own = isByLoss ? 0 : signedScore(await evaluate({ ...rows, values }, target), by);
    return { combiner, weights, values, score: own, loss: sumLosses({ ...rows, values }, classes) };
  };
  const all = members.map(({ values }) => values);
  const counts = all.map(() => 0);
  const finalists: Scored[] = [];
  for (let step = 1; step <= greedySteps; step++) {
    const mean = finalists.at(-1)?.values ?? new Float64Array(rows.values.length);
    const blends: Scored[] = [];
    for (const [m, values] of all.entries()) {
      const weights = counts.map((count, other) => (count + Number(other === m)) / step);
      const mixed = mean.map((old, i) => old + (values[i]! - old) / step);
      blends.push(await score('mean', weights, mixed));
    }
    const picked = blends.reduce(pickBetter);
    finalists.push(picked);
    counts[blends.indexOf(picked)]!++;
  }
  if (classes > 0) {
    const problem = { ...rows, logs: await run(toLogs(all)), classes };
    // A member whose weight rounds to 0 is not worth its training.
    const weights = (await run(fitLogPool(problem))).map((weight) => Number(weight.toFixed(2)));
    if (weights.some((weight) => weight > 0))
      finalists.push(
        await score('log-pool', weights, await run(poolProbabilities(problem, weights))),
      );
  }
  const { combiner, weights, values } = finalists.reduce(pickBetter);
  return { combiner, weights, metrics: await evaluate({ ...rows, values }, target) };
}
