// The linear estimator classes in use: saving, warm starts, searches and invalid options.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import { createPrng } from '../../../src/base/prng.ts';
import {
  close,
  GammaRegressor,
  gridSearch,
  LinearRegression,
  LinearSVC,
  LinearSVR,
  load,
  LogisticRegression,
  PCA,
  pipeline,
  PoissonRegressor,
  Ridge,
  TweedieRegressor,
} from '../../../src/index.ts';
import { captureRefusal } from '../../helpers/refusal.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-linear-'));
const saved = join(folder, 'model');
test.after(async () => {
  await close();
  rmSync(folder, { recursive: true });
});

const threads = 1;
const { uniform } = createPrng(2);
const X = upTo(60).map(() => [uniform(), 4 * uniform()]);
const numbers = X.map(([a, b]) => a! + b! / 4 + uniform());
const multiclass = numbers.map(Math.floor);
const binary = numbers.map((y) => Number(y > 1.5));

type Linear = { readonly coef: number[] | number[][] };

/** 1e-3 is the square root of the loosest default duality gap. */
function assertSameCoef(actual: Linear, expected: Linear): void {
  const [a, b] = [actual.coef.flat(), expected.coef.flat()];
  assert.ok(
    a.length === b.length && a.every((x, j) => Math.abs(x - b[j]!) < 1e-3),
    `${a.join()} is not ${b.join()}`,
  );
}

const cases = [
  [LogisticRegression, { C: 3 }, binary],
  [LogisticRegression, { C: 2, l1Ratio: 0.5 }, multiclass],
  [LinearSVC, { C: 3, interceptScaling: 2, multiClass: 'ovr' }, multiclass],
  [LinearSVR, { C: 3, interceptScaling: Infinity }, numbers],
  [LinearRegression, { fitIntercept: false }, numbers],
  [Ridge, { alpha: 3 }, numbers],
  [TweedieRegressor, { alpha: 0.1, power: 2 }, numbers],
] as unknown as [typeof Ridge, object, number[]][];

for (const [Estimator, params, y] of cases) {
  test(`${Estimator.name} keeps ${Object.keys(params).join(', ')} through save, load, clone and warm start`, async () => {
    const model = await new Estimator({ ...params, threads }).fit(X, y);
    await model.save(saved);
    const loaded = await load(saved, Estimator);
    assert.equal(loaded.coef, model.coef);
    assert.equal({ ...loaded.params, ...params }, { ...loaded.params });
    assertSameCoef(await loaded.clone({ threads, warmStart: loaded }).fit(X, y), model);
  });
}

test('a clone of a loaded binary LogisticRegression fits several classes', async () => {
  await (await new LogisticRegression({ threads }).fit(X, binary)).save(saved);
  const model = await (await load(saved, LogisticRegression)).clone({ threads }).fit(X, multiclass);
  assert.is(model.coef.length, 3);
});

test('a sparse matrix gives the coefficients of the dense one', async () => {
  const sparse = {
    columns: 2,
    rowStart: upTo(61).map((i) => 2 * i),
    index: X.flatMap(() => [0, 1]),
    value: X.flat(),
  };
  for (const estimator of [
    new LinearSVC({ threads }),
    new LogisticRegression({ penalty: 'l1', threads }),
  ])
    assertSameCoef(await estimator.fit(sparse, multiclass), await estimator.fit(X, multiclass));
});

test('a given C applies to the columns of a table as they are', async () => {
  const estimator = new LogisticRegression({ C: 0.5, solver: 'lbfgs', threads });
  const rows = X.map(([a, b], i) => ({ a, b, y: binary[i]! }));
  assertSameCoef(await estimator.fit(rows, 'y'), await estimator.fit(X, binary));
});

test('C means the same for a binary target beside a multiclass one', async () => {
  const estimator = new LogisticRegression({ C: 0.5, threads });
  const [first, second] = (await estimator.fitTargets(X, { binary, multiclass })).of('binary').coef;
  assertSameCoef({ coef: second!.map((w, j) => w - first![j]!) }, await estimator.fit(X, binary));
});

test('a search tunes alpha of Ridge in a pipeline', async () => {
  const estimator = pipeline(new PCA({ threads }), new Ridge({ threads }));
  const search = await gridSearch(estimator, { 'model.alpha': [1e4, 0.1] }, X, numbers, { cv: 2 });
  assert.equal(search.bestParams, { 'model.alpha': 0.1 });
});

test('contradictory and unsupported options are refused with the fix', async () => {
  await (await new PoissonRegressor({ threads }).fit(X, multiclass)).save(saved);
  const refusals: [() => unknown, RegExp][] = [
    [
      () => new LogisticRegression({ C: 1, lambda: 1, threads }).fit(X, binary),
      / C and lambda both/,
    ],
    [() => new LogisticRegression({ C: 0 }).fit(X, binary), / C must be/],
    [() => new LogisticRegression({ penalty: 'elasticnet' }), /needs l1Ratio/],
    [() => new LogisticRegression({ penalty: 'l2', l1Ratio: 1 }), /use penalty: 'elasticnet'/],
    [
      () => new LogisticRegression({ path: 3, threads }).fit(X, multiclass),
      /path needs two classes/,
    ],
    [
      () => new LinearSVC({ penalty: 'l1', loss: 'hinge', threads }).fit(X, binary),
      /squared_hinge/,
    ],
    [() => new TweedieRegressor({ power: 3 }), /from 1 to 2/],
    [() => load(saved, Ridge), /ElasticNet/],
    [() => load(saved, GammaRegressor), /ElasticNet/],
  ];
  for (const [call, message] of refusals) assert.match(await captureRefusal(call), message);
});

test.run();
