// Standard errors of linear models match closed forms and the empirical variation over many fits.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { close, ElasticNet, Lasso, LogisticRegression } from '../../../src/index.ts';
import type { Explanation } from '../../../src/index.ts';
import { createPrng } from '../../../src/base/prng.ts';
import {
  computeCovariances,
  computeQuasiErrors,
  countPaddedColumns,
  computeRegressionDerivatives,
} from '../../../src/models/linear/shared/standard-errors.ts';
import { sumSandwichMoments } from '../../../src/models/linear/shared/sandwich-moments.ts';
import { withHost } from '../../helpers/hosts.ts';

test.after(close);

const prng = createPrng(3);
const normal = () =>
  Math.sqrt(-2 * Math.log(1 - prng.uniform())) * Math.cos(2 * Math.PI * prng.uniform());
const near = (found: number, wanted: number, share: number, what: string) =>
  assert.ok(Math.abs(found / wanted - 1) < share, `${what}: ${found}, not ${wanted}`);

/** The covariances of a least-squares model that predicts 0, so that the targets are its residuals. */
function estimateCovariances(host, rows, targets, active) {
  const columns = rows[0].length;
  const stride = countPaddedColumns(columns);
  const cells = new Float64Array(rows.length * stride);
  rows.forEach((row, i) => cells.set([...row, 1], i * stride));
  const ones = new Float64Array(rows.length).fill(1);
  const sample = {
    columns,
    cells,
    targets,
    weights: ones,
    counts: ones,
    offsets: ones.map(() => 0),
  };
  const model = { outputs: 1, unit: 'number', getWeight: () => 0, getIntercept: () => 0 };
  return computeCovariances(host, sumSandwichMoments(host, model, sample)[0], active);
}

test('standard errors: a slope has the variance of the closed form, even with a large offset', () =>
  withHost(1, (host) => {
    const xs = Array.from({ length: 4000 }, () => 2000 + 5 * normal());
    const residuals = xs.map(() => 3 * normal());
    const mean = xs.reduce((sum, x) => sum + x, 0) / xs.length;
    const squares = xs.reduce((sum, x) => sum + (x - mean) ** 2, 0);
    const weighted = xs.reduce((sum, x, i) => sum + ((x - mean) * residuals[i]) ** 2, 0);
    // The first column has no weight, so its correlation with the second does not count.
    const rows = xs.map((x) => [x + normal(), x]);
    const variance = estimateCovariances(host, rows, residuals, [1])(0, 0);
    // The ridge of 1e-6 enters twice.
    near(variance, weighted / squares ** 2, 3e-6, 'variance');
  }));

test('standard errors: the quasi-standard error of a category is 1 / √count', () =>
  withHost(1, (host) => {
    const [counts, columns] = [
      [50, 200, 800],
      [0, 1, 2],
    ];
    const rows = counts.flatMap((count, k) =>
      Array(count).fill(columns.map((j) => Number(j === k))),
    );
    const residuals = rows.map((_, i) => (-1) ** i);
    const errors = computeQuasiErrors(estimateCovariances(host, rows, residuals, columns), columns);
    counts.forEach((count, k) => near(errors[k]!, 1 / Math.sqrt(count), 0.01, `category ${k}`));
  }));

test('standard errors: the Poisson, gamma and Huber derivatives are correct', () => {
  const [y, z] = [3, 0.7];
  const mean = Math.exp(z);
  // Deviances are twice the negative logarithm of the likelihood.
  const poisson = computeRegressionDerivatives({ kind: 'poisson' }, y, z);
  near(poisson.gradient, 2 * (mean - y), 1e-4, 'poisson');
  near(poisson.hessian, 2 * mean, 1e-4, 'poisson');
  near(
    computeRegressionDerivatives({ kind: 'gamma' }, y, z).hessian,
    (2 * y) / mean,
    1e-4,
    'gamma',
  );
  const far = computeRegressionDerivatives({ kind: 'huber', delta: 1e4 }, 5e5, 0);
  near(far.gradient, -1e4, 1e-4, 'huber');
  assert.ok(Math.abs(far.hessian) < 1e-4, `huber: ${far.hessian}`);
});

/** Tables of the same kind: two columns that go together, a rare one, and categories. */
const drawTable = () =>
  Array.from({ length: 300 }, () => {
    const size = normal();
    const [a, b] = [100 + 10 * size, size + normal()];
    const [rare, place] = [prng.uniform() < 0.15, ['town', 'village', 'woods'][prng.below(3)]!];
    const level = 0.08 * (a - 100) - 0.5 * b + (rare ? 1.2 : 0) + (place === 'town' ? 0.8 : 0);
    const draw = level + Math.log(1 / (1 - prng.uniform()) - 1);
    const line = level + (1 + Math.abs(b)) * normal();
    const mean = Math.exp(1 + level / 4);
    let count = 0;
    for (let left = mean + Math.log(1 - prng.uniform()); left > 0; count++) {
      left += Math.log(1 - prng.uniform());
    }
    return {
      a,
      b,
      rare,
      place,
      yes: draw > 0,
      three: draw < -1 ? 'low' : draw < 1 ? 'mid' : 'top',
      line,
      count,
    };
  });

const others = ['yes', 'three', 'line', 'count'];
const dropping = (label: string) => {
  return { threads: 1, table: { drop: others.filter((one) => one !== label) } };
};
type Fit = (rows: ReturnType<typeof drawTable>) => Promise<{ explain(): Promise<Explanation> }>;
const fits: Readonly<Record<string, Fit>> = {
  logistic: (rows) => new LogisticRegression(dropping('yes')).fit(rows, 'yes'),
  mlr: (rows) => new LogisticRegression({ ...dropping('three'), lambda: 1e-4 }).fit(rows, 'three'),
  lasso: (rows) => new Lasso({ ...dropping('line'), alpha: 1e-4 }).fit(rows, 'line'),
  'elastic-net of counts': (rows) =>
    new ElasticNet({ ...dropping('count'), loss: 'poisson', alpha: 1e-4 }).fit(rows, 'count'),
};

for (const [name, fit] of Object.entries(fits)) {
  test(`explain: the confidence intervals of ${name} match the sampling variation`, async () => {
    const effects = new Map<string, { adds: number; margin: number }[]>();
    for (let i = 0; i < 40; i++) {
      for (const { name: column, effect } of (await (await fit(drawTable())).explain()).columns) {
        // Which category is the highest changes.
        if (column === 'place') continue;
        const { scoreChange: adds, margin = NaN } = effect!;
        effects.set(column, [...(effects.get(column) ?? []), { adds, margin }]);
      }
    }
    assert.is(effects.size, 3);
    for (const [column, found] of effects) {
      const mean = (of: (one: (typeof found)[number]) => number) =>
        found.reduce((sum, one) => sum + of(one), 0) / found.length;
      const middle = mean(({ adds }) => adds);
      const spread = Math.sqrt(mean(({ adds }) => (adds - middle) ** 2));
      // The spread of 40 has a standard error of 11 %.
      near(mean(({ margin }) => margin) / 1.96, spread, 0.35, `${name}, ${column}`);
    }
  });
}

test.run();
