// The task queue that workers serve between runs, with fake and real workers.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createWorkerLoaderPool } from '../../../src/data/worker-loader-pool.ts';
import { usableCores } from '../../../src/base/cores.ts';
import { limits } from '../../../src/base/limits.ts';
import { countLoaderThreads, readSamples, withLoaders } from '../../../src/jobs/read/input.ts';
import type { TaskRunner, Outcome } from '../../../src/engine/runtime/actor.ts';
import { createTaskPool, type TaskRunnerHandle } from '../../../src/engine/supervisor/task-pool.ts';
import { Host } from '../../../src/engine/supervisor/host.ts';
import { exampleData } from '../../helpers/models.ts';

/** A worker that comes up and answers when it is told to. */
function createFakeWorker() {
  const tasks: unknown[] = [];
  const answers: ((outcome: Outcome<unknown>) => void)[] = [];
  let up: () => void = () => undefined;
  const isUp = new Promise<Outcome<true>>((resolve) => {
    up = () => resolve({ ok: true, value: true });
  });
  const actor: TaskRunner = {
    ready: () => isUp,
    runTask(task) {
      tasks.push(task);
      return new Promise((resolve) => answers.push(resolve));
    },
  };
  const handle: TaskRunnerHandle = { ...actor, call: (method) => method(actor) };
  return { handle, tasks, up, answer: (outcome: Outcome<unknown>) => answers.shift()?.(outcome) };
}

test('tasks: hosts on one machine divide the cores among their loaders', () => {
  assert.is(countLoaderThreads(), Math.min(limits.loadersMax, usableCores()));
  assert.is(countLoaderThreads(usableCores()), 1);
  assert.is(countLoaderThreads(limits.hostsMax), 1, 'each reads');
});

const settled = () => new Promise<void>((resolve) => setImmediate(resolve));
const done = (value: unknown): Outcome<unknown> => ({ ok: true, value });

test('tasks: wait for a ready worker, and run one at a time per worker', async () => {
  const [a, b] = [createFakeWorker(), createFakeWorker()];
  const pool = createTaskPool(2, (count) => [a.handle, b.handle].slice(0, count));
  assert.is(pool.threads, 2);
  const outcomes = [1, 2, 3].map((task) => pool.run(task));
  await settled();
  assert.equal([a.tasks, b.tasks], [[], []], 'nobody is up');
  b.up();
  await settled();
  assert.equal([a.tasks, b.tasks], [[], [1]], 'the first that is up has the first task');
  b.answer(done('one'));
  await settled();
  assert.equal([a.tasks, b.tasks], [[], [1, 2]], 'the next goes to whoever is idle');
  a.up();
  await settled();
  assert.equal([a.tasks, b.tasks], [[3], [1, 2]]);
  a.answer(done('three'));
  b.answer(done('two'));
  assert.equal(await Promise.all(outcomes), [done('one'), done('two'), done('three')]);
});

test('tasks: a worker starts only when all others have a task', async () => {
  const workers: ReturnType<typeof createFakeWorker>[] = [];
  const pool = createTaskPool(3, (count) => {
    while (workers.length < count) workers.push(createFakeWorker());
    return workers.slice(0, count).map(({ handle, up }) => (up(), handle));
  });
  assert.is(workers.length, 0);
  for (const task of [1, 2]) {
    const outcome = pool.run(task);
    await settled();
    workers[0]!.answer(done(task));
    await outcome;
  }
  assert.is(workers.length, 1, 'tasks in turn share a worker');
  for (const task of [3, 4, 5, 6]) void pool.run(task);
  await settled();
  assert.equal(
    workers.map(({ tasks }) => tasks),
    [[1, 2, 3], [4], [5]],
  );
});

test('tasks: a worker exit fails its task and all later tasks', async () => {
  const fault = { code: 'ERR_PROGRAM', message: 'worker 0 ended itself' } as const;
  const fail = () => Promise.resolve({ ok: false, fault } as const);
  const dead: TaskRunnerHandle = { call: fail, runTask: fail };
  const pool = createWorkerLoaderPool(
    createTaskPool(1, () => [dead]),
    { reserveScratch: () => undefined },
  );
  const task = { kind: 'probe', path: 'nowhere', purpose: 'samples' } as const;
  for (let n = 0; n < 3; n++) assert.equal(await pool.run(task), { kind: 'failure', ...fault });
});

test('tasks: workers read files as loader threads do', async () => {
  const host = new Host({ threads: 2, loaders: 2, variant: 'release' });
  const hooks = { signal: new AbortController().signal, onEvent: () => undefined };
  const input = { format: undefined, label: 'last', delimiter: undefined, header: undefined };
  const path = exampleData('a9a.gz');
  const read = (paths?: readonly string[]) =>
    withLoaders(host, (pool) => readSamples({ host, pool, hooks, input }, [path]), paths);
  try {
    const samples = await read([path]);
    assert.is(samples.rows, 32_561);
    const missing = { kind: 'probe', path: 'no-such-file', purpose: 'samples' } as const;
    const failed = await createWorkerLoaderPool(host.getTaskPool(), host.arena).run(missing);
    assert.is(failed.kind === 'failure' && failed.code, 'ERR_DATA');
    const own = await read();
    const again = await read([path]);
    const contents = (from: typeof samples) =>
      from.blocks.map(({ index, nonzeros, target, rows }) => {
        const at = (place: number, n: number) => host.arena.i32.slice(place / 4, place / 4 + n);
        return [at(index, nonzeros), at(target, rows)];
      });
    assert.equal(contents(again), contents(samples), 'as the workers read it the first time');
    assert.equal(contents(own), contents(samples), 'as threads of its own read it');
  } finally {
    await host.close();
  }
  const after = await host.getTaskPool().run({ kind: 'probe', path, purpose: 'samples' });
  assert.is(!after.ok && after.fault.code, 'ERR_ABORTED', 'a closed host answers, too');
});

test.run();
