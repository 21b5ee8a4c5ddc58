// Weights of rows: a row of weight n counts like n equal rows.
import { selectRowColumns } from '../../src/models/core/prepare/row-columns.ts';
import { takeRowColumns } from '../../src/data/load/row-columns.ts';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Samples, Storage } from '../../src/engine/dataset/dataset.ts';
import type { ModelOptions } from '../../src/models/core/options/options.ts';
import type { Host } from '../../src/engine/supervisor/host.ts';
import { withHost } from '../helpers/hosts.ts';
import { createTestPrng } from '../helpers/lab.ts';
import {
  placeSamples,
  createTrainRequest,
  createTestSession,
  type PlainSamples,
} from '../helpers/models.ts';
import { findModel } from '../helpers/registry.ts';

type Labels = 'class' | 'number' | 'none';
type Case = {
  readonly model: string;
  readonly options: ModelOptions;
  readonly labels: Labels;
  readonly classes?: number;
  /** A class whose rows all weigh 0. */
  readonly without?: number;
  readonly maxIter?: number;
  /** Sparse rows change the columns that their partition has: it must be the same. */
  readonly partitions?: number;
  /** Largest difference of a value, as a share of it. */
  readonly share?: number;
};

const fullBatch = { 'batch-size': 1000, 'n-iter-no-change': 0, optimizer: 'momentum' } as const;

const cases: readonly Case[] = [
  { model: 'logistic', options: {}, labels: 'class' },
  { model: 'logistic', options: { 'l1-ratio': 0.5, 'lambda-ratio': 0.1 }, labels: 'class' },
  { model: 'logistic', options: { 'class-weight': 'balanced' }, labels: 'class' },
  { model: 'logistic', options: { standardize: true, 'positive-weight': 3 }, labels: 'class' },
  { model: 'logistic', options: {}, labels: 'class', without: 1 },
  { model: 'mlr', options: { 'class-weight': 'balanced', lambda: 1e-2 }, labels: 'class' },
  { model: 'mlr', options: { lambda: 1e-2 }, labels: 'class', classes: 3 },
  { model: 'mlr', options: { 'class-weight': 'balanced' }, labels: 'class', classes: 3 },
  {
    model: 'mlr',
    options: { 'class-weight': 'balanced', lambda: 1e-2 },
    labels: 'class',
    classes: 3,
    without: 1,
    share: 1e-4,
  },
  // All rows in one step, so that the steps are the same.
  {
    model: 'mlr',
    options: { solver: 'sgd', 'batch-size': 1000, lambda: 0 },
    labels: 'class',
    classes: 3,
    maxIter: 6,
    partitions: 2,
    share: 1e-5,
  },
  {
    model: 'mlr',
    options: { solver: 'sgd', 'batch-size': 1000, lambda: 0, 'class-weight': 'balanced' },
    labels: 'class',
    classes: 3,
    maxIter: 6,
    partitions: 2,
    share: 1e-5,
  },
  { model: 'svm', options: {}, labels: 'class' },
  { model: 'svm', options: { loss: 'squared_hinge' }, labels: 'class', classes: 3 },
  { model: 'svm', options: { 'class-weight': 'balanced' }, labels: 'class', classes: 3 },
  {
    model: 'svm',
    options: { 'multi-class': 'crammer-singer', standardize: true },
    labels: 'class',
    classes: 3,
    maxIter: 50_000,
  },
  { model: 'svr', options: {}, labels: 'number' },
  {
    model: 'svr',
    options: { loss: 'squared_epsilon_insensitive', standardize: true },
    labels: 'number',
  },
  { model: 'lasso', options: {}, labels: 'number' },
  { model: 'elastic-net', options: { standardize: true }, labels: 'number' },
  { model: 'elastic-net', options: { path: 5 }, labels: 'number' },
  { model: 'kmeans', options: { 'n-clusters': 2, 'n-init': 4 }, labels: 'none' },
  { model: 'kmeans', options: { 'n-clusters': 2, 'n-init': 4, standardize: true }, labels: 'none' },
  {
    model: 'kmeans',
    options: { 'n-clusters': 2, 'n-init': 4, 'batch-size': 1000 },
    labels: 'none',
  },
  { model: 'pca', options: { 'n-components': 2, standardize: true }, labels: 'none' },
  // Steps end early: rounding of the weights adds up over the passes.
  { model: 'nmf', options: { 'n-components': 2 }, labels: 'none', maxIter: 20, share: 1e-5 },
  {
    model: 'nmf',
    options: { 'n-components': 3, lambda: 0.1, 'l1-ratio': 0.5, solver: 'multiplicative' },
    labels: 'none',
    maxIter: 20,
    share: 1e-5,
  },
  {
    model: 'nmf',
    options: { 'n-components': 2, 'beta-loss': 'kullback-leibler', init: 'random' },
    labels: 'none',
    maxIter: 20,
    share: 1e-5,
  },
  {
    model: 'sparse-coding',
    options: { 'n-components': 4, alpha: 0.1 },
    labels: 'none',
    maxIter: 50,
    share: 1e-5,
  },
  {
    model: 'dnn',
    options: { ...fullBatch, 'hidden-layer-sizes': '8' },
    labels: 'number',
    maxIter: 4,
    share: 1e-5,
  },
  {
    model: 'dnn',
    options: { ...fullBatch, 'hidden-layer-sizes': '8', 'class-weight': 'balanced' },
    labels: 'class',
    classes: 3,
    maxIter: 4,
    share: 1e-5,
  },
  {
    model: 'dnn',
    options: { ...fullBatch, 'hidden-layer-sizes': '8', 'class-weight': 'balanced' },
    labels: 'class',
    classes: 3,
    without: 2,
    maxIter: 4,
    share: 1e-5,
  },
];

const [rows, columns] = [90, 6];
/** The column of the weights; 0 where rows are repeated instead. */
const weightColumn = columns - 1;

function randomRows(
  storage: Storage,
  { classes = 2, without }: Pick<Case, 'classes' | 'without'>,
  seed: number,
): PlainSamples {
  const prng = createTestPrng(seed);
  const targets = Array.from({ length: rows }, (_, i) => i % classes);
  const values = targets.map((k) =>
    Array.from({ length: columns }, (_, j) => {
      if (j === weightColumn) return k === without ? 0 : Math.floor(4 * prng.uniform());
      const x = prng.uniform() + (j % classes === k ? 0.4 : 0);
      if (storage === 'u8') return Math.floor(180 * x);
      return storage === 'csr' && x < 0.5 ? 0 : Math.fround(2 * x);
    }),
  );
  return { storage, values, targets, columns, classes, scale: 1 };
}

/** Each row as often as its weight says. */
function repeated({ values, targets, ...samples }: PlainSamples): PlainSamples {
  const numbers = values.flatMap((row, i) => new Array<number>(row[weightColumn]!).fill(i));
  return {
    ...samples,
    values: numbers.map((i) => values[i]!.map((x, j) => (j === weightColumn ? 0 : x))),
    targets: numbers.map((i) => targets[i]!),
  };
}

/** Labels that are numbers depend on the class and the first column. */
function placeLabelled({ arena }: Host, samples: PlainSamples, labels: Labels): Samples {
  const data = placeSamples(arena, samples);
  if (labels === 'class') return data;
  let row = 0;
  for (const { rows: count, target } of data.blocks) {
    for (let i = 0; i < count; i++, row++) {
      const number = 3 * samples.targets[row]! + samples.values[row]![0]! ** 2;
      if (labels === 'number') arena.f32[target / 4 + i] = number;
      else arena.i32[target / 4 + i] = -1;
    }
  }
  return { ...data, classes: [], labels };
}

async function trainForObjective(
  host: Host,
  given: Case,
  samples: PlainSamples,
  more: ModelOptions,
) {
  const { model, options, labels, maxIter, partitions } = given;
  // Loading also drops rows of weight 0. Here they stay, because the solvers must ignore them, too.
  const data = await takeRowColumns(
    { arena: host.arena, gather: (local) => Promise.resolve([local]) },
    placeLabelled(host, samples, labels),
    selectRowColumns(findModel(model)!, { ...options, ...more }),
  );
  const request = createTrainRequest(
    model,
    data,
    { ...options, ...more },
    { tol: 1e-9, maxIter, partitions },
  );
  const {
    objective,
    metrics,
    nIter: used,
  } = await findModel(model)!.train(createTestSession(host), request as never);
  // The tolerance may be out of reach, which a solver must notice.
  if (model === 'svm') assert.ok(used < 500, `${used} iterations`);
  return { objective, ...metrics };
}

for (const given of cases) {
  const { model, options, without, share = 1e-6 } = given;
  const beside = `${JSON.stringify(options)}${without === undefined ? '' : ', a class weighs 0'}`;
  test(`weights: ${model} treats them as repeated rows ${beside}`, async () => {
    for (const storage of ['f32', 'csr'] as const) {
      await withHost(2, async (host) => {
        const samples = randomRows(storage, given, 3);
        const weighted = await trainForObjective(host, given, samples, {
          'sample-weight': String(weightColumn),
        });
        const wanted = await trainForObjective(host, given, repeated(samples), {});
        for (const [name, value] of Object.entries(wanted)) {
          // Networks count every row once in what they say beside the objective.
          if (name === 'nonzeros' || (model === 'dnn' && name !== 'objective')) continue;
          const found = (weighted as Record<string, number>)[name]!;
          const off = Math.abs(found - value) / Math.max(1e-3, Math.abs(value));
          assert.ok(off <= share, `${storage}: ${name} ${found}, of repeated rows ${value}`);
        }
      });
    }
  });
}

test.run();
