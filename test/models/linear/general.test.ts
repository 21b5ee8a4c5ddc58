// elastic-net with losses of counts and amounts: the optimum that scikit-learn 1.2.1 finds on the same rows, by
// PoissonRegressor, TweedieRegressor and HuberRegressor with tolerances of 1e-12.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { ElasticNet } from '../../../src/apps/api/estimators/predicting.ts';
import { createPrng } from '../../../src/base/prng.ts';
import type { Samples } from '../../../src/engine/dataset/dataset.ts';
import { prepareLocalRows } from '../../../src/data/load/row-columns.ts';
import { selectRowColumns } from '../../../src/models/core/prepare/row-columns.ts';
import { elasticNet } from '../../../src/models/linear/lasso/model.ts';
import type { ScalarOptions } from '../../../src/models/core/options/options.ts';
import { withHost } from '../../helpers/hosts.ts';
import {
  placeSamples,
  createTrainRequest,
  createTestSession,
  readTensor,
} from '../../helpers/models.ts';

const [rows, columns] = [200, 5];
/** The last column has the exposures. */
const exposure = columns - 1;
const X = Array.from({ length: rows }, (_, i) =>
  Array.from({ length: columns }, (_, j) =>
    j === exposure ? (1 + (i % 4)) / 4 : Math.fround(((i * (17 + 8 * j) + 7 * j) % 97) / 97),
  ),
);
const amounts = X.map(([, x = 0], i) => Math.fround(0.5 + 2 * x + ((i * 29) % 11) / 11));
const labels = {
  counts: X.map(([x = 0], i) => Math.floor(3 * x + ((i * 13) % 7) / 3)),
  amounts,
  mixed: amounts.map((amount, i) => (i % 3 === 0 ? 0 : amount)),
  outliers: X.map(([a = 0, , c = 0], i) =>
    Math.fround(2 * a - c + ((i * 31) % 13) / 13 + (i % 10 === 0 ? 20 : 0)),
  ),
};

type Case = {
  readonly y: keyof typeof labels;
  readonly options: ScalarOptions;
  readonly objective: number;
  readonly coefficients: readonly number[];
};
const ridge = { 'l1-ratio': 0, alpha: 0.01 } as const;
const cases: readonly Case[] = [
  {
    y: 'counts',
    options: { ...ridge, loss: 'poisson' },
    objective: 0.22890913434809754,
    coefficients: [1.47304, -0.04093, 0.06977, 0.09151],
  },
  {
    y: 'counts',
    options: { ...ridge, loss: 'poisson', exposure: String(exposure) },
    objective: 0.4571288014154581,
    coefficients: [1.43585, -0.07085, 0.03687, 0.22665],
  },
  {
    y: 'amounts',
    options: { ...ridge, loss: 'gamma' },
    objective: 0.02141602822234715,
    coefficients: [-0.00138, 0.95571, 0.02037, -0.00583],
  },
  {
    y: 'mixed',
    options: { ...ridge, loss: 'tweedie', power: 1.5 },
    objective: 0.8402327872306217,
    coefficients: [0.02615, 0.92568, 0.24306, -0.03472],
  },
  {
    y: 'outliers',
    options: {
      'l1-ratio': 0,
      alpha: 0.0013857175849559245,
      loss: 'huber',
      delta: 0.3741437479380996,
    },
    objective: 0.7790987870780298,
    coefficients: [1.91766, -0.05011, -0.94536, -0.02617],
  },
];

for (const { y, options, objective, coefficients } of cases) {
  const { loss, exposure: exposed = '' } = options;
  test(`elastic-net: reaches scikit-learn's optimum (${loss}, exposure "${exposed}")`, async () => {
    for (const storage of ['f32', 'csr'] as const) {
      await withHost(2, async (host) => {
        const values = X.map((row) => (exposed === '' ? row.with(exposure, 0) : row));
        const targets = new Int32Array(Float32Array.from(labels[y]).buffer);
        const given = { storage, values, targets: [...targets], columns, classes: 0, scale: 1 };
        const placed: Samples = { ...placeSamples(host.arena, given), labels: 'number' };
        const { data } = await prepareLocalRows(
          host.arena,
          placed,
          selectRowColumns(elasticNet, options),
        );
        const request = createTrainRequest('elastic-net', data, options, { tol: 1e-9 });
        const outcome = await elasticNet.train(createTestSession(host), request);
        const off = outcome.objective / objective - 1;
        assert.ok(Math.abs(off) <= 1e-6, `${storage}: ${outcome.objective}, not ${objective}`);
        assert.ok(outcome.converged, `${storage}: gap ${outcome.gap}`);
        const found = [...readTensor(host, outcome, 'weights')];
        [...coefficients, 0].forEach((want, j) => {
          assert.ok(Math.abs(found[j]! - want) <= 1e-3, `${storage}: ${found.join(' ')}`);
        });
      });
    }
  });
}

const people = X.map(([a = 0, b = 0], i) => ({
  age: a,
  city: i % 2 === 0 ? 'Oslo' : 'Rome',
  years: X[i]![exposure]!,
  claims: Math.floor((3 * a + ((i * 13) % 7) / 3) * (1 + b)),
}));

test('elastic-net: predicts count rates with and without exposure, singly and in batches', async () => {
  const model = await new ElasticNet({ loss: 'poisson', exposure: 'years' }).fit(people, 'claims');
  const [first, second] = [people[5]!, people[6]!];
  const { years: _, ...unexposed } = second;
  const many = await model.predict([first, second]);
  const one = [model.predictOne(first), model.predictOne(second)];
  one.forEach((value, i) =>
    assert.ok(Math.abs(value / many[i]! - 1) < 1e-12, `${one.join()} ${many.join()}`),
  );
  const rate = model.predictOne(unexposed);
  assert.ok(Math.abs(rate * second.years - one[1]!) < 1e-12, 'without it, it is a rate');
  const mean = people.reduce((sum, { claims }) => sum + claims, 0) / rows;
  const all = await model.predict(people);
  assert.ok(Math.abs(all.reduce((sum, x) => sum + x, 0) / rows / mean - 1) < 1e-5, 'the mean');
  const { unit, columns: explained } = await model.explain();
  assert.equal([unit, explained.some(({ name }) => name === 'years')], ['logarithm', false]);
  const { deviance = NaN } = await model.score(people);
  assert.ok(deviance > 0 && deviance < 10, `${deviance}`);
});

test('elastic-net: a GLM regularization path starts with all coefficients at 0', async () => {
  for (const loss of ['poisson', 'huber'] as const) {
    const fit = { loss, path: 6, l1Ratio: 0.7 };
    const { path } = await new ElasticNet(fit).fit(people, 'claims');
    assert.is(path[0]!.nonzeros, 0, `${loss}: ${JSON.stringify(path[0])}`);
    assert.ok(path[1]!.nonzeros > 0, `${loss}: ${JSON.stringify(path[1])}`);
  }
});

test("elastic-net: cross-validation selects alpha by the model's loss", async () => {
  const prng = createPrng(31);
  const draw = (count: number) =>
    Array.from({ length: count }, () => {
      const noise = Array.from({ length: 30 }, (_, j) => [`n${j}`, prng.uniform()] as const);
      const x = prng.uniform();
      return { x, ...Object.fromEntries(noise), y: Math.floor(4 * Math.exp(x) * prng.uniform()) };
    });
  const [known, fresh] = [draw(120), draw(600)];
  const fitDeviance = async (options: object) => {
    const model = await new ElasticNet({ loss: 'poisson', l1Ratio: 1, ...options }).fit(known, 'y');
    return (await model.score(fresh))['deviance'];
  };
  const chosen = await fitDeviance({ cv: 5 });
  const loose = await fitDeviance({ alphaRatio: 1e-3 });
  const none = await fitDeviance({ alphaRatio: 1 });
  assert.ok(chosen < loose, `${chosen}, ${loose}`);
  assert.ok(chosen < none, `${chosen}, ${none}`);
});

const refusals = [
  [{ loss: 'poisson' }, 'ERR_DATA', 'row 3 has -1'],
  [{ loss: 'gamma' }, 'ERR_DATA', 'row 1 has 0'],
  [{ loss: 'squared_error', exposure: 'years' }, 'ERR_CONFIG', 'exposure needs'],
  [{ loss: 'huber', cv: 3, alpha: 1 }, 'ERR_CONFIG', 'alpha sets a single value'],
] as const;
for (const [options, code, words] of refusals) {
  test(`elastic-net: ${JSON.stringify(options)} is refused (${words})`, async () => {
    const wrong = people.map((row, i) => ({ ...row, claims: i === 2 ? -1 : i % 3 }));
    await new ElasticNet(options).fit(wrong, 'claims').then(
      () => assert.unreachable(),
      (error: { code: string; message: string }) => {
        assert.is(error.code, code);
        assert.ok(error.message.includes(words), error.message);
      },
    );
  });
}

test.run();
