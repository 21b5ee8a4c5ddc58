// What only boosting has: custom objectives and metrics, truncation, and several quantiles.
import * as assert from 'uvu/assert';
import type { RegressionModel } from '../../../../src/index.ts';
import { logLoss, squaredError } from '../../../helpers/objectives.ts';
import { assertAlike, assertSame } from './compare.ts';
import type { Options, Subject } from './exports.ts';
import { fit, respond, toFeatures, unlessRefused, type Duck, type Law } from './job.ts';

const applies = ({ model, role }: Subject) => model === 'boosting' && role !== 'ranker';

const lossOptions = ['loss', 'objective', 'quantile', 'exposure'];
const stopOptions = ['earlyStopping', 'earlyStoppingRounds', 'validationFraction', 'evalMetric'];

const objective: Law = {
  name: 'a built-in loss, written as a custom objective, gives a like model',
  applies,
  favours: ['weights', 'three classes'],
  excludes: lossOptions,
  drawOptions: ({ role }): Options => (role === 'regressor' ? { loss: 'squared_error' } : {}),
  async check(job) {
    const loss = job.subject.role === 'regressor' ? squaredError : logLoss;
    const custom = await fit(job, job.table.train, { loss });
    await assertAlike(job, await respond(job, custom), 'the custom objective');
  },
};

const metric: Law = {
  name: 'a built-in metric, written as a custom one, stops at the same round',
  applies,
  favours: ['weights', 'three classes'],
  excludes: [...stopOptions, 'default sizes'],
  drawOptions: ({ role }) => ({
    validationFraction: 0.3,
    earlyStoppingRounds: 3,
    learningRate: 0.5,
    evalMetric: role === 'regressor' ? 'mae' : 'accuracy',
  }),
  async check(job) {
    const { makeScorer, meanAbsoluteError, accuracyScore } = job.library;
    const evalMetric =
      job.subject.role === 'regressor'
        ? makeScorer(meanAbsoluteError, { greaterIsBetter: false })
        : makeScorer(accuracyScore, { greaterIsBetter: true });
    const custom = await unlessRefused(() => fit(job, job.table.train, { evalMetric }));
    // A job whose options were refused has lost some of them.
    if (custom) assertSame(await respond(job, custom), await respond(job, job.model), 'the metric');
  },
};

const truncation: Law = {
  name: 'a truncated model is that of fewer rounds, also when it is loaded',
  applies,
  excludes: [...stopOptions, 'interval', 'pipeline', 'default sizes'],
  async check(job) {
    const { library, model, random } = job;
    const nEstimators = 1 + random.below(model.nEstimators as unknown as number);
    const cut = model.truncate(nEstimators) as unknown as Duck;
    const expected = await respond(job, await fit(job, job.table.train, { nEstimators }));
    assert.equal(await respond(job, cut), expected);
    const loaded = await library.load(await library.toBytes(cut));
    assert.equal(await respond(job, loaded as unknown as Duck), expected);
  },
};

const quantiles: Law = {
  name: 'quantiles ascend, and are the same in every view',
  applies: (subject) => applies(subject) && subject.role === 'regressor',
  favours: ['outliers', 'label unit'],
  excludes: [...lossOptions, 'interval', 'pipeline'],
  drawOptions: (_, random) => ({
    quantile: random.pick([[0.45, 0.5, 0.55], [0.1, 0.9], [0.9, 0.95, 0.96, 0.99], [0.3]]),
  }),
  async check(job) {
    const model = job.model as unknown as RegressionModel;
    const view = { quantiles: true } as const;
    const X = toFeatures(job, job.table.test) as number[][];
    const rows = await model.predict(X, view);
    const stages = [...(await model.stagedPredict(X, view))];
    for (const row of [rows, ...stages].flat())
      assert.equal(
        row,
        row.toSorted((a, b) => a - b),
      );
    assertSame(stages.at(-1), rows, 'the last stage');
    assertSame(
      X.map((row) => model.predictOne(row, view)),
      rows,
      'predictOne',
    );
    const middle = Math.ceil(stages.length / 2);
    assertSame(await model.truncate(middle).predict(X, view), stages[middle - 1]!, 'truncate');
    const loaded = await job.library.load(await job.library.toBytes(model));
    assert.equal(await loaded.predict(X, view), rows);
    const points = await model.predict(X);
    assert.ok(
      rows.every((row, i) => row.includes(points[i]!)),
      'predict is one of the quantiles',
    );
  },
};

export const boostingLaws = [objective, metric, truncation, quantiles];
