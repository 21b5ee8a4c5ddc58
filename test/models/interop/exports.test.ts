// Exported models in ONNX Runtime, which predicts what the model does, for a table with categories, missing cells and
// times of day, and for one whose column and label are far from 0. steps.test.ts draws the other steps of a model.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../../src/base/prng.ts';
import * as P from '../../../src/index.ts';
import { readMessage } from '../../../src/models/interop/onnx/protobuf.ts';
import { longTest } from '../../helpers/long.ts';
import { runOnnx, type Cells } from '../../helpers/onnx-runtimes.ts';
import { captureRefusal } from '../../helpers/refusal.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-exports-'));
test.after(async () => {
  rmSync(folder, { recursive: true });
  await P.close();
});

type Row = {
  readonly size: number | null;
  readonly city: string | null;
  readonly sold: string | null;
  readonly listed: string;
};

const DAY_MS = 86_400_000;
const cities = Array.from({ length: 12 }, (_, i) => `city${String.fromCharCode(97 + i)}`);

/** Half of the times end an hour. */
function makeTable(columnOffset: number, labelOffset: number) {
  const { below, uniform } = createPrng(11);
  const scores: number[] = [];
  const rows = Array.from({ length: 600 }, (_, i): Row => {
    const [size, city, day, hour] = [2 * below(50), below(12), 18_000 + below(300), below(24)];
    const minute = i % 2 === 0 ? 58 + below(2) : below(58);
    const sold = new Date(day * DAY_MS + (hour * 60 + minute) * 60_000);
    const age = 1 + below(20);
    scores.push(
      size / 25 + ((city * 7) % 5) + 3 * (hour % 2) + (sold.getUTCDay() % 2) + age / 10 + uniform(),
    );
    return {
      size: i % 11 === 0 ? null : columnOffset + size,
      city: i % 13 === 0 ? null : cities[city]!,
      listed: new Date((day - age) * DAY_MS).toISOString().slice(0, 10),
      sold: i % 17 === 0 ? null : sold.toISOString().slice(0, 16),
    };
  });
  return {
    rows,
    two: scores.map((score) => (score > 7.5 ? 'yes' : 'no')),
    three: scores.map((score) => (score < 6 ? 'a' : score < 9 ? 'b' : 'c')),
    amounts: scores,
    numbers: scores.map((score) => labelOffset + score),
  };
}
type Table = ReturnType<typeof makeTable>;
const tables = { plain: makeTable(0, 0), offsets: makeTable(3e7, 1e6) };

type Fitted = {
  save(directory: string): Promise<void>;
  predict(rows: never): Promise<ArrayLike<unknown>>;
  predictProba?(rows: never): Promise<readonly ArrayLike<number>[]>;
};
type Fits = Readonly<Record<string, (table: Table) => Promise<Fitted>>>;

const oneThread = { threads: 1 } as const;
const [few, scaled] = [
  { ...oneThread, nEstimators: 15 },
  { ...oneThread, standardize: true },
];
const fits: Fits = {
  'boosting, two classes': ({ rows, two }) => new P.GradientBoostingClassifier(few).fit(rows, two),
  'boosting, three classes': ({ rows, three }) =>
    new P.GradientBoostingClassifier(few).fit(rows, three),
  'boosting, numbers': ({ rows, numbers }) =>
    new P.GradientBoostingRegressor(few).fit(rows, numbers),
  'boosting, huber': ({ rows, numbers }) =>
    new P.GradientBoostingRegressor({ ...few, loss: 'huber' }).fit(rows, numbers),
  'boosting, poisson': ({ rows, amounts }) =>
    new P.GradientBoostingRegressor({ ...few, loss: 'poisson' }).fit(rows, amounts),
  'forest, numbers': ({ rows, numbers }) => new P.RandomForestRegressor(few).fit(rows, numbers),
  'forest, two classes': ({ rows, two }) => new P.RandomForestClassifier(few).fit(rows, two),
  'forest, three classes': ({ rows, three }) => new P.RandomForestClassifier(few).fit(rows, three),
  lasso: ({ rows, numbers }) => new P.Lasso(scaled).fit(rows, numbers),
  'elastic-net, huber': ({ rows, numbers }) =>
    new P.ElasticNet({ ...scaled, loss: 'huber' }).fit(rows, numbers),
  'elastic-net, gamma': ({ rows, amounts }) =>
    new P.ElasticNet({ ...scaled, loss: 'gamma' }).fit(rows, amounts),
  svr: ({ rows, numbers }) => new P.LinearSVR(scaled).fit(rows, numbers),
  logistic: ({ rows, two }) => new P.LogisticRegression(scaled).fit(rows, two),
  mlr: ({ rows, three }) => new P.LogisticRegression(scaled).fit(rows, three),
  svm: ({ rows, three }) => new P.LinearSVC({ ...scaled, calibrationFolds: 3 }).fit(rows, three),
  'svm with a kernel': ({ rows, two }) =>
    new P.SVC({ ...scaled, landmarks: 30, calibrationFolds: 3 }).fit(rows, two),
  kmeans: ({ rows }) => new P.KMeans({ ...scaled, nClusters: 5 }).fit(rows),
  'dnn, classes': ({ rows, three }) =>
    new P.MLPClassifier({ ...oneThread, hiddenLayerSizes: '8', maxIter: 5 }).fit(rows, three),
  'dnn, numbers': ({ rows, numbers }) =>
    new P.MLPRegressor({ ...oneThread, hiddenLayerSizes: '8', maxIter: 5 }).fit(rows, numbers),
};

let count = 0;
/** Saves and converts a model. Returns the file, and the model's facts. */
async function exportModel(model: Fitted, extension: string) {
  const saved = join(folder, `model${count++}`);
  await model.save(saved);
  await P.convert(saved, `${saved}.${extension}`);
  const { facts } = JSON.parse(readFileSync(join(saved, 'model.json'), 'utf8')) as {
    facts: { classes: string[] };
  };
  return { file: `${saved}.${extension}`, ...facts };
}

const toDays = (date: string | null) =>
  date === null ? NaN : Date.parse(`${date.padEnd(16, 'T00:00')}Z`) / DAY_MS;

/** The inputs of an ONNX file, in the types that it declares. */
function makeInputs(file: Uint8Array, rows: readonly Row[]) {
  const inputs = readMessage(file)
    .messages(7)[0]!
    .messages(11)
    .map((input): [string, Cells] => {
      const name = input.texts(1)[0]!;
      if (name === 'city') return [name, [rows.map(({ city }) => city ?? ''), rows.length, 1]];
      const cells = rows.map((row) =>
        name === 'size' ? (row.size ?? NaN) : toDays(row[name as 'sold' | 'listed']),
      );
      const isDouble = input.messages(2)[0]!.messages(1)[0]!.integers(1)[0] === 11;
      return [name, [new (isDouble ? Float64Array : Float32Array)(cells), rows.length, 1]];
    });
  return Object.fromEntries(inputs);
}

/** `slack`: float32 sums of terms of up to some hundreds, such as a weight times a date, by default. */
function assertNear(
  got: readonly unknown[],
  want: readonly unknown[],
  label: string,
  slack = 1e-3,
) {
  assert.is(got.length, want.length, label);
  const wrong = want.flatMap((x, i) =>
    Math.abs(Number(x) - Number(got[i])) <= slack ? [] : [`${String(got[i])}, not ${String(x)}`],
  );
  assert.is(wrong.length, 0, `${label}: ${wrong.length} of ${want.length} differ: ${wrong[0]}`);
}

/** Probabilities of the classes, or else the predicted number, for each row. */
async function predictOutputs(model: Fitted, rows: readonly Row[], classes: readonly string[]) {
  if (classes.length === 0)
    return Array.from(await model.predict(rows as never), (x) => [Number(x)]);
  return (await model.predictProba!(rows as never)).map((shares) => Array.from(shares));
}

for (const [kind, table] of Object.entries(tables)) {
  for (const [name, fit] of Object.entries(fits)) {
    longTest(`exports: ONNX Runtime reproduces the predictions of ${name} (${kind})`, async () => {
      const model = await fit(table);
      const { file, classes } = await exportModel(model, 'onnx');
      const bytes = readFileSync(file);
      const inputs = makeInputs(bytes, table.rows);
      const { probabilities, prediction, label } = await runOnnx(bytes, inputs);
      const want = await predictOutputs(model, table.rows, classes);
      assertNear(probabilities ?? prediction ?? label!, want.flat(), name);
    });
  }
}

const blobs = P.makeBlobs({ nSamples: 60 });

async function convertModel(model: { save(path: string): Promise<void> }, name: string) {
  const from = mkdtempSync(join(folder, 'model-'));
  await model.save(from);
  await P.convert(from, join(folder, name));
  return join(folder, name);
}

test("an export that cannot give the model's score is refused, with advice that works", async () => {
  const { X, y } = blobs;
  const few = { threads: 1, nEstimators: 2 };
  const boosting = await new P.GradientBoostingClassifier(few).fit(X, y);
  await P.convert(await convertModel(boosting, 'classes.onnx'), join(folder, 'imported'));
  const cases = [
    [await new P.IsolationForest(few).fit(X), /got isolation-forest$/],
    [await new P.GaussianNB({ threads: 1 }).fit(X, y), /got naive-bayes$/],
    [await new P.RandomForestClassifier(few).fit(X, y), /votes.*\nexport it to FILE.onnx$/],
    [await P.load(join(folder, 'imported')), /votes.*\nexport it to FILE.onnx$/],
    [await P.makePipeline(new P.StandardScaler(), new P.Ridge()).fit(X, y), /holds a pipeline/],
    [await new P.DummyClassifier().fit(X, y), /holds a dummy-classifier/],
  ] as const;
  for (const [model, message] of cases)
    assert.match(await captureRefusal(() => convertModel(model, 'refused.json')), message);
});

test.run();
