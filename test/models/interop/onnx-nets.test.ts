// Networks as ONNX and for PyTorch: other readers of the formats make the model's predictions.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../../src/base/prng.ts';
import {
  Autoencoder,
  close,
  CNNClassifier,
  MLPClassifier,
  MLPRegressor,
  KMeans,
} from '../../../src/index.ts';
import { runJob } from '../../../src/jobs/run-job.ts';
import { runOnnx } from '../../helpers/onnx-runtimes.ts';
import { readOnnxGraph } from '../../oracle/onnx.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-onnx-'));
test.after(() => rmSync(folder, { recursive: true }));
test.after(() => close());

const prng = createPrng(3);
const X = Array.from({ length: 60 }, () => [
  prng.uniform(),
  50 + prng.below(9),
  prng.uniform() / 9,
]);
const hooks = { signal: new AbortController().signal, onEvent: () => undefined };

type Saved = { save(directory: string): Promise<void> };

async function exportFile(model: Saved, name: string): Promise<Buffer> {
  const [from, to] = [join(folder, name.replace('.', '-')), join(folder, name)];
  await model.save(from);
  await runJob({ command: 'convert', from, to }, hooks);
  return readFileSync(to);
}

const converted = async (model: Saved, name: string) =>
  readOnnxGraph(await exportFile(model, `${name}.onnx`));

function same(found: readonly (readonly number[])[], want: readonly (readonly number[])[]): void {
  assert.is(found.length, want.length);
  found.forEach((row, i) =>
    row.forEach((x, k) => {
      const off = Math.abs(x - want[i]![k]!);
      assert.ok(off <= 1e-4 * (1 + Math.abs(x)), `row ${i}, ${k}: ${x}, ${want[i]![k]}`);
    }),
  );
}

type Entry = { readonly shape: number[]; readonly data_offsets: readonly [number, number] };

const few = { threads: 1, maxIter: 5 } as const;
const short = { ...few, hiddenLayerSizes: '6,4' } as const;

test('onnx: an exported classifier has the same probabilities and class names', async () => {
  const labels = X.map(([x = 0], i) => ['a', 'b', 'c'][x > 0.5 ? 2 : i % 2]!);
  const model = await new MLPClassifier({ ...short, activation: 'gelu' }).fit(X, labels);
  const { run, about, input, output } = await converted(model, 'classes');
  assert.equal([input, output, about['classes']], ['columns', 'probabilities', ['a', 'b', 'c']]);
  same(run(X), await model.predictProba(X));
  const two = X.map(([x = 0]) => (x > 0.5 ? 'yes' : 'no'));
  const logistic = await new MLPClassifier({ ...short, loss: 'logistic', activation: 'tanh' }).fit(
    X,
    two,
  );
  same((await converted(logistic, 'two')).run(X), await logistic.predictProba(X));
});

test('onnx: exported regressors and autoencoders give the same outputs', async () => {
  const numbers = X.map(([x = 0, y = 0]) => 1000 + 100 * x + y);
  const model = await new MLPRegressor(short).fit(X, numbers);
  const want = await model.predict(X);
  same(
    (await converted(model, 'numbers')).run(X),
    want.map((value) => [value]),
  );
  const coder = await new Autoencoder({
    ...short,
    activation: 'sigmoid',
    hiddenLayerSizes: '6,2,6',
  }).fit(X);
  same((await converted(coder, 'codes')).run(X), await coder.transform(X));
});

/** Rows of 9 × 8 pixels, and labels. */
const images = Array.from({ length: 40 }, () => Array.from({ length: 72 }, () => prng.uniform()));
const marks = images.map(([x = 0]) => ['a', 'b', 'c'][Math.floor(3 * x)]!);

test('onnx: ONNX Runtime reproduces the predictions for rows and images', async () => {
  const how = { ...short, maxIter: 2 };
  const layers = 'conv 3 3x2 inside, pool, residual 4, conv 4 stride 2 gelu, mean, 5';
  const models = {
    rows: await new MLPClassifier({ ...how, activation: 'gelu', batchNorm: true }).fit(
      images,
      marks,
    ),
    images: await new CNNClassifier({ ...few, maxIter: 2, layers, image: '9x8' }).fit(
      images,
      marks,
    ),
  };
  for (const [name, model] of Object.entries(models)) {
    const file = await exportFile(model, `run-${name}.onnx`);
    const { probabilities } = await runOnnx(file, {
      columns: [Float32Array.from(images.flat()), 40, 72],
    });
    const found = probabilities!.map(Number);
    const rows = images.map((_, i) => found.slice(3 * i, 3 * i + 3));
    same(rows, await model.predictProba(images));
  }
});

test("safetensors: convolutions use PyTorch's channels-first layout", async () => {
  const how = { ...few, maxIter: 2, layers: 'conv 2, pool, residual 3, 5' } as const;
  const model = await new CNNClassifier({ ...how, image: '9x8' }).fit(images, marks);
  const bytes = await exportFile(model, 'images.safetensors');
  const length = Number(bytes.readBigUInt64LE(0));
  const head = JSON.parse(bytes.toString('utf8', 8, 8 + length)) as Record<string, Entry>;
  const shapes = Object.entries(head).map(([name, { shape }]) => `${name} ${String(shape)}`);
  assert.equal(shapes.filter((text) => text.includes('weight')).sort(), [
    '0.weight 2,1,3,3',
    '3.conv1.weight 3,2,3,3',
    '3.conv2.weight 3,3,3,3',
    '3.shortcut.weight 3,2,1,1',
    '5.weight 5,48',
    '7.weight 3,5',
  ]);
});

test('safetensors: exported PyTorch layers accept unscaled features', async () => {
  const numbers = X.map(([x = 0, y = 0]) => 1000 + 100 * x + y);
  const model = await new MLPRegressor({ ...short, activation: 'tanh' }).fit(X, numbers);
  const [from, to] = [join(folder, 'torch'), join(folder, 'torch.safetensors')];
  await model.save(from);
  await runJob({ command: 'convert', from, to }, hooks);
  const bytes = readFileSync(to);
  const length = Number(bytes.readBigUInt64LE(0));
  const head = JSON.parse(bytes.toString('utf8', 8, 8 + length)) as Record<string, Entry>;
  const tensor = (name: string) => {
    const [first, last] = head[name]!.data_offsets;
    const own = Uint8Array.from(bytes.subarray(8 + length + first, 8 + length + last));
    return new Float32Array(own.buffer);
  };
  assert.equal(head['2.weight']?.shape, [4, 6]);
  const linear = (x: readonly number[], layer: number) => {
    const weight = tensor(`${layer}.weight`);
    return Array.from(tensor(`${layer}.bias`), (b, k) =>
      x.reduce((sum, own, j) => sum + own * weight[k * x.length + j]!, b),
    );
  };
  const run = (x: readonly number[]) =>
    linear(linear(linear(x, 0).map(Math.tanh), 2).map(Math.tanh), 4);
  const want = await model.predict(X);
  same(
    X.map(run),
    want.map((value) => [value]),
  );
});

test('safetensors: rejects per-column scaling before a pooling layer', async () => {
  const row = { ...few, image: '72x1', layers: 'pool 2x1, 4' } as const;
  const message = await exportFile(
    await new CNNClassifier(row).fit(images, marks),
    'row.safetensors',
  ).then(
    () => 'converted',
    (error: Error) => error.message,
  );
  assert.match(
    message,
    /each column separately, which cannot be folded into a layer after pooling/,
  );
});

test('safetensors: rejects models other than neural networks', async () => {
  const model = await new KMeans({ nClusters: 2 }).fit(X);
  const message = await exportFile(model, 'clusters.safetensors').then(
    () => 'converted',
    (error: Error) => error.message,
  );
  assert.match(message, /PyTorch export supports dnn, cnn, got kmeans/);
});

test('onnx: a network of a table imputes missing numbers like the model', async () => {
  const rows = X.map(([a, b, y], i) => ({ a, b: i % 4 === 0 ? null : b, y }));
  const model = await new MLPRegressor(short).fit(rows, 'y');
  const cells = Float32Array.from(rows.flatMap(({ a, b }) => [a!, b ?? NaN]));
  const file = await exportFile(model, 'imputed.onnx');
  const { prediction } = await runOnnx(file, { columns: [cells, rows.length, 2] });
  same([prediction as number[]], [Array.from(await model.predict(rows))]);
});

test.run();
