// Compares two trainings, by their predictions or by their loss on test rows. No tolerance is set for a single cell:
//
//   identical    only rounding: the digits that `predict` prints, and sums of 32-bit numbers
//   equivalent   also the solver's duality gap, and the spread over seeds and row orders (0 for a deterministic model)
//   as good      the loss exceeds the reference by at most that spread and the standard error of the test rows
import * as assert from 'uvu/assert';
import type { Metrics } from '../../../src/models/core/options/options.ts';
import { shuffleRows, type Row } from './datasets.ts';
import {
  evaluate,
  findGapTolerance,
  fit,
  predict,
  type Fit,
  type Prediction,
  type Training,
} from './jobs.ts';
import { mergeOptions, predictsCodes, type Variant } from './variants.ts';

/** Predictions have 6 digits and are up to 10 times their spread. Either side has rounded, and so have its sums. */
const rounding = 4 * 10 * 5e-6;

/** Number of other seeds that are tried before a difference counts as real. */
const replicatesMax = 6;

const sum = (values: readonly number[]) => values.reduce((total, value) => total + value, 0);

function measureSquaredDistance(p: Prediction, q: Prediction): number {
  return sum(Object.keys({ ...p, ...q }).map((key) => ((p[key] ?? 0) - (q[key] ?? 0)) ** 2));
}

/** Root mean square of the differences, as a share of the spread of `expected` over the rows. */
function measureDifference(actual: readonly Prediction[], expected: readonly Prediction[]): number {
  assert.is(actual.length, expected.length, 'number of predictions');
  const errors = expected.map((row, i) => measureSquaredDistance(actual[i]!, row));
  const spread = expected.map((row, i) => measureSquaredDistance(expected.at(i - 1)!, row) / 2);
  assert.ok(sum(spread) > 0, 'the reference predicts the same for all rows');
  return Math.sqrt(sum(errors) / sum(spread));
}

/** Replaces codes by the distances between rows, which do not depend on the sign and order of components. */
function toComparable(variant: Variant, predictions: readonly Prediction[]): readonly Prediction[] {
  if (!predictsCodes(variant)) return predictions;
  return predictions.flatMap((row, i) =>
    [1, 2, 3].map((back) => ({
      value: Math.sqrt(measureSquaredDistance(row, predictions.at(i - back)!)),
    })),
  );
}

const percent = (share: number) => `${(100 * share).toPrecision(3)}%`;

export function assertIdentical(
  actual: readonly Prediction[],
  expected: readonly Prediction[],
  what: string,
  tolerance = rounding,
): void {
  const difference = measureDifference(actual, expected);
  assert.ok(
    difference <= tolerance,
    `${what}: predictions differ by ${percent(difference)} of their spread`,
  );
}

/** Compares the metrics that both have, of which there must be one. */
export function assertSameMetrics(actual: Metrics, expected: Metrics, what: string): void {
  const names = Object.keys(expected).filter((name) => name in actual);
  assert.ok(
    names.length > 0,
    `${what}: no common metric in ${Object.keys(actual).join()} and ${Object.keys(expected).join()}`,
  );
  for (const name of names) {
    const [p, q] = [actual[name]!, expected[name]!];
    assert.ok(Math.abs(p - q) <= rounding * Math.abs(q), `${what}: ${name} is ${p}, not ${q}`);
  }
}

/** The same training with another seed and another order of the rows. */
const fitReplicate = (variant: Variant, { rows, options = '' }: Training, seed: number) =>
  fit(variant, {
    rows: shuffleRows(rows, seed),
    options: mergeOptions(options, `--random-state ${seed}`),
  });

/** A training to compare with, and the rows to compare on. */
export type Reference = Training & { readonly test: readonly Row[] };

/** Asserts that `predictions` are those of the reference, as far as the reference itself is determined. */
export async function assertEquivalent(
  variant: Variant,
  predictions: readonly Prediction[],
  reference: Reference,
): Promise<void> {
  const predictBy = async (model: Promise<Fit>) =>
    toComparable(variant, await predict(await model, reference.test));
  const expected = await predictBy(fit(variant, reference));
  const difference = measureDifference(toComparable(variant, predictions), expected);
  // A gap of ε leaves each of the two solutions about √ε from the optimum.
  const floor = rounding + 2 * Math.sqrt(findGapTolerance(variant) ?? 0);
  let spread = 0;
  for (let seed = 2; seed < 2 + replicatesMax && !(difference <= floor + 2 * spread); seed++) {
    const replicate = await predictBy(fitReplicate(variant, reference, seed));
    spread = Math.max(spread, measureDifference(replicate, expected));
  }
  const text = `predictions differ by ${percent(difference)} of their spread, other seeds by ${percent(spread)}`;
  assert.ok(difference <= floor + 2 * spread, text);
}

/** Metrics that are means over rows, as losses: the first that a model reports counts. */
const losses: Readonly<Record<string, (value: number) => number>> = {
  ndcg: (value) => 1 - value,
  ndcg10: (value) => 1 - value,
  brier: (value) => value,
  accuracy: (value) => 1 - value,
  rmse: (value) => value ** 2,
  perplexity: Math.log,
  inertia: (value) => value,
  meanScore: (value) => value,
  meanDistance: (value) => value,
  neighbourRecall: (value) => 1 - value,
  noiseRate: (value) => value,
  logLikelihood: (value) => -value,
  explained: (value) => 1 - value,
  error: (value) => value,
  divergence: (value) => value,
  loss: (value) => value,
};

export async function measureLoss(model: Fit, rows: readonly Row[]): Promise<number> {
  return toLoss(await evaluate(model, rows));
}

export function toLoss(metrics: Metrics): number {
  const name = Object.keys(losses).find((key) => key in metrics);
  assert.ok(name, `no known loss among ${JSON.stringify(metrics)}`);
  return losses[name]!(metrics[name]!);
}

/** The standard error of a mean loss: that of squared errors, or of a count of wrong classes. */
export function estimateError({ task }: Variant, loss: number, rows: number): number {
  const isCount = task === 'binary' || task === 'multiclass' || task === 'ranking';
  return isCount ? Math.sqrt((loss + 1 / rows) / rows) : Math.abs(loss) * Math.sqrt(2 / rows);
}

/** Asserts that `model` is as good on the test rows as the reference. */
export async function assertAsGood(model: Fit, reference: Reference): Promise<void> {
  const { variant } = model;
  const loss = await measureLoss(model, reference.test);
  const expected = [await measureLoss(await fit(variant, reference), reference.test)];
  const isAsGood = () => {
    const [best, worst] = [Math.min(...expected), Math.max(...expected)];
    return loss <= worst + (worst - best) + estimateError(variant, worst, reference.test.length);
  };
  for (let seed = 2; seed < 2 + replicatesMax && !isAsGood(); seed++) {
    expected.push(await measureLoss(await fitReplicate(variant, reference, seed), reference.test));
  }
  const others = expected.map((value) => value.toPrecision(3)).join(', ');
  assert.ok(isAsGood(), `the loss is ${loss.toPrecision(3)}; the reference has ${others}`);
}
