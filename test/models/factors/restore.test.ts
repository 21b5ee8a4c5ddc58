// Inverse transforms of PCA, NMF, dictionaries and autoencoders, in the API and the CLI, and
// components rendered as images.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import {
  Autoencoder,
  close,
  MetricLearning,
  NMF,
  PCA,
  DictionaryLearning,
} from '../../../src/index.ts';
import { decodeImage } from '../../../src/data/images/decode.ts';
import { toImageUrl } from '../../../src/models/explain/page/pictures.ts';
import { lastEvent, perpetuum, withFolder } from '../../helpers/command.ts';
import { createTestPrng } from '../../helpers/lab.ts';

test.after(() => close());

/** Rows of a plane in four dimensions, the first column far from 0, and some noise. */
function plane(count: number, noise = 0): number[][] {
  const prng = createTestPrng(4);
  return Array.from({ length: count }, () => {
    const [a, b] = [prng.uniform(), prng.uniform()];
    const row = [100 + a, 2 * a + b, b, a - b + 2];
    return row.map((x) => x + noise * prng.uniform());
  });
}

function near(found: readonly ArrayLike<number>[], X: readonly ArrayLike<number>[], most: number) {
  assert.is(found.length, X.length);
  found.forEach((row, i) =>
    Array.from(X[i]!).forEach((x, j) =>
      assert.ok(Math.abs(row[j]! - x) <= most, `row ${i}, column ${j}: ${row[j]}, not ${x}`),
    ),
  );
}

test('pca: inverseTransform works with a variance ratio target and with whitening', async () => {
  const X = plane(300);
  for (const standardize of [false, true]) {
    const model = await new PCA({ nComponents: 0.999, whiten: true, standardize }).fit(X);
    assert.is(model.components.length, 2, 'rows lie in a plane');
    const codes = await model.transform(X);
    for (const t of [0, 1]) {
      const own = codes.map((code) => code[t]!);
      const mean = own.reduce((sum, z) => sum + z, 0) / own.length;
      const variance = own.reduce((sum, z) => sum + (z - mean) ** 2, 0) / (own.length - 1);
      assert.ok(Math.abs(mean) < 1e-3 && Math.abs(variance - 1) < 1e-3, `${mean}, ${variance}`);
    }
    near(await model.inverseTransform(codes), X, 1e-3);
  }
  const few = await new PCA({ nComponents: 0.5 }).fit(X);
  assert.is(few.components.length, 1);
  const wide = await new PCA({ nComponents: 0.99 }).fit(
    X.map((_, i) => Array.from({ length: 40 }, (__, j) => Math.sin(i * (j + 1)))),
  );
  assert.ok(wide.components.length > 20, `${wide.components.length} of 40 columns that vary alike`);
});

test('nmf and sparse coding reconstruct rows from components; dml has no inverse', async () => {
  const X = plane(60);
  const parts = await new NMF({ nComponents: 2 }).fit(X);
  const codes = await parts.transform(X);
  const sums = codes.map((code) =>
    X[0]!.map((_, j) => code.reduce((sum, w, t) => sum + w * parts.components[t]![j]!, 0)),
  );
  near(await parts.inverseTransform(codes), sums, 1e-3);
  near(sums, X, 2);
  const atoms = await new DictionaryLearning({ nComponents: 5, alpha: 0.01 }).fit(X);
  near(await atoms.inverseTransform(await atoms.transform(X)), X, 2);
  const distance = await new MetricLearning({ nComponents: 2 }).fit(
    X,
    X.map((_, i) => i % 2),
  );
  const refused = await distance.inverseTransform([[1, 2]]).catch(({ message }: Error) => message);
  assert.match(String(refused), /dml cannot reconstruct rows/);
});

test("an autoencoder's reconstruction error equals its reported loss", async () => {
  const X = plane(200, 0.1);
  for (const layers of ['8,2,8', '2', '6,3']) {
    const model = await new Autoencoder({ hiddenLayerSizes: layers, maxIter: 40 }).fit(X);
    const found = await model.inverseTransform(await model.transform(X));
    const errors = X[0]!.map((_, j) => {
      const mean = X.reduce((sum, row) => sum + row[j]!, 0) / X.length;
      const spread = X.reduce((sum, row) => sum + (row[j]! - mean) ** 2, 0);
      return X.reduce((sum, row, i) => sum + (row[j]! - found[i]![j]!) ** 2, 0) / spread;
    });
    const loss = errors.reduce((sum, error) => sum + error / 2, 0) / errors.length;
    const { loss: own = NaN } = await model.score(X);
    assert.ok(Math.abs(loss - own) < 1e-3 * own, `${layers}: ${loss}, not ${own}`);
  }
});

test('predict --inverse reads what predict has written', async () => {
  await withFolder(async (folder) => {
    const X = plane(50);
    const lines = X.map((row) => row.join(','));
    writeFileSync(join(folder, 'x.csv'), `a,b,c,d\n${lines.join('\n')}\n`);
    const run = (line: string) => perpetuum(line.split(' '), folder);
    const trained = await run('train pca x.csv --n-components 99.9% --whiten --out m --json');
    const { factors = [] } = lastEvent(trained) as { factors?: { share: number }[] };
    const shares = factors.reduce((sum, { share }) => sum + share, 0);
    assert.ok(factors.length === 2 && Math.abs(shares - 1) < 1e-4, trained.err);
    await run('predict m x.csv --as csv --out z.csv');
    await run('predict m z.csv --inverse --as csv --out back.csv');
    const [names, ...rows] = readFileSync(join(folder, 'back.csv'), 'utf8').trim().split('\n');
    assert.is(names, 'a,b,c,d');
    near(
      rows.map((row) => row.split(',').map(Number)),
      X,
      2e-3,
    );
    assert.match((await run('explain m')).out, /component +share +cumulative +top loadings/);
    const wrong = await run('train pca x.csv --n-components 100%');
    assert.match(
      wrong.err,
      /--n-components must be an integer .* or a share such as 95%, got "100%"/,
    );
    await run('train kmeans x.csv --n-clusters 2 --out k');
    assert.match(
      (await run('predict k z.csv --inverse')).err,
      /--inverse is for models that encode/,
    );
  });
});

test('components render as images, with 0 as black, or as gray if values are signed', async () => {
  const shape = { width: 3, height: 2, channels: 1 };
  const decoded = async (vector: readonly number[], image = shape) => {
    const address = toImageUrl(Float32Array.from(vector), image)!;
    const bytes = Buffer.from(address.replace('data:image/png;base64,', ''), 'base64');
    const found = await decodeImage(bytes, false);
    assert.ok(typeof found === 'object', vector.join());
    return [found.width, found.height, ...found.data.filter((_, i) => i % 4 === 0)];
  };
  assert.equal(await decoded([0, 1, 2, 3, 4, 5]), [3, 2, 0, 51, 102, 153, 204, 255]);
  assert.equal(await decoded([-2, 2, 0, 1, 0, 0]), [3, 2, 0, 255, 128, 191, 128, 128]);
  const colours = { width: 1, height: 2, channels: 3 };
  assert.equal(await decoded([5, 0, 0, 1, 0, 0], colours), [1, 2, 255, 51]);
  assert.is(toImageUrl(new Float32Array(5), shape), undefined);
});

test.run();
