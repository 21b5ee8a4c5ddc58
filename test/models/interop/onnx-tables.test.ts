// Tables as ONNX: onnxruntime predicts what the model does, from columns by their names.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../../src/base/prng.ts';
import {
  GradientBoostingClassifier,
  GradientBoostingRegressor,
  close,
  DecisionTreeRegressor,
  ElasticNet,
  KMeans,
  Lasso,
  load,
  LogisticRegression,
  PCA,
  RandomForestClassifier,
  RandomForestRegressor,
  LinearSVC,
  SVC,
} from '../../../src/index.ts';
import { runJob } from '../../../src/jobs/run-job.ts';
import { runOnnx } from '../../helpers/onnx-runtimes.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-onnx-tables-'));
test.after(() => rmSync(folder, { recursive: true }));
test.after(() => close());

type Cell = string | number | null;
type Person = {
  readonly age: Cell;
  readonly city: Cell;
  readonly label: Cell;
  readonly visits: number;
};

const { uniform, below } = createPrng(5);
const cities = ['Oslo', 'Rome', 'Bern', 'Lima', 'Kiev', 'Oran'];
const people: readonly Person[] = Array.from({ length: 240 }, (_, i) => ({
  age: i % 11 === 0 ? null : 20 + below(50),
  city: i % 13 === 0 ? null : cities[below(6)]!,
  // A column that has the name of an output.
  label: i % 2 === 0 ? 'a' : 'b',
  visits: Math.round(30 * uniform()) / 10,
}));
const score = ({ age, city, visits }: Person) =>
  Number(age) / 20 + cities.indexOf(String(city)) + visits;
const kinds = people.map((one) => (score(one) < 3 ? 'low' : score(one) < 6 ? 'middle' : 'high'));
const leaves = people.map((one) => (score(one) > 4.5 ? 'yes' : 'no'));
const amounts = people.map((one) => 1 + score(one));

type Saved = { save(directory: string): Promise<void> };

async function convert(model: Saved, name: string): Promise<Buffer> {
  const [from, to] = [join(folder, name), join(folder, `${name}.onnx`)];
  await model.save(from);
  const hooks = { signal: new AbortController().signal, onEvent: () => undefined };
  await runJob({ command: 'convert', from, to }, hooks);
  return readFileSync(to);
}

/** The model of a file that `convert` has written. */
async function takeBack(
  name: string,
  ...kind: readonly [] | readonly [typeof KMeans]
): Promise<unknown> {
  const [from, to] = [join(folder, `${name}.onnx`), join(folder, `${name}-back`)];
  const hooks = { signal: new AbortController().signal, onEvent: () => undefined };
  await runJob({ command: 'convert', from, to }, hooks);
  return kind.length === 0 ? load(to) : load(to, KMeans);
}

/** Runs a file on rows; returns its outputs. Numbers are given as `Numbers`. */
function run(
  file: Uint8Array,
  rows: readonly Readonly<Record<string, Cell>>[] = people,
  Numbers: typeof Float32Array | typeof Float64Array = Float32Array,
) {
  const columns = Object.keys(rows[0]!).map((name) => {
    const cells = rows.map((row) => row[name]);
    const isText = cells.some((cell) => typeof cell === 'string');
    const own = isText
      ? cells.map((cell) => String(cell ?? ''))
      : new Numbers(cells.map((cell) => Number(cell ?? NaN)));
    return [name, [own, rows.length, 1]] as const;
  });
  return runOnnx(file, Object.fromEntries(columns));
}

function near(found: readonly unknown[], want: readonly number[]): void {
  assert.is(found.length, want.length);
  want.forEach((x, i) => {
    const off = Math.abs(x - Number(found[i]));
    assert.ok(off <= 2e-4 * (1 + Math.abs(x)), `${i}: ${String(found[i])}, not ${x}`);
  });
}

type Classifier = Saved & {
  predict(rows: readonly Person[]): Promise<readonly unknown[]>;
  predictProba(rows: readonly Person[]): Promise<readonly (readonly number[])[]>;
};

const few = { threads: 1 } as const;
const classifiers: Readonly<Record<string, () => Promise<Classifier>>> = {
  logistic: () => new LogisticRegression({ ...few, standardize: true }).fit(people, leaves),
  mlr: () => new LogisticRegression(few).fit(people, kinds),
  'svm, two classes': () => new LinearSVC({ ...few, calibrationFolds: 3 }).fit(people, leaves),
  'svm, three classes': () => new LinearSVC({ ...few, calibrationFolds: 3 }).fit(people, kinds),
  'svm with a kernel': () =>
    new SVC({ ...few, landmarks: 20, calibrationFolds: 3 }).fit(people, kinds),
  'boosting, two classes': () =>
    new GradientBoostingClassifier({ ...few, nEstimators: 12 }).fit(people, leaves),
  'boosting, three classes': () =>
    new GradientBoostingClassifier({ ...few, nEstimators: 12 }).fit(people, kinds),
  'random-forest': () => new RandomForestClassifier({ ...few, nEstimators: 12 }).fit(people, kinds),
};
test('onnx export: preserves the probabilities of a kernel machine with sparse landmarks', async () => {
  const rows = people.map((one, i) => ({ ...one, shop: `shop ${i % 80}` }));
  const table = { categorical: ['shop'] };
  const model = await new SVC({ ...few, table, landmarks: 20, calibrationFolds: 3 }).fit(
    rows,
    kinds,
  );
  const { probabilities } = await run(await convert(model, 'sparse'), rows);
  assert.match(readFileSync(join(folder, 'sparse', 'model.json'), 'utf8'), '"entries"');
  near(probabilities!, (await model.predictProba(rows)).flat());
});

for (const [name, fit] of Object.entries(classifiers)) {
  test(`onnx export: preserves the labels and probabilities of ${name}`, async () => {
    const model = await fit();
    // The column `label` keeps its name, so the output has another one.
    const { label_: labels, probabilities } = await run(await convert(model, name));
    assert.equal(labels, await model.predict(people));
    const want = (await model.predictProba(people)).flat();
    near(probabilities!, want);
    if (name.startsWith('svm')) return;
    const back = (await takeBack(name)) as Classifier;
    assert.equal(await back.predict(people), labels);
    near((await back.predictProba(people)).flat(), want);
  });
}

test('onnx export: supports classes determined by categorical features alone', async () => {
  const months = Array.from({ length: 360 }, (_, i) => ({ month: `m${i % 36}` }));
  const seasons = months.map((_, i) => ['dry', 'hot', 'wet', 'cold'][Math.floor((i % 12) / 3)]!);
  for (const Model of [RandomForestClassifier, GradientBoostingClassifier]) {
    const model = await new Model({ ...few, nEstimators: 5 }).fit(months, seasons);
    const { label } = await run(await convert(model, `months-${Model.name}`), months);
    assert.equal(label, await model.predict(months));
    assert.equal(label, seasons);
  }
});

test('onnx export: derives weekday, month and hour from a date', async () => {
  const [hour, day] = [3_600_000, 86_400_000];
  const orders = Array.from({ length: 200 }, (_, i) => {
    // On the hour, and 1 s, 1 min and 2 min before it.
    const sent = Date.UTC(2021, 0, 1) + 51 * i * hour - [0, 1000, 60_000, 120_000, 0][i % 5]!;
    return [sent, sent + (i % 7) * 12 * hour].map((time) => new Date(time));
  });
  const rows = orders.map(([sent, left]) => ({
    sent: sent!.toISOString().slice(0, 19),
    left: left!.toISOString().slice(0, 19),
  }));
  const wanted = orders.map(
    ([sent], i) => sent!.getUTCDay() + sent!.getUTCMonth() + sent!.getUTCHours() / 6 + (i % 7),
  );
  const days = orders.map(([sent, left]) => ({
    sent: sent!.getTime() / day,
    left: left!.getTime() / day,
  }));
  for (const Model of [Lasso, GradientBoostingRegressor]) {
    const model = await new Model(few).fit(rows, wanted);
    const found = await model.predict(rows);
    assert.ok(found.every((x, i) => Math.abs(x - wanted[i]!) < 3));
    const { prediction } = await run(
      await convert(model, `dates-${Model.name}`),
      days,
      Float64Array,
    );
    near(prediction!, found);
  }
});

test('onnx export: dates without a time of day stay float32', async () => {
  const days = Array.from({ length: 200 }, (_, i) => ({ sent: 18_000 + 3 * i }));
  const rows = days.map(({ sent }) => ({
    sent: new Date(sent * 864e5).toISOString().slice(0, 10),
  }));
  const model = await new Lasso(few).fit(
    rows,
    days.map(({ sent }) => sent % 7),
  );
  const { prediction } = await run(await convert(model, 'days'), days);
  near(prediction!, await model.predict(rows));
});

test('onnx export: regressors apply the link function of their loss', async () => {
  const models = {
    lasso: await new Lasso({ ...few, alpha: 0.01 }).fit(people, amounts),
    poisson: await new ElasticNet({ ...few, alpha: 0.01, loss: 'poisson' }).fit(people, amounts),
    boosting: await new GradientBoostingRegressor({ ...few, nEstimators: 9 }).fit(people, amounts),
    gamma: await new GradientBoostingRegressor({ ...few, nEstimators: 9, loss: 'gamma' }).fit(
      people,
      amounts,
    ),
    forest: await new RandomForestRegressor({ ...few, nEstimators: 9 }).fit(people, amounts),
  };
  for (const [name, model] of Object.entries(models)) {
    const { prediction } = await run(await convert(model, `numbers-${name}`));
    near(prediction!, await model.predict(people));
    const back = (await takeBack(`numbers-${name}`)) as typeof model;
    near(await back.predict(people), prediction!.map(Number));
  }
});

test('onnx export: k-means and an uncalibrated svm keep their labels in a round trip', async () => {
  const clusters = await new KMeans({ ...few, nClusters: 4, standardize: true }).fit(people);
  const { label_: numbers } = await run(await convert(clusters, 'clusters'));
  assert.equal(numbers!.map(Number), Array.from(await clusters.predict(people)));
  const sameClusters = (await takeBack('clusters', KMeans)) as typeof clusters;
  assert.equal(Array.from(await sameClusters.predict(people)), numbers!.map(Number));
  const machine = await new LinearSVC(few).fit(people, kinds);
  const found = await run(await convert(machine, 'machine'));
  assert.equal(found, { label_: await machine.predict(people) });
  assert.equal(await ((await takeBack('machine')) as typeof machine).predict(people), found.label_);
});

test('onnx import: a model that is a constant comes back', async () => {
  const cityFirst = people.map(({ city, visits }) => ({ city, visits }));
  const mean = amounts.reduce((sum, x) => sum + x) / amounts.length;
  const constants = {
    stump: await new DecisionTreeRegressor({ ...few, ccpAlpha: 100 }).fit(people, amounts),
    flat: await new Lasso({ ...few, alpha: 100 }).fit(cityFirst, amounts),
  };
  for (const [name, model] of Object.entries(constants)) {
    await convert(model, name);
    const predictions = await ((await takeBack(name)) as typeof model).predict(people);
    assert.ok(
      predictions.every((x) => Math.abs(x - mean) < 1e-4),
      name,
    );
  }
});

test('onnx export: rejects models that ONNX cannot express', async () => {
  const captureError = async (model: Saved, name: string) =>
    convert(model, name).then(
      () => 'converted',
      (error: Error) => error.message,
    );
  const numbers = people.map(({ visits }) => [visits, visits ** 2]);
  const components = await new PCA({ ...few, nComponents: 1 }).fit(numbers);
  assert.match(await captureError(components, 'pca'), /ONNX export supports logistic, .* got pca/);
  const texts = people.map((_, i) => ({
    note: `word${i % 7} and word${i % 5} come ${i} times, says letter number ${i}`,
    visits: i,
  }));
  const words = await new LogisticRegression({ ...few, table: { text: ['note'] } }).fit(
    texts,
    leaves,
  );
  assert.match(
    await captureError(words, 'words'),
    /"note" is free text, which ONNX cannot tokenize/,
  );
});

test.run();
