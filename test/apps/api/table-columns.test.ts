// The texts, tags and ids of a table that a trial keeps because they help.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import { createRandom } from '../../../bench/quality/random.ts';
import * as P from '../../../src/index.ts';
import { packageFolder, perpetuum, withFolder } from '../../helpers/command.ts';
import { parseTrainJob, trainOnSite } from '../../helpers/resumed.ts';
import { writeCsv } from '../../helpers/rows-csv.ts';

test.after(() => P.close());

const threads = 1;
const { normal, below } = createRandom(4, 0);

const drawSentence = (word: string) => [...upTo(9).map(() => `word${below(40)}`), word].join(' ');
const reviews = upTo(400).map((i) => ({
  salary: 1e5 * normal(),
  review: drawSentence(i % 2 ? 'sturdy' : 'flimsy'),
  remark: drawSentence('none'),
  y: i % 2,
}));

for (const Classifier of [
  P.LogisticRegression,
  P.FMClassifier,
  P.AutoClassifier,
] as unknown as (typeof P.LogisticRegression)[]) {
  test(`${Classifier.name} keeps the text that helps, and only that`, async () => {
    const budget = Classifier.name === 'AutoClassifier' && { budget: '1s' };
    const model = await new Classifier({ threads, ...budget }).fit(reviews.slice(0, 300), 'y');
    assert.equal(model.featureNamesIn, ['salary', 'review']);
    assert.ok((await model.score(reviews.slice(300))).accuracy > 0.95);
  });
}

test('several hosts make the same choices as one', () =>
  withFolder(async (folder) => {
    const data = writeCsv(join(folder, 'reviews.csv'), reviews);
    const job = parseTrainJob(
      `fm ${data} --label y --consistency bsp --n-components 2 --partitions 2`,
    );
    const one = await trainOnSite(job, { threads: [1] }, () => ({}));
    const two = await trainOnSite(job, { threads: [1, 1] }, () => ({}));
    assert.is(one.training!.columns, 2);
    assert.is(two.modelHash, one.modelHash);
    assert.equal(two.settings!.columns, one.settings!.columns);
    assert.ok(one.settings!.columns!.some(({ by }) => by === 'columns'));
  }));

test('a trial takes the class weights of the command line', () =>
  withFolder(async (folder) => {
    writeCsv(join(folder, 'reviews.csv'), reviews.slice(0, 100));
    const line = 'train logistic reviews.csv --label y --threads 1 --class-weight 1=4';
    const { code, err } = await perpetuum(line.split(' '), folder);
    assert.is(code, 0, err);
    assert.match(err, 'using --text review');
  }));

test('a recording replays the trials', () =>
  withFolder(async (folder) => {
    writeCsv(join(folder, 'reviews.csv'), reviews.slice(0, 100));
    const line = 'train logistic reviews.csv --label y --threads 1 --record recording';
    assert.match((await perpetuum(line.split(' '), folder)).err, 'using --text review');
    const replayed = await perpetuum(['replay', 'recording'], folder);
    assert.is(replayed.code, 0, replayed.err);
  }));

test('another model says how to keep a text', async () => {
  const { summary } = await new P.GradientBoostingClassifier({ threads, nEstimators: 1 }).fit(
    reviews,
    'y',
  );
  assert.match(summary.notes.join(), /review: free text .*table\.text\W+review/);
});

test('integer users and items are categories for fm, and for a linear model if that helps', async () => {
  const effects = upTo(30).map(() => normal());
  const rows = upTo(900)
    .map(() => [below(30), below(30)])
    .map(([viewer, movie]) => {
      return { viewer, movie, y: effects[viewer!]! - effects[movie!]! + 0.1 * normal() };
    });
  for (const estimator of [new P.Ridge({ threads }), new P.FMRegressor({ threads })])
    assert.ok(
      (await (await estimator.fit(rows.slice(0, 700), 'y')).score(rows.slice(700))).rmse < 0.3,
    );
  const numeric = await new P.Ridge({ threads, table: { numeric: ['viewer', 'movie'] } }).fit(
    rows,
    'y',
  );
  assert.is(numeric.coef.length, 2);
});

const codes = [
  ...upTo(150).map((k) => `E${k % 15}.${Math.floor(k / 15)}`),
  'Type 2 (Ünknown)',
  '北京大学',
  'x'.repeat(90),
  '7',
];
const tagged = upTo(2500).map(() => {
  const ids = upTo(1 + below(4)).map(() => below(codes.length));
  return { tags: ids.map((id) => codes[id]!), age: normal(), y: ids.filter((id) => id % 2).length };
});

for (const [form, encode] of Object.entries({
  lists: (tags: string[]) => tags,
  semicolons: (tags: string[]) => tags.join('; '),
  'Python lists': (tags: string[]) => `['${tags.join("', '")}']`,
})) {
  test(`many tags stay whole on every route (${form})`, () =>
    withFolder(async (folder) => {
      const rows = tagged.map((row) => ({ ...row, tags: encode(row.tags) }));
      const model = await new P.Ridge({ threads }).fit(rows, 'y');
      assert.equal(
        model.columns.slice(0, -1),
        codes.toSorted().map((code) => `tags:${code}`),
      );
      await model.save(join(folder, 'model'));
      assert.is(JSON.parse(readFileSync(join(folder, 'model/model.json'), 'utf8')).format, 7);
      const loaded = await P.load(join(folder, 'model'), P.Ridge);
      const predicted = await loaded.predict(rows);
      rows.forEach((row, i) => {
        assert.ok(Math.abs(predicted[i]! - row.y) < 0.1, `row ${i}`);
        assert.ok(Math.abs(loaded.predictOne(row) - predicted[i]!) < 1e-5, `row ${i} alone`);
      });
    }));
}

test('a unique id is never kept, though it shifts the other coefficients', async () => {
  const table = await P.readTable(join(packageFolder, 'examples/data/customers.csv'));
  const model = await new P.LogisticRegression({ threads, C: 0.5 }).fit(table, 'churned');
  assert.equal(model.featureNamesIn, ['plan', 'months', 'tickets', 'last_login_days']);
});

for (const options of [
  { classWeight: 'balanced' },
  { classWeight: { 1: 8 } },
  { positiveWeight: 8 },
] as const) {
  test(`with ${JSON.stringify(options)}, a recurring id is kept only if it predicts the class`, async () => {
    const random = createRandom(5, 0);
    const rows = upTo(3000).map(() => {
      const [x, shop, till] = [random.normal(), random.below(1100), random.below(1100)];
      const y = Number(x + random.normal() > 1.7);
      return { x, till_id: `T${till}`, shop_id: `S${shop}`, y, z: Number(shop % 8 === 0) };
    });
    const listFeatures = async (label: string, drop: string[]) =>
      (await new P.LogisticRegression({ threads, ...options, table: { drop } }).fit(rows, label))
        .featureNamesIn;
    assert.equal(await listFeatures('y', ['z']), ['x']);
    assert.equal(await listFeatures('z', ['y', 'till_id']), ['x', 'shop_id']);
  });
}

test.run();
