// An ONNX export predicts what its model does, also if the squares of the values leave float32.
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

test.run();
