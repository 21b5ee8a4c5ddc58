// Factor models against float64: eigenvectors, optimality conditions, exact alternating least squares and AdaGrad steps.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { sumBy, upTo } from '../../../src/base/lists.ts';
import { copyNumbers } from '../../../src/apps/api/estimators/estimator.ts';
import { mf } from '../../../src/models/factors/mf/model.ts';
import { minRows } from '../../../src/models/factors/pca/covariance.ts';
import { allClose, createTestPrng } from '../../helpers/lab.ts';
import { assertNonIncreasing, close, fit as fitRatings, plant } from '../../helpers/mf.ts';
import { withThreadlessHost } from '../../helpers/threadless.ts';
import { computeGradient, dot } from '../../oracle/convex.ts';
import { covariance, eigenpairs } from '../../oracle/eigen.ts';
import {
  alternatingLeastSquares,
  objective,
  predicted,
  type Triple,
} from '../../oracle/factorization.ts';
import {
  createAdaGrad,
  discountOutlier,
  measureLoss,
  scoreByPairs,
  toBfloat16,
} from '../../oracle/fm.ts';
import { implicitMinimum, implicitObjective } from '../../oracle/implicit.ts';
import { solveLasso } from '../../oracle/lasso.ts';
import { defineFamily } from './families.ts';
import {
  average,
  chunk,
  drawRows,
  fit,
  measure,
  measureColumns,
  toClasses,
  type Row,
} from './fit.ts';

const oracleTest = defineFamily('factors');

type Vector = readonly number[];

function centre(rows: readonly Row[], standardize: boolean): readonly Row[] {
  const columns = measureColumns(rows);
  return rows.map((row) => ({
    ...row,
    x: columns.map(({ mean, deviation }, j) => (row.x[j]! - mean) / (standardize ? deviation : 1)),
  }));
}

// The shapes select Lanczos on the columns, Lanczos on the rows, and the covariance matrix.
for (const [count, columns, options] of [
  [40, 5, '--standardize'],
  [40, 5, '--no-standardize --whiten'],
  [6, 30, '--no-standardize'],
  [minRows, 3, '--no-standardize'],
] as const) {
  oracleTest(
    `pca ${options}: projects ${count} × ${columns} values on the leading eigenvectors`,
    async () => {
      const rows = drawRows(count, columns);
      const model = await fit(`pca --n-components 2 --tol 1e-6 ${options}`, rows);
      const centred = centre(rows, options === '--standardize');
      const repeated = centred.flatMap(({ x, w }) => upTo(w).map(() => x));
      const pairs = eigenpairs(covariance(repeated));
      const rest = sumBy(pairs.slice(2), ({ value }) => value);
      close(model.objective, rest * (1 - 1 / repeated.length), 1e-5, 'objective');
      close(
        model.metrics['explained'],
        1 - rest / sumBy(pairs, ({ value }) => value),
        1e-5,
        'explained',
      );
      const codes = await model.predict(rows.slice(0, 20));
      pairs.slice(0, 2).forEach(({ value, vector }, t) => {
        const expected = centred
          .slice(0, 20)
          .map(({ x }) => dot(x, vector) / (options.includes('whiten') ? Math.sqrt(value) : 1));
        const actual = codes.map((code) => code[t]!);
        allClose(
          actual.map((z) => z * Math.sign(dot(actual, expected))),
          expected,
          1e-4,
          `component ${t}`,
        );
      });
    },
  );
}

const table = drawRows(20, 4);
const totalWeight = sumBy(table, ({ w }) => w);
const halfSquare = (x: number, y: number) => (x - y) ** 2 / 2;

/** The weighted divergence of `table` from codes × components, plus the penalty of the codes. */
const sumErrors = (
  codes: readonly Vector[],
  components: Vector,
  {
    divergence = halfSquare,
    penalty,
  }: { divergence?: typeof halfSquare; penalty: (x: number) => number },
) =>
  totalWeight *
  average(table, ({ x }, i) => {
    const restore = (j: number) =>
      codes[i]!.reduce((total, c, t) => total + c * components[4 * t + j]!, 0);
    return sumBy(upTo(4), (j) => divergence(x[j]!, restore(j))) + sumBy(codes[i]!, penalty);
  });

for (const [options, divergence] of [
  ['--solver coordinate', halfSquare],
  ['--solver multiplicative --init random', halfSquare],
  [
    '--beta-loss kullback-leibler --init random',
    (x: number, y: number) => x * Math.log(x / y) - x + y,
  ],
] as const) {
  oracleTest(`nmf ${options}: ends at a stationary point of its objective`, async () => {
    const model = await fit(
      `nmf --n-components 2 --lambda 0.6 --l1-ratio 0.3 --tol 0 --partitions 1 ${options}`,
      table,
    );
    const penalty = (x: number) => 0.6 * (0.3 * x + (0.7 / 2) * x * x);
    const evaluate = (p: Vector) =>
      sumErrors(chunk(p.slice(8), 2), p, { divergence, penalty }) + sumBy(p.slice(0, 8), penalty);
    const parameters = [...model.tensor('parts'), ...(await model.predict()).flat()];
    close(model.objective, evaluate(parameters), 1e-4, 'objective');
    // The KKT conditions, within a tenth of the L1 term's slope.
    const residuals = computeGradient(evaluate, parameters).map((g, i) =>
      Math.min(g, parameters[i]!),
    );
    allClose(
      residuals,
      parameters.map(() => 0),
      0.018,
      'projected gradient',
    );
  });
}

oracleTest(
  'sparse-coding: the codes solve the lasso, and the atoms are optimal on the unit sphere',
  async () => {
    const model = await fit(
      'sparse-coding --n-components 2 --alpha 0.3 --tol 0 --max-iter 300 --partitions 1',
      table,
    );
    const atoms = chunk(model.tensor('dictionary'), 4);
    const x = upTo(4).map((j) => atoms.map((atom) => atom[j]!));
    const codes = table.map(
      (row) => solveLasso({ x, y: row.x, lambda: 0.3 / 4, intercept: false }).beta,
    );
    // The manual promises three digits for codes.
    allClose((await model.predict()).flat(), codes.flat(), 5e-3, 'codes');
    const evaluate = (p: Vector) => sumErrors(codes, p, { penalty: (c) => 0.3 * Math.abs(c) });
    close(model.objective, evaluate(atoms.flat()), 1e-4, 'objective');
    chunk(computeGradient(evaluate, atoms.flat()), 4).forEach((gradient, t) =>
      allClose(
        atoms[t]!,
        gradient.map((g) => -g / Math.hypot(...gradient)),
        5e-3,
        `atom ${t}`,
      ),
    );
  },
);

const tableWithOutlier = table.with(7, { ...table[7]!, x: table[7]!.x.with(1, 20) });

for (const [classes, hasOutlier] of [
  [0, false],
  [0, true],
  [2, false],
  [3, true],
] as const) {
  const name = `${classes} classes${hasOutlier ? ', an outlier' : ''}`;
  oracleTest(`fm: matches AdaGrad in float64, row by row (${name})`, async () => {
    const source = hasOutlier ? tableWithOutlier : table;
    const given = classes === 0 ? source : toClasses(source, classes);
    const [rank, lambda, rate] = [2, 0.3, 0.5];
    const options = `--n-components ${rank} --lambda ${lambda} --max-iter 2 --batch-size 1 --partitions 1 --no-shuffle`;
    const task = classes === 0 ? 'regression' : 'classification';
    const train = (eta: number) =>
      fit(`fm --task ${task} ${options} --learning-rate ${eta}`, given);
    // A negligible learning rate reveals the initial parameters.
    const [start, model] = [await train(1e-12), await train(rate)];
    const [intercept, embeddings] = [
      Float64Array.from(start.tensor('intercept')),
      Float64Array.from(start.tensor('embeddings')),
    ];
    const machine = { rank, width: embeddings.length / 4, table: embeddings, intercept };
    const rows = centre(given, true);
    const { mean, deviation } =
      classes === 0 ? measure(rows, ({ y }) => y) : { mean: 0, deviation: 1 };
    const norm = Math.sqrt(sumBy(rows, ({ x }) => dot(x, x)) / rows.length);
    const peaks = upTo(4).map((j) => Math.max(...rows.map(({ x }) => x[j]! ** 2)));
    const optimizer = createAdaGrad(machine, { rate: rate / norm, interceptRate: rate, peaks });
    const tails = peaks.map((peak) => Math.max(1, peak / Math.sqrt(rows.length)));
    const penalize = (j, noise) => ({
      factors:
        noise *
        toBfloat16(
          (lambda * (0.5 * norm * tails[j] * Math.sqrt(totalWeight) + 4 * norm ** 2)) / totalWeight,
        ),
      weight: noise * toBfloat16((4 * lambda) / totalWeight),
    });
    const outlierSquare = Math.max(norm ** 2, Math.sqrt(rows.length) * Math.max(1, norm ** 2 / 4));
    assert.is(Math.max(...peaks) > outlierSquare, hasOutlier);
    // The noise is measured since the start of a clock, and the clocks of the first epoch grow.
    const starts = rows.map((_, clock) => Math.round(rows.length * (clock / rows.length) ** 1.5));
    let seen = [];
    const losses = [...rows, ...rows].map(({ x, y, w }, i) => {
      const entries = [...x.entries()];
      const stepWeight = w * discountOutlier(entries, outlierSquare);
      const { loss, residuals } = measureLoss(
        classes,
        scoreByPairs(machine, entries),
        (y - mean) / deviation,
      );
      if (i >= rows.length || starts.includes(i)) seen = [];
      seen.push({ w: stepWeight, square: dot(residuals, residuals) / residuals.length });
      const noise = Math.sqrt(average(seen, ({ square }) => square));
      optimizer.step(
        entries,
        residuals.map((residual) => (stepWeight * rows.length * residual) / totalWeight),
        (j) => penalize(j, noise),
        { cooldown: hasOutlier ? Math.min(1, (2 * rows.length - i - 0.5) / (rows.length / 2)) : 1 },
      );
      return deviation ** 2 * loss;
    });
    allClose(
      [...model.tensor('embeddings'), ...model.tensor('intercept')],
      [...embeddings, ...intercept],
      1e-5,
      'parameters',
    );
    close(
      model.objective,
      average(rows, (_, i) => losses[rows.length + i]!),
      1e-5,
      'mean loss of the last epoch',
    );
    const predictions = rows
      .map(({ x }) => scoreByPairs(machine, [...x.entries()]))
      .flatMap((z) =>
        classes === 0
          ? [mean + deviation * z[0]!]
          : upTo(classes).map((y) => Math.exp(-measureLoss(classes, z, y).loss)),
      );
    allClose((await model.predict()).flat(), predictions, 1e-4, 'predictions');
  });
}

oracleTest('mf --implicit: the objective and optimum match a dense float64 reference', async () => {
  await withThreadlessHost(async (host) => {
    const prng = createTestPrng(5);
    const known = { users: 40, items: 25 };
    const train: Triple[] = [];
    for (let u = 0; u < known.users; u++) {
      for (let i = 0; i < known.items; i++) {
        const likes = u % 3 === i % 3 ? 0.6 : 0.1;
        if (prng.uniform() < likes) train.push([u, i, prng.below(4)]);
      }
    }
    for (const [rank, lambda, confidence, subspace] of [
      [3, 0.5, 2, 0],
      [6, 2, 10, 4],
      [9, 1, 0.5, 8],
    ] as const) {
      const options = {
        solver: 'als',
        implicit: true,
        'n-components': rank,
        lambda,
        confidence,
        subspace,
      };
      const shape = { ...known, rank, lambda, confidence };
      const ask = { maxIter: 800, tol: 1e-8, partitions: 2 };
      const fitted = await fitRatings(host, { train, known }, options, ask);
      const { outcome, factors, objectives } = fitted;
      assert.is(factors.userBias.length, 0, 'no biases');
      close(outcome.objective, implicitObjective(shape, train, factors), 1e-5, 'objective');
      assertNonIncreasing(objectives, `rank ${rank}`);
      const start = Float64Array.from({ length: 25 * rank }, () => prng.uniform() - 0.5);
      const best = implicitMinimum(shape, train, start);
      assert.ok(outcome.objective <= best * (1 + 2e-3), `${outcome.objective}, want ${best}`);
    }
  });
});

for (const solver of ['als', 'ccd']) {
  oracleTest(`mf ${solver}: reaches the objective of exact ALS in float64`, async () => {
    await withThreadlessHost(async (host) => {
      for (const [seed, rank, lambda, subspace] of [
        [1, 1, 0.05, 0],
        [2, 3, 0.1, 0],
        [3, 6, 0.05, 4],
      ] as const) {
        const { train, known } = plant({ users: 50, items: 30, share: 0.6 }, seed);
        const options = { solver, 'n-components': rank, lambda, subspace, bias: false };
        const ask = { maxIter: 600, tol: 1e-8, partitions: 2 };
        const { outcome } = await fitRatings(host, { train, known }, options, ask);
        const best = alternatingLeastSquares(
          train,
          { ...known, rank, lambda },
          createTestPrng(seed),
        );
        const above = outcome.objective / best - 1;
        assert.ok(above <= 1e-3, `rank ${rank}: ${above} above ${best}`);
        assert.is(outcome.converged, true);
        assert.is(outcome.tol, 1e-8);
        assert.ok(outcome.nIter < 600);
      }
    });
  });
}

oracleTest('mf sgd: the objective is within 1% of the ALS optimum', async () => {
  await withThreadlessHost(async (host) => {
    for (const [seed, rank, lambda] of [
      [1, 2, 0.05],
      [2, 3, 0.1],
      [3, 5, 0.2],
    ] as const) {
      const shape = { users: 50, items: 30, share: 0.7 };
      const ratings = plant(shape, seed);
      const options = { 'n-components': rank, lambda, shrinkage: 0, blocks: 2, bias: false };
      const { outcome } = await fitRatings(
        host,
        { train: ratings.train, known: ratings.known },
        options,
        { maxIter: 400, audit: false },
      );
      // Without biases sgd factorizes the difference to the mean.
      const mean = sumBy(ratings.train, ([, , rating]) => rating) / ratings.train.length;
      const best = alternatingLeastSquares(
        ratings.train.map(([user, item, rating]) => [user, item, rating - mean]),
        { users: 50, items: 30, rank, lambda },
        createTestPrng(seed),
      );
      const above = outcome.objective / best - 1;
      assert.ok(above <= 0.01, `rank ${rank} lambda ${lambda}: ${above} above ${best}`);
      assert.ok(above >= -0.01, `rank ${rank} lambda ${lambda}: the oracle missed: ${above}`);
    }
  });
});

for (const solver of ['sgd', 'als', 'ccd']) {
  oracleTest(`mf ${solver}: the biases are optimal, and predictions add them to the products`, () =>
    withThreadlessHost(async (host) => {
      const { train, known } = plant({ users: 20, items: 15, share: 0.8 }, 4);
      const options = { solver, 'n-components': 2, lambda: 0.2, shrinkage: 0, blocks: 2 };
      const { outcome, factors, judged } = await fitRatings(
        host,
        { train, held: train, known },
        options,
        { maxIter: 200, tol: 1e-8, test: undefined },
        async (session, trained, held) =>
          copyNumbers(await mf.predict(session, trained, held(), { probabilities: false })),
      );
      close(outcome.objective, objective(factors, train, 0.2), 1e-6, 'objective');
      allClose(
        judged!,
        train.map(([user, item]) => predicted(factors, user, item)),
        1e-4,
        'predictions',
      );
      for (const side of [0, 1] as const) {
        const residuals = upTo(known.items).map((id) => {
          const rated = train.filter((triple) => triple[side] === id);
          return (
            sumBy(rated, ([user, item, rating]) => rating - predicted(factors, user, item)) /
            rated.length
          );
        });
        // The ratings have a standard deviation of about 1.
        allClose(
          residuals,
          residuals.map(() => 0),
          0.01,
          `mean residuals of side ${side}`,
        );
      }
    }),
  );
}

for (const count of [40, minRows]) {
  oracleTest(`truncated-svd: ${count} rows give the leading eigenvectors of XᵀX`, async () => {
    const rows = drawRows(count, 5);
    const model = await fit('truncated-svd --tol 1e-6', rows);
    const gram = upTo(5).map((i) =>
      upTo(5).map((j) => sumBy(rows, ({ x, w }) => w * x[i]! * x[j]!)),
    );
    const codes = await model.predict(rows.slice(0, 20));
    eigenpairs(gram)
      .slice(0, 2)
      .forEach(({ value, vector }, t) => {
        close(
          (model.facts['singularValues'] as number[])[t],
          Math.sqrt(value),
          1e-4,
          'singular value',
        );
        const { deviation } = measure(rows, ({ x }) => dot(x, vector));
        close((model.facts['variances'] as number[])[t], deviation ** 2, 1e-3, 'variance');
        const [expected, actual] = [
          rows.slice(0, 20).map(({ x }) => dot(x, vector)),
          codes.map((code) => code[t]!),
        ];
        allClose(
          actual.map((z) => z * Math.sign(dot(actual, expected))),
          expected,
          1e-3,
          `component ${t}`,
        );
      });
  });
}

for (const offset of [2000, 1e5]) {
  oracleTest(
    `truncated-svd: the explained variance is that of the codes, for columns near ${offset}`,
    async () => {
      const rows = drawRows(300, 3).map((row) => ({
        ...row,
        x: row.x.map((x) => Math.fround(offset + 4 * x)),
      }));
      const model = await fit('truncated-svd --n-components 1', rows);
      const vector = [...model.tensor('components')];
      const { deviation } = measure(rows, ({ x }) => dot(x, vector));
      close((model.facts['variances'] as number[])[0] / deviation ** 2, 1, 1e-3, 'variance');
    },
  );
}

test.run();
