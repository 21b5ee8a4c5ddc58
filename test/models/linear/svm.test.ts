// svm and svr against a float64 SMO solver: the same optimum, a valid duality gap, and
// thread-independent results.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { PlainSvm, PlainSvr } from '../../helpers/model-classes.ts';
import type { Checkpointer, TrainOutcome } from '../../../src/models/core/model.ts';
import type { ModelOptions } from '../../../src/models/core/options/options.ts';
import { svm } from '../../../src/models/linear/svm/model.ts';
import type { Host } from '../../../src/engine/supervisor/host.ts';
import { withHost } from '../../helpers/hosts.ts';
import { createTestPrng } from '../../helpers/lab.ts';
import { randomSamples } from '../../helpers/logistic.ts';
import {
  checkGap,
  hashTensors,
  toPairs,
  placeSamples,
  createTrainRequest,
  createTestSession,
  readTensor,
  type PlainSamples,
} from '../../helpers/models.ts';
import {
  objective,
  optimum,
  crammerSingerObjective,
  type MarginProblem,
} from '../../oracle/margin.ts';
import { createNpy } from '../../helpers/archives.ts';
import { resumeTraining, takeAllCheckpoints } from '../../helpers/resumed.ts';
import { createPrng, drawNormal } from '../../../src/base/prng.ts';
import { lowRankSize } from '../../../src/models/linear/solvers/primal/layout.ts';
import { decodeSnapshot } from '../../../src/jobs/checkpoint/snapshot-codec.ts';
import { longTest, some } from '../../helpers/long.ts';

type SolveOptions = Readonly<Record<string, number | string | boolean>> & {
  readonly lambda: number;
};

async function solve(
  host: Host,
  samples: PlainSamples,
  ask: SolveOptions,
  request: { tol?: number; partitions?: number } = {},
  checkpointer?: Checkpointer,
) {
  const mark = host.arena.mark();
  const data = placeSamples(host.arena, samples);
  const asked = createTrainRequest('svm', data, ask as ModelOptions, {
    tol: 1e-6,
    ...request,
  });
  const outcome = await svm.train({ ...createTestSession(host), checkpointer }, asked);
  const weights = readTensor(host, outcome, 'weights');
  const intercept = readTensor(host, outcome, 'intercept');
  const hash = hashTensors(host, outcome);
  host.arena.release(mark);
  return { outcome, weights, intercept, hash };
}

function createProblem(samples: PlainSamples, ask: SolveOptions, positiveClass = 1): MarginProblem {
  const { targets, columns } = samples;
  return {
    rows: toPairs(samples),
    columns,
    lambda: ask.lambda,
    numbers: false,
    epsilon: 0,
    labels: targets.map((target) => (target === positiveClass ? 1 : -1)),
    costs: targets.map((target) => (target === 1 ? ((ask['positive-weight'] as number) ?? 1) : 1)),
    squared: ask['loss'] !== 'hinge',
    intercept: ask['fit-intercept'] !== false,
  };
}

function check(outcome: TrainOutcome, at: number, least: number, label: string): void {
  checkGap(outcome, { at, least, near: [1e-9, 1e-7] }, label);
  assert.ok(outcome.converged, `${label}: gap ${outcome.gap}`);
}

longTest('svm: many columns with large means need only a few Newton steps', async () => {
  const { uniform } = createTestPrng(8);
  const columns = 520;
  const values = Array.from({ length: 8 * columns }, () =>
    Array.from({ length: columns }, (_, j) => Math.fround(uniform() + (j % 5))),
  );
  const targets = values.map(([a = 0, b = 0]) => (a + b + uniform() > 2.5 ? 1 : 0));
  const samples = { storage: 'f32', values, targets, columns, classes: 2, scale: 1 } as const;
  const hashes = new Set<string>();
  for (const threads of [1, 2]) {
    await withHost(threads, async (host) => {
      for (const intercept of threads === 1 ? [true, false] : [true]) {
        const ask = { lambda: 1e-3, 'fit-intercept': intercept };
        const request = { tol: 1e-4, partitions: 2 };
        const { outcome, weights, hash, ...solved } = await solve(host, samples, ask, request);
        if (intercept) hashes.add(hash);
        const at = objective(createProblem(samples, ask), [...weights, ...solved.intercept]);
        assert.ok(Math.abs(at / outcome.objective - 1) < 1e-5, `${at}, said ${outcome.objective}`);
        assert.ok(outcome.converged && outcome.nIter < 300, `${outcome.nIter} passes`);
      }
    });
  }
  assert.is(hashes.size, 1, 'the same model on any number of threads');
});

test('svm: many rows of few columns reach a tight tolerance in a few iterations', async () => {
  const { uniform } = createTestPrng(3);
  const values = Array.from({ length: 20_000 }, () =>
    Array.from({ length: 10 }, () => Math.fround(uniform())),
  );
  const targets = values.map(([a = 0, b = 0]) => (a + b + uniform() > 1.5 ? 1 : 0));
  const samples = { storage: 'f32', values, targets, columns: 10, classes: 2, scale: 1 } as const;
  await withHost(1, async (host) => {
    const { outcome } = await solve(host, samples, { lambda: 1 / 20_000 }, { tol: 1e-7 });
    assert.ok(
      outcome.gap! < 1e-7 && outcome.nIter < 8,
      `gap ${outcome.gap} after ${outcome.nIter} iterations`,
    );
  });
});

for (const storage of ['u8', 'f32', 'csr'] as const) {
  test(`svm: reaches the reference optimum (${storage})`, async () => {
    await withHost(2, async (host) => {
      let seed = 0;
      for (const loss of ['hinge', 'squared_hinge']) {
        for (const intercept of [true, false]) {
          for (const lambda of [1e-1, 1e-2]) {
            const samples = randomSamples({ storage, columns: 4, rows: 20 + seed, seed: ++seed });
            const ask = {
              lambda,
              loss,
              'fit-intercept': intercept,
              'positive-weight': 1 + (seed % 2),
            };
            const {
              outcome,
              weights,
              intercept: b,
            } = await solve(host, samples, ask, { partitions: 3 });
            const problem = createProblem(samples, ask);
            const at = objective(problem, [...weights, ...b]);
            check(outcome, at, optimum(problem), JSON.stringify(ask));
          }
        }
      }
    });
  });
}

/** Rows of three classes, each about a place of its own. */
function threeClasses(storage: PlainSamples['storage'], rows: number, columns: number) {
  const prng = createTestPrng(rows);
  const targets = Array.from({ length: rows }, (_, i) => i % 3);
  const values = targets.map((k) =>
    Array.from({ length: columns }, (_, j) =>
      storage === 'csr' && prng.uniform() < 0.5
        ? 0
        : Math.fround(prng.uniform() + (j % 3 === k ? 0.7 : 0)),
    ),
  );
  return { storage, values, targets, columns, classes: 3, scale: 1 } satisfies PlainSamples;
}

test('svm: trains three classes one-vs-rest', async () => {
  await withHost(2, async (host) => {
    const samples = threeClasses('f32', 30, 5);
    const ask = { lambda: 1e-2, 'multi-class': 'one-vs-rest' };
    const { outcome, weights, intercept } = await solve(host, samples, ask);
    let [at, least] = [0, 0];
    for (const k of [0, 1, 2]) {
      const problem = createProblem(samples, ask, k);
      const own = Array.from({ length: 5 }, (_, j) => weights[j * 3 + k]!);
      at += objective(problem, [...own, intercept[k]!]);
      least += optimum(problem);
    }
    check(outcome, at, least, 'one-vs-rest');
  });
});

/** Sparse rows with so many columns that hosts share the vectors. */
function wideRows(rows: number, classes: number): PlainSamples {
  const { uniform } = createTestPrng(rows);
  const columns = 16_400;
  const targets = Array.from({ length: rows }, (_, i) => (i * i) % classes);
  const values = targets.map((k) => {
    const row = new Array<number>(columns).fill(0);
    for (let entry = 0; entry < 12; entry++) row[Math.floor(columns ** uniform())] = 0.5;
    row[k] = uniform() > 0.3 ? 0.5 : 0;
    return row;
  });
  return { storage: 'csr', values, targets, columns, classes, scale: 1 };
}

/** A job that goes on from a state of two hosts, before its first run: it takes their solver. */
const ofHosts: Checkpointer = {
  everyMs: Infinity,
  hosts: 2,
  begin: () => ({ keep: () => undefined }),
};

test('svm: the distributed solver reaches the reference optimum on wide sparse data', async () => {
  await withHost(2, async (host) => {
    for (const [classes, ask] of [
      [2, { lambda: 1e-2 }],
      [2, { lambda: 1e-3, 'fit-intercept': false, 'positive-weight': 3 }],
      [3, { lambda: 1e-2, 'multi-class': 'one-vs-rest' }],
    ] as const) {
      const samples = wideRows(36, classes);
      const { outcome, weights, intercept } = await solve(host, samples, ask, {}, ofHosts);
      const width = classes === 2 ? 1 : classes;
      const base = createProblem(samples, ask);
      let [at, least] = [0, 0];
      for (let k = 0; k < width; k++) {
        const problem =
          width === 1 ? base : { ...base, labels: samples.targets.map((y) => (y === k ? 1 : -1)) };
        const own = Array.from({ length: samples.columns }, (_, j) => weights[j * width + k]!);
        at += objective(problem, [...own, intercept[k]!]);
        least += optimum(problem);
      }
      check(outcome, at, least, JSON.stringify(ask));
    }
  });
});

test('svm: the multiclass default finds a middle class that one-vs-rest misses', async () => {
  const prng = createTestPrng(7);
  const rows = Array.from({ length: 300 }, () => [3 * prng.uniform()]);
  const labels = rows.map(([x = 0]) => (x < 1.3 ? 'low' : x < 1.7 ? 'middle' : 'high'));
  const fitAccuracy = async (options: ConstructorParameters<typeof PlainSvm>[0]) =>
    (await (await new PlainSvm(options).fit(rows, labels)).score(rows, labels)).accuracy ?? 0;
  // The machine of the rare class in the middle has no line, and its score is low everywhere.
  const apart = await fitAccuracy({ multiClass: 'one-vs-rest' });
  assert.ok(apart < 0.9, `apart ${apart}`);
  for (const options of [{}, { calibrationFolds: 3 }, { classWeight: 'balanced' }] as const) {
    const coupled = await fitAccuracy(options);
    assert.ok(coupled > 0.95, `${JSON.stringify(options)}: ${coupled}`);
  }
});

test('svm: minimizes the Crammer-Singer objective', async () => {
  await withHost(2, async (host) => {
    for (const storage of ['f32', 'csr'] as const) {
      const samples = threeClasses(storage, 60, 6);
      for (const intercept of [false, true]) {
        const ask = { lambda: 1e-2, 'multi-class': 'crammer-singer', 'fit-intercept': intercept };
        const solved = await solve(host, samples, ask, { tol: 1e-4, partitions: 2 });
        const { outcome } = solved;
        const rows = toPairs(samples);
        const evaluateObjective = (weights: ArrayLike<number>, b: ArrayLike<number>) => {
          const own = [0, 1, 2].map((k) =>
            Array.from({ length: 6 }, (_, j) => weights[j * 3 + k]!),
          );
          return crammerSingerObjective(
            { rows, lambda: 1e-2 },
            samples.targets,
            own,
            Array.from(b),
          );
        };
        const at = evaluateObjective(solved.weights, solved.intercept);
        assert.ok(Math.abs(outcome.objective - at) <= 1e-9 * at, `${outcome.objective}, is ${at}`);
        assert.ok(outcome.converged, `${storage} ${intercept}: gap ${outcome.gap}`);
        // No way leads down from it: a convex function that does not fall in any direction is at its least.
        const prng = createTestPrng(5);
        for (let turn = 0; turn < 300; turn++) {
          const size = 10 ** -(turn % 4);
          const off = (values: Float32Array) =>
            values.map((w) => w + size * (prng.uniform() - 0.5));
          const there = evaluateObjective(off(solved.weights), off(solved.intercept));
          assert.ok(there >= at * (1 - 1e-4), `${there} is below ${at}`);
        }
      }
    }
  });
});

test('svm: results are bit-identical for any number of threads', async () => {
  const ways = [
    [randomSamples({ storage: 'csr', columns: 700, rows: 400, seed: 9 }), {}],
    [randomSamples({ storage: 'f32', columns: 7, rows: 200, seed: 8 }), { loss: 'squared_hinge' }],
    [threeClasses('csr', 300, 600), {}],
    [threeClasses('f32', 90, 9), { 'multi-class': 'crammer-singer' }],
  ] as const;
  for (const [samples, ask] of some(ways, 2)) {
    const hashes = new Set<string>();
    for (const threads of some([1, 2, 3], 2)) {
      await withHost(threads, async (host) => {
        const own = { lambda: 3e-3, ...ask };
        const { hash, outcome } = await solve(host, samples, own, { tol: 1e-4 });
        assert.ok(outcome.converged, `${JSON.stringify(ask)}: gap ${outcome.gap}`);
        hashes.add(hash);
      });
    }
    assert.is(hashes.size, 1, JSON.stringify(ask));
  }
});

test('svm: reaches the optimum with columns of any scale', async () => {
  await withHost(2, async (host) => {
    const plain = randomSamples({ storage: 'f32', columns: 3, rows: 60, seed: 5 });
    const values = plain.values.map((row) => [row[0]! * 2 ** 12, row[1]! * 2 ** -6, row[2]!, 7, 0]);
    const samples = { ...plain, values, columns: 5 };
    for (const loss of ['hinge', 'squared_hinge']) {
      const ask = { lambda: 1e-3, loss };
      const { outcome, weights, intercept } = await solve(host, samples, ask, { tol: 1e-4 });
      const at = objective(createProblem(samples, ask), [...weights, ...intercept]);
      assert.ok(Math.abs(outcome.objective - at) <= 1e-9 * at, `${outcome.objective}, is ${at}`);
      assert.ok(outcome.converged, `${loss}: gap ${outcome.gap}`);
      assert.ok(outcome.nIter < 400, `${loss}: ${outcome.nIter} passes`);
      assert.is(weights[4], 0, 'an empty column has weight 0');
    }
    const three = threeClasses('f32', 90, 3);
    const apart = three.values.map((row) => [row[0]! * 2 ** 9, row[0]! + row[1]! / 99, row[2]!]);
    for (const intercept of [true, false]) {
      const ask = { lambda: 1e-3, 'multi-class': 'crammer-singer', 'fit-intercept': intercept };
      const own = { ...three, values: apart };
      const { outcome } = await solve(host, own, ask, { tol: 1e-5 });
      assert.ok(outcome.converged, `one margin: gap ${outcome.gap} in ${outcome.nIter} passes`);
    }
  });
});

test('svr: reaches the reference optimum', async () => {
  const prng = createTestPrng(3);
  const X = Array.from({ length: 24 }, () => [prng.uniform(), prng.uniform(), prng.uniform()]);
  const y = X.map(([a = 0, b = 0]) => Math.fround(50 + 3 * a - 2 * b + prng.uniform()));
  for (const loss of ['epsilon_insensitive', 'squared_epsilon_insensitive'] as const) {
    for (const intercept of [true, false]) {
      for (const epsilon of [0, 0.2]) {
        const options = { lambda: 1e-2, loss, fitIntercept: intercept, epsilon, tol: 1e-6 };
        const model = await new PlainSvr(options).fit(X, y);
        const problem: MarginProblem = {
          rows: X.map((row) => row.map((x, j) => [j, Math.fround(x)] as const)),
          columns: 3,
          labels: y,
          costs: y.map(() => 1),
          numbers: true,
          lambda: 1e-2,
          squared: loss !== 'epsilon_insensitive',
          epsilon,
          intercept,
        };
        const at = objective(problem, [...model.coef, model.intercept]);
        const least = optimum(problem);
        const { objective: said, gap } = model.summary;
        const label = JSON.stringify(options);
        assert.ok(Math.abs(said - at) <= 1e-8 * at, `${label}: printed ${said}, is ${at}`);
        const bound = said * (1 - (gap ?? NaN));
        assert.ok(said >= least * (1 - 1e-5) && bound <= least * (1 + 1e-5), `${label}: ${least}`);
        assert.ok((gap ?? NaN) <= 1e-6, `${label}: gap ${gap}`);
      }
    }
  }
});

test('svr: is invariant to the unit of the target', async () => {
  const prng = createTestPrng(4);
  const X = Array.from({ length: 80 }, () => [prng.uniform(), prng.uniform()]);
  const y = X.map(([a = 0, b = 0]) => 1 + a - b + prng.uniform() / 9);
  const [plain, large] = await Promise.all(
    [1, 1e5].map((unit) =>
      new PlainSvr({ tol: 1e-7 }).fit(
        X,
        y.map((value) => unit * value),
      ),
    ),
  );
  const [near, far] = [plain!.predictOne([0.5, 0.1]), large!.predictOne([0.5, 0.1])];
  assert.ok(Math.abs(far / 1e5 - near) < 1e-3, `${far} and ${near}`);
  assert.ok(Math.abs(near - 1.45) < 0.05, `${near}`);
});

test('svm: probabilities are calibrated on held-out folds', async () => {
  const prng = createTestPrng(6);
  const rows = Array.from({ length: 900 }, () => [prng.uniform() * 4 - 2, prng.uniform()]);
  const probability = (x: number) => 1 / (1 + Math.exp(-3 * x));
  const labels = rows.map(([x = 0]) => (prng.uniform() < probability(x) ? 'yes' : 'no'));
  const model = await new PlainSvm({ calibrationFolds: 5 }).fit(rows, labels);
  const places = [-1.5, -0.5, 0, 0.5, 1.5].map((x) => [x, 0.5]);
  const found = await model.predictProba(places);
  places.forEach(([x = 0, z = 0], i) => {
    const [no = NaN, yes = NaN] = found[i]!;
    assert.ok(Math.abs(yes - probability(x)) < 0.08, `at ${x}: ${yes}, is ${probability(x)}`);
    assert.ok(Math.abs(no + yes - 1) < 1e-6, `${no} + ${yes}`);
    assert.ok(Math.abs(model.predictProbaOne([x, z])[1]! - yes) < 1e-5, `one row at ${x}`);
  });
  const { logLoss = NaN, accuracy = NaN } = await model.score(rows, labels);
  assert.ok(logLoss < 0.45 && accuracy > 0.8, `log-loss ${logLoss}, accuracy ${accuracy}`);

  const three = threeClasses('f32', 300, 4);
  for (const multiClass of ['one-vs-rest', 'crammer-singer'] as const) {
    const more = await new PlainSvm({ calibrationFolds: 3, multiClass }).fit(
      three.values,
      three.targets,
    );
    const shares = await more.predictProba(three.values.slice(0, 50));
    shares.forEach((row, i) => {
      const one = more.predictProbaOne(three.values[i]!);
      row.forEach((share, k) => assert.ok(Math.abs(share - one[k]!) < 1e-4, `row ${i}`));
    });
    const own = await more.score(three.values, three.targets);
    assert.ok((own['logLoss'] ?? NaN) < 0.9 && (own['accuracy'] ?? 0) > 0.7, JSON.stringify(own));
  }
});

test('svm: probabilities count a row of weight 9 like nine rows', async () => {
  const rows = Array.from({ length: 200 }, (_, i) => [(i * 7) % 10, i % 2 ? 9 : 1]);
  const labels = rows.map(([, weight]) => (weight === 9 ? 'often' : 'seldom'));
  const model = await new PlainSvm({ sampleWeight: '1', calibrationFolds: 4 }).fit(rows, labels);
  const [[often = NaN] = []] = await model.predictProba([[5, 1]]);
  assert.ok(Math.abs(often - 0.9) < 0.02, `${often}`);
});

longTest('svm: trains with 1,300 classes, more than fit in one message', async () => {
  const classes = 1300;
  const X = Array.from({ length: 2 * classes }, (_, i) => [(i % classes) / 7, (i * 37) % 11]);
  const y = X.map((_, i) => `c${i % classes}`);
  const model = await new PlainSvm({ threads: 2, maxIter: 24 }).fit(X, y);
  assert.is(model.classes.length, classes);
});

test('svm: an uncalibrated model explains how to enable probabilities', async () => {
  const model = await new PlainSvm().fit([[0], [1], [2], [3]], [0, 0, 1, 1]);
  assert.is(model.predictOne([3]), 1);
  assert.throws(() => model.predictProbaOne([3]), /ERR_CONFIG|calibrationFolds: 5/);
  const told = await model.predictProba([[3]]).then(
    () => 'none',
    (error: { code: string }) => error.code,
  );
  assert.is(told, 'ERR_CONFIG');
});

test('svr: a square of correlated columns takes few products, and resumes to the same model', async () => {
  const [prng, side] = [createPrng(148), lowRankSize.minSide];
  const draw = (length: number) => Array.from({ length }, () => drawNormal(prng));
  const loadings = Array.from({ length: side + 1 }, () => draw(8));
  // The last column is the label.
  const values = Array.from({ length: side }, () => draw(8)).flatMap((factors) =>
    loadings.map((own) => own.reduce((sum, x, f) => sum + x * factors[f]!, drawNormal(prng) / 2)),
  );
  const folder = mkdtempSync(join(tmpdir(), 'perpetuum-svr-'));
  try {
    const [path, bytes] = [
      join(folder, 'rows.npy'),
      new Uint8Array(Float32Array.from(values).buffer),
    ];
    writeFileSync(path, createNpy("'<f4'", [side, side + 1], bytes));
    const line = `svr ${path} --epsilon 0.2 --lambda 0.001 --no-standardize --partitions 4`;
    const { done, states } = await takeAllCheckpoints(line, { threads: [1] });
    const { products } = decodeSnapshot(states.at(-1).bytes).state as { products: number };
    // Newton steps with the diagonal and with factors take about twice as many.
    assert.ok(done.converged && products < 350, `${products} products`);
    const resumed = await resumeTraining(line, { threads: [1, 1] }, states.at(-3));
    assert.is(resumed.modelHash, done.modelHash);
  } finally {
    rmSync(folder, { recursive: true });
  }
});

test.run();
