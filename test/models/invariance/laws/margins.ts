// Base margins: they are added to the raw score on every route, and no prediction can omit them.
import { join } from 'node:path';
import * as assert from 'uvu/assert';
import { labelColumn, mapRows, weightColumn, type Row } from '../../../../bench/quality/table.ts';
import { assertAlike, assertSame } from './compare.ts';
import type { Subject } from './exports.ts';
import { createEstimator, has, isRefusal, toFeatures, toLabels, toWeights } from './job.ts';
import { respond, unlessRefused, type Duck, type Job, type Law } from './job.ts';

const takesMargins = (subject: Subject) => subject.accepts({ baseMargin: 'margin' });

/** The columns of the margins: one, or one for each of three classes. */
const listMarginColumns = (job: Job) =>
  has(job, 'three classes') ? ['margin', 'margin b', 'margin c'] : ['margin'];

/** A model is fitted with the margins in these columns of the drawn rows. `draw` gets the index of the column. */
const drawMargins = <J extends Job>(job: J, draw: (column: number) => number): J => ({
  ...job,
  table: mapRows(job.table, (row) => ({
    ...row,
    ...Object.fromEntries(listMarginColumns(job).map((name, k) => [name, Math.fround(draw(k))])),
  })),
});

/** The rows as a call takes them, with their margins as columns or as a list. `named`: the option for a fit to the columns. */
function present(job: Job, rows: readonly Row[], isColumn: boolean) {
  const [X, names] = [toFeatures(job, rows), listMarginColumns(job)];
  const unwrap = <T>(list: T[]) => (list.length > 1 ? list : list[0]);
  const named = { baseMargin: unwrap(names) };
  const margins = rows.map((row) => unwrap(names.map((name) => row[name] as number)));
  if (!isColumn) return { X, named, options: { baseMargin: margins } };
  const cells = rows.map((row) => Object.fromEntries(names.map((name) => [name, row[name]])));
  return { X: X.map((row, i) => ({ ...(row as object), ...cells[i] })), named, options: {} };
}

/** Undefined if the estimator's options exclude margins. */
function fitWithMargins(job: Job, isColumn: boolean): Promise<Duck | undefined> {
  const { train } = job.table;
  const { X, named, options } = present(job, train, isColumn);
  const call = { ...named, ...options, ...toWeights(train) };
  return unlessRefused(() => createEstimator(job).fit(X, toLabels(job, train), call));
}

async function respondWithMargins(job: Job, model: Duck, isColumn: boolean): Promise<number[][]> {
  const { X, options } = present(job, job.table.test, isColumn);
  if (job.subject.role === 'classifier') return model.predictProba(X, options);
  return Array.from<number>(await model.predict(X, options), (value) => [value]);
}

const drawForm = (job: Job) => !has(job, 'matrix') && job.random.chance(0.5);

const constant: Law = {
  name: 'a constant base margin changes nothing',
  applies: takesMargins,
  // Without margins, long tails select another loss.
  favours: ['three classes'],
  excludes: ['fitIntercept', 'long tails'],
  async check(job) {
    const [value, isColumn] = [job.random.pick([-3, 0, 0.5]), drawForm(job)];
    const shifted = drawMargins(job, (k) => value * (1 - k));
    const model =
      job.subject.role === 'ranker' ? undefined : await fitWithMargins(shifted, isColumn);
    if (model)
      await assertAlike(job, await respondWithMargins(shifted, model, isColumn), `${value}`);
  },
};

const residuals: Law = {
  name: 'with the identity link, a base margin is the same as subtracting it from the labels',
  applies: (subject) =>
    takesMargins(subject) && subject.role === 'regressor' && !/Poisson|Gamma/.test(subject.name),
  excludes: ['loss', 'power', 'long tails', 'label unit'],
  async check(plain) {
    const [job, isColumn] = [drawMargins(plain, () => 5 * plain.random.normal()), drawForm(plain)];
    const add = (row: Row) => ({
      ...row,
      [labelColumn]: Number(row[labelColumn]) + Number(row['margin']),
    });
    const summed = { ...job, table: mapRows(job.table, add) };
    const sums = await respondWithMargins(
      summed,
      (await fitWithMargins(summed, isColumn))!,
      isColumn,
    );
    const rest = sums.map(([sum], i) => [sum! - Number(job.table.test[i]!['margin'])]);
    await assertAlike(job, rest, 'labels plus margins');
  },
};

const routes: Law = {
  name: 'a base margin reaches every route to a prediction, and none can omit it',
  applies: takesMargins,
  favours: ['pipeline', 'weights', 'matrix', 'three classes'],
  async check(plain) {
    const [job, isColumn] = [drawMargins(plain, () => plain.random.normal()), drawForm(plain)];
    const { library, subject, table, folder } = job;
    const fitted = await fitWithMargins(job, isColumn);
    if (fitted === undefined) return;
    await fitted.save(join(folder, 'margins'));
    const type = has(job, 'pipeline') ? [library.PipelineModel] : [];
    const model: Duck = await Reflect.apply(library.load, undefined, [
      join(folder, 'margins'),
      ...type,
    ]);
    const responses = await respondWithMargins(job, model, isColumn);
    assert.equal(responses, await respondWithMargins(job, fitted, isColumn));
    const { X, options } = present(job, table.test, isColumn);
    const one = subject.role === 'classifier' ? 'predictProbaOne' : 'predictOne';
    const singles = X.map((row, i) =>
      [model[one](row, { baseMargin: options.baseMargin?.[i] })].flat(),
    );
    assertSame(singles as never, responses, one);
    const bare = toFeatures(job, table.test);
    const omitting = [
      () => respond(job, model),
      () => model[one](bare[0]),
      () => model.score(bare, toLabels(job, table.test)),
    ];
    for (const call of omitting) {
      const outcome = await Promise.resolve()
        .then(call as () => unknown)
        .catch((error: unknown) => error);
      assert.ok(
        isRefusal(outcome) || Reflect.get(Object(outcome), 'code') === 'ERR_DATA',
        String(call),
      );
    }
    if (has(job, 'pipeline')) return;
    const shap: { scale: string; baseValue: number; values: Float64Array[] } =
      await model.shapValues(X, {
        ...options,
        ...(subject.role === 'classifier' && { label: Reflect.get(model.classes, 1) }),
      });
    const invert =
      { logarithm: Math.exp, 'log odds': (s: number) => 1 / (1 + Math.exp(-s)) }[shap.scale] ??
      Number;
    const sums = shap.values.map((row) => [invert(row.reduce((a, b) => a + b, shap.baseValue))]);
    assertSame(
      sums,
      responses.map((row) => [row[1] ?? row[0]!]),
      'SHAP values',
    );
  },
};

const folds: Law = {
  name: 'each row keeps its base margin in the folds of a cross-validation',
  applies: (subject) => takesMargins(subject) && subject.role !== 'ranker',
  favours: ['pipeline', 'weights', 'matrix', 'three classes'],
  excludes: ['rare class'],
  async check(plain) {
    const [job, isColumn] = [drawMargins(plain, () => plain.random.normal()), drawForm(plain)];
    const { library, subject, table } = job;
    const fitted = await fitWithMargins(job, isColumn);
    if (fitted === undefined) return;
    // The test rows come first, so that no row of the fold has its own index.
    const all = [...table.test, ...table.train];
    const [indices, count] = [[...all.keys()], table.test.length];
    const { X, named, options } = present(job, all, isColumn);
    const predicted: number[] = await library.crossValPredict(
      createEstimator(job) as never,
      X as never,
      toLabels(job, all),
      {
        ...named,
        ...options,
        ...(toWeights(table.train) && { sampleWeight: all.map((row) => row[weightColumn] ?? 1) }),
        cv: [[indices.slice(count), indices.slice(0, count)]],
        method: subject.role === 'classifier' ? 'predictProba' : 'predict',
      } as never,
    );
    assertSame(
      predicted.slice(0, count).map((row) => [row].flat()),
      await respondWithMargins(job, fitted, isColumn),
      'crossValPredict',
    );
  },
};

export const marginLaws = [constant, residuals, routes, folds];
