// Folds, members and targets run side by side within the caller's threads, with the results that they have one after the other.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { mock } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { findThreadShare, mapSideBySide } from '../../../src/apps/api/hosts/thread-budget.ts';
import { divideFolds } from '../../../src/apps/api/selection/plan-lanes.ts';
import { usefulCores } from '../../../src/base/cores.ts';
import { upTo } from '../../../src/base/lists.ts';
import { nextTurn } from '../../../src/base/next-turn.ts';
import { createPrng } from '../../../src/base/prng.ts';
import { Host } from '../../../src/engine/supervisor/host.ts';
import * as P from '../../../src/index.ts';

const { uniform } = createPrng(3);
const drawMatrix = (rows: number, columns: number) =>
  upTo(rows).map(() => upTo(columns).map(() => uniform()));
const X = drawMatrix(120, 4);
const y = X.map(([a = 0, b = 0]) => a * b + uniform() / 10);

test.after.each(() => mock.restoreAll());
test.after(() => P.close());

/** Watches the runs of all hosts: their most workers at once, and the hosts. */
function watchRuns() {
  const seen = { runs: 0, workers: 0, mostWorkers: 0, hosts: new Set<Host>() };
  const run = Reflect.get(Host.prototype, 'run');
  mock.method(Host.prototype, 'run', function (this: Host, ...args: Parameters<Host['run']>) {
    const { workers = this.threads } = args[1];
    seen.hosts.add(this);
    seen.runs += 1;
    seen.mostWorkers = Math.max(seen.mostWorkers, (seen.workers += workers));
    return run.apply(this, args).finally(() => (seen.workers -= workers));
  });
  return seen;
}

/** Each run seems to take a second. */
function slowDownRuns(seen: { readonly runs: number }) {
  const now = performance.now.bind(performance);
  mock.method(performance, 'now', () => now() + 1000 * seen.runs);
}

test('shares: nested tasks never use more than the outermost threads, and keep their order', async () => {
  for (const seed of upTo(40)) {
    const { below } = createPrng(seed);
    const threads = 2 + below(30);
    let [busy, most] = [0, 0];
    const work = async (signal: AbortSignal | undefined, depth: number): Promise<void> => {
      const share = findThreadShare(signal);
      const [own, count] = [share?.threads ?? threads, 2 + below(6)];
      if (depth < 3) {
        const division = { threads: own, lanes: 64, areEqual: below(2) === 0, signal };
        const run = (index: number, next?: AbortSignal) => work(next, depth + 1).then(() => index);
        return assert.equal(await mapSideBySide(count, division, run), upTo(count));
      }
      await share!.cores.take(own, signal!);
      most = Math.max(most, (busy += own));
      await nextTurn();
      busy -= own;
      share!.cores.end(own);
    };
    await work(undefined, 0);
    assert.ok(most <= threads && most > threads / 2, `seed ${seed}: ${most} of ${threads}`);
  }
});

test('shares: the error is that of the first task that fails, and later tasks are aborted', async () => {
  const started: number[] = [];
  const division = { threads: 4, lanes: 4, areEqual: true, signal: undefined };
  const error = await mapSideBySide(9, division, async (index, signal) => {
    started.push(index);
    if (index === 2) throw new Error('third');
    await nextTurn();
    assert.is(signal!.aborted, index === 3);
    if (index > 0) throw new Error(`task ${index}`);
  }).catch((thrown: Error) => thrown.message);
  assert.equal([error, started], ['task 1', [0, 1, 2, 3]]);
});

test('folds: the options of any part limit the threads and lanes', () => {
  const plan = (estimator: object) => {
    const { threads, lanes } = divideFolds([estimator], X, 5, {});
    return [threads, lanes];
  };
  const vote = (options: object, threads?: number) =>
    new P.VotingRegressor(
      [
        ['a', new P.Ridge({ threads: 3 })],
        ['b', new P.Ridge({ threads: 1, ...options })],
      ],
      threads ? { threads } : {},
    );
  assert.equal(plan(vote({})), [3, 3]);
  assert.equal(plan(vote({}, 16)), [16, 5]);
  assert.equal(plan(vote({ memory: 2 ** 28 }, 16)), [4, 4]);
  assert.equal(plan(vote({ memory: 20_000 }, 16)), [2, 1]);
  assert.equal(plan(vote({ onProgress() {} })), [3, 1]);
  assert.equal(
    plan(
      new P.Pipeline([
        ['scale', new P.StandardScaler()],
        ['vote', vote({ checkpoint: 'states' }, 4)],
      ]),
    ),
    [4, 1],
  );
  assert.is(plan({ params: {} })[1], 1, 'an estimator of the user');
});

test('crossValidate: folds run side by side, with the same scores; a scorer sees them in order', async () => {
  const run = async (threads: number) => {
    const sizes: number[] = [];
    const scoring = (_: unknown, rows: { length: number }) => sizes.push(rows.length);
    const cv = [90, 30, 60].map((size) => [upTo(size), upTo(120).slice(size)] as const);
    const estimator = new P.GradientBoostingRegressor({ nEstimators: 5, threads });
    const folds = await P.crossValidate(estimator, X, y, { cv, scoring, returnEstimator: true });
    const predicted = await Promise.all(folds.estimator!.map((model) => model.predict(X)));
    return { sizes, predicted, scores: folds.map(({ rmse }) => rmse) };
  };
  const [alone, seen] = [await run(1), watchRuns()];
  assert.equal(await run(2), alone);
  assert.equal([seen.mostWorkers, seen.hosts.size], [2, 2], 'the predictions reuse a host');
});

test('crossValidate: row objects are converted once, and give the models of separate conversions', async () => {
  const oddCells = [undefined, '', '[1, 2]', 7, new Date(0), { a: 1 }, 'city 3'];
  for (const [seed, odd] of oddCells.entries()) {
    const { below, uniform: draw } = createPrng(seed);
    const rows = upTo(90).map((i) => ({
      size: below(9) === 0 || i < 5 ? null : draw(),
      city: i === 50 ? odd : below(9) === 0 ? null : `city ${below(3 + (i >> 4))}`,
      isNew: below(9) === 0 ? undefined : below(2) === 0,
      label: [below(2) === 0, below(2), `class ${below(3)}`][seed % 3]!,
    }));
    const estimator = new P.LogisticRegression({ C: 1, threads: 1 });
    const options = { cv: 3, returnEstimator: true, returnIndices: true };
    const { estimator: models, indices } = await P.crossValidate(estimator, rows, 'label', options);
    const regular = rows.filter((_, i) => i !== 50);
    for (const [fold, model] of models!.entries()) {
      const train = indices!.train[fold]!.map((i) => rows[i]!);
      const alone = await estimator.fit(train, 'label');
      assert.equal(model.classes, alone.classes);
      assert.equal(await model.predictProba(regular), await alone.predictProba(regular), `${seed}`);
    }
  }
  let reads = 0;
  const counted = X.map(([a = 0], i) => ({
    get a() {
      reads += 1;
      return a;
    },
    label: y[i]!,
  }));
  const cv = upTo(6).map((fold) => [upTo(100), [100 + fold, 110 + fold]] as const);
  await P.crossValidate(new P.Ridge(), counted, 'label', { cv });
  assert.ok(reads < 2 * counted.length, `${reads} reads`);
});

test('fm: threads write the rows of a wide model, as the main thread does', async () => {
  const [rows, columns] = [200, 300_000];
  const index = Int32Array.from(upTo(3 * rows), (i) => (i % 3) * 100_000 + ((i * 4999) % 100_000));
  const [rowStart, value] = [Int32Array.from(upTo(rows + 1), (i) => 3 * i), index.map(() => 1)];
  const wide = { columns, rowStart, index, value: Float32Array.from(value) };
  const predict = async (threads: number) => {
    const options = { threads, maxIter: 2, nComponents: 8, consistency: 'bsp' } as const;
    const model = await new P.FMRegressor(options).fit(wide, upTo(rows));
    return model.predict(wide);
  };
  const alone = await predict(1);
  assert.ok(new Set(alone).size > rows / 2);
  assert.equal(await predict(2), alone);
});

test('a stack in a cross-validation stays within its threads, with the same predictions', async () => {
  const wide = drawMatrix(1200, 90);
  const labels = wide.map(([a = 0, b = 0]) => a - b);
  const predict = (threads: number) => {
    const members = [
      ['a', new P.Ridge()],
      ['b', new P.DecisionTreeRegressor({ maxDepth: 2 })],
    ] as const;
    const stack = new P.StackingRegressor(members, {
      cv: 2,
      threads,
      finalEstimator: new P.Ridge(),
    });
    return P.crossValPredict(stack, wide, labels, { cv: 3 });
  };
  const [alone, seen] = [await predict(1), watchRuns()];
  assert.equal(await predict(2), alone);
  assert.is(seen.mostWorkers, 2);
});

test('targets: once one has taken long, the others run on forks, and give the same model', async () => {
  const Y = X.map((row) => row.map((x, j) => x * row[(j + 1) % 4]!));
  const predict = async (options: object) =>
    (await new P.GradientBoostingRegressor({ nEstimators: 5, ...options }).fit(X, Y)).predict(X);
  const [alone, seen] = [await predict({ threads: 1 }), watchRuns()];
  slowDownRuns(seen);
  assert.equal(await predict({}), alone);
  assert.is(seen.hosts.size > 1, usefulCores() > 1);
});

const trials = {
  kmeans: (options: object) => new P.KMeans({ nClusters: 'auto', ...options }).fit(X),
  boosting: (options: object) => new P.GradientBoostingRegressor(options).fit(X, y),
  network: (options: object) => new P.MLPRegressor({ hiddenLayerSizes: [4], ...options }).fit(X, y),
};

for (const [name, fit] of Object.entries(trials))
  test(`trials: forks give the same model, and the same progress in the same order (${name})`, async () => {
    const train = async (options: object) => {
      const progress: unknown[] = [];
      const onProgress = ({ seconds: _, ...values }: Record<string, number>) =>
        progress.push(values);
      const model = await fit({ ...options, onProgress });
      return { progress, predicted: await model.predict(X) };
    };
    const [alone, seen] = [await train({ threads: 1 }), watchRuns()];
    slowDownRuns(seen);
    assert.equal(await train({}), alone);
    assert.is(seen.hosts.size > 1, usefulCores() > 1);
  });

test('jobs: targets run on forks of their host, with the same result', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'forks-'));
  const data = join(folder, 'rows.csv');
  const lines = drawMatrix(1000, 4).map((row) => [...row, ...row.map((x) => x * row[0]!)].join());
  writeFileSync(data, ['a,b,c,d,p,q,r,s', ...lines].join('\n'));
  // With a timeout of its own, a job has its own host, as on the command line.
  const job = { model: 'boosting', data, label: ['p', 'q', 'r', 's'], pushTimeout: 1e6 } as const;
  const train = async (more: object) => {
    const { objective, nIter } = await P.train({ ...job, options: { nEstimators: 5 }, ...more });
    return { objective, nIter };
  };
  const [alone, seen] = [await train({ threads: 1 }), watchRuns()];
  slowDownRuns(seen);
  assert.equal(await train({}).finally(() => rmSync(folder, { recursive: true })), alone);
  assert.is(seen.hosts.size > 1, usefulCores() > 1);
});

test('forks: a request to end early reaches the open ones and later ones', async () => {
  const host = new Host({ threads: 2, loaders: 1, variant: 'release' });
  const open = host.fork!(1);
  assert.not(open.isEnding);
  host.endEarly('SIGTERM');
  assert.equal([open.isEnding, host.fork!(1).isEnding], [true, true]);
  await host.close();
  assert.throws(() => open.wake(), /closed/);
});

test('hosts: workers count as ready once their threads have started', async () => {
  const host = new Host({ threads: 3, loaders: 1, variant: 'release', builtInOnly: true });
  host.wake(3);
  assert.is(host.countReadyWorkers(), 2);
  while (host.countReadyWorkers() < 3) await sleep(5);
  await host.close();
});

test.run();
