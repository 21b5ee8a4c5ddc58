// Training helps: a fit beats a constant on its own rows or says that it does not, and more rows do no harm.
import * as assert from 'uvu/assert';
import { losses, mean, standardError } from '../../../../bench/quality/losses.ts';
import { labelColumn, mapRows, weightColumn } from '../../../../bench/quality/table.ts';
import { captureWarnings } from '../../../helpers/warnings.ts';
import { assertGain, measureLosses, show } from './compare.ts';
import type { Subject } from './exports.ts';
import { fit, respond, type Duck, type Job, type Law } from './job.ts';

const predictsColumn = ({ role, model }: Subject) =>
  ['classifier', 'regressor'].includes(role) && !['', 'auto'].includes(model);
const takesSteps = (subject: Subject) =>
  predictsColumn(subject) && /^(boosting|[cd]nn|fm)$/.test(subject.model);

/** These change the loss that is minimized, or hold rows back from it. */
const otherLosses = [
  'classWeight',
  'positiveWeight',
  'weights',
  'validationFraction',
  'evalMetric',
  'interval',
];

async function compareWithConstant(job: Job, model: Duck) {
  const { own, constant } = await measureLosses(job, model, job.table.train, losses.log);
  return {
    ratio: mean(own) / mean(constant),
    text: `training loss ${show(mean(own))}; a constant has ${show(mean(constant))}`,
  };
}

const toleratedRate: Law = {
  name: 'at a learning rate that the peer tolerates, the training loss ends below that of a constant',
  applies: takesSteps,
  favours: ['rare class'],
  excludes: [...otherLosses, 'optimizer', 'dropout'],
  drawSizes: ({ model }, random) => ({
    train: random.size(200, model === 'boosting' ? 40_000 : 1000),
    test: 1,
  }),
  drawOptions: ({ model }, random) =>
    model === 'boosting'
      ? { learningRate: random.pick([0.1, 0.3, 0.6, 1]), nEstimators: random.pick([3, 12, 30]) }
      : { learningRate: random.pick([0.01, 0.03]) },
  async check(job) {
    const { ratio, text } = await compareWithConstant(job, job.model);
    assert.ok(ratio <= 1.001, text);
  },
};

const wildRate: Law = {
  name: 'a fit that ends worse than a constant says so',
  applies: takesSteps,
  excludes: [...otherLosses, 'pipeline'],
  async check(job) {
    const learningRate = job.random.pick([1, 2.5, 30]);
    let model: Duck | undefined;
    const warnings = await captureWarnings(async () => {
      model = await fit(job, job.table.train, { learningRate }).catch((error) => {
        if (['ERR_CONFIG', 'ERR_DIVERGED'].includes(error.code)) return undefined;
        throw error;
      });
    });
    if (model === undefined) return;
    const { ratio, text } = await compareWithConstant(job, model);
    const said = [...warnings, ...Reflect.get(model.summary, 'notes')].join();
    assert.ok(
      ratio <= 1.05 || /constant|baseline/.test(said),
      `rate ${learningRate}: ${text}; it said: ${said}`,
    );
  },
};

const moreRows: Law = {
  name: 'more rows do not make the model worse',
  applies: predictsColumn,
  favours: ['rare class'],
  excludes: ['classWeight', 'positiveWeight', 'threshold', 'long tails', 'outliers'],
  drawSizes: ({ model }, random) => ({
    train: random.size(800, model === 'boosting' ? 30_000 : 2000),
    test: 1000,
  }),
  async check(job) {
    const { train } = job.table;
    // Every class keeps its first two rows.
    const isEarly = (label: unknown, i: number) =>
      train.findIndex((row) => row[labelColumn] === label) === i;
    const few = train.filter(
      (row, i) =>
        i % 8 === 0 || (job.subject.role === 'classifier' && isEarly(row[labelColumn], i)),
    );
    await assertGain(job, [job.model, await fit(job, few)], 0.9);
  },
};

const robustLoss: Law = {
  name: 'a robust loss resists outlying labels',
  applies: (subject) =>
    subject.role === 'regressor' &&
    !['cnn', 'svr'].includes(subject.model) &&
    subject.accepts({ loss: 'huber' }),
  requires: ['default sizes'],
  excludes: [
    'option',
    'second option',
    'long tails',
    'outliers',
    'missing values',
    'counts',
    'text',
    'tags',
    'integer ids',
    'rare categories',
    'categories',
  ],
  drawSizes: () => ({ train: 1000, test: 1000 }),
  drawOptions: () => ({ loss: 'huber' }),
  async check(drawn) {
    // The outliers are far from their neighbours, but small beside the range of the target.
    const deviation = standardError(
      drawn.table.train.map((row) => Number(row['x0'])),
      1,
    );
    const center = mean(drawn.table.train.map((row) => Number(row['x0'])));
    const table = mapRows(drawn.table, (row) => ({
      ...row,
      [labelColumn]: (100 * (Number(row['x0']) - center)) / deviation + drawn.random.normal(),
    }));
    const job = { ...drawn, table };
    // Trees fit some outliers, so the bias of a single fit depends on which rows they are.
    const biases = [];
    for (const first of [0, 3, 6]) {
      const rows = table.train.map(({ [weightColumn]: _, ...row }, i) =>
        i % 10 === first ? { ...row, [labelColumn]: Number(row[labelColumn]) + 50 } : row,
      );
      const predictions = await respond(job, await fit(job, rows));
      biases.push(
        mean(predictions.map(([value], i) => value! - Number(table.test[i]![labelColumn]))),
      );
    }
    const bias = mean(biases);
    // The mean moves by 5.
    assert.ok(
      Math.abs(bias) < 2.5,
      `a tenth of the labels is 50 too high, and the predictions ${show(bias)}`,
    );
  },
};

const quantile: Law = {
  name: 'a quantile fit has its coverage after any number of rounds',
  applies: (subject) =>
    subject.role === 'regressor' && subject.accepts({ loss: 'quantile', quantile: 0.9 }),
  excludes: ['option', 'second option', 'weights'],
  drawSizes: () => ({ train: 1000, test: 1 }),
  drawOptions: (_, random) => ({
    loss: 'quantile',
    quantile: random.pick([0.1, 0.9]),
    nEstimators: random.pick([1, 10, 50]),
    learningRate: 0.1,
  }),
  async check(job) {
    const { train } = job.table;
    const bounds = await respond(job, job.model, train);
    const coverage = mean(
      train.map((row, i) => Number(Number(row[labelColumn]) <= bounds[i]![0]!)),
    );
    // In whole rows, since 0.1 - 0.04 exceeds 0.06 in floating point.
    const rowsOff = Math.round(train.length * Math.abs(coverage - Number(job.options['quantile'])));
    assert.ok(rowsOff <= Math.round(0.06 * train.length), `coverage ${show(coverage)}`);
  },
};

export const trainingLaws = [toleratedRate, wildRate, moreRows, robustLoss, quantile];
