// The distributions of PCA and Gaussian mixtures, and the weights of networks, are in the units of the data.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { sumBy, upTo } from '../../../src/base/lists.ts';
import * as P from '../../../src/index.ts';
import { sumOuterProducts } from '../../../src/models/core/predict/outer-products.ts';
import { raiseCovariance } from '../../../src/models/factors/pca/likelihood.ts';
import type { Tensors } from '../../../src/models/store/tensors.ts';
import { allClose, close } from '../../helpers/lab.ts';
import { assertRefused } from '../../helpers/refused-calls.ts';

test.after(P.close);

const one = { threads: 1 };
const blobs = P.makeBlobs({ nSamples: 300, nFeatures: 3, centers: 2, centerBox: [-4, 4] });
/** Correlated columns of different scales, one of them far from 0. */
const X = blobs.X.map(([a, b, c]) => [a!, 3 * (b! + a!), 1e8 + c! - b! / 2]);

const dot = (a: readonly number[], b: readonly number[]) =>
  sumBy(upTo(a.length), (j) => a[j]! * b[j]!);
const getMean = (rows: number[][]) =>
  rows[0]!.map((_, j) => sumBy(rows, (row) => row[j]!) / rows.length);
function getCovariance(rows: number[][]) {
  const mean = getMean(rows);
  return mean.map((a, i) =>
    mean.map((b, j) => sumBy(rows, (row) => (row[i]! - a) * (row[j]! - b)) / (rows.length - 1)),
  );
}

/** Both matrices are symmetric. */
function assertInverse(a: number[][], b: number[][]) {
  const product = a.flatMap((row) => b.map((column) => dot(row, column)));
  allClose(product, [1, 0, 0, 0, 1, 0, 0, 0, 1], 1e-4, 'product');
}

const getDeterminant = ([a, b, c]: number[][]) =>
  sumBy(
    upTo(3),
    (j) => a![j]! * (b![(j + 1) % 3]! * c![(j + 2) % 3]! - b![(j + 2) % 3]! * c![(j + 1) % 3]!),
  );

for (const options of [{}, { whiten: true }, { standardize: true }]) {
  test(`PCA: scoreSamples is the normal density of getCovariance (${JSON.stringify(options)})`, async () => {
    for (const nComponents of [1, 2, 3]) {
      const model = await new P.PCA({ ...one, ...options, nComponents, tol: 1e-6 }).fit(X);
      const [covariance, precision, mean] = [
        model.getCovariance(),
        model.getPrecision(),
        getMean(X),
      ];
      assertInverse(covariance, precision);
      // With one direction left, the noise variance is that direction's.
      if (nComponents > 1) allClose(covariance.flat(), getCovariance(X).flat(), 1e-3, 'covariance');
      const densities = X.map((row) => {
        const x = row.map((value, j) => value - mean[j]!);
        const squares = dot(
          x,
          precision.map((line) => dot(line, x)),
        );
        return -(squares + Math.log((2 * Math.PI) ** 3 * getDeterminant(covariance))) / 2;
      });
      allClose(await model.scoreSamples(X), densities, 1e-3, `${nComponents} components`);
    }
  });
}

test('PCA: the kernel gives the covariance of a plain loop, for sizes around its tiles and bands', () => {
  for (const d of [1, 7, 8, 9, 16, 17, 35]) {
    const variances = upTo(Math.min(d, 5)).map((k) => 9 - k);
    const cells = Float32Array.from({ length: variances.length * d }, (_, i) => Math.sin(i));
    const floats = (name: string) => (name === 'scales' ? new Float32Array(d).fill(3) : cells);
    const pca = { variances, noiseVariance: 0.5, tensors: { floats } as Tensors };
    assert.equal(raiseCovariance(pca, 1, sumOuterProducts), raiseCovariance(pca, 1), `${d}`);
  }
});

test('PCA: rows in a plane have no density, and other decompositions have none at all', async () => {
  const flat = blobs.X.map(([a, b]) => [a!, b!, a! + b!]);
  for (const nComponents of [2, 3]) {
    const model = await new P.PCA({ ...one, nComponents }).fit(flat);
    await assertRefused(() => model.scoreSamples(flat), 'lower nComponents');
    allClose(model.getCovariance().flat(), getCovariance(flat).flat(), 1e-3, 'covariance');
  }
  const svd = await new P.TruncatedSVD(one).fit(flat);
  await assertRefused(() => svd.getCovariance(), 'it is for PCA');
});

test('PCA: a wide model has densities, but no covariance matrix', async () => {
  const wide = P.makeBlobs({ nSamples: 6, nFeatures: 4097 }).X;
  const model = await new P.PCA({ ...one, nComponents: 1 }).fit(wide);
  assert.ok((await model.scoreSamples(wide)).every(Number.isFinite));
  await assertRefused(() => model.getCovariance(), 'at most 4096 columns', 'ERR_LIMIT');
});

for (const covarianceType of ['full', 'diag', 'tied', 'spherical'] as const) {
  test(`GaussianMixture: sample has the weights, means and covariances (${covarianceType})`, async () => {
    const model = await new P.GaussianMixture({ ...one, nComponents: 2, covarianceType }).fit(
      X.slice(0, 200).concat(X.filter((_, i) => blobs.y[i])),
    );
    const count = 20_000;
    const drawn = model.sample(count);
    model.covariances.forEach((covariance, k) => {
      assertInverse(covariance, model.precisions[k]!);
      const members = drawn.X.filter((_, i) => drawn.y[i] === k);
      // Each bound is five standard errors.
      close(members.length / count, model.weights[k]!, 2.5 / Math.sqrt(count), 'weight');
      const [mean, found, error] = [
        getMean(members),
        getCovariance(members),
        5 / Math.sqrt(members.length),
      ];
      const deviations = covariance.map((row, i) => Math.sqrt(row[i]!));
      deviations.forEach((a, i) => {
        close(mean[i]!, model.means[k]![i]!, a * error, 'mean');
        deviations.forEach((b, j) =>
          close(found[i]![j]!, covariance[i]![j]!, Math.SQRT2 * a * b * error, 'covariance'),
        );
      });
    });
    assert.equal(model.sample(3).X, model.sample(3, { randomState: 1 }).X);
    assert.not.equal(model.sample(3).X, model.sample(3, { randomState: 2 }).X);
    await assertRefused(() => model.sample(0), 'nSamples of sample must be an integer from 1');
    await assertRefused(() => model.sample(2, 5 as never), 'and then { randomState }');
    await assertRefused(() => model.sample(1e9), 'at most');
    await assertRefused(() => model.sample(1, { seed: 2 } as never), 'no option seed');
  });
}

function forward({ coefs, intercepts }: P.RegressionModel | P.ClassificationModel, row: number[]) {
  return coefs.reduce((x, weights, l) => {
    const sums = intercepts[l]!.map(
      (bias, unit) =>
        bias +
        dot(
          x,
          weights.map((line) => line[unit]!),
        ),
    );
    return l < coefs.length - 1 ? sums.map((sum) => Math.max(0, sum)) : sums;
  }, row);
}

test('MLP: a forward pass with coefs and intercepts on the given features is the prediction', async () => {
  const options = { ...one, hiddenLayerSizes: [6, 4], maxIter: 20, batchSize: 16 };
  const y = blobs.X.map(([a, b, c]) => 1e9 + 20 * (a! * b! + c!));
  for (const batchNorm of [false, true]) {
    const regressor = await new P.MLPRegressor({ ...options, batchNorm }).fit(X, y);
    assert.equal(
      regressor.coefs.map((weights) => [weights.length, weights[0]!.length]),
      [
        [3, 6],
        [6, 4],
        [4, 1],
      ],
    );
    allClose(
      X.flatMap((row) => forward(regressor, row)),
      await regressor.predict(X),
      1e-3,
      'numbers',
    );
  }
  const classifier = await new P.MLPClassifier(options).fit(X, blobs.y);
  const shares = X.map((row) => forward(classifier, row)).map(
    ([a, b]) => 1 / (1 + Math.exp(a! - b!)),
  );
  allClose(
    shares,
    (await classifier.predictProba(X)).map((row) => row[1]!),
    1e-5,
    'probabilities',
  );
  const ridge = await new P.Ridge(one).fit(X, y);
  await assertRefused(() => ridge.coefs, 'use coef and intercept');
});

test('a mixture ranks a far number below a rare category or flag, and an unknown category lowest', async () => {
  const rows = upTo(1000).map((i) => ({
    amount: ((i * 37) % 100) / 29,
    shop: i % 200 === 0 ? 'rare' : `shop ${i % 3}`,
    isGift: i % 199 === 0,
  }));
  const usual = { amount: 1.7, shop: 'shop 0', isGift: false };
  const changes = [{}, { shop: 'rare' }, { isGift: true }, { amount: 7 }, { shop: 'new' }];
  const queries = changes.map((change) => ({ ...usual, ...change }));
  for (const covarianceType of ['full', 'tied', 'diag'] as const) {
    const first = await new P.GaussianMixture({ ...one, covarianceType }).fit(rows.slice(0, 400));
    const updated = await new P.GaussianMixture({ ...one, warmStart: first }).fit(rows);
    for (const model of [first, updated]) {
      const [normal = 0, rare = 0, gift = 0, far = 0, unknown = 0] =
        await model.scoreSamples(queries);
      assert.ok(normal > Math.max(rare, gift) && Math.min(rare, gift) > far, covarianceType);
      if (covarianceType !== 'diag') assert.ok(far > unknown, covarianceType);
    }
  }
});

test.run();
