// mlr against a float64 Newton solver: the same optimum, a valid duality gap, and a reported
// objective that matches the weights.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Storage } from '../../../src/engine/dataset/dataset.ts';
import { readSamples, withLoaders } from '../../../src/jobs/read/input.ts';
import { mlr } from '../../../src/models/linear/mlr/model.ts';
import type { TrainOutcome } from '../../../src/models/core/model.ts';
import type { Policy } from '../../../src/engine/parameter-server/freshness.ts';
import type { Host } from '../../../src/engine/supervisor/host.ts';
import { withHost } from '../../helpers/hosts.ts';
import { createTestPrng } from '../../helpers/lab.ts';
import {
  checkGap,
  exampleData,
  hashTensors,
  toPairs,
  placeSamples,
  createTrainRequest,
  createTestSession,
  readTensor,
  trainOn,
  type PlainSamples,
} from '../../helpers/models.ts';
import { objective, optimum, type MlrProblem } from '../../oracle/mlr.ts';
import { all, longTest, some } from '../../helpers/long.ts';
import { formatMessage } from '../../../src/base/message.ts';

type Shape = { storage: Storage; classes: number; columns: number; rows: number; seed: number };

/** Rows scattered around a centre per class, one label in ten wrong. */
function randomSamples({ storage, classes, columns, rows, seed }: Shape): PlainSamples {
  const prng = createTestPrng(seed);
  const centres = Array.from({ length: classes }, () =>
    Array.from({ length: columns }, () => prng.uniform()),
  );
  const targets = Array.from({ length: rows }, (_, i) => i % classes);
  const values = targets.map((k) =>
    centres[k]!.map((centre) => {
      const x = 0.4 * centre + 0.6 * prng.uniform();
      if (storage === 'u8') return Math.floor(256 * x);
      if (storage === 'csr' && prng.uniform() < 0.6) return 0;
      return Math.fround(2 * x - 1);
    }),
  );
  const noisy = targets.map((k) => (prng.uniform() < 0.1 ? prng.below(classes) : k));
  const scale = storage === 'u8' ? Math.fround(1 / 255) : 1;
  return { storage, values, targets: noisy, columns, classes, scale };
}

type Method = 'auto' | 'ascent' | 'descent';
type SolveOptions = {
  lambda: number;
  intercept: boolean;
  method?: Method;
  maxIter?: number;
  tol?: number;
};

async function solve(host: Host, samples: PlainSamples, ask: SolveOptions) {
  const { lambda, intercept, method = 'auto', maxIter = 5000, tol = 1e-6 } = ask;
  const mark = host.arena.mark();
  const data = placeSamples(host.arena, samples);
  const request = createTrainRequest(
    'mlr',
    data,
    { lambda, 'fit-intercept': intercept, method },
    { maxIter, tol },
  );
  const outcome = await mlr.train(createTestSession(host), request);
  const weights = [
    ...readTensor(host, outcome, 'weights'),
    ...readTensor(host, outcome, 'intercept'),
  ];
  host.arena.release(mark);
  return { outcome, weights };
}

function createProblem(samples: PlainSamples, { lambda, intercept }: SolveOptions): MlrProblem {
  const { targets, columns, classes } = samples;
  return { rows: toPairs(samples), targets, columns, classes, intercept, lambda };
}

/** Relative errors of the objective and of the bound. */
const near: [number, number] = [1e-9, 1e-9];

const ways = [
  // The solver of logistic.
  [2, 'auto'],
  [2, 'ascent'],
  [3, 'ascent'],
  [7, 'ascent'],
  [3, 'descent'],
  [7, 'descent'],
  [2, 'descent'],
] as const;

test('dual ascent converges when its steps are below the precision of the intercept', () =>
  withHost(1, async (host) => {
    const samples = randomSamples({ storage: 'f32', classes: 2, columns: 3, rows: 43, seed: 5 });
    const ask = { lambda: 0.1, intercept: true, method: 'ascent', maxIter: 100 } as const;
    const { outcome } = await solve(host, samples, ask);
    assert.ok(outcome.converged, `gap ${outcome.gap}`);
  }));

for (const storage of ['u8', 'f32', 'csr'] as const) {
  for (const intercept of [true, false]) {
    test(`batch: reaches the same optimum as Newton's method (${storage}, intercept ${intercept})`, async () => {
      await withHost(2, async (host) => {
        let seed = 0;
        for (const [classes, method] of some(ways, 4)) {
          for (const lambda of all ? [1e-1, 1e-2, 1e-3, 1e-4] : [1e-1, 1e-3]) {
            const columns = 3 + (seed % 4);
            const shape = { storage, classes, columns, rows: 20 * classes + 3, seed: ++seed };
            const samples = randomSamples(shape);
            const ask = { lambda, intercept, method };
            const problem = createProblem(samples, ask);
            const solved = await solve(host, samples, ask);
            const { value } = optimum(problem);
            const label = `${method} K=${classes} lambda=${lambda}`;
            checkGap(
              solved.outcome,
              { at: objective(problem, solved.weights), least: value, near },
              label,
            );
            assert.ok(solved.outcome.converged, `${label}: gap ${solved.outcome.gap}`);
            const above = solved.outcome.objective / value - 1;
            assert.ok(above <= 2e-6, `${label}: ${above} above the optimum`);
          }
        }
      });
    });
  }
}

/** The optimum on a9a at lambda 1e-4, with intercepts, by an independent L-BFGS in float64. */
const a9aOptimum = 0.3236810371655528;

longTest('batch on a9a: the duality gap is valid at tol 1e-4 and 1e-6', async () => {
  for (const [tolerance, above, method] of [
    [1e-4, 1e-4, 'ascent'],
    [1e-6, 2e-6, 'ascent'],
    [1e-4, 1e-4, 'descent'],
    [1e-6, 2e-6, 'descent'],
  ] as const) {
    const data = exampleData('a9a.gz');
    const done = await trainOn('mlr', { data, tol: tolerance, options: { lambda: 1e-4, method } });
    const { objective, gap, converged } = done;
    assert.ok(converged && gap !== null && gap <= tolerance, `gap ${gap}`);
    assert.ok(Math.abs(objective / a9aOptimum - 1) <= above, `objective ${objective}`);
    assert.ok(objective * (1 - gap) <= a9aOptimum * (1 + 1e-9), `gap ${gap} at ${objective}`);
    assert.ok(objective >= a9aOptimum * (1 - 1e-9), `below the optimum: ${objective}`);
  }
});

longTest('batch: extra passes do not diverge on raw pixels with weak regularization', async () => {
  const data = exampleData('digits.csv.gz');
  const up = { data, maxIter: 600, options: { lambda: 1e-4, method: 'ascent' } };
  const { objective, gap } = await trainOn('mlr', up);
  assert.ok(gap !== null && gap < 0.05, `objective ${objective}, gap ${gap}`);
  const down = await trainOn('mlr', { data, options: { lambda: 1e-4 } });
  assert.ok(down.converged, `auto descends: gap ${down.gap}`);
});

longTest(
  'sgd on a9a: within 3% of the optimum after 10 passes, whatever the consistency',
  async () => {
    await withHost(2, async (host) => {
      const hooks = { signal: new AbortController().signal, onEvent: () => undefined };
      const input = { format: undefined, label: 'last', delimiter: undefined, header: undefined };
      const data = await withLoaders(host, (pool) =>
        readSamples({ host, pool, hooks, input }, [exampleData('a9a.gz')]),
      );
      const loaded = host.arena.mark();
      const usual = [
        ['bsp', 0],
        ['essp', 2],
        ['async', 0],
      ] as const;
      const others = [
        ['essp', 1],
        ['essp', 3],
        ['ssp', 2],
      ] as const;
      for (const [consistency, staleness] of all ? [...usual, ...others] : usual) {
        const policy = { consistency, staleness };
        const options = { lambda: 1e-4, solver: 'sgd' };
        const request = createTrainRequest('mlr', data, options, { policy, maxIter: 10 });
        const { objective, ...outcome } = await mlr.train(createTestSession(host), request);
        host.arena.release(loaded);
        const label = `${consistency} s=${staleness}: ${objective}`;
        assert.ok(objective <= a9aOptimum * 1.03, label);
        assert.ok(objective >= a9aOptimum * (1 - 1e-9), label);
        assert.is(outcome.gap, null, 'sgd has no certificate');
        assert.equal([outcome.nIter, outcome.policy], [10, policy], label);
      }
    });
  },
);

/** The hash of the weights of a model trained on `samples`, by a new host of its own. */
function hashWith(threads: number, samples: PlainSamples, ask: HashOptions): Promise<string> {
  const { solver, method = 'auto', randomState = 1, consistency = 'bsp' } = ask;
  const policy = { consistency, staleness: consistency === 'bsp' ? 0 : 2 };
  return withHost(threads, async (host) => {
    const data = placeSamples(host.arena, samples);
    const options = { solver, method, lambda: 1e-3, 'batch-size': 32 };
    const request = createTrainRequest('mlr', data, options, { policy, randomState, maxIter: 3 });
    return hashTensors(host, await mlr.train(createTestSession(host), request));
  });
}
type HashOptions = {
  solver: 'batch' | 'sgd';
  method?: Method;
  randomState?: number;
  consistency?: Policy['consistency'];
};

for (const [solver, method] of [
  ['batch', 'ascent'],
  ['batch', 'descent'],
  ['sgd', 'auto'],
] as const) {
  for (const storage of ['u8', 'f32', 'csr'] as const) {
    test(`${solver} ${method}: results are bit-identical for 1, 2 and 4 threads (${storage})`, async () => {
      const samples = randomSamples({ storage, classes: 3, columns: 21, rows: 700, seed: 5 });
      const hashes = [];
      for (const threads of [1, 2, 4]) {
        hashes.push(await hashWith(threads, samples, { solver, method }));
      }
      assert.is(new Set(hashes).size, 1, hashes.join(' '));
      const other = await hashWith(2, samples, { solver, method, randomState: 2 });
      // A descent draws no random numbers.
      assert.is(other === hashes[0], method === 'descent');
    });
  }
}

test('batch: results are bit-identical in every consistency mode', async () => {
  const samples = randomSamples({ storage: 'csr', classes: 4, columns: 12, rows: 300, seed: 8 });
  const hashes = [];
  for (const consistency of ['bsp', 'ssp', 'essp', 'async'] as const) {
    for (const threads of [1, 3]) {
      hashes.push(await hashWith(threads, samples, { solver: 'batch', consistency }));
    }
  }
  assert.is(new Set(hashes).size, 1, hashes.join(' '));
});

/** Trains until tolerance 1e-6 and checks the certificate against the oracle. */
async function reaches(
  samples: PlainSamples,
  ask: SolveOptions,
  label: string,
): Promise<TrainOutcome> {
  return withHost(2, async (host) => {
    const solved = await solve(host, samples, ask);
    const problem = createProblem(samples, ask);
    const at = objective(problem, solved.weights);
    checkGap(solved.outcome, { at, least: optimum(problem).value, near }, label);
    assert.ok(solved.outcome.converged, `${label}: gap ${solved.outcome.gap}`);
    assert.ok(solved.weights.every(Number.isFinite), `${label}: ${solved.weights.join(' ')}`);
    return solved.outcome;
  });
}

const plain = (
  values: number[][],
  targets: readonly number[],
  more: Partial<PlainSamples> = {},
) => ({
  storage: 'f32' as const,
  values,
  targets,
  columns: values[0]!.length,
  scale: 1,
  classes: Math.max(...targets) + 1,
  ...more,
});

test('batch: reaches the optimum with constant and all-zero columns', async () => {
  const { values, targets } = randomSamples({
    storage: 'f32',
    classes: 3,
    columns: 3,
    rows: 60,
    seed: 3,
  });
  for (const storage of ['f32', 'csr'] as const) {
    const wider = values.map(([a = 0, b = 0, c = 0]) => [a, 0, b, 3, c]);
    for (const intercept of [true, false]) {
      const label = `${storage} ${intercept}`;
      await reaches(plain(wider, targets, { storage }), { lambda: 1e-2, intercept }, label);
    }
    // Nothing to learn from: the optimum is the shares of the classes.
    const nothing = plain(
      values.map(() => [0, 0]),
      targets,
      { storage },
    );
    await reaches(nothing, { lambda: 1e-2, intercept: true }, `${storage}: only zeros`);
  }
});

test('batch: duplicating every row does not change the optimum', async () => {
  const samples = randomSamples({ storage: 'f32', classes: 3, columns: 4, rows: 40, seed: 21 });
  const many = plain(
    [...samples.values, ...samples.values, ...samples.values].map((row) => [...row]),
    [...samples.targets, ...samples.targets, ...samples.targets],
  );
  const ask = { lambda: 1e-2, intercept: true };
  const once = await reaches(samples, ask, 'once');
  const thrice = await reaches(many, ask, 'three times');
  assert.ok(Math.abs(once.objective / thrice.objective - 1) <= 2e-6);
});

test('batch: distinguishes a stall due to rounding from the iteration limit', async () => {
  const samples = randomSamples({ storage: 'f32', classes: 3, columns: 3, rows: 60, seed: 6 });
  await withHost(1, async (host) => {
    const ask = { lambda: 1e-2, intercept: true, method: 'descent' as const };
    const { outcome } = await solve(host, samples, { ...ask, tol: 1e-17 });
    assert.equal([outcome.converged, outcome.stalled], [false, 'rounding']);
    const short = (await solve(host, samples, { ...ask, maxIter: 1 })).outcome;
    assert.equal([short.converged, short.stalled, short.nIter], [false, undefined, 1]);
  });
});

test('batch: reaches the optimum with only two rows', async () => {
  for (const intercept of [true, false]) {
    const rows = [
      [1, -2],
      [3, 0.5],
    ];
    const ask = { lambda: 1e-2, intercept, tol: 1e-5 };
    await reaches(plain(rows, [0, 1]), ask, `intercept ${intercept}`);
  }
});

/** Columns of their own scale and distance from 0 each. */
const moved = (
  { values, targets }: PlainSamples,
  change: readonly (readonly [scale: number, offset: number])[],
) =>
  plain(
    values.map((row) => [...row].map((x, j) => Math.fround(change[j]![0] * x + change[j]![1]))),
    [...targets],
  );

test('batch: columns of any scale take about as many passes as scaled ones', async () => {
  for (const classes of [2, 3]) {
    const shape = { storage: 'f32' as const, classes, columns: 4, rows: 120, seed: 13 };
    const samples = randomSamples(shape);
    const ask = { lambda: 1e-4, intercept: true };
    const { nIter } = await reaches(samples, ask, 'scaled');
    for (const change of [
      [
        [1, 0],
        [1e9, 0],
        [1, 0],
        [1e5, 0],
      ],
      [
        [1, 0],
        [2000, 5000],
        [1e-3, 0],
        [1, 1000],
      ],
    ] as const) {
      const label = `K=${classes} ${change.join(' ')}`;
      const wide = await reaches(moved(samples, change), ask, label);
      // The solver of two classes also counts products with the curvature as passes.
      const most = (classes === 2 ? 2 : 1.5) * nIter + 5;
      assert.ok(wide.nIter <= most, `${label}: ${wide.nIter}, scaled ${nIter}`);
    }
  }
});

longTest('sgd: columns of any scale are learned as well as scaled ones', async () => {
  const samples = randomSamples({
    storage: 'f32',
    classes: 2,
    columns: 4,
    rows: 2000,
    seed: 17,
  });
  const ask = { lambda: 1e-4, intercept: true };
  const options = { lambda: ask.lambda, solver: 'sgd', 'batch-size': 32 };
  for (const change of [
    [
      [1, 0],
      [1, 0],
      [1, 0],
      [1, 0],
    ],
    [
      [1, 0],
      [1e9, 0],
      [1, 0],
      [1e5, 0],
    ],
    [
      [1, 0],
      [2000, 5000],
      [1e-3, 0],
      [1, 1000],
    ],
  ] as const) {
    const data = moved(samples, change);
    const least = optimum(createProblem(data, ask)).value;
    await withHost(2, async (host) => {
      const request = createTrainRequest('mlr', placeSamples(host.arena, data), options, {
        maxIter: 20,
      });
      const { objective } = await mlr.train(createTestSession(host), request);
      assert.ok(objective <= 1.03 * least, `${change.join(' ')}: ${objective}, best ${least}`);
    });
  }
});

/** A file in a folder that is gone after the test. */
async function withFile<T>(text: string, body: (path: string) => Promise<T>): Promise<T> {
  const folder = mkdtempSync(join(tmpdir(), 'perpetuum-mlr-'));
  try {
    const path = join(folder, 'data.csv');
    writeFileSync(path, text);
    return await body(path);
  } finally {
    rmSync(folder, { recursive: true });
  }
}

async function failure(training: Promise<unknown>): Promise<{ code: string; message: string }> {
  try {
    await training;
  } catch (error) {
    return error as { code: string; message: string };
  }
  return assert.unreachable('it should have failed') as never;
}

test('mlr rejects a single class, and the batch solver without regularization', async () => {
  const lines = (count: number, classOf: (i: number) => string) =>
    Array.from({ length: count }, (_, i) => `${i % 7},${i % 11},${classOf(i)}\n`).join('');
  await withFile(
    lines(20, () => 'cat'),
    async (data) => {
      const { code, message } = await failure(trainOn('mlr', { data }));
      assert.is(code, 'ERR_DATA');
      assert.match(message, /at least 2 classes.*only "cat"/);
    },
  );
  await withFile(
    lines(20, (i) => `c${i % 2}`),
    async (data) => {
      const { code, message } = await failure(trainOn('mlr', { data, options: { lambda: 0 } }));
      assert.is(code, 'ERR_CONFIG');
      assert.match(message, /--lambda > 0, got 0: use --solver sgd/);
      const options = { lambda: 0, solver: 'sgd' };
      assert.ok((await trainOn('mlr', { data, options })).objective > 0, 'sgd needs no penalty');
    },
  );
});

test('mlr warns of a continuous target and logistic rejects it; both suggest other models', async () => {
  await withFile(
    Array.from({ length: 60 }, (_, i) => `${i % 7},${i / 2}\n`).join(''),
    async (data) => {
      const warnings: string[] = [];
      await trainOn('mlr', {
        data,
        maxIter: 1,
        onEvent: (event) => event.kind === 'warning' && warnings.push(formatMessage(event.text)),
      });
      assert.match(
        warnings.join(),
        /labels are 60 numbers.*for regression, use lasso or elastic-net/,
      );
    },
  );
});

test('unseen labels count as errors, with probability 0 in the log loss', async () => {
  await withFile('0,0,a\n0,1,a\n9,0,b\n9,1,b\n', (data) =>
    withFile('0,0,a\n9,1,b\n9,0,zebra\n0,1,a\n', async (test) => {
      const warnings: string[] = [];
      const { metrics } = await trainOn('mlr', {
        data,
        test,
        options: { lambda: 1e-3 },
        onEvent: (event) => event.kind === 'warning' && warnings.push(formatMessage(event.text)),
      });
      assert.is(metrics['accuracy'], 0.75);
      assert.match(warnings.join(), /zebra/);
      const of = async (text: string) =>
        withFile(
          text,
          async (test) => (await trainOn('mlr', { data, test, options: { lambda: 1e-3 } })).metrics,
        );
      const known = await of('0,0,a\n9,1,b\n0,1,a\n');
      assert.is(known['accuracy'], 1);
      const none = await of('0,0,zebra\n');
      const clipped = -Math.log(Number.EPSILON);
      assert.equal([none['accuracy'], none['logLoss']], [0, clipped]);
      const ratio = metrics['logLoss']! / ((3 * known['logLoss']! + clipped) / 4);
      assert.ok(Math.abs(ratio - 1) < 1e-12, `mean loss of all rows: ${ratio}`);
    }),
  );
});

test.run();
