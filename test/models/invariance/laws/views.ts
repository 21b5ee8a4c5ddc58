// Views agree: labels, probabilities, their logarithms, single rows, rules, SHAP values and partial dependence describe one model.
import * as assert from 'uvu/assert';
import { mean } from '../../../../bench/quality/losses.ts';
import { inverseLinks } from '../../../../bench/quality/routes.ts';
import { labelColumn, type Row } from '../../../../bench/quality/table.ts';
import { findDecision } from '../../../../src/apps/api/fitted/decision.ts';
import type { ShapValues } from '../../../../src/index.ts';
import { assertSame, show } from './compare.ts';
import { createEstimator, has, respond, toArguments, toFeatures, unlessRefused } from './job.ts';
import type { FittedJob, Law } from './job.ts';

/** The result of a method on the test rows, or undefined if the model lacks or refuses it. */
const ask = <T>(job: FittedJob, method: string): Promise<T | undefined> =>
  unlessRefused(() => job.model[method]?.(toFeatures(job, job.table.test)));

const toRows = (values: readonly unknown[]) =>
  Array.from(values, (row) => (typeof row === 'number' ? [row] : Array.from(row as number[])));

const classViews: Law = {
  name: 'labels, probabilities and their logarithms agree',
  applies: ({ role }) => role === 'classifier',
  favours: ['counts', 'option', 'outliers'],
  async check(job) {
    const { model, options, library, table, subject } = job;
    const classes = model.classes as unknown as unknown[];
    const labels = (await ask<unknown[]>(job, 'predict'))!;
    const [shares, logs] = [
      await ask<number[][]>(job, 'predictProba'),
      await ask<number[][]>(job, 'predictLogProba'),
    ];
    const actual = table.test.map((row) => row[labelColumn]);
    const { accuracy } = await model.score(toFeatures(job, table.test), actual);
    assert.ok(Math.abs(accuracy - library.accuracyScore(actual, labels)) < 1e-9, 'score');
    if (shares === undefined) return;
    for (const [i, row] of shares.entries()) {
      assert.ok(Math.abs(mean(row) * row.length - 1) < 1e-4, `probabilities ${row.join()}`);
      const own = row[classes.indexOf(labels[i])]!;
      // The positive class is the second, which is the rarer one in every drawn table.
      const threshold = Number(options['threshold']);
      const needed = threshold
        ? labels[i] === classes[1]
          ? threshold
          : 1 - threshold
        : Math.max(...row);
      // A calibrated SVM, like scikit-learn's, takes its labels from the margin.
      if (subject.model !== 'svm' || threshold)
        assert.ok(own >= needed - 1e-5, `${String(labels[i])} for the probabilities ${row.join()}`);
    }
    if (logs === undefined) return;
    assertSame(
      logs.map((row) => row.map(Math.exp)),
      shares,
      'the exponentials of predictLogProba',
    );
    // Votes can be exactly 0; a probability that comes from a finite score cannot.
    const votes = /forest|tree|neighbours|auto|ensemble|^$/.test(subject.model);
    assert.ok(votes || logs.flat().every(Number.isFinite), 'a log probability is infinite');
  },
};

/** If components depend on each other, or nearly so, many codes minimize the loss. Only the rows that they restore are unique. */
async function assertSameCodes({ subject, model }: FittedJob, both: unknown[][], what: string) {
  const isAmbiguous = ['nmf', 'sparse-coding'].includes(subject.model);
  const [actual, expected] = isAmbiguous
    ? await Promise.all(both.map((codes) => model.inverseTransform(codes)))
    : both;
  assertSame(toRows(actual), toRows(expected), what);
}

const singleRows: Law = {
  name: 'a single row, a batch and the last stage agree',
  applies: () => true,
  async check(job) {
    const { model, table } = job;
    const X = toFeatures(job, table.test);
    const pairs = {
      predict: 'predictOne',
      predictProba: 'predictProbaOne',
      transform: 'transformOne',
      scoreSamples: 'scoreSampleOne',
    };
    for (const [many, one] of Object.entries(pairs)) {
      // The topics of a text are sampled.
      if (!(one in model) || job.subject.role === 'texts') continue;
      const batch = await ask<unknown[]>(job, many);
      const singles = batch && (await unlessRefused(() => X.map((row) => model[one](row))));
      if (!singles) continue;
      const isLabel =
        many === 'predict' &&
        job.subject.role !== 'regressor' &&
        job.subject.role !== 'ratings' &&
        job.subject.role !== 'ranker';
      if (many === 'transform') await assertSameCodes(job, [singles, batch], one);
      else if (!isLabel) assertSame(toRows(singles), toRows(batch), one);
      else assert.ok(singles.filter((label, i) => label !== batch[i]).length <= 1, one);
    }
    const isClassifier = job.subject.role === 'classifier';
    const stages = await ask<Iterable<number[]>>(
      job,
      isClassifier ? 'stagedPredictProba' : 'stagedPredict',
    );
    const last = [...(stages ?? [])].at(-1);
    if (last) assertSame(toRows(last), await respond(job, model), 'the last stage');
    if (!job.subject.has('fitTransform') || job.subject.role === 'texts') return;
    const codes: number[][] = await createEstimator(job).fitTransform(
      ...toArguments(job, table.train),
    );
    const expected: number[][] = await model.transform(toFeatures(job, table.train));
    await assertSameCodes(job, [codes, expected], 'fitTransform');
  },
};

const shap: Law = {
  name: 'SHAP values add up to the prediction',
  applies: ({ role, model }) =>
    ['classifier', 'regressor'].includes(role) &&
    /boosting|forest|tree|lasso|elastic|logistic|mlr|svr/.test(model),
  favours: ['option'],
  excludes: ['pipeline', 'three classes'],
  async check(job) {
    const found = await ask<ShapValues>(job, 'shapValues');
    if (found === undefined) return;
    const invert = inverseLinks[found.scale] ?? Number;
    const sums = found.values.map((row) => [
      invert(row.reduce((sum, x) => sum + x, found.baseValue)),
    ]);
    assertSame(
      sums,
      (await respond(job, job.model)).map((row) => row.slice(-1)),
      found.scale,
    );
  },
};

/** Whether a row meets a printed condition. Undefined for a missing cell, or a feature that is no plain column. */
function meets(condition: string, row: Row): boolean | undefined {
  const [, name, operator, value] = /^(.+?) (<=|> |not in|in|is) (.*)$/.exec(condition)!;
  const cell = row[name!];
  if (cell === undefined || cell === null) return undefined;
  if (operator === 'is') return value === 'known';
  if (operator!.endsWith('in'))
    return value!.slice(1, -1).split(', ').includes(String(cell)) === (operator === 'in');
  return Number(cell) <= Number(value) === (operator === '<=');
}

/** The text of the leaf that the printed rules lead a row to. */
function followRules(rules: string, row: Row): string | undefined {
  let depth = 0;
  for (const line of rules.trimEnd().split('\n')) {
    const [, bars, text] = /^((?:\| {3})*)\|--- (.*)$/.exec(line)!;
    if (bars!.length / 4 !== depth) continue;
    if (/^(class|value): /.test(text!)) return text!.slice(7);
    const isMet = meets(text!, row);
    if (isMet === undefined) return undefined;
    if (isMet) depth += 1;
  }
  return undefined;
}

const rules: Law = {
  name: 'printed rules give the predictions',
  applies: ({ model }) => model === 'decision-tree',
  favours: ['categories', 'rare categories', 'integer ids'],
  excludes: ['pipeline', 'matrix'],
  // Only a leaf with several classes shows the threshold.
  drawOptions: ({ role }, random, has) =>
    role === 'classifier' && !has.includes('three classes') && random.chance(0.5)
      ? { maxDepth: 3, threshold: random.pick([0.1, 0.3, 0.8]) }
      : {},
  async check(job) {
    const { library, model, table } = job;
    const text = library.exportText(model, { maxDepth: 100 });
    const rows = [...table.train, ...table.test];
    const predictions: unknown[] = await model.predict(toFeatures(job, rows));
    const wrong = rows.flatMap((row, i) => {
      const [leaf, own] = [followRules(text, row), predictions[i]];
      if (leaf === undefined) return [];
      const isRight =
        job.subject.role === 'classifier'
          ? leaf.startsWith(`${String(own)} (`)
          : Math.abs(Number(leaf) / Number(own) - 1) < 1e-5;
      return isRight ? [] : `${leaf} for ${String(own)}`;
    });
    // A printed threshold is rounded, and a row may lie on it.
    assert.ok(wrong.length <= 1, `${wrong.length} rows differ, such as ${wrong[0]}`);
  },
};

const dependence: Law = {
  name: 'partial dependence is the mean response, over values of the type that the model uses',
  applies: ({ role, model }) => ['classifier', 'regressor'].includes(role) && model !== '',
  favours: ['integer ids', 'numbers as strings', 'categories'],
  excludes: ['text', 'tags', 'rare categories'],
  drawSizes: () => ({ train: 800, test: 60 }),
  async check(job) {
    const { library, model, table } = job;
    const { name, kind } = table.columns[0]!;
    const probabilities = job.subject.role === 'regressor' || (await ask(job, 'predictProba'));
    const options = {
      gridResolution: 20,
      ...(!probabilities && { responseMethod: 'decisionFunction' as const }),
    };
    const X = toFeatures(job, table.test);
    const found = await unlessRefused(() =>
      library.partialDependence(model, X, [has(job, 'matrix') ? 0 : name], options),
    );
    // More categories than grid points are refused.
    if (found === undefined) return assert.is(kind, 'category', 'a column of numbers is refused');
    const grid = found.gridValues[0] as (number | string)[];
    const schema =
      has(job, 'pipeline') || has(job, 'matrix') ? undefined : library.jsonSchemaOf(model);
    const type = Reflect.get(schema?.properties ?? {}, name)?.type;
    if (kind === 'number')
      assert.ok(
        grid.every((x, i) => i === 0 || Number(x) > Number(grid[i - 1])),
        `the grid ${grid.join()}`,
      );
    else if (type?.includes('string')) {
      const known = new Set([...table.train, ...table.test].map((row) => String(row[name])));
      assert.ok(
        grid.every((value) => known.has(String(value))),
        `invented categories in ${grid.join()}`,
      );
    }
    const at = job.random.below(grid.length);
    const responses = await respond(
      job,
      model,
      table.test.map((row) => ({ ...row, [name]: grid[at]! })),
    );
    // Of two classes, the positive one counts. A score is that of the second.
    const isFirst =
      model.classes?.length === 2 && findDecision(model).positive === model.classes[0];
    const read = (row: number[]) => (isFirst ? (probabilities ? 1 : -1) * row[0] : row.at(-1));
    const [actual, expected] = [found.average.at(-1)[at], mean(responses.map(read))];
    assert.ok(
      Math.abs(actual - expected) <= 1e-4 * Math.abs(expected) + 1e-7,
      `${show(actual)} for ${show(expected)}`,
    );
  },
};

export const viewLaws = [classViews, singleRows, shap, rules, dependence];
