// An ONNX export predicts what its model does, also where float32 lacks the range or the digits for its arithmetic.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import { createPrng, drawNormal } from '../../../src/base/prng.ts';
import * as P from '../../../src/index.ts';
import { listOnnxInputs, runOnnx } from '../../helpers/onnx-runtimes.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-export-scales-'));
test.after(() => rmSync(folder, { recursive: true }));
test.after(P.close);

const prng = createPrng(140);
const classes = upTo(45).map((i) => i % 3);
const matrix = classes.map((k) => upTo(3).map((j) => (j === k ? 8 : 0) + drawNormal(prng)));

const fitters = {
  kmeans: (X: number[][]) => new P.KMeans({ nClusters: 3, threads: 1 }).fit(X),
  linear: (X: number[][]) => new P.LogisticRegression({ threads: 1 }).fit(X, classes),
  network: (X: number[][]) =>
    new P.MLPClassifier({ hiddenLayerSizes: [8], maxIter: 5, threads: 1 }).fit(X, classes),
};

for (const [name, fit] of Object.entries(fitters)) {
  test(`${name}: the export of tiny or huge values predicts what the model does`, async () => {
    for (const s of [1e-30, 1e30]) {
      const [X, path] = [matrix.map((row) => row.map((x) => x * s)), join(folder, `${name}${s}`)];
      const model = await fit(X);
      await model.save(path);
      await P.convert(path, `${path}.onnx`);
      const file = readFileSync(`${path}.onnx`);
      const [input] = await listOnnxInputs(file);
      const cells = [new Float32Array(X.flat()), X.length, 3] as const;
      const { label, probabilities } = await runOnnx(file, { [input!.name]: cells });
      const findBest = (row: number) => {
        const own = probabilities!.slice(3 * row, 3 * row + 3) as number[];
        return own.indexOf(Math.max(...own));
      };
      const predicted = label?.map(Number) ?? upTo(X.length).map(findBest);
      assert.equal(predicted, await model.predict(X), `at ${s}`);
    }
  });
}

test('linear: the export keeps the digits of a score whose terms cancel', async () => {
  // Integers, which float32 holds exactly, and not far enough from zero for an offset.
  const X = upTo(300).map(() => upTo(30).map(() => 60_000 + prng.below(20)));
  const y = X.map((row) => row.reduce((sum, x) => sum + (x - 60_010) / 7, 0));
  const [model, path] = [await new P.Ridge({ threads: 1 }).fit(X, y), join(folder, 'cancelling')];
  await model.save(path);
  await P.convert(path, `${path}.onnx`);
  const cells = [new Float32Array(X.flat()), X.length, 30] as const;
  const { prediction } = await runOnnx(readFileSync(`${path}.onnx`), { columns: cells });
  const errors = X.map((row, i) => Math.abs(Number(prediction![i]) - model.predictOne(row)));
  assert.ok(Math.max(...errors) < 1e-5, `off by ${Math.max(...errors)}`);
});

test.run();
