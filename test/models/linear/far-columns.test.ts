// Linear models on columns with other origins and units: a constant changes the intercept alone, each of several
// targets gets the model that it gets alone, and a warm start keeps the scales of its model.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../../src/base/prng.ts';
import { close, ElasticNet, LogisticRegression, LinearSVC, LinearSVR } from '../../../src/index.ts';

test.after(() => close());

const { uniform } = createPrng(8);
// Multiples of 1/256 stay exact in float32 when 1,000 is added.
const noise = () => Math.round(512 * (uniform() + uniform() + uniform() - 1.5)) / 256;
const near = Array.from({ length: 200 }, (_, i) => ({
  a: noise(),
  b: noise(),
  shop: `s${i % 50}`,
}));
const far = near.map((row) => ({ ...row, a: row.a + 1000 }));
const scores = near.map(({ a, b }) => 0.6 * a - 0.4 * b + 0.3 * noise());
const counts = scores.map((z) => 1 + Math.round(5 * Math.exp(z)));
const two = scores.map((z) => Number(z > 0));
const three = scores.map((z) => Number(z > -0.3) + Number(z > 0.3));

type Rows = readonly Readonly<Record<string, number | string>>[];
type Fitted = {
  readonly summary: {
    readonly objective: number;
    readonly nIter: number;
    readonly converged: boolean | null;
  };
  predict(rows: Rows): Promise<ArrayLike<unknown>>;
};
type Common = { readonly threads: 1; readonly standardize: boolean; readonly maxIter: number };

/** An intercept that is regularized depends on the offsets. */
const free = { interceptScaling: Infinity };
const squared = { ...free, loss: 'squared_epsilon_insensitive' } as const;

const solvers: Readonly<Record<string, (common: Common, rows: Rows) => Promise<Fitted>>> = {
  logistic: (common, rows) => new LogisticRegression(common).fit(rows, two),
  'logistic with L1': (common, rows) =>
    new LogisticRegression({ ...common, l1Ratio: 1 }).fit(rows, two),
  poisson: (common, rows) =>
    new ElasticNet({ ...common, loss: 'poisson', alpha: 0.02 }).fit(rows, counts),
  huber: (common, rows) =>
    new ElasticNet({ ...common, loss: 'huber', alpha: 0.05 }).fit(rows, counts),
  'mlr by ascent': (common, rows) =>
    new LogisticRegression({ ...common, method: 'ascent', lambda: 0.01, tol: 1e-4 }).fit(
      rows,
      three,
    ),
  svm: (common, rows) => new LinearSVC({ ...common, ...free }).fit(rows, three),
  svr: (common, rows) => new LinearSVR({ ...common, ...squared }).fit(rows, scores),
};

for (const [name, fit] of Object.entries(solvers)) {
  test(`${name} finds the same model in about as many passes despite column offsets`, async () => {
    for (const standardize of [false, true]) {
      // With its 50 categories the table is sparse.
      const pick = (rows: typeof near) => (standardize ? rows : rows.map(({ a, b }) => ({ a, b })));
      const common = { threads: 1, standardize, maxIter: 300 } as const;
      const [one, other] = [await fit(common, pick(near)), await fit(common, pick(far))];
      assert.is(other.summary.converged, true);
      const { nIter: passes, objective } = one.summary;
      assert.ok(
        other.summary.nIter <= 1.5 * passes + 2,
        `${other.summary.nIter} passes, not ${passes}`,
      );
      // The largest tolerance of these solvers.
      assert.ok(Math.abs(other.summary.objective / objective - 1) < 1e-3);
      const [want, got] = [await one.predict(pick(near)), await other.predict(pick(far))];
      const apart = Array.from(want).filter((x, i) => Math.abs(Number(x) - Number(got[i])) > 0.02);
      assert.ok(apart.length <= 2, `${apart.length} predictions differ`);
    }
  });
}

test('multi-output: the second target gets the same model as when fitted alone', async () => {
  const rows = far.map(({ a, b }, i) => ({ a, b: 900 * b, second: scores[i]! }));
  const both = rows.map((row, i) => ({ ...row, first: counts[i]! }));
  const model = new LinearSVR({ ...squared, threads: 1, standardize: true });
  const alone = await (await model.fit(rows, 'second')).score(rows);
  const beside = await (await model.fitTargets(both, ['first', 'second'])).score(both);
  assert.ok(Math.abs(beside['second']['r2']! - alone['r2']) < 1e-6);
});

test('warm start: the penalty keeps the column scales of the model', async () => {
  const options = { ...squared, threads: 1, standardize: true, lambda: 1, tol: 1e-9 } as const;
  const rows = far.map(({ a }) => [a]);
  const first = await new LinearSVR(options).fit(rows, scores);
  const central = rows.flatMap(([a = 0], i) =>
    Math.abs(a - 1000) < 0.5 ? [[a, scores[i]!] as const] : [],
  );
  // A batch that is larger than the first rows is fitted alone.
  const batch = [...central, ...central, ...central, ...central];
  const next = await new LinearSVR({ ...options, warmStart: first }).fit(
    batch.map(([a]) => [a]),
    batch.map(([, y]) => y),
  );
  const covariance = (pairs: readonly (readonly [number, number])[]) => {
    const mean = (of: (pair: readonly [number, number]) => number) =>
      pairs.reduce((sum, pair) => sum + of(pair), 0) / pairs.length;
    return mean(([x, y]) => x * y) - mean(([x]) => x) * mean(([, y]) => y);
  };
  const variance = (values: readonly number[]) => covariance(values.map((x) => [x, x]));
  // The minimum of mean (y − w x − b)² + λ/2 (w σ)², where σ is the deviation in the first rows.
  const want = covariance(batch) / (variance(batch.map(([a]) => a)) + variance(rows.flat()) / 2);
  const slope = next.predictOne([1001]) - next.predictOne([1000]);
  assert.ok(Math.abs(slope / want - 1) < 1e-3, `${slope}, not ${want}`);
});

test.run();
