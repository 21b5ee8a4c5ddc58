// Small batches are predicted on the caller's thread, with the results of large ones.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import {
  GradientBoostingClassifier,
  close,
  LogisticRegression,
  KNeighborsClassifier,
  FMClassifier,
  GaussianMixture,
  GaussianNB,
  MLPClassifier,
  PCA,
  RandomForestRegressor,
  Ridge,
  SVC,
} from '../../../src/index.ts';
import { findFitted } from '../../../src/apps/api/fitted/fitted.ts';

const rows = Array.from({ length: 200 }, (_, i) => ({
  x: i % 9 === 0 ? null : Math.sin(i),
  isNew: i % 3 === 0,
  // The last batch has a cell that must be parsed.
  size: i === 199 ? '4.5' : i % 7,
  city: `c${i % 5}`,
  y: Math.sin(i) + Math.sin(i * i) > 0 ? 'yes' : 'no',
}));

test('a small batch starts no thread, survives invalid rows, and lets the event loop run', async () => {
  const options = { threads: 1 };
  const models = [
    await new GradientBoostingClassifier(options).fit(rows, 'y'),
    await new LogisticRegression(options).fit(rows, 'y'),
    await new KNeighborsClassifier(options).fit(rows, 'y'),
  ];
  const expected = await Promise.all(models.map((model) => model.predictProba(rows)));
  await close();
  let [threads, turns] = [0, 0];
  process.on('worker', () => threads++);
  for (const [i, model] of models.entries()) {
    setImmediate(() => turns++);
    assert.instance(
      await model.predict([{ other: 1 } as never]).catch((error: unknown) => error),
      Error,
    );
    const batches = [rows.slice(0, 1), rows.slice(1, 129), rows.slice(129)];
    const found = await Promise.all(batches.map((batch) => model.predictProba(batch)));
    assert.equal([found.flat(), threads, turns], [expected[i], 0, i + 1]);
  }
});

test('a small batch with an unknown category does not visit the vocabulary', async () => {
  const cities = ['Rome', ' c1 ', '', 'NA', '[1, 2]', 'c2\n'];
  const others = cities.map((city, i) => ({ ...rows[i]!, city }));
  for (const Classifier of [LogisticRegression, GradientBoostingClassifier]) {
    const model = await new Classifier({ threads: 1 }).fit(rows, 'y');
    const expected = (await model.predictProba([...others, ...rows])).slice(0, others.length);
    await model.predictProba(rows.slice(0, 1));
    const feature = findFitted(model)!.facts.schema!.features.find(({ name }) => name === 'city')!;
    Object.defineProperty(feature, 'categories', { get: () => assert.unreachable('is read') });
    assert.equal(await model.predictProba(others), expected);
  }
});

test('a small batch of texts gives the bits of a large one, and does not visit the vocabulary', async () => {
  const odd = `don't Größe ΟΔΟΣ İstanbul 東京都に住む ｆｕｌｌ e\u0301té 3.5 a-b x_y 😀 NA "q" plain words \n ; ,`;
  const words = odd.split(' ');
  const write = (i: number) =>
    Array.from({ length: i % 9 }, (_, k) => words[(i * (k + 3) + k * k) % words.length]).join(' ');
  const texts = rows.map(({ x, y }, i) => ({ x, y, note: write(i), tags: write(i + 4) }));
  for (const more of [{}, { tfIdf: true }, { tfIdf: true, phrases: true }]) {
    for (const Classifier of [LogisticRegression, GradientBoostingClassifier]) {
      const table = { text: ['note'], tags: ['tags'], ...more };
      const model = await new Classifier({ threads: 1, table }).fit(texts.slice(60), 'y');
      const expected = (await model.predictProba(texts)).slice(0, 100);
      await model.predictProba(texts.slice(1, 2));
      for (const feature of findFitted(model)!.facts.schema!.features.slice(1))
        Object.defineProperty(feature, 'words', { get: () => assert.unreachable('is read') });
      assert.equal(await model.predictProba(texts.slice(0, 100)), expected);
    }
  }
});

test('every pass that is called without a run gives the bits of a large batch', async () => {
  const X = rows.map((_, i) => Array.from({ length: 13 }, (_, j) => Math.sin(i * (j + 1))));
  const [numbers, labels] = [X.map(([a, b]) => a! * b! + a!), rows.map(({ y }) => y)];
  const options = { threads: 1 };
  const predictors: Record<string, (batch: number[][]) => Promise<unknown[]>> = {};
  for (const Classifier of [GaussianNB, MLPClassifier, FMClassifier]) {
    const model = await new Classifier({ ...options }).fit(X, labels);
    predictors[Classifier.name] = (batch) => model.predictProba(batch);
  }
  for (const Regressor of [RandomForestRegressor, Ridge]) {
    const model = await new Regressor(options).fit(X, numbers);
    predictors[Regressor.name] = (batch) => model.predict(batch);
  }
  const svc = await new SVC(options).fit(X, labels);
  const pca = await new PCA({ ...options, nComponents: 3 }).fit(X);
  const mixture = await new GaussianMixture({ ...options, nComponents: 2 }).fit(X);
  predictors['SVC'] = (batch) => svc.predict(batch);
  predictors['PCA'] = (batch) => pca.transform(batch);
  predictors['GaussianMixture'] = (batch) => mixture.predictProba(batch);
  for (const [name, predict] of Object.entries(predictors)) {
    const batches = await Promise.all([X.slice(0, 1), X.slice(1, 98), X.slice(98)].map(predict));
    assert.equal(batches.flat(), await predict(X), name);
  }
});

test.run();
