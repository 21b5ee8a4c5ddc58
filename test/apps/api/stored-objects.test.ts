// What only the library can make, as releases have saved it, loads and answers as it did: indexes, ensembles, and models
// with lists of offsets, typed labels or updates. STORE=COMMIT writes those of a new release.
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import { upTo } from '../../../src/base/lists.ts';
import * as P from '../../../src/index.ts';
import { releases } from '../../helpers/releases.ts';
import { assertTranscriptMatches } from '../../helpers/transcript.ts';

const rows = upTo(60).map((i) => ({
  age: 20 + ((i * 7) % 31),
  city: ['Oslo', 'NA', 'Rome', null][i % 4],
  risk: ((i * 7) % 31) / 5 - 3,
  status: ((i * 7) % 31) + (i % 5) > 18 ? 'fraud' : 'ok',
}));
const matrix = rows.map(({ age }, i) => [age, i % 4]);
const years = upTo(60).map((i) => 1 + (i % 3));
const claims = upTo(60).map((i) => (i % 4) * years[i]!);
const vectors = upTo(30).map((i) => [i % 7, 1 + (i % 5), (i * i) % 11]);
const firstRows = rows.slice(0, 8);
const firstMatrix = matrix.slice(0, 8);

async function createIndex(metric) {
  const index = new P.VectorIndex({ metric });
  await index.upsert(
    upTo(30).map((i) => (i % 2 ? i : `doc-${i}`)),
    vectors,
  );
  await index.upsert('copy', vectors[3]);
  await index.delete(['doc-4', 5]);
  return index;
}

const describeIndex = async (index) => ({
  vectors: Object.fromEntries(index.keys().map((id) => [JSON.stringify(id), [...index.get(id)]])),
  found: await index.search([1, 2, 3.5], { k: 4 }),
});

/** By the class, since an update may have appended one. */
const describeClassifier = (X) => async (model) => ({
  predictions: await model.predict(X),
  probabilities: (await model.predictProba(X)).map((row) =>
    Object.fromEntries(model.classes.map((label, k) => [label, row[k]])),
  ),
});

const createMembers = (options = {}) => [
  ['linear', new P.LogisticRegression({ C: 1, ...options })],
  ['trees', new P.GradientBoostingClassifier({ nEstimators: 3, maxDepth: 2, ...options })],
];

async function addClass(Estimator, options = {}) {
  const labels = matrix.map(([, code]) => ['login', 'shipping', 'billing', 'login'][code]);
  const isEarly = (_, i) => labels[i] !== 'billing';
  const warmStart = await new Estimator(options).fit(
    matrix.filter(isEarly),
    labels.filter(isEarly),
  );
  return new Estimator({ warmStart }).fit(matrix, labels);
}

const objects = {
  'cosine-index': { create: () => createIndex('cosine'), describe: describeIndex },
  'euclidean-index': { create: () => createIndex('euclidean'), describe: describeIndex },
  'product-index': { create: () => createIndex('inner-product'), describe: describeIndex },
  'empty-index': { create: () => new P.VectorIndex(), describe: describeIndex },
  'listed-exposure': {
    create: () => new P.PoissonRegressor({ alpha: 0 }).fit(matrix, claims, { exposure: years }),
    describe: async (model) => ({
      counts: await model.predict(firstMatrix, { exposure: years.slice(0, 8) }),
    }),
  },
  'margin-of-first-class': {
    create: () => new P.LogisticRegression({ C: 1, baseMargin: 'risk' }).fit(rows, 'status'),
    describe: describeClassifier(firstRows),
  },
  'voting-with-margins': {
    create: () =>
      new P.VotingClassifier({
        estimators: createMembers({ baseMargin: 'risk' }),
        voting: 'soft',
      }).fit(rows, 'status'),
    describe: describeClassifier(firstRows),
  },
  stack: {
    create: () =>
      new P.StackingClassifier({ estimators: createMembers(), cv: 2 }).fit(rows, 'status'),
    describe: describeClassifier(firstRows),
  },
  calibrated: {
    create: () =>
      new P.CalibratedClassifierCV({ estimator: new P.GaussianNB(), cv: 2 }).fit(rows, 'status'),
    describe: describeClassifier(firstRows),
  },
  'truncated-interval': {
    create: async () => {
      const options = { nEstimators: 6, maxDepth: 2, interval: 80 };
      return (await new P.GradientBoostingRegressor(options).fit(matrix, claims)).truncate(3);
    },
    describe: async (model) => ({
      intervals: await model.predict(firstMatrix, { interval: true }),
    }),
  },
  'boolean-labels': {
    create: () =>
      new P.LogisticRegression({ C: 1 }).fit(
        rows.map((row) => ({ ...row, status: row.status === 'fraud' })),
        'status',
      ),
    describe: describeClassifier(firstRows),
  },
  'bayes-with-added-class': {
    create: () => addClass(P.GaussianNB),
    describe: describeClassifier(firstMatrix),
  },
  'forest-with-added-class': {
    create: () => addClass(P.RandomForestClassifier, { nEstimators: 3, maxDepth: 2 }),
    describe: describeClassifier(firstMatrix),
  },
};

test.after(P.close);

for (const release of readdirSync(releases)) {
  const isStoring = process.env['STORE'] === release;
  for (const [name, { create, describe }] of Object.entries(objects)) {
    const path = join(releases, release, 'library', name);
    if (!isStoring && !existsSync(path)) continue;
    test(`a stored object loads and answers as before: ${release}/${name}`, async () => {
      if (isStoring) {
        const created = await create();
        await created.save(path);
        if (created.toBytes) writeFileSync(`${path}.bin`, await created.toBytes());
        writeFileSync(`${path}.json`, `${JSON.stringify(await describe(created))}\n`);
      }
      const sources = existsSync(`${path}.bin`) ? [path, readFileSync(`${path}.bin`)] : [path];
      for (const source of sources) {
        const found = JSON.stringify(await describe(await P.load(source)));
        assertTranscriptMatches(`${found}\n`, readFileSync(`${path}.json`, 'utf8'));
      }
    });
  }
}

test.run();
