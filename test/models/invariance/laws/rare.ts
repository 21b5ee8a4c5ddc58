// Rare things: a rare class or a constant output passes through every tool, and a skipped row leaves no trace.
import * as assert from 'uvu/assert';
import { labelColumn, mapRows, weightColumn, type Row } from '../../../../bench/quality/table.ts';
import { assertSame } from './compare.ts';
import { hasClasses, takesWeights } from './features.ts';
import {
  createEstimator,
  fit,
  has,
  respond,
  toArguments,
  toFeatures,
  unlessRefused,
} from './job.ts';
import type { Duck, FittedJob, Law } from './job.ts';
import { tools } from './tools.ts';

/** A number of folds, or a splitter that suits the tool and the labels. */
function drawFolds({ library, exports, random, subject, table }: FittedJob, tool: string) {
  const suits = (name: string) =>
    name !== 'LeaveOneOut' &&
    (subject.role === 'classifier' || !name.includes('Stratified')) &&
    // Out-of-fold predictions need each row in exactly one test set.
    (tool !== 'crossValPredict' || /^(Stratified)?(Group)?KFold/.test(name));
  if (random.chance(0.5)) return { cv: 3 };
  const name = random.pick(exports.splitters.filter(suits));
  const options = { nSplits: 3, ...(name.includes('Repeated') && { nRepeats: 1 }) };
  const groups = name.includes('Group') && { groups: table.train.map((_, i) => i % 7) };
  return { cv: Reflect.construct(Reflect.get(library, name), [options]), ...groups };
}

/** A constant number, or one that is constant but for two rows. */
function flatten(job: FittedJob) {
  const exceptions = job.table.train.slice(0, job.random.pick([0, 2]));
  const rows = job.table.train.map((row) =>
    exceptions.includes(row) ? row : { ...row, [labelColumn]: 3 },
  );
  return { ...job.table, train: rows };
}

const selection: Law = {
  name: 'a rare class or a constant target passes through every tool',
  applies: ({ role, model }) => ['classifier', 'regressor'].includes(role) && model !== 'auto',
  requires: ['rare class'],
  drawSizes: (_, random) => ({ train: random.size(60, 200), test: 10 }),
  async check(drawn) {
    const table = drawn.subject.role === 'regressor' ? flatten(drawn) : drawn.table;
    const job = { ...drawn, table, model: await fit(drawn, table.train) };
    const [X, y, weights] = toArguments(job, table.train);
    // A vote has no seed of its own.
    const seed = job.subject.name.startsWith('Voting') ? 'trees__randomState' : 'randomState';
    const key = has(job, 'pipeline') ? `${job.subject.name.toLowerCase()}__${seed}` : seed;
    for (const [name, tool] of job.random.shuffle(Object.entries(tools)).slice(0, 2)) {
      // A hard vote has no score to average.
      if (name === 'partialDependence' && job.options['voting'] === 'hard') continue;
      const folds = drawFolds(job, name);
      const options = { ...folds, ...(weights as object) };
      const call = { estimator: createEstimator(job), X, y, options, grid: { [key]: [1, 2] } };
      const place = `${name}, cv ${folds.cv.constructor.name}`;
      const values = await Promise.resolve()
        .then(() => tool(job, call))
        .catch((error: Error) => assert.unreachable(`${place}: ${error.message}`));
      assert.ok(values!.some(Number.isFinite), `${place}: no finite result`);
    }
  },
};

const constantOutput: Law = {
  name: 'a constant output among several is predicted as such',
  applies: (subject) =>
    subject.has('fitTargets') && subject.role !== 'ranker' && subject.model !== 'auto',
  requires: ['matrix', 'integer classes'],
  excludes: ['pipeline', 'three classes', 'fitIntercept', 'threshold'],
  async check(job) {
    const { train, test } = job.table;
    const [X, , weights] = toArguments(job, train);
    const constant = job.subject.role === 'classifier' ? 0 : 3;
    const y = train.map((row) => [row[labelColumn], constant]);
    const fitTo = (labels: unknown): Promise<Duck> =>
      createEstimator(job).fit(X, labels, ...(weights ? [weights] : []));
    // Some options are for one output, whatever the others hold.
    const model = await fitTo(y).catch(async (error: unknown) => {
      if (await unlessRefused(() => fitTo(y.map(([label]) => [label, label])))) throw error;
    });
    if (model === undefined) return;
    const predictions: number[][] = await model.predict(toFeatures(job, test));
    const errors = predictions
      .map(([, value]) => Math.abs(value! - constant))
      .sort((a, b) => a - b);
    // A network approaches the constant by gradient steps.
    assert.ok(
      errors[errors.length / 2]! <= (/nn$/.test(job.subject.model) ? 0.3 : 0.01),
      `predicts ${predictions[0]!.join()}`,
    );
  },
};

const skippedRows: Law = {
  name: 'a skipped row leaves no trace',
  applies: (subject) =>
    subject.model !== 'auto' &&
    (takesWeights(subject) || hasClasses(subject)) &&
    subject.model !== '',
  favours: ['categories', 'text', 'weights'],
  async check(drawn) {
    const { subject, random } = drawn;
    const isLabelled =
      ['classifier', 'regressor'].includes(subject.role) && !has(drawn, 'pipeline');
    const byWeight = takesWeights(subject) && (!isLabelled || random.chance(0.5));
    const table = byWeight
      ? mapRows(drawn.table, (row) => ({ [weightColumn]: 1, ...row }))
      : drawn.table;
    const job = { ...drawn, table };
    const strange = (cell: Row[string]) => (typeof cell === 'string' ? 'zebra quagga' : 1e7 + 0.5);
    const skipped = table.more.slice(0, 5).map((row) => ({
      ...row,
      ...Object.fromEntries(table.columns.map(({ name }) => [name, strange(row[name]!)])),
      ...(byWeight ? { [weightColumn]: 0 } : { [labelColumn]: null }),
      ...(byWeight &&
        hasClasses(subject) && { [labelColumn]: has(job, 'integer classes') ? 7 : 'class z' }),
    }));
    const [plain, model] = [
      await fit(job, table.train),
      await fit(job, [...table.train, ...skipped]),
    ];
    const cause = byWeight ? 'weight 0' : 'no label';
    assert.equal(model.classes, plain.classes, `${cause}: the classes differ`);
    assert.equal(model.columns, plain.columns, `${cause}: the columns differ`);
    assertSame(await respond(job, model), await respond(job, plain), cause);
  },
};

export const rareLaws = [selection, constantOutput, skippedRows];
