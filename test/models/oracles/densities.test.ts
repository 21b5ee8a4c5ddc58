// Naive Bayes against Bayes' rule, and Gaussian mixtures against expectation–maximization in float64.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { sumBy, upTo } from '../../../src/base/lists.ts';
import { softmax } from '../../../src/base/softmax.ts';
import { close as closeHosts, GaussianMixture, makeBlobs } from '../../../src/index.ts';
import { allClose, close } from '../../helpers/lab.ts';
import { estimate, expect, logNormal, type Component } from '../../oracle/mixture.ts';
import { defineFamily } from './families.ts';
import {
  average,
  drawRows,
  fit,
  fitFile,
  measure,
  toClasses,
  writeLines,
  type Row,
} from './fit.ts';

const oracleTest = defineFamily('densities');
test.after(closeHosts);

const rows = toClasses(drawRows(80, 4), 3);
const total = (members: readonly Row[], term: (row: Row) => number) =>
  sumBy(members, (row) => row.w * term(row));

/** ln P(x_j | class), from the rows of the class. */
const likelihoods: Record<string, (members: readonly Row[], j: number, x: number) => number> = {
  'gaussian --var-smoothing 0.1'(members, j, value) {
    const { mean, deviation } = measure(members, ({ x }) => x[j]!);
    const variance = deviation ** 2 + 0.1 * measure(rows, ({ x }) => x[j]!).deviation ** 2;
    return logNormal([value], { mean: [mean], covariance: [[variance]] });
  },
  'multinomial --alpha 3': (members, j, value) =>
    value *
    Math.log((total(members, ({ x }) => x[j]!) + 3) / (total(members, ({ x }) => sumBy(x)) + 12)),
  'bernoulli --binarize 1': (members, j, value) =>
    Math.log(
      (total(members, ({ x }) => Number(x[j]! > 1 === value > 1)) + 1) /
        (total(members, () => 1) + 2),
    ),
};

for (const [flags, likelihood] of Object.entries(likelihoods)) {
  oracleTest(`naive-bayes --distribution ${flags}: follows Bayes' rule`, async () => {
    const model = await fit(`naive-bayes --distribution ${flags}`, rows);
    const score = ({ x }: Row, k: number) => {
      const members = rows.filter(({ y }) => y === k);
      return (
        Math.log(average(rows, ({ y }) => Number(y === k))) +
        sumBy(upTo(4), (j) => likelihood(members, j, x[j]!))
      );
    };
    (await model.predict()).forEach((shares, i) =>
      allClose(shares, softmax(upTo(3).map((k) => score(rows[i]!, k))), 1e-5, `row ${i}`),
    );
    close(model.objective, -average(rows, (row) => score(row, row.y)), 1e-5, 'objective');
  });
}

oracleTest(
  'naive-bayes: a category is one multinomial feature, and a truth value a Bernoulli one',
  async () => {
    const lines = [
      'red,yes,a',
      'red,yes,a',
      'blue,no,a',
      'green,no,b',
      'green,no,b',
      'red,yes,b',
      'blue,no,b',
    ];
    const model = await fitFile(
      'naive-bayes --priors 0.2,0.8',
      writeLines(['colour,paid,class', ...lines]),
    );
    const [a, b] = [0.2 * (3 / 6) * (3 / 5), 0.8 * (2 / 7) * (2 / 6)];
    allClose((await model.predict())[0]!, [a / (a + b), b / (a + b)], 1e-5, 'red, yes');
  },
);

const diagonal = (variances: readonly number[]) =>
  variances.map((x, i) => variances.map((_, j) => (i === j ? x : 0)));
const readDiagonal = ({ covariance }: Component) => covariance.map((row, j) => row[j]!);

/** Constrains the covariance of a component. */
const constraints = {
  full: (own: Component) => own.covariance,
  diag: (own: Component) => diagonal(readDiagonal(own)),
  spherical: (own: Component) =>
    diagonal(own.mean.map(() => sumBy(readDiagonal(own)) / own.mean.length)),
  tied: (own: Component, all: readonly Component[]) =>
    own.covariance.map((row, i) =>
      row.map((_, j) => sumBy(all, (each) => each.weight * each.covariance[i]![j]!)),
    ),
};

for (const [covarianceType, constrain] of Object.entries(constraints)) {
  oracleTest(`gaussian-mixture ${covarianceType}: an iteration is a step of EM`, async () => {
    for (const nFeatures of [1, 5]) {
      const { X } = makeBlobs({ nSamples: 150, nFeatures, clusterStd: 4 });
      const sampleWeight = X.map((_, i) => 1 + (i % 3));
      const options = {
        nComponents: 3,
        covarianceType,
        regCovar: 0.5,
        maxIter: 1,
        tol: 1e9,
        threads: 1,
      };
      const estimator = new GaussianMixture(options as never);
      const first = await estimator.fit(X, undefined, { sampleWeight });
      const second = await estimator
        .clone({ warmStart: first })
        .fit(X, undefined, { sampleWeight });
      const before = first.weights.map((weight, k) => ({
        weight,
        mean: first.means[k]!,
        covariance: first.covariances[k]!,
      }));
      const steps = X.map((x) => expect(x, before));
      allClose(
        await first.scoreSamples(X),
        steps.map(({ density }) => density),
        1e-4,
        'densities',
      );
      allClose(
        (await first.predictProba(X)).flat(),
        steps.flatMap(({ shares }) => shares),
        1e-4,
        'shares',
      );
      close(
        second.lowerBound,
        sumBy(upTo(150), (i) => sampleWeight[i]! * steps[i]!.density) / 300,
        1e-5,
        'bound',
      );
      const after = upTo(3).map((k) =>
        estimate(
          X,
          steps.map(({ shares }, i) => (shares[k]! * sampleWeight[i]!) / 300),
        ),
      );
      allClose(
        second.weights,
        after.map(({ weight }) => weight),
        1e-5,
        'weights',
      );
      allClose(
        second.means.flat(),
        after.flatMap(({ mean }) => mean),
        1e-4,
        'means',
      );
      const expected = after.flatMap((own) =>
        constrain(own, after).flatMap((row, i) => row.with(i, row[i]! + 0.5)),
      );
      allClose(second.covariances.flat(2), expected, 1e-3, 'covariances');
    }
  });
}

oracleTest('gaussian-mixture: collinear columns keep their exact small variance', async () => {
  const { X: pairs } = makeBlobs({ nSamples: 200, centers: 1, clusterStd: 100 });
  const collinear = pairs.map(([a, b]) => [a!, a! + 1e-4 * b!].map(Math.fround));
  const {
    covariance: [[aa], [ab, bb]],
  } = estimate(
    collinear,
    collinear.map(() => 1 / 200),
  );
  const wanted = 1 / (bb! - ab! ** 2 / aa!);
  const estimator = new GaussianMixture({ regCovar: 0, threads: 1 });
  // A warm start from independent columns finds out only after its first f32 products.
  const warm = estimator.clone({ warmStart: await estimator.fit(pairs), maxIter: 1, tol: 1e9 });
  for (const each of [estimator, warm]) {
    const found = (await each.fit(collinear)).precisions[0]![1]![1]!;
    // The variance is 1e-8 of the column's, to which 1e-12 is added.
    close(found / wanted, 1, 1e-3, 'precision');
  }
});

oracleTest('gaussian-mixture: BIC finds the number of blobs', async () => {
  const { X } = makeBlobs({
    nSamples: 600,
    centers: [
      [0, 0],
      [8, 0],
      [0, 8],
    ],
  });
  const bics = [];
  for (const nComponents of [1, 2, 3, 4, 5]) {
    const model = await new GaussianMixture({ nComponents, threads: 1 }).fit(X);
    const { logLikelihood, bic } = await model.score(X);
    close(bic, -1200 * logLikelihood + (6 * nComponents - 1) * Math.log(600), 1e-6, 'BIC');
    bics.push(bic);
  }
  assert.is(bics.indexOf(Math.min(...bics)), 2);
});

oracleTest('gaussian-mixture: nInit keeps the best of its runs', async () => {
  const { X } = makeBlobs({ nSamples: 300, centers: 12 });
  const gains = [];
  for (const randomState of [1, 2, 3]) {
    const fit = (nInit) =>
      new GaussianMixture({ nComponents: 6, nInit, randomState, threads: 1 }).fit(X);
    gains.push((await fit(4)).lowerBound - (await fit(1)).lowerBound);
  }
  assert.ok(Math.min(...gains) >= 0 && Math.max(...gains) > 0.01, gains.join());
});

test.run();
