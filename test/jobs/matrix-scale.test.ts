// With default options, a linear model of a matrix or a sparse file is as good at any scale as at scale 1.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../src/base/lists.ts';
import { createPrng, drawNormal } from '../../src/base/prng.ts';
import * as P from '../../src/index.ts';
import { all } from '../helpers/long.ts';
import { parseTrainJob, trainOnSite } from '../helpers/resumed.ts';
import { makeHost } from '../helpers/threadless.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-matrix-scale-'));
test.after(() => rmSync(folder, { recursive: true }));
test.after(P.close);
process.removeAllListeners('warning');

const prng = createPrng(140);
const matrix = upTo(90).map(() => upTo(4).map(() => (prng.uniform() < 0.3 ? 0 : drawNormal(prng))));
const signal = matrix.map(([a, b, c]) => a! + b! - c! / 2);
const targets = {
  // A plane separates these classes, so that only the penalty bounds the weights.
  binary: signal.map((x) => Number(x > 0.6)),
  multiclass: signal.map((x, i) => (x > 0.5 ? 0 : matrix[i]![3]! > 0 ? 1 : 2)),
  numbers: signal.map((x) => 3 + x + 0.3 * drawNormal(prng)),
  amounts: signal.map((x) => Math.exp(0.4 * x)),
};

const toDense = (s: number) => matrix.map((row) => row.map((x) => x * s));
function toSparse(s: number) {
  const [rowStart, index, value]: [number[], number[], number[]] = [[0], [], []];
  for (const row of toDense(s)) {
    row.forEach((x, j) => x !== 0 && index.push(j) && value.push(x));
    rowStart.push(index.length);
  }
  return { columns: 4, rowStart, index, value };
}

// oxlint-disable-next-line typescript/no-explicit-any -- the subjects share no interface
type Fitted = any;
type Subject = readonly [keyof typeof P, keyof typeof targets, object?];

const fit = ([name, target, options]: Subject, X: unknown, more = {}): Promise<Fitted> =>
  new (P[name] as Fitted)({ threads: 1, ...options, ...more }).fit(X, targets[target]);
const rate = async ([name, target]: Subject, model: Fitted, X: unknown): Promise<number> =>
  (/Logistic|SVC/.test(name) ? P.accuracyScore : P.r2Score)(
    targets[target],
    await model.predict(X),
  );

const penalized: readonly Subject[] = [
  ['LogisticRegression', 'binary'],
  ['LinearSVC', 'multiclass'],
  ['Ridge', 'numbers'],
  ['PoissonRegressor', 'amounts'],
];
const subjects: readonly Subject[] = [
  ...penalized,
  ['LogisticRegression', 'multiclass'],
  ['LogisticRegression', 'binary', { penalty: 'l1' }],
  ['LogisticRegression', 'multiclass', { penalty: null }],
  ['LinearSVC', 'binary'],
  ['SVC', 'binary', { kernel: 'linear' }],
  ['LinearSVR', 'numbers'],
  ['LinearRegression', 'numbers'],
  ['Lasso', 'numbers'],
  ['ElasticNet', 'numbers'],
  ['ElasticNet', 'numbers', { loss: 'huber' }],
  ['GammaRegressor', 'amounts'],
  ['TweedieRegressor', 'amounts', { power: 1.5 }],
  ['LassoCV', 'numbers', { alphas: 8, cv: 2 }],
  ['ElasticNetCV', 'numbers', { alphas: 8, cv: new P.KFold({ nSplits: 2 }) }],
  ['RidgeCV', 'numbers', { cv: 2 }],
  ['LogisticRegressionCV', 'binary', { Cs: 3, cv: 2 }],
];

const scales = [1e-30, 1e-4, 1e7, 1e-12, 1e30, 1e4, 0.02, 1e12, 500];

for (const [turn, subject] of subjects.entries()) {
  test(`${subject[0]} of ${subject[1]} ${turn}: as good at any scale as at 1`, async () => {
    const expected = await rate(subject, await fit(subject, matrix), matrix);
    for (const [i, s] of scales.entries()) {
      if (!all && i % 3 !== turn % 3) continue;
      for (const convert of all ? [toDense, toSparse] : [(i + turn) % 2 ? toDense : toSparse]) {
        const model = await fit(subject, convert(s));
        const actual = await rate(subject, model, convert(s));
        assert.ok(actual > expected - 0.03, `${actual} for ${expected} at ${s}`);
        assert.is(model.summary.converged, true, `at ${s}`);
      }
    }
  });
}

const length = Math.sqrt(
  upTo(4).reduce((sum, j) => {
    const mean = matrix.reduce((total, row) => total + row[j]!, 0) / matrix.length;
    return sum + matrix.reduce((total, row) => total + (row[j]! - mean) ** 2, 0) / matrix.length;
  }, 0),
);

for (const subject of penalized) {
  const penalty = /Logistic|SVC/.test(subject[0]) ? 'C' : 'alpha';
  const asGiven = { [penalty]: 1 };

  test(`${subject[0]}: ordinary data and explicit options are used as in scikit-learn`, async () => {
    const withIncome = matrix.map(([a, ...rest]) => [5e4 * a!, ...rest]);
    for (const X of [toDense(0.1), toDense(100), withIncome])
      assert.equal((await fit(subject, X)).coef, (await fit(subject, X, asGiven)).coef);
    const X = toDense(1e-6);
    for (const options of [asGiven, { standardize: false }])
      assert.ok((await rate(subject, await fit(subject, X, options), X)) < 0.75);
  });

  test(`${subject[0]}: the coefficients do not jump at the edge of the ordinary range`, async () => {
    const [inside, outside] = [1.002, 0.998].map((x) => toDense(x / 8 / length));
    const models = [await fit(subject, inside), await fit(subject, outside)];
    assert.equal(
      models.map(({ summary }) => summary.settings.options.standardize.value),
      [false, true],
    );
    const [a, b] = models.map(({ coef }) => Math.hypot(...[coef].flat(2)));
    assert.ok(Math.abs(b! / a! - 1) < 0.25, `${a} and ${b}`);
  });

  test(`${subject[0]}: a warm start and a replay keep the scaling`, async () => {
    const X = toDense(1e-9);
    const model = await fit(subject, X);
    const expected = await rate(subject, model, X);
    for (const options of [{ warmStart: model }, { settings: model }]) {
      const actual = await rate(subject, await fit(subject, X, options), X);
      assert.ok(Math.abs(actual - expected) < 0.02, `${actual} for ${expected}`);
    }
  });
}

test('LinearSVR reaches targets of any scale', async () => {
  for (const s of [1e-20, 1e3, 1e6, 1e20]) {
    const y = targets.numbers.map((x) => x * s);
    const model = await new P.LinearSVR({ threads: 1 }).fit(matrix, y);
    assert.ok(P.r2Score(y, await model.predict(matrix)) > 0.9, `at ${s}`);
  }
});

test('rare columns stay regularized', async () => {
  // Each added column has one value, by which a model could memorize its row.
  const toRows = (s: number) =>
    toDense(s).map((row, i) => [...row, ...upTo(90).map((j) => (j === i ? s : 0))]);
  const subject = ['Ridge', 'numbers'] as const;
  const [usual, tiny] = [await fit(subject, toRows(1)), await fit(subject, toRows(1e-9))];
  const ratio = (1e-9 * Math.hypot(...tiny.coef.slice(4))) / Math.hypot(...usual.coef.slice(4));
  assert.ok(Math.abs(ratio - 1) < 0.1, `${ratio}`);
});

for (const [model, subject, s] of [
  ['logistic', ['LogisticRegression', 'binary'], 1e-4],
  ['svm', ['LinearSVC', 'multiclass'], 1e25],
  ['svr', ['LinearSVR', 'numbers'], 1e-20],
] as const) {
  test(`${model}: a sparse file of scale ${s}, on two hosts`, async () => {
    const [path, directory] = [join(folder, `${model}.svm`), join(folder, model)];
    const lines = toDense(s).map((row, i) => [
      targets[subject[1]][i],
      ...row.flatMap((x, j) => (x === 0 ? [] : `${j + 1}:${x}`)),
    ]);
    writeFileSync(path, lines.map((cells) => `${cells.join(' ')}\n`).join(''));
    const job = parseTrainJob(`${model} ${path} --out ${directory}`);
    await trainOnSite(job, { threads: [1, 1], makeHost }, () => ({}));
    const loaded: Fitted = await P.load(directory);
    const predicted = Array.from(await loaded.predict(toSparse(s)), Number);
    assert.ok((await rate(subject, { predict: () => predicted }, undefined)) > 0.85);
  });
}

test('the units of the columns do not decide which of them a default L1 penalty keeps', async () => {
  const units = [500, 1, 0.002, 1];
  const uneven = matrix.map((row) => row.map((x, j) => x * units[j]!));
  const sparse = toSparse(1);
  const unevenSparse = {
    ...sparse,
    value: sparse.value.map((x, i) => x * units[sparse.index[i]!]!),
  };
  const selectors = subjects.filter(
    ([name, , options]) =>
      /Lasso|ElasticNet/.test(name) ||
      (options && 'penalty' in options && options.penalty === 'l1'),
  );
  for (const subject of selectors) {
    const expected = await rate(subject, await fit(subject, matrix), matrix);
    for (const X of [uneven, unevenSparse]) {
      const found = await rate(subject, await fit(subject, X), X);
      assert.ok(found > expected - 0.03, `${JSON.stringify(subject)}: ${found} for ${expected}`);
    }
  }
  const lasso: Subject = ['Lasso', 'numbers'];
  const [plain, tripled] = [
    await fit(lasso, matrix),
    await fit(
      lasso,
      matrix.map((row) => row.with(0, 3 * row[0]!)),
    ),
  ];
  assert.ok(Math.abs(plain.coef[0] - 3 * tripled.coef[0]) < 1e-4);
  for (const given of [{ alpha: 0.1 }, { standardize: false }])
    assert.is((await fit(lasso, uneven, given)).coef[2], 0);
});

test.run();
