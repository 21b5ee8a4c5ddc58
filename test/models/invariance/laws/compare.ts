// Compares models: by what they answer, and by their losses.
import * as assert from 'uvu/assert';
import { losses, mean, standardError } from '../../../../bench/quality/losses.ts';
import type { Row } from '../../../../bench/quality/table.ts';
import { sumBy } from '../../../../src/base/lists.ts';
import { fit, respond, toFeatures, unlessRefused } from './job.ts';
import type { Duck, FittedJob, Job } from './job.ts';

type Responses = readonly (readonly number[])[];

export const show = (value: number) => String(Number(value.toPrecision(3)));

/** The mean absolute difference, as a share of the mean absolute deviation of `expected`. */
export function measureDistance(actual: Responses, expected: Responses): number {
  if (actual.length !== expected.length || actual[0]!.length !== expected[0]!.length)
    return Infinity;
  const centers = expected[0]!.map((_, k) => mean(expected.map((row) => row[k]!)));
  const add = (term: (x: number, i: number, k: number) => number) =>
    sumBy(expected.flatMap((row, i) => row.map((x, k) => Math.abs(term(x, i, k)))));
  // The floor is for a constant model, whose answers still have the rounding errors of float32.
  const spread = add((x, _, k) => x - centers[k]!) + 1e-3 * add((x) => x) + 1e-9;
  return add((x, i, k) => x - actual[i]![k]!) / spread;
}

/** For two routes to one model, which may round differently in float32. */
export function assertSame(actual: Responses, expected: Responses, route: string): void {
  const distance = measureDistance(actual, expected);
  assert.ok(distance <= 2e-3, `${route}: differs by ${show(distance)} of the spread`);
}

/** Subtracts the mean of each column. */
export function center(responses: Responses): Responses {
  const means = responses[0]!.map((_, k) => mean(responses.map((row) => row[k]!)));
  return responses.map((row) => row.map((x, k) => x - means[k]!));
}

/** For two trainings whose inputs round differently. They may differ as much as trainings with other seeds and row orders do. */
export async function assertAlike(
  job: FittedJob,
  actual: Responses,
  change: string,
  normalize = (responses: Responses) => responses,
) {
  const expected = normalize(await respond(job, job.model));
  const distance = measureDistance(normalize(actual), expected);
  let noise = 0;
  const isWithin = () => distance <= 0.05 + 2 * noise;
  for (let randomState = 2; randomState <= 5 && !isWithin(); randomState++) {
    const seed = job.subject.accepts({ randomState }) ? { randomState } : {};
    const rows =
      job.subject.role === 'ranker' ? job.table.train : job.random.shuffle(job.table.train);
    noise = Math.max(
      noise,
      measureDistance(normalize(await respond(job, await fit(job, rows, seed))), expected),
    );
  }
  assert.ok(isWithin(), `${change}: differs by ${show(distance)}; another seed by ${show(noise)}`);
}

function chooseRegressionLoss({ options, subject }: Job) {
  if (options['quantile'] === 0.8) return losses.pinball;
  const loss = options['loss'];
  if (loss === 'poisson' || loss === 'gamma' || loss === 'tweedie') return losses[loss];
  const isRobust =
    loss === 'huber' ||
    loss === 'quantile' ||
    Array.isArray(options['quantile']) ||
    subject.model === 'svr';
  return isRobust ? losses.absolute : losses.squared;
}

/** The loss of each row, and that of the best constant for the training rows. `classLoss` applies if there are probabilities. */
export async function measureLosses(
  job: Job,
  model: Duck,
  rows: readonly Row[],
  classLoss = losses.brier,
) {
  const X = toFeatures(job, rows);
  const isClassifier = job.subject.role === 'classifier';
  const shares: number[][] | undefined = isClassifier
    ? await unlessRefused(() => model.predictProba(X))
    : undefined;
  const classes = model.classes as unknown as string[];
  const predictions =
    shares?.map((row) => Object.fromEntries(classes.map((name, k) => [name, row[k]!]))) ??
    Array.from<number>(await model.predict(X));
  const loss = isClassifier ? (shares ? classLoss : losses.error) : chooseRegressionLoss(job);
  const problem = { table: { ...job.table, test: rows }, options: {} };
  return {
    own: loss.ofRows(problem, predictions),
    constant: loss.ofRows(problem, loss.predictBaseline(problem)),
  };
}

/** Asserts that a model has `share` of what a reference gains over a constant on the test set, within three standard errors. */
export async function assertGain(job: Job, [model, reference]: readonly Duck[], share: number) {
  const { own, constant } = await measureLosses(job, model!, job.table.test);
  const best = (await measureLosses(job, reference!, job.table.test)).own;
  // A reference that loses to the constant is the bound itself.
  const weight = mean(best) < mean(constant) ? share : 1;
  const excess = own.map((loss, i) => loss - weight * best[i]! - (1 - weight) * constant[i]!);
  assert.ok(
    mean(excess) <= 3 * standardError(excess) + 0.03 * Math.max(mean(constant), mean(best)),
    `test loss ${show(mean(own))}; the reference has ${show(mean(best))}, a constant ${show(mean(constant))}`,
  );
}
