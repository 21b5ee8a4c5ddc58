// --standardize of mlr and logistic: the objective is that of columns of variance 1, and the
// weights that come out score the data as it is.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { logistic } from '../../../src/models/linear/logistic/model.ts';
import { mlr } from '../../../src/models/linear/mlr/model.ts';
import { svm } from '../../../src/models/linear/svm/model.ts';
import { fitSamples } from '../../helpers/fit-cluster.ts';
import { withHost } from '../../helpers/hosts.ts';
import { createTestPrng } from '../../helpers/lab.ts';
import {
  placeSamples,
  createTrainRequest,
  createTestSession,
  readTensor,
  trainOn,
  type PlainSamples,
} from '../../helpers/models.ts';
import { objective, optimum } from '../../oracle/mlr.ts';
import { longTest } from '../../helpers/long.ts';

const storages = ['u8', 'f32', 'csr'] as const;

/** Columns of different scales; the last does not vary. */
function drawSamples(storage: PlainSamples['storage'], classes: number): PlainSamples {
  const prng = createTestPrng(4);
  const sizes = storage === 'u8' ? [200, 9, 40] : [3000, 0.01, 1];
  const targets = Array.from({ length: 150 }, () => prng.below(classes));
  const values = targets.map((k) => {
    const varied = sizes.map((size, j) => {
      if (storage === 'csr' && prng.uniform() < 0.5) return 0;
      const x = size * Math.min(0.99, 0.7 * prng.uniform() + (j === k ? 0.3 : 0));
      return storage === 'u8' ? Math.floor(x) : Math.fround(x);
    });
    return [...varied, 7];
  });
  return { storage, values, targets, columns: 4, classes, scale: storage === 'u8' ? 0.5 : 1 };
}

/** Columns divided by their deviation, as the penalty sees them. */
function scaledRows({ values, scale, columns }: PlainSamples) {
  const mean = (of: (row: readonly number[]) => number) =>
    values.reduce((sum, row) => sum + of(row), 0) / values.length;
  const deviations = Array.from({ length: columns }, (_, j) => {
    const centre = mean((row) => scale * row[j]!);
    return Math.sqrt(mean((row) => (scale * row[j]! - centre) ** 2));
  });
  const rows = values.map((row) =>
    row.flatMap((x, j) => (deviations[j]! > 0 ? [[j, (scale * x) / deviations[j]!] as const] : [])),
  );
  return { rows, deviations };
}

for (const storage of storages) {
  test(`mlr --standardize: optimizes on scaled columns, and returns unscaled weights (${storage})`, async () => {
    for (const classes of [2, 3]) {
      const samples = drawSamples(storage, classes);
      const { rows, deviations } = scaledRows(samples);
      const { targets, columns } = samples;
      const problem = { rows, targets, columns, classes, intercept: true, lambda: 1e-2 };
      const least = optimum(problem).value;
      await withHost(2, async (host) => {
        const options = { lambda: 1e-2, standardize: true };
        const data = placeSamples(host.arena, samples);
        const test = placeSamples(host.arena, samples);
        const request = createTrainRequest('mlr', data, options, { test, tol: 1e-7 });
        const outcome = await mlr.train(createTestSession(host), request);
        const label = `K=${classes}: ${outcome.objective}, best ${least}`;
        assert.ok(Math.abs(outcome.objective / least - 1) < 1e-6, label);
        assert.is(outcome.metrics['accuracy'], outcome.metrics['trainAccuracy']);
        const weights = [...readTensor(host, outcome, 'weights')];
        const intercepts = [...readTensor(host, outcome, 'intercept')];
        assert.ok(
          weights.slice(-classes).every((w) => w === 0),
          'a column that does not vary',
        );
        const back = weights.map((w, at) => w * deviations[Math.floor(at / classes)]!);
        const own = objective(problem, [...back, ...intercepts]);
        assert.ok(Math.abs(own / least - 1) < 1e-6, `${label}: in the data's units ${own}`);
        assert.is((outcome.trained.facts as { storage: string }).storage, storage);
      });
    }
  });
}

longTest(
  'logistic --standardize: solvers and updates agree, whatever the scale of a column',
  async () => {
    const samples = drawSamples('f32', 2);
    const larger = {
      ...samples,
      values: samples.values.map(([a = 0, ...row]) => [1024 * a, ...row]),
    };
    await withHost(2, async (host) => {
      for (const ratio of [0, 0.5]) {
        const solve = async (own: PlainSamples, more = {}) => {
          const options = { lambda: 1e-2, 'l1-ratio': ratio, standardize: true, ...more };
          const request = createTrainRequest('logistic', placeSamples(host.arena, own), options);
          const outcome = await logistic.train(createTestSession(host), {
            ...request,
            tol: 1e-7,
          });
          return { objective: outcome.objective, weights: readTensor(host, outcome, 'weights') };
        };
        const { objective: value, weights } = await solve(samples);
        const other = await solve(larger);
        assert.ok(Math.abs(other.objective / value - 1) < 1e-6, `${other.objective}, ${value}`);
        assert.ok(Math.abs((1024 * other.weights[0]!) / weights[0]! - 1) < 1e-3);
        const alone = await solve(samples, { updates: 'independent' });
        assert.ok(Math.abs(alone.objective / value - 1) < 1e-6, `${alone.objective}, ${value}`);
        assert.ok((await solve(samples, { standardize: false })).objective !== value);
      }
    });
  },
);

/** People of whom some cells are missing: numbers of different scales, and a city. */
function tableText(): string {
  let state = 1;
  const draw = (n: number) => (state = (state * 48271) % 2147483647) % n;
  const cities = ['Oslo', 'Lima', 'Rome', 'Bonn'];
  const line = () => {
    const [age, income] = [18 + draw(60), 10000 * (1 + draw(40))];
    const [city, hours] = [draw(4), draw(50)];
    const score = age / 10 + income / 80000 + (city === 2 ? 2 : 0) - hours / 20 + draw(5);
    const cells = [draw(8) === 0 ? '' : age, draw(10) === 0 ? '' : income];
    return [...cells, draw(12) === 0 ? '' : cities[city], hours, score > 7 ? 'yes' : 'no'].join();
  };
  return ['age,income,city,hours,buys', ...Array.from({ length: 400 }, line), ''].join('\n');
}

/**
 * Result of scikit-learn 1.2.1 on that table: SimpleImputer() and StandardScaler() on age, income and hours, OneHotEncoder() on
 * city with '' as a city, then LogisticRegression(C=1, tol=1e-12, max_iter=10000). The objective is
 * mean(log(1 + exp(−y z))) + ‖w‖²/2n of its weights.
 */
const reference = { objective: 0.3381642031237808, accuracy: 0.84 };

test('logistic --standardize: matches scikit-learn with missing values and categories', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'perpetuum-standardize-'));
  try {
    const data = join(folder, 'people.csv');
    writeFileSync(data, tableText());
    const options = { standardize: true };
    const done = await trainOn('logistic', { data, test: data, options, tol: 1e-8 });
    const off = Math.abs(done.objective / reference.objective - 1);
    assert.ok(off < 1e-6, `${done.objective}, scikit-learn ${reference.objective}`);
    assert.ok(Math.abs(done.metrics['trainAccuracy']! - reference.accuracy) < 0.002);
    assert.is(done.metrics['accuracy'], done.metrics['trainAccuracy'], 'later data is read alike');
  } finally {
    rmSync(folder, { recursive: true });
  }
});

test('standardize: a sparse table gives the same model on several hosts as on one', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'perpetuum-standardize-'));
  try {
    const data = join(folder, 'people.csv');
    // Most cells of a table with many categories are 0, so it is stored by its entries.
    const [head = '', ...lines] = tableText().trimEnd().split('\n');
    const towns = lines.map((line, i) => `town${(7 * i) % 23},${line}`);
    writeFileSync(data, [`town,${head}`, ...towns, ''].join('\n'));
    for (const model of [logistic, mlr, svm]) {
      const options = { standardize: true };
      const alone = await fitSamples(model, [1], { data, options });
      const shared = await fitSamples(model, [1, 1], { data, options });
      const off = Math.abs(shared.objective / alone.objective - 1);
      assert.ok(off < 2e-3, `${model.name}: ${shared.objective}, one host ${alone.objective}`);
      assert.equal(shared.seen?.least, alone.seen?.least);
      assert.equal(shared.seen?.most, alone.seen?.most);
      shared.seen?.means.forEach((mean, j) => {
        assert.ok(Math.abs(mean - alone.seen!.means[j]!) <= 1e-5 * Math.abs(mean));
      });
    }
  } finally {
    rmSync(folder, { recursive: true });
  }
});

test.run();
