// Wide dense rows: the start in their span, and the multipliers that Newton's method inherits.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { sumBy, upTo } from '../../../src/base/lists.ts';
import { createPrng } from '../../../src/base/prng.ts';
import { LinearSVC, LinearSVR, LogisticRegression } from '../../../src/index.ts';
import { isRowSpaceFaster } from '../../../src/models/linear/solvers/choose.ts';
import { resumeTraining, takeAllCheckpoints } from '../../helpers/resumed.ts';

const [rows, columns] = [61, 2503];

/** Columns with an offset, and with scales over `decades`, that share `shared` of a few factors. */
function draw({ shared = 1, decades = 2, count = rows } = {}) {
  const { uniform } = createPrng(3);
  const noise = (length: number) => upTo(length).map(() => uniform() - 0.5);
  const [scales, loadings] = [noise(columns), upTo(6).map(() => noise(columns))];
  const factors = upTo(count).map(() => noise(6));
  const X = factors.map((own) =>
    noise(columns).map((x, j) => {
      const value = x + shared * (0.3 + 3 * sumBy(upTo(6), (k) => own[k]! * loadings[k]![j]!));
      return Math.fround(value * 10 ** (decades * scales[j]!));
    }),
  );
  const y = factors.map(([a, b]) => a! + b! + 0.5 * (uniform() - 0.5));
  const [two, three] = [y.map((v) => +(v > 0)), y.map((v) => +(v > -0.2) + +(v > 0.2))];
  return { X, y, two, three };
}

type Store = (X: number[][]) => Parameters<LinearSVC['fit']>[0];
type Fit = (
  options: object,
  store: Store,
) => Promise<{ summary: Summary; coef: ArrayLike<unknown> }>;
type Summary = { objective: number; gap?: number | null; converged: boolean };

const toSparse: Store = (X) => ({
  columns,
  rowStart: Int32Array.from({ length: X.length + 1 }, (_, i) => i * columns),
  index: Int32Array.from({ length: X.length * columns }, (_, k) => k % columns),
  value: Float32Array.from(X.flat()),
});

/** `runs`: the reports of each run of Newton's method, which counts its own products. */
async function trace(fit: Fit, options = {}, store: Store = (dense) => dense) {
  const runs: Record<string, number>[][] = [];
  const onProgress = (values: Record<string, number>) => {
    const [{ products }, last] = [values, runs.at(-1)?.at(-1)];
    if (products === undefined) return;
    if (last === undefined || products < last.products!) runs.push([]);
    runs.at(-1).push(values);
  };
  const model = await fit({ C: 1, threads: 2, onProgress, ...options }, store);
  return { model, runs, ...model.summary };
}

const { X, y, two, three } = draw();
// Equal rows with different labels, and a row of zeros.
const singular = X.map((row, i) => (i < 4 ? X[4]! : i === 9 ? row.map(() => 0) : row));
const sampleWeight = y.map((_, i) => (i % 7) / 2);

const fits: Record<string, Fit> = {
  logistic: (options, store) => new LogisticRegression(options).fit(store(X), two),
  softmax: (options, store) => new LogisticRegression(options).fit(store(X), three),
  'weighted rows': (options, store) =>
    new LogisticRegression(options).fit(store(X), two, { sampleWeight }),
  'dependent rows': (options, store) => new LogisticRegression(options).fit(store(singular), three),
  'no intercept': (options, store) =>
    new LogisticRegression({ ...options, fitIntercept: false }).fit(store(X), two),
  'squared hinge': (options, store) => new LinearSVC(options).fit(store(X), two),
  hinge: (options, store) => new LinearSVC({ ...options, loss: 'hinge' }).fit(store(X), two),
  'one-vs-rest': (options, store) => new LinearSVC(options).fit(store(X), three),
  'Crammer–Singer': (options, store) =>
    new LinearSVC({ ...options, multiClass: 'crammer_singer' }).fit(store(X), three),
  'ε-insensitive': (options, store) =>
    new LinearSVR({ ...options, epsilon: 0.05 }).fit(store(X), y),
};

for (const [name, fit] of Object.entries(fits)) {
  test(`row space: ${name} starts at the optimum that the columns give`, async () => {
    // Sparse rows keep the solver on the columns.
    const [reduced, plain] = [await trace(fit), await trace(fit, {}, toSparse)];
    assert.ok(reduced.converged, `gap ${reduced.gap}`);
    const excess = reduced.objective / plain.objective - 1;
    assert.ok(excess <= reduced.gap! + 1e-12 && -excess <= plain.gap! + 1e-12, `${excess}`);
    assert.is(reduced.runs.length, 2);
    // A kink turns the rounding errors of the scores into loss.
    const { objective } = reduced.runs[1]![0]!;
    const optimum = reduced.runs[1]!.findLast((values) => (values.class ?? 1) === 1)!.objective!;
    assert.ok(Math.abs(objective! / optimum - 1) < 0.01, `${objective} for ${optimum}`);
  });
}

test('row space: the model does not depend on the threads', async () => {
  const [one, more] = [
    await trace(fits.softmax!, { threads: 1 }),
    await trace(fits.softmax!, { threads: 3 }),
  ];
  assert.equal(one.model.coef, more.model.coef);
});

test('row space: a warm start begins at the objective of its weights', async () => {
  const cold = await trace(fits.softmax!);
  const warm = await trace(fits.softmax!, { warmStart: cold.model });
  const { objective } = warm.runs[0]![0]!;
  assert.ok(Math.abs(objective! / cold.objective - 1) < 1e-5, `${objective}`);
});

test('row space: it is chosen for wide dense rows under a weak penalty', () => {
  const choose = (sizes: object, kind = 'logistic', condition = 1e4) =>
    isRowSpaceFaster(
      {
        kind: 'samples',
        storage: 'f32',
        rows: 500,
        columns: 2e4,
        classes: ['a', 'b'],
        ...sizes,
      } as never,
      { loss: { kind } as never, l1Ratio: 0 },
      condition,
    );
  assert.ok(choose({}));
  const others = [
    { columns: 1e3 },
    { rows: 5e3, columns: 1e5 },
    { rows: 20, columns: 300 },
    { spill: {} },
  ];
  assert.not.ok(others.some((sizes) => choose(sizes)));
  assert.not.ok(choose({}, 'squared') || choose({}, 'logistic', 1));
});

for (const loss of ['hinge', 'squared_hinge'] as const) {
  test(`multipliers: Newton's method stays at the ascent's solution of a ${loss} loss`, async () => {
    const plain = draw({ shared: 0, decades: 0, count: 300 });
    const fit: Fit = (options, store) =>
      new LinearSVC({ ...options, loss }).fit(store(plain.X), plain.two);
    const { runs, objective, converged } = await trace(fit, {}, toSparse);
    assert.ok(converged && runs.length === 1 && runs[0]![0]!.iteration! > 0);
    // From multipliers of 0, the objective first grows a hundredfold.
    for (const values of runs[0]!)
      assert.ok(values.objective! < 1.1 * objective, `${values.objective}`);
  });
}

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-row-space-'));
test.after(() => rmSync(folder, { recursive: true }));

test('multipliers: one-vs-rest resumes bit-identically with those of its later classes', async () => {
  const file = join(folder, 'wide.csv');
  const header = ['y', ...upTo(columns).map((j) => `x${j}`)].join();
  writeFileSync(file, [header, ...X.map((row, i) => [three[i], ...row].join())].join('\n'));
  const line = `svm ${file} --label y --C 1 --multi-class one-vs-rest --loss hinge --tol 1e-6`;
  const { done, states } = await takeAllCheckpoints(line, { threads: [1] });
  assert.ok(done.gap! < 1e-4 && states.length > 1, `gap ${done.gap}, ${states.length} states`);
  for (const state of [states[0], states.at(-1)])
    assert.is((await resumeTraining(line, { threads: [3] }, state)).modelHash, done.modelHash);
});

test.run();
