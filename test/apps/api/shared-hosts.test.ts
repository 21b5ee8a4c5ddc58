// Fits and predictions of one program share its threads: one at a time, with the results that each has alone,
// independent of earlier contents of memory.
import { existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { countJobThreads } from '../../../src/apps/api/estimators/estimator.ts';
import { createHostPool, type HostPool } from '../../../src/apps/api/hosts/shared-hosts.ts';
import { SystemError } from '../../../src/base/errors.ts';
import { usableCores } from '../../../src/base/cores.ts';
import { createPrng } from '../../../src/base/prng.ts';
import {
  close,
  Lasso,
  LogisticRegression,
  MatrixFactorization,
  train,
} from '../../../src/index.ts';
import type { AnyModel } from '../../../src/models/registry.ts';
import { models } from '../../helpers/registry.ts';
import { built, startScript } from '../../helpers/command.ts';
import { trainOn } from '../../helpers/models.ts';
import { longTest, some } from '../../helpers/long.ts';
import { useHost } from '../../helpers/host-pool.ts';

const prng = createPrng(7);
const X = Array.from({ length: 80 }, () => Array.from({ length: 6 }, () => prng.uniform()));
const y = X.map(([a = 0, b = 0]) => a - b);
const classes = y.map((value) => (value > 0 ? 'up' : 'down'));
const folder = mkdtempSync(join(tmpdir(), 'perpetuum-shared-'));
test.after(async () => {
  await close();
  rmSync(folder, { recursive: true });
});

const hostSpec = { job: 'fit' as const, threads: 1, reproducible: true };
const never = new AbortController().signal;

async function captureError(body: () => Promise<unknown>): Promise<unknown> {
  try {
    await body();
  } catch (error) {
    return error;
  }
  return undefined;
}

/** Runs `body` with hosts of its own, which end with it. */
async function sharing(cores: number, body: (hosts: HostPool) => Promise<void>): Promise<void> {
  const hosts = createHostPool({ cores, idleMs: 60_000 });
  try {
    await body(hosts);
  } finally {
    await hosts.close();
  }
}

test('hosts: jobs run in FIFO order, as many at once as the cores allow', async () => {
  await sharing(2, async (hosts) => {
    const order: string[] = [];
    const job = (name: string, threads: number) =>
      useHost(hosts, { ...hostSpec, threads }, never, async () => {
        order.push(`+${name}`);
        await new Promise((resolve) => setTimeout(resolve, 20));
        order.push(`-${name}`);
      });
    await Promise.all([job('a', 1), job('b', 1), job('c', 5), job('d', 1)]);
    assert.equal(order.slice(0, 2), ['+a', '+b'], 'two at once');
    assert.equal(order.slice(4), ['+c', '-c', '+d', '-d'], 'one that wants more runs alone');
  });
});

test('hosts: predictions do not wait for a fit', async () => {
  await sharing(1, async (hosts) => {
    let predicted = 0;
    await useHost(hosts, hostSpec, never, async () => {
      const predict = () => useHost(hosts, { ...hostSpec, job: 'predict' }, never, count);
      const count = () => Promise.resolve((predicted += 1));
      await Promise.all([predict(), predict()]);
    });
    assert.is(predicted, 2);
  });
});

test('MatrixFactorization: a queued fit uses the ratings as they were at call time', async () => {
  const rated = Array.from({ length: 200 }, (_, i) => {
    return { user: i % 20, item: (7 * i) % 15, rating: 1 + (i % 5) };
  });
  const model = new MatrixFactorization({ nComponents: 2, threads: usableCores() });
  const later = [...rated];
  const fits = [model.fit(rated), model.fit(later)];
  later.length = 0;
  const [first, second] = await Promise.all(fits);
  assert.is(second!.summary.objective, first!.summary.objective);
});

test('hosts: a job aborted in the queue never runs, and the next one does', async () => {
  await sharing(1, async (hosts) => {
    const abort = new AbortController();
    const ran: string[] = [];
    const job = (name: string, signal: AbortSignal) =>
      useHost(hosts, hostSpec, signal, () => Promise.resolve(ran.push(name)));
    const first = useHost(hosts, hostSpec, never, () => {
      abort.abort();
      return Promise.resolve();
    });
    const second = captureError(() => job('second', abort.signal));
    await Promise.all([first, job('third', never)]);
    const error = await second;
    assert.ok(error instanceof SystemError && error.code === 'ERR_ABORTED', String(error));
    assert.ok(await captureError(() => job('late', abort.signal)));
    assert.equal(ran, ['third']);
  });
});

test('hosts: a host is reused for a compatible job, even after a caller error', async () => {
  await sharing(2, async (hosts) => {
    const arena = (more = {}) =>
      useHost(hosts, { ...hostSpec, ...more }, never, (host) => Promise.resolve(host.arena));
    const first = await arena();
    first.allocate(1000);
    assert.is(await arena(), first);
    assert.is(first.mark(), first.layout.arenaAt, 'it is empty again');
    assert.is.not(await arena({ isCustomProgram: true }), first);
    await captureError(() =>
      useHost(hosts, hostSpec, never, () => Promise.reject(new Error('of the caller'))),
    );
    assert.is(await arena(), first, 'what fails outside of runs leaves no trace');
    await hosts.close();
    assert.is.not(await arena(), first);
  });
});

test('hosts: only jobs that need the memory of a host keep it alive', async () => {
  const idleMs = 200;
  const hosts = createHostPool({ cores: 1, idleMs });
  const use = (bytes: number) =>
    useHost(hosts, hostSpec, never, ({ arena }) => {
      const mark = arena.mark();
      arena.allocate(bytes);
      arena.release(mark);
      return Promise.resolve(arena);
    });
  // No timer fires between these jobs, so the result does not depend on the machine's load.
  const useFor = async (bytes: number) => {
    const untilMs = performance.now() + idleMs;
    while (performance.now() < untilMs) await use(bytes);
    await use(bytes);
    return use(bytes);
  };
  const large = await use(2 ** 30);
  assert.ok((await use(1000)) === large, 'a small job may use the large host');
  assert.ok((await useFor(0.6 * 2 ** 30)) === large, 'similar jobs keep it');
  const small = await useFor(1000);
  assert.ok(small !== large, 'small jobs do not');
  assert.ok((await useFor(1000)) === small, 'but they keep their own');
  await hosts.close();
});

test('a memory limit lowers the number of threads', () => {
  const count = (threads: number, memory?: number) => countJobThreads({ threads, memory });
  const counts = [count(64), count(64, 2 ** 28), count(3, 2 ** 28), count(64, 1), count(1, 1)];
  assert.equal(counts, [64, 4, 3, 2, 1]);
});

/** A small file of the kind that a model reads. */
function dataFor({ input, labels }: AnyModel): string {
  const path = join(folder, `${input}-${labels ?? 'class'}.csv`);
  const count = (value: number) => Math.floor(10 * value);
  const lines = {
    samples: () =>
      X.map((row, i) => [...row, labels === 'number' ? y[i] : Number(y[i]! > 0)].join(',')),
    ratings: () =>
      X.map(([a = 0, b = 0, c = 0]) => [count(a), count(b), 1 + count(c) / 2].join(' ')),
    corpus: () =>
      X.map((row, i) => {
        const words = [...new Set(row.map(count))].sort((a, b) => a - b);
        return [Number(y[i]! > 0), ...words.map((word) => `${word + 1}:1`)].join(' ');
      }),
  };
  if (!existsSync(path)) writeFileSync(path, `${lines[input]().join('\n')}\n`);
  return path;
}

test('every model gives the same result in reused and in fresh memory', async () => {
  await sharing(2, async (hosts) => {
    for (const model of some(models, 6)) {
      const format = { samples: 'csv', ratings: 'ratings', corpus: 'libsvm' } as const;
      const job = { data: dataFor(model), format: format[model.input], maxIter: 3, audit: false };
      const hashes = [0, 0x3f, 0xff].map((rubbish) =>
        useHost(hosts, { ...hostSpec, threads: 2 }, never, async (host) => {
          const { arena } = host;
          arena.u8.fill(rubbish, arena.layout.arenaAt, arena.layout.arenaAt + 2 ** 26);
          return (await trainOn(model.name, job, undefined, () => host)).modelHash;
        }),
      );
      const [first, ...others] = await Promise.all(hashes);
      assert.equal(others, [first, first], model.name);
    }
  });
});

test('aborting after a fit has finished does not affect the model', async () => {
  const abort = new AbortController();
  const options = { threads: 1, signal: abort.signal };
  const linear = await new Lasso({ ...options, alpha: 0.01 }).fit(X, y);
  const model = await new LogisticRegression({ ...options, lambda: 0.01 }).fit(X, classes);
  const triples = { users: [0, 1, 1], items: [0, 0, 1], ratings: [1, 2, 3] };
  const factors = await new MatrixFactorization({ ...options, nComponents: 2 }).fit(triples);
  abort.abort();
  assert.is((await linear.predict(X)).length, X.length);
  assert.is((await model.predict(X)).length, X.length);
  assert.is((await factors.predict(triples)).length, 3);
  const error = await captureError(() => new Lasso(options).fit(X, y));
  assert.ok(error instanceof SystemError && error.code === 'ERR_ABORTED', String(error));
});

test('a fit is rejected with the error that a callback, or its promise, throws', async () => {
  const own = new RangeError('of the caller');
  const fail = () => {
    throw own;
  };
  const later = () => Promise.reject(own);
  for (const onProgress of [fail, later as () => void]) {
    const fit = () =>
      new LogisticRegression({ threads: 1, lambda: 1e-4, onProgress }).fit(X, classes);
    assert.is(await captureError(fit), own);
  }
  const data = dataFor(models.find(({ name }) => name === 'mlr')!);
  assert.is(
    await captureError(() => train({ model: 'mlr', data, threads: 1, onEvent: fail })),
    own,
  );
  assert.ok(await new LogisticRegression({ threads: 1 }).fit(X, classes), 'the next fit works');
  const warned = new Promise((resolve) => process.once('warning', resolve));
  let rejectLast: ((error: Error) => void) | undefined;
  const onProgress = (): unknown => new Promise((_, reject) => (rejectLast = reject));
  await new LogisticRegression({ threads: 1, onProgress }).fit(X, classes);
  rejectLast!(own);
  assert.is(await warned, own, 'one that fails after the fit warns');
});

longTest('repeated fits leak neither memory nor handles', async () => {
  const fit = () => new Lasso({ alpha: 0.01, threads: 1, maxIter: 5 }).fit(X, y);
  const usedBytes = () => process.memoryUsage().rss;
  const handles = () => process.getActiveResourcesInfo().length;
  // The heaps and the optimized code grow for the first few hundred fits.
  for (let i = 0; i < 700; i++) await fit();
  const before = { bytes: usedBytes(), handles: handles() };
  const fits = 1000;
  for (let i = 0; i < fits; i++) await fit();
  const grown = usedBytes() - before.bytes;
  assert.ok(grown < 50 * 2 ** 20, `${grown} bytes more after ${fits} fits`);
  assert.ok(handles() <= before.handles, 'no more timers, threads or files than before');
});

test('concurrent predictions share one set of threads and give the same results', async () => {
  const model = await new LogisticRegression({ threads: 2, lambda: 0.01 }).fit(X, classes);
  const alone = await model.predict(X);
  const tasks = '/proc/self/task';
  const threads = () => (existsSync(tasks) ? readdirSync(tasks).length : 0);
  const before = threads();
  let most = 0;
  const timer = setInterval(() => (most = Math.max(most, threads())), 1);
  const all = await Promise.all(Array.from({ length: 60 }, () => model.predict(X)));
  clearInterval(timer);
  for (const said of all) assert.equal(said, alone);
  assert.ok(most <= before, `${before} threads, then ${most}`);
});

test('a job sees its data as it was at the call, whenever the job runs', async () => {
  const model = await new Lasso({ threads: 1, alpha: 0.01 }).fit(X, y);
  const alone = await model.predict(X);
  const rows = X.map((row) => Float64Array.from(row));
  const all = Array.from({ length: 9 }, () => model.predict(rows));
  for (const row of rows) row.fill(7);
  for (const said of await Promise.all(all)) assert.equal(said, alone);
});

test('idle worker threads do not keep the process alive', async () => {
  const script = join(folder, 'program.mjs');
  const lines = [
    `import { Lasso } from ${JSON.stringify(`file://${built('index.js')}`)};`,
    'const { signal } = new AbortController();',
    'const fit = () => new Lasso({ alpha: 0.1, signal }).fit([[1], [2], [4]], [1, 2, 4]);',
    'await Promise.all(Array.from({ length: 20 }, fit));',
    'const end = performance.now();',
    "process.on('exit', () => console.log(performance.now() - end));",
  ];
  writeFileSync(script, lines.join('\n'));
  const { code, out, err } = await startScript(script, []).ended;
  assert.equal([code, err], [0, '']);
  assert.ok(Number(out) < 5000, `${out} ms from the last line to the end`);
});

test.run();
