// Computed defaults that the help describes: passing the stated value gives the default model, and
// another value does not.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../src/base/prng.ts';
import { findFitted } from '../../src/apps/api/fitted/fitted.ts';
import { close, NearestNeighbors, XGBRegressor } from '../../src/index.ts';
import type { ModelOptions } from '../../src/models/core/options/options.ts';
import { models, trainable } from '../helpers/registry.ts';
import { toPageRequest } from '../../src/models/topics/shared/report/report.ts';
import { smallRows } from '../../src/models/trees/boosting/options.ts';
import { trainThreadless } from '../helpers/threadless.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-defaults-'));
test.after(() => rmSync(folder, { recursive: true }));
test.after(close);

const prng = createPrng(5);
const draw = (rows: number, columns: number) =>
  Array.from({ length: rows }, () => Array.from({ length: columns }, () => prng.uniform()));
const numericLabel = ([a = 0, b = 0, c = 0]: readonly number[]) =>
  Math.fround(3 * a - b + c / 2 + prng.uniform() / 9);
const put = (name: string, rows: readonly (readonly (string | number)[])[]) => {
  const path = join(folder, name);
  writeFileSync(path, `${rows.map((row) => row.join(',')).join('\n')}\n`);
  return path;
};

const rows = 60;
const table = draw(rows, 9);
const numbers = table.map(numericLabel);
const amounts = numbers.map((number) => Math.fround(number + 5));
const rowLength = Math.hypot(...table.flat(), ...amounts) / Math.sqrt(rows);
const classLabel = ([a = 0, b = 0]: readonly number[]) => (a + b / 4 > 0.6 ? 'yes' : 'no');
const ratings = Array.from({ length: 90 }, (_, i) => {
  return [i % 12, (7 * (i % 12) + Math.floor(i / 12)) % 15, 1 + prng.below(5)] as const;
});
const words = ['river', 'boat', 'fish', 'engine', 'road', 'brake'];
const files = {
  class: put(
    'class',
    table.map((row) => [...row, classLabel(row)]),
  ),
  number: put(
    'number',
    table.map((row, i) => [...row, numbers[i]!]),
  ),
  amounts: put(
    'amounts',
    table.map((row, i) => [...row, amounts[i]!]),
  ),
  scales: put(
    'scales',
    table.map((row) => row.map((x, j) => x * 3 ** j)),
  ),
  noise: put(
    'noise',
    table.map((row, i) => [...row, Math.sin(i * i).toFixed(4)]),
  ),
  // Many rows for each column: errors decide about λ.
  line: put(
    'line',
    draw(200, 3).map((row) => [...row, numericLabel(row)]),
  ),
  chance: put(
    'chance',
    draw(200, 3).map((row, i) => [...row, Math.sin(i * i).toFixed(4)]),
  ),
  many: put(
    'many',
    draw(1000, 3).map((row) => [...row, classLabel(row)]),
  ),
  letters: put(
    'letters',
    draw(1000, 3).map((row) => [...row, 'abcdefghij'[Math.floor(10 * row[0]!)]!]),
  ),
  // Beyond the defaults for small data.
  large: put(
    'large',
    draw(2 * smallRows, 3).map((row) => [...row, classLabel(row)]),
  ),
  pixels: put(
    'pixels',
    draw(40, 28 * 28).map((row) => [...row.map((x) => Math.floor(256 * x)), classLabel(row)]),
  ),
  words: put(
    'words',
    Array.from({ length: rows }, () => {
      const own = new Set(Array.from({ length: 20 }, () => 1 + prng.below(1200)));
      return [['0', ...[...own].sort((a, b) => a - b).map((j) => `${j}:1`), '1201:1'].join(' ')];
    }),
  ),
  groups: put('groups', [
    ['qid', 'other', 'x', 'rank'],
    ...table.map(([x = 0], i) => [i % 6, i % 5, x, Math.floor(3 * x)]),
  ]),
  ratings: put('ratings', ratings),
  pairs: put(
    'pairs',
    ratings.map(([user, item]) => [user, item]),
  ),
  texts: put('texts', [
    ['label', 'text'],
    ...Array.from({ length: rows }, (_, i) => [
      i % 2 ? 'wet' : 'dry',
      Array.from({ length: 9 }, () => words[(i % 2) * 3 + prng.below(3)]!).join(' '),
    ]),
  ]),
};

const mean = (values: readonly number[]) =>
  values.reduce((sum, value) => sum + value, 0) / values.length;
const robustDeviation = (values: readonly number[]) =>
  0.7413 * (computeQuantile(values, 0.75) - computeQuantile(values, 0.25));
const deviation = (values: readonly number[]) =>
  Math.sqrt(mean(values.map((value) => (value - mean(values)) ** 2)));
const computeQuantile = (values: readonly number[], share: number) =>
  values.toSorted((a, b) => a - b)[Math.floor(share * (values.length - 1))]!;
const chances = Array.from({ length: 200 }, (_, i) => Number(Math.sin(i * i).toFixed(4)));
const opinions = ratings.map(([, , rating]) => rating);

type Case = {
  readonly file: keyof typeof files;
  /** The default that help states for this data. */
  readonly stated: number | string | boolean;
  readonly other: number | string | boolean;
  readonly beside?: ModelOptions;
  readonly maxIter?: number;
};

const [fewTrees, shallow] = [{ 'n-estimators': 5 }, { 'max-depth': 2 }];
const net = { 'hidden-layer-sizes': '4' };
const images = { layers: 'conv 2, mean' };
const stated: Readonly<Record<string, readonly Case[]>> = {
  'logistic lambda': [{ file: 'class', stated: 1 / rows, other: 0.1 }],
  'mlr lambda': [{ file: 'class', stated: 2 / rows, other: 0.1 }],
  'mlr learning-rate': [
    {
      file: 'class',
      stated: 40 / mean(table.map((row) => row.reduce((sum, x) => sum + x * x, 0))),
      other: 1,
      beside: { solver: 'sgd', lambda: 0.005 },
    },
  ],
  'random-forest min-samples-leaf': [
    { file: 'class', stated: 1, other: 5, beside: { 'n-estimators': 5 } },
    { file: 'number', stated: 5, other: 1, beside: { 'n-estimators': 5 } },
  ],
  'random-forest max-features': [
    { file: 'class', stated: 3, other: 1, beside: { 'n-estimators': 5 } },
    { file: 'number', stated: 3, other: 1, beside: { 'n-estimators': 5 } },
  ],
  'random-forest bootstrap': [{ file: 'class', stated: true, other: false, beside: fewTrees }],
  'extra-trees bootstrap': [{ file: 'class', stated: false, other: true, beside: fewTrees }],
  ...Object.fromEntries(
    Object.entries({ 'random-forest': fewTrees, 'extra-trees': fewTrees, 'decision-tree': {} }).map(
      ([model, trees]) => [
        `${model} criterion`,
        [
          {
            file: 'letters',
            stated: 'gini',
            other: 'entropy',
            beside: { ...trees, 'max-depth': 5, 'max-features': 2 },
          },
        ],
      ],
    ),
  ),
  'extra-trees max-features': [
    { file: 'class', stated: 3, other: 1, beside: { ...fewTrees, ...shallow } },
    { file: 'number', stated: 'all', other: 3, beside: { ...fewTrees, ...shallow } },
  ],
  'extra-trees min-samples-leaf': [{ file: 'noise', stated: 1, other: 5, beside: fewTrees }],
  'decision-tree max-features': [{ file: 'number', stated: 'all', other: 1, beside: shallow }],
  'decision-tree min-samples-leaf': [{ file: 'noise', stated: 1, other: 5 }],
  'boosting max-features': [{ file: 'number', stated: 'all', other: 2, beside: fewTrees }],
  'boosting grow-policy': [
    {
      file: 'line',
      stated: 'lossguide',
      other: 'depthwise',
      beside: { ...fewTrees, 'max-leaves': 9 },
    },
  ],
  'lasso non-negative': [{ file: 'number', stated: false, other: true, beside: { alpha: 0.01 } }],
  'elastic-net non-negative': [
    { file: 'number', stated: false, other: true, beside: { alpha: 0.01 } },
  ],
  'naive-bayes distribution': [{ file: 'class', stated: 'gaussian', other: 'multinomial' }],
  'truncated-svd n-components': [{ file: 'number', stated: 2, other: 3 }],
  'neighbours metric': [{ file: 'number', stated: 'euclidean', other: 'manhattan' }],
  'dbscan metric': [
    { file: 'number', stated: 'euclidean', other: 'manhattan', beside: { eps: 1.2 } },
  ],
  'hdbscan metric': [{ file: 'number', stated: 'euclidean', other: 'manhattan' }],
  'hdbscan min-samples': [{ file: 'number', stated: 5, other: 2 }],
  'hdbscan max-cluster-size': [
    { file: 'number', stated: 1e9, other: 5, beside: { 'min-samples': 2 } },
  ],
  'boosting group': [
    {
      file: 'groups',
      stated: 'qid',
      other: 'other',
      beside: { 'n-estimators': 5, task: 'ranking' },
    },
  ],
  'boosting loss': [
    { file: 'number', stated: 'squared_error', other: 'huber', beside: { 'n-estimators': 5 } },
  ],
  // The residuals of noise are as wide as the target.
  'elastic-net delta': [
    {
      file: 'chance',
      stated: (computeQuantile(chances, 0.75) - computeQuantile(chances, 0.25)) / 2,
      other: 0.05,
      beside: { loss: 'huber' },
    },
  ],
  'boosting max-delta-step': [
    { file: 'letters', stated: 1.5, other: 3, beside: { ...fewTrees, 'learning-rate': 1 } },
    { file: 'number', stated: 0, other: 0.1, beside: fewTrees },
  ],
  'boosting max-depth': [
    { file: 'many', stated: 5, other: 2, beside: { 'n-estimators': 5, 'colsample-bytree': 1 } },
    { file: 'large', stated: 6, other: 5, beside: { 'n-estimators': 5 } },
  ],
  'boosting n-estimators': [
    { file: 'many', stated: 500, other: 5, beside: { 'max-depth': 2, 'early-stopping': true } },
    { file: 'many', stated: 200, other: 5, beside: { 'max-depth': 2, 'early-stopping': false } },
  ],
  'boosting min-child-weight': [
    { file: 'many', stated: 1, other: 0.1, beside: { 'n-estimators': 5 } },
    { file: 'letters', stated: 0.1, other: 1, beside: { 'n-estimators': 5 } },
  ],
  'boosting reg-lambda': [
    { file: 'number', stated: 1, other: 9, beside: { 'n-estimators': 5 } },
    {
      file: 'amounts',
      stated: computeQuantile(amounts, 0.5),
      other: 1,
      beside: { 'n-estimators': 5, loss: 'poisson' },
    },
  ],
  'boosting colsample-bytree': [
    { file: 'many', stated: 0.5, other: 1, beside: { 'n-estimators': 5 } },
    { file: 'pixels', stated: 0.5, other: 1, beside: { 'n-estimators': 5 } },
    { file: 'large', stated: 1, other: 0.6, beside: { 'n-estimators': 5 } },
  ],
  'boosting early-stopping': [
    { file: 'class', stated: true, other: false },
    { file: 'class', stated: false, other: true, beside: { 'n-estimators': 30 } },
  ],
  'boosting early-stopping-rounds': [{ file: 'class', stated: 20, other: 0 }],
  'boosting scale-pos-weight': [
    { file: 'class', stated: 1, other: 3, beside: { 'n-estimators': 5 } },
  ],
  'svm lambda': [{ file: 'class', stated: 1 / rows, other: 0.1 }],
  'svm loss': [
    { file: 'class', stated: 'squared_hinge', other: 'hinge' },
    {
      file: 'class',
      stated: 'hinge',
      other: 'squared_hinge',
      beside: { kernel: 'rbf', gamma: 1, lambda: 0.01 },
    },
  ],
  // With --cache-rows, the number of partitions does not depend on whether a batch size is given.
  'fm batch-size': [
    { file: 'class', stated: 32, other: 8, maxIter: 2, beside: { 'cache-rows': 9 } },
  ],
  'fm shuffle': [{ file: 'class', stated: true, other: false, maxIter: 2 }],
  'fm validation-fraction': [{ file: 'noise', stated: 0, other: 0.3 }],
  'svr lambda': [
    {
      file: 'number',
      stated: 1 / rows / robustDeviation(numbers),
      other: 0.1,
      beside: { loss: 'epsilon_insensitive' },
    },
    { file: 'number', stated: 1 / rows, other: 0.1 },
  ],
  'svr loss': [
    { file: 'number', stated: 'squared_epsilon_insensitive', other: 'epsilon_insensitive' },
    {
      file: 'number',
      stated: 'epsilon_insensitive',
      other: 'squared_epsilon_insensitive',
      beside: { epsilon: 0.1 },
    },
  ],
  'svr epsilon': [
    { file: 'number', stated: 0, other: 0.5, beside: { loss: 'epsilon_insensitive' } },
    { file: 'number', stated: 0, other: 0.5, beside: { loss: 'squared_epsilon_insensitive' } },
  ],
  'dnn hidden-layer-sizes': [
    { file: 'class', stated: '128,64', other: '64', maxIter: 2 },
    { file: 'class', stated: '64,8,64', other: '8', maxIter: 2, beside: { task: 'autoencoder' } },
  ],
  'dnn learning-rate': [
    { file: 'class', stated: 0.005, other: 0.05, maxIter: 2, beside: net },
    {
      file: 'class',
      stated: 0.05,
      other: 0.005,
      maxIter: 2,
      beside: { ...net, optimizer: 'momentum' },
    },
  ],
  'dnn batch-size': [
    { file: 'class', stated: 16, other: 32, maxIter: 2, beside: net },
    { file: 'many', stated: 64, other: 128, maxIter: 2, beside: net },
  ],
  'dnn validation-fraction': [
    { file: 'class', stated: 0, other: 0.1, maxIter: 2, beside: net },
    { file: 'many', stated: 0.1, other: 0, maxIter: 2, beside: net },
  ],
  'cnn learning-rate': [{ file: 'class', stated: 0.005, other: 0.05, maxIter: 2, beside: images }],
  'cnn batch-size': [{ file: 'class', stated: 16, other: 32, maxIter: 2, beside: images }],
  'cnn validation-fraction': [{ file: 'class', stated: 0, other: 0.1, maxIter: 2, beside: images }],
  'cnn image': [
    { file: 'class', stated: '3x3x1', other: '9x1x1', maxIter: 2, beside: { layers: 'conv 2' } },
  ],
  'cnn shift': [{ file: 'pixels', stated: 2, other: 1, maxIter: 2, beside: images }],
  'kmeans n-init': [
    { file: 'class', stated: 1, other: 15, beside: { 'n-clusters': 12 } },
    { file: 'words', stated: 5, other: 1 },
  ],
  'gaussian-mixture reg-covar': [{ file: 'amounts', stated: 1e-6, other: 1e-3 }],
  'sparse-coding alpha': [
    {
      file: 'amounts',
      stated: Number((rowLength / 10).toPrecision(2)),
      other: 1,
      beside: { 'n-components': 3 },
    },
  ],
  'nmf init': [
    { file: 'amounts', stated: 'nndsvd', other: 'columns', beside: { 'n-components': 3 } },
    {
      file: 'scales',
      stated: 'columns',
      other: 'nndsvd',
      beside: { 'n-components': 3 },
      maxIter: 1,
    },
  ],
  'pca n-components': [
    { file: 'ratings', stated: 3, other: 2 },
    { file: 'pixels', stated: 10, other: 9 },
  ],
  'dml n-components': [{ file: 'class', stated: 9, other: 2, beside: { pairs: 200 } }],
  'mf n-components': [
    { file: 'ratings', stated: 32, other: 3, maxIter: 3 },
    { file: 'ratings', stated: 4, other: 2, beside: { implicit: true } },
  ],
  'mf solver': [{ file: 'ratings', stated: 'sgd', other: 'als', maxIter: 3 }],
  'mf lambda': [
    {
      file: 'ratings',
      stated: 0.05 * deviation(opinions),
      other: 0.5,
      beside: { solver: 'als', continuation: false },
    },
    { file: 'ratings', stated: 0.02 * deviation(opinions), other: 0.5, maxIter: 3 },
  ],
  'mf confidence': [
    {
      file: 'ratings',
      stated: 1 / mean(opinions),
      other: 40,
      beside: { solver: 'als', implicit: true },
    },
  ],
  'mf learning-rate': [{ file: 'ratings', stated: 0.12, other: 0.01, maxIter: 3 }],
  'lda doc-topic-prior': [
    {
      file: 'texts',
      stated: 5,
      other: 0.1,
      maxIter: 5,
      beside: { 'n-components': 2, 'optimize-interval': 0 },
    },
  ],
  'lda topic-word-prior': [
    {
      file: 'texts',
      stated: 0.01,
      other: 0.5,
      maxIter: 5,
      beside: { 'n-components': 2, 'doc-topic-prior': 5 },
    },
  ],
  'lda optimize-interval': [
    {
      file: 'texts',
      stated: 0,
      other: 2,
      maxIter: 15,
      beside: { 'n-components': 2, 'doc-topic-prior': 5 },
    },
  ],
  'medlda doc-topic-prior': [
    { file: 'texts', stated: 3.2, other: 0.1, maxIter: 5, beside: { 'n-components': 2 } },
  ],
};

/** Options whose default depends on the data in ways that help does not describe. */
const byData = [
  'boosting delta',
  'cnn layers',
  'fm cache-rows',
  'fm min-factor-count',
  'lda window',
  'mf half-life',
  'mf shrinkage',
  'svm gamma',
];
/** Held by the tests below. */
const apart = [
  'lasso alpha',
  'lasso alpha-ratio',
  'elastic-net alpha',
  'elastic-net alpha-ratio',
  'neighbours n-neighbors',
  'sparse-coding transform-n-nonzero-coefs',
  'lda title',
  'medlda title',
  'auto budget',
  'auto cv',
  'auto scoring',
  'mf implicit',
  'boosting importance-type',
  'neighbour-search metric',
  'umap metric',
  'umap a',
  'umap b',
  'neighbour-search algorithm',
  'neighbour-search m',
  'neighbour-search ef-construction',
  'neighbour-search ef-search',
];

test('every computed default that the help describes has a test', () => {
  const inWords = trainable.flatMap(({ name, options }) =>
    options
      .filter((option) => option.defaultText !== undefined && option.name !== 'standardize')
      .map((option) => `${name} ${option.name}`),
  );
  assert.equal(inWords.sort(), [...Object.keys(stated), ...byData, ...apart].sort());
});

for (const [title, cases] of Object.entries(stated)) {
  const [model = '', option = ''] = title.split(' ');
  const words = models
    .find(({ name }) => name === model)
    ?.options.find(({ name }) => name === option)?.defaultText;
  test(`${model} --${option}: ${words}`, async () => {
    for (const { file, stated: value, other, beside, maxIter } of cases) {
      const objective = async (given: ModelOptions) => {
        const options = { ...beside, ...given };
        const asked = { data: files[file], options, audit: false, threads: 1 };
        return (await trainThreadless(model, { ...asked, ...(maxIter && { maxIter }) })).objective;
      };
      const [usual, same, different] = [
        await objective({}),
        await objective({ [option]: value }),
        await objective({ [option]: other }),
      ];
      const isUsual = (found: number) => Math.abs(found - usual) <= 1e-6 * Math.abs(usual);
      assert.ok(isUsual(same), `${file}, ${value}: ${same}, without it ${usual}`);
      assert.not(isUsual(different), `${file}, ${other} changes nothing`);
    }
  });
}

type Metadata = Readonly<Record<string, number>>;

/** Metadata of a model trained with these options. */
async function trainForMetadata(
  model: string,
  file: keyof typeof files,
  options: ModelOptions = {},
) {
  const out = join(folder, model);
  await trainThreadless(model, { data: files[file], options, out });
  const card = JSON.parse(readFileSync(join(out, 'model.json'), 'utf8')) as { facts: Metadata };
  return card.facts;
}

test('a saved model records the default penalty, neighbor count and code sparsity', async () => {
  for (const model of ['lasso', 'elastic-net']) {
    const computeRatio = async (file: 'chance' | 'line') => {
      const { lambda } = await trainForMetadata(model, file);
      const { lambda: whole } = await trainForMetadata(model, file, { 'alpha-ratio': 1 });
      return lambda! / whole!;
    };
    const ratio = await computeRatio('chance');
    assert.ok(Math.abs(ratio - 0.01) < 1e-6, `${model}: ${ratio}`);
    assert.ok((await computeRatio('line')) < 0.005, `${model}: errors are small`);
  }
  const { neighbours = 0 } = await trainForMetadata('neighbours', 'class');
  assert.ok(neighbours >= 1 && neighbours <= 25, `${neighbours} neighbours`);
  assert.is(
    (await trainForMetadata('sparse-coding', 'class', { 'n-components': 30 }))['nonzeros'],
    3,
  );
});

test('importances default to the total gain, and a search to the Euclidean distance', async () => {
  const measure = async (options: object) =>
    (await new XGBRegressor({ nEstimators: 5, ...options }).fit(table, numbers)).featureImportances;
  assert.equal(await measure({}), await measure({ importanceType: 'total_gain' }));
  assert.not.equal(await measure({}), await measure({ importanceType: 'gain' }));
  const index = await new NearestNeighbors({ nNeighbors: 1 }).fit([[3, 4]]);
  assert.equal(index.kneighborsOne([0, 0]).distances, [5]);
});

test('a map defaults to the Euclidean distance, and to the a and b of its minimum distance', async () => {
  const { a, b, metric } = await trainForMetadata('umap', 'number', { 'min-dist': 0.5 });
  assert.equal([a!.toFixed(2), b!.toFixed(2), metric], ['0.58', '1.33', undefined]);
});

test('a search is exact by default; a graph index has m = 16, efConstruction = 200 and efSearch = 64', async () => {
  const readIndex = async (options: object) =>
    findFitted(await new NearestNeighbors(options).fit([[3, 4]]))!.facts['hnsw'];
  assert.is(await readIndex({}), undefined);
  const index = { m: 16, efConstruction: 200, efSearch: 64, entry: 0, nodes: 1 };
  assert.equal(await readIndex({ algorithm: 'approximate' }), index);
});

test('pairs without ratings default to implicit feedback with ALS', async () => {
  const objective = async (options: ModelOptions) =>
    (await trainThreadless('mf', { data: files.pairs, options, audit: false, threads: 1 }))
      .objective;
  assert.is(await objective({}), await objective({ implicit: true, solver: 'als' }));
});

test('the topics page is titled "Topics" by default', () => {
  assert.is(toPageRequest({ page: 'a.html', title: undefined })?.title, 'Topics');
});

test.run();
