// A law of updates: whatever classes its batches have, a series of them ends near a fit on all rows.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { sumBy, upTo } from '../../../src/base/lists.ts';
import { createRandom } from '../../../bench/quality/random.ts';
import * as P from '../../../src/index.ts';

test.after(() => P.close());

const families = {
  LogisticRegression: { C: 1 },
  LinearSVC: { C: 1, calibrationFolds: 2 },
  GaussianNB: {},
  KNeighborsClassifier: { nNeighbors: 25 },
  RandomForestClassifier: { minSamplesLeaf: 20, nEstimators: 10 },
  GradientBoostingClassifier: { maxDepth: 2, nEstimators: 30 },
  MLPClassifier: { hiddenLayerSizes: [4], maxIter: 40, learningRate: 0.03 },
  FMClassifier: { nComponents: 2, lambda: 1 },
};

function createDrawer(seed: number) {
  const { normal, uniform } = createRandom(seed, 0);
  const drawRow = (y: number) => ({ a: normal() + 0.7 * y, b: normal() + 0.7 * (y % 2), y });
  /** `counts`: the rows of each class. */
  const drawRows = (counts: readonly number[]) =>
    counts
      .flatMap((count, y) => upTo(count).map(() => ({ row: drawRow(y), rank: uniform() })))
      .sort((a, b) => a.rank - b.rank)
      .map(({ row }) => row);
  return { drawRows, below: (count: number) => Math.floor(count * uniform()) };
}

const measureRate = async (model, rows, k: number) =>
  sumBy(await model.predictProba(rows), (row: number[]) => row[k]!) / rows.length;

for (const [seed, [name, options]] of Object.entries(families).entries()) {
  test(`${name}: batches that lack classes move the rates as a fit on all rows does`, async () => {
    const { drawRows, below } = createDrawer(seed);
    for (const classes of [2, 3]) {
      const common = below(classes);
      const drawBatch = (others: number) =>
        drawRows(upTo(classes).map((k) => (k === common ? 60 + below(60) : k ? others : 0)));
      const first = drawRows(upTo(classes).map(() => 240 / classes));
      const batches = [drawBatch(0), drawBatch(classes === 3 ? 20 : 0), drawBatch(0)];
      const all = [first, ...batches].flat();
      const saved = await new P[name]({ threads: 1, ...options }).fit(first, 'y');
      let model = saved;
      for (const batch of batches)
        model = await new P[name]({ threads: 1, warmStart: model }).fit(batch, 'y');
      const whole = await new P[name]({ threads: 1, ...options }).fit(all, 'y');
      const rates: number[] = [];
      for (const each of [saved, model, whole]) rates.push(await measureRate(each, all, common));
      const [before = 0, after = 0, wanted = 0] = rates;
      // 0 is a model that has ignored the batches, and over 2 one that has forgotten the first rows.
      const progress = (after - before) / (wanted - before);
      assert.ok(Math.abs(progress - 1) < 0.4, `${classes} classes: ${rates.join(', ')}`);
    }
  });
}

test('balanced class weights stay balanced over batches without the rare class', async () => {
  const { drawRows } = createDrawer(20);
  const probe = drawRows([200, 200]);
  for (const name of ['LogisticRegression', 'GradientBoostingClassifier', 'FMClassifier']) {
    const options = { threads: 1, ...families[name], classWeight: 'balanced' };
    let model = await new P[name](options).fit(drawRows([180, 20]), 'y');
    const before = await measureRate(model, probe, 1);
    for (const rare of [0, 0, 15, 0, 0, 15])
      model = await new P[name]({ threads: 1, warmStart: model }).fit(
        drawRows([50 - rare, rare]),
        'y',
      );
    const rate = await measureRate(model, probe, 1);
    assert.ok(rate > before - 0.08 && rate < 0.6, `${name}: ${before}, then ${rate}`);
  }
});

test('fm: an ID moves by the share of its own rows', async () => {
  const { below } = createDrawer(21);
  const drawRow = (item: string, percent: number) => ({
    user: `u${below(20)}`,
    item,
    y: below(100) < percent,
  });
  const usual = (count: number) => upTo(count).map(() => drawRow(`i${below(20)}`, 40));
  const fit = (rows, options) => new P.FMClassifier({ threads: 1, ...options }).fit(rows, 'y');
  const table = { categorical: ['user', 'item'] };
  const first = [...usual(1900), drawRow('young', 100), drawRow('young', 100)];
  const warmStart = await fit(first, { nComponents: 2, lambda: 1, maxIter: 3, table });
  const batch = [...usual(20), ...upTo(40).map(() => drawRow('young', 0))];
  const model = await fit(batch, { warmStart });
  const [young, old] = ['young', 'i1'].map((item) => ({ user: 'u1', item }));
  assert.ok(model.predictProbaOne(young)[1]! < 0.15);
  assert.ok(Math.abs(model.predictProbaOne(old)[1]! - warmStart.predictProbaOne(old)[1]!) < 0.05);
});

test('an update without rows returns its model, and a first fit says that there are none', async () => {
  const rows = createDrawer(22).drawRows([20, 20, 20]);
  const warmStart = await new P.LogisticRegression({ threads: 1, C: 1 }).fit(rows, 'y');
  const update = new P.LogisticRegression({ warmStart });
  for (const X of [[], { a: [], b: [], y: [] }]) assert.is(await update.fit(X, 'y'), warmStart);
  assert.match(await update.fit([], [1]).catch(String), /no rows/);
  assert.match(await new P.LogisticRegression().fit([], 'y').catch(String), /no rows/);
  const bayes = new P.GaussianNB({ threads: 1 });
  const [latest, same] = await Promise.all([
    bayes.partialFit(rows, 'y'),
    bayes.partialFit([], 'y'),
  ]);
  assert.is(same, latest);
});

test('an update adds users beyond 65,536 categories', async () => {
  const rows = upTo(66_000).map((i) => ({ user: `u${i}`, y: i % 2 }));
  const table = { categorical: ['user'] };
  const warmStart = await new P.MultinomialNB({ threads: 1, table }).fit(rows, 'y');
  const model = await new P.MultinomialNB({ threads: 1, warmStart }).fit(
    [{ user: 'new', y: 1 }],
    'y',
  );
  assert.ok(model.columns.includes('user=new'));
});

test('a custom algorithm with local state needs canResetLocal for a warm start', async () => {
  const data = upTo(10).map((x) => ({ x, y: x / 2 }));
  const update = async (canResetLocal: boolean) => {
    const program = P.defineSamples({
      labels: 'number',
      maxIter: 1,
      canResetLocal,
      local: () => ({ velocity: new Float32Array(1) }),
      tables: () => [{ name: 'w', rows: 1, columns: 1 }],
      push: (ctx) => ctx.table('w').inc(0, [1]),
    });
    const job = { data, target: 'y', threads: 1 };
    return P.run(program, { ...job, warmStart: await P.run(program, job) });
  };
  assert.match(await update(false).catch(String), /canResetLocal/);
  assert.ok((await update(true)).tables.w);
});

test.run();
