// Metrics have a direction: a search by any of them prefers a model of the real rows to one of falsified rows.
import * as assert from 'uvu/assert';
import { standardError } from '../../../../bench/quality/losses.ts';
import { labelColumn, listNumeric, mapNumbers, type Row } from '../../../../bench/quality/table.ts';
import { show } from './compare.ts';
import { takesTable } from './features.ts';
import { fit, respond, toArguments, toFeatures, toLabels, unlessRefused } from './job.ts';
import type { Duck, FittedJob, Law } from './job.ts';
import { isReportedMetric } from '../../../../src/models/metrics/directions.ts';

/** Classes are rotated, and numbers mirrored and moved away. Without labels, that happens to the features. */
function falsify(job: FittedJob): readonly Row[] {
  const { model, subject, table } = job;
  if (subject.role === 'classifier') {
    const classes = model.classes as unknown as string[];
    const rotate = (label: unknown) =>
      classes[(classes.indexOf(label as string) + 1) % classes.length]!;
    return table.train.map((row) => ({ ...row, [labelColumn]: rotate(row[labelColumn]) }));
  }
  const names = subject.role === 'regressor' ? [labelColumn] : listNumeric(table);
  const columns = names.map((name) => table.train.map((row) => Number(row[name])));
  const tops = columns.map((values) => 2 * Math.max(...values) + 5 * standardError(values, 1));
  return mapNumbers(table, names, (x, i) => tops[i]! - x).train;
}

/** An estimator that returns one of two fitted models, whatever its rows. */
const offer = (models: readonly Duck[], index = 0): object => ({
  params: { index },
  clone: (changes?: { index?: number }) => offer(models, changes?.index ?? index),
  fit: () => Promise.resolve(models[index]),
});

const search: Law = {
  name: 'a search by any metric prefers the better model',
  applies: (subject) =>
    ['classifier', 'regressor'].includes(subject.role)
      ? subject.model !== '' && subject.name !== 'BernoulliNB'
      : /kmeans|gaussian-mixture|pca/.test(subject.model) && takesTable(subject),
  excludes: [
    'rare class',
    'threshold',
    'ccpAlpha',
    'fitIntercept',
    'long tails',
    'outliers',
    'weights',
  ],
  async check(job) {
    const { library, model, table, exports } = job;
    const [X, y] = toArguments(job, table.train);
    const falsified = await fit(job, falsify(job));
    const reported = Object.keys(await model.score(...[X, y].filter(Boolean)));
    const kinds =
      { classifier: ['labels', 'scores'], regressor: ['numbers'] }[job.subject.role as string] ??
      [];
    const functions = exports.metrics
      .filter(({ kind }) => kinds.includes(kind))
      .map(({ name }) => name);
    const wrong: string[] = [];
    for (const scoring of [...reported, ...job.random.shuffle(functions).slice(0, 4)]) {
      // `explained` is a share of the deviations from the model's own mean, so it compares only models with the same mean.
      const worse =
        scoring === 'explained' ? await fit(job, table.train, { nComponents: 1 }) : falsified;
      const candidates = offer([model, worse]);
      const run = () => library.gridSearch(candidates, { index: [0, 1] }, X, y, { scoring, cv: 2 });
      // Not every function's name is one for `scoring`.
      const found = await (reported.includes(scoring) ? run() : unlessRefused(run));
      // Agreement between partitions does not change when the classes are renamed.
      if (
        found &&
        Reflect.get(found.bestParams, 'index') === 1 &&
        !/Rand|Mutual|vMeasure/.test(scoring)
      )
        wrong.push(scoring);
    }
    assert.is(wrong.join(), '', `the worse model wins by ${wrong.join(', ')}`);
  },
};

const customSearch: Law = {
  name: 'a search by a custom metric follows its direction, and NaN never wins',
  applies: (subject) =>
    ['classifier', 'regressor'].includes(subject.role) && search.applies(subject),
  excludes: search.excludes!,
  async check(job) {
    const { library, model, random, subject, table } = job;
    const [X, y] = toArguments(job, table.train);
    const greaterIsBetter = random.below(2) === 1;
    const loss =
      subject.role === 'classifier'
        ? (a: never, p: never) => 1 - library.accuracyScore(a, p)
        : library.meanAbsoluteError;
    const scorer = library.makeScorer(
      (a: never, p: never) => (greaterIsBetter ? -1 : 1) * loss(a, p),
      { greaterIsBetter },
    );
    // The first candidate scores best on its first fold, and has no score on the last.
    const broken: Duck = { ...model, score: (...rows) => model.score(...rows) };
    const scores = [1e30, NaN];
    const scoring = (
      fitted: object,
      ...rows: Parameters<typeof scorer> extends [unknown, ...infer Rest] ? Rest : never
    ) => (fitted === broken ? scores.shift()! : scorer(fitted, ...rows));
    const candidates = offer([broken, model, await fit(job, falsify(job))]);
    const run = random.pick([library.gridSearch, library.halvingSearch]);
    const found = await run(candidates as never, { index: [0, 1, 2] }, X, y, {
      scoring,
      cv: 2,
    });
    assert.equal(found.bestParams, { index: 1 });
  },
};

/** The arguments of a metric of this kind, from the model's answers. */
async function listArguments(job: FittedJob, kind: string): Promise<[unknown[], unknown[]]> {
  const { model, table } = job;
  const [X, actual] = [toFeatures(job, table.test), toLabels(job, table.test)!];
  if (kind === 'clusters') return [table.test.map(({ x0, x1 }) => [x0, x1]), actual];
  if (kind === 'labels') return [actual, await model.predict(X)];
  const responses = await respond(job, model);
  return [actual, responses.map((row) => (row.length > 2 ? row : Math.abs(row.at(-1))))];
}

const metricWeights: Law = {
  name: 'a metric ignores the order of the rows, the unit of the weights, and rows of weight 0',
  applies: ({ name }) => ['LogisticRegression', 'RandomForestClassifier', 'Ridge'].includes(name),
  excludes: ['missing values', 'rare class'],
  async check(job) {
    const { exports, random, subject } = job;
    const suited = exports.metrics.filter(
      ({ kind }) => (kind === 'numbers') === (subject.role === 'regressor'),
    );
    for (const { name, kind, call } of random.shuffle(suited).slice(0, 8)) {
      const [actual, predicted] = await listArguments(job, kind);
      const weights = actual.map(() => random.below(4));
      const score = (rows: readonly number[], unit?: number) =>
        unlessRefused(() =>
          call(
            rows.map((i) => actual[i]),
            rows.map((i) => predicted[i]),
            unit === undefined ? {} : { sampleWeight: rows.map((i) => unit * weights[i]!) },
          ),
        );
      const rows = [...actual.keys()];
      const [plain, weighted] = [await score(rows), await score(rows, 1)];
      if (typeof plain !== 'number') {
        if (kind === 'labels') assert.equal(await score(random.shuffle(rows)), plain, name);
        continue;
      }
      const expect = (value: unknown, expected: number, change: string) =>
        assert.ok(
          Math.abs(Number(value) - expected) <= 1e-6 * Math.abs(expected) + 1e-12,
          `${name}, ${change}: ${show(Number(value))} for ${show(expected)}`,
        );
      expect(await score(random.shuffle(rows)), plain, 'shuffled');
      // Some metrics take no weights.
      if (typeof weighted !== 'number' || weighted === plain) continue;
      expect(await score(rows, random.pick([1e-9, 1e-3, 1e9])), weighted, 'another unit');
      expect(
        await score(
          rows.filter((i) => weights[i]! > 0),
          1,
        ),
        weighted,
        'without the rows of weight 0',
      );
    }
  },
};

const listed: Law = {
  name: 'every metric that a model reports has a direction',
  applies: ({ model }) => model !== '' && model !== 'neighbour-search',
  favours: ['option'],
  async check(job) {
    const scores = await job.model.score(
      ...toArguments(job, job.table.test).slice(0, 2).filter(Boolean),
    );
    assert.equal(
      Object.keys(scores).filter((key) => !isReportedMetric(key)),
      [],
    );
  },
};

export const directionLaws = [search, customSearch, listed, metricWeights];
