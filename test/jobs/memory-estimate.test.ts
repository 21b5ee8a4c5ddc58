// Memory is estimated from sizes alone, before loading. These
// tests compare the estimate with actual use.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { withDefaults } from '../../src/apps/api/estimators/estimator.ts';
import { fromFault, SystemError, toFault } from '../../src/base/errors.ts';
import { limits } from '../../src/base/limits.ts';
import type { Dataset } from '../../src/engine/dataset/dataset.ts';
import { singleHostWorld } from '../../src/base/world.ts';
import type { TrainJob } from '../../src/jobs/job.ts';
import { explainMemoryFailure } from '../../src/jobs/memory/shortfall.ts';
import { createSpillPolicy } from '../../src/jobs/memory/training.ts';
import { estimateMemory } from '../../src/jobs/memory/estimate.ts';
import { createMemory, openArena } from '../../src/engine/memory/arena.ts';
import { planLayout } from '../../src/engine/memory/layout.ts';
import { Host, type JobHost } from '../../src/engine/supervisor/host.ts';
import { writeRatings, writeRows } from '../helpers/large-rows.ts';
import { findModel, specsFor } from '../helpers/registry.ts';
import { trainOn } from '../helpers/models.ts';
import { perpetuum, withFolder } from '../helpers/command.ts';
import type { LooseModel } from '../../src/models/core/model.ts';
import { longTest } from '../helpers/long.ts';

const [rows, each, columns, threads] = [40_000, 10, 50, 2];
/** Logs, private memory of threads and other things that do not grow with the data. */
const others = 24 * 2 ** 20;

const estimateSamples = (count: number) => ({
  ...({ kind: 'samples', storage: 'csr', stride: 0, scale: 1, base: 1, first: 0 } as const),
  rows: count,
  columns,
  nonzeros: count * each,
  columnNames: [],
  classes: ['-1', '1'],
});

const fewSides = { users: 5000, items: 2000 };
const estimateRatings = (count: number, sides = fewSides) => ({
  ...({ kind: 'ratings', userBase: 1, itemBase: 1, mean: 0, minimum: 0, maximum: 0 } as const),
  ...sides,
  count,
});
/** Options of mf, with the sizes of its data. */
const factored = [
  { given: {} },
  { given: { solver: 'als' } },
  { given: { implicit: true } },
  // Counts of each user in each block would take 100 MB.
  { given: { 'n-components': 2, blocks: 64 }, sides: { users: 400_000, items: 2000 }, most: 100e6 },
  // A second copy of the factors would take as much again: 160 MB.
  { given: { 'n-components': 64 }, sides: { users: 400_000, items: 2000 }, most: 240e6 },
];

const models = [
  'kmeans',
  'pca',
  'nmf',
  'sparse-coding',
  'logistic',
  'mlr',
  'lasso',
  'svm',
  'dnn',
  'neighbours',
];
/** Models that look at all rows at any time. */
const residentModels = ['neighbours'];

/** Memory that a training has used at the end of a run, or of the job. */
async function measureUsedBytes(
  model: string,
  job: Parameters<typeof trainOn>[1],
): Promise<number> {
  const host = new Host({
    threads: job.threads ?? threads,
    loaders: 1,
    variant: 'release',
    pushTimeoutMs: 10_000,
  });
  const before = host.arena.mark();
  // The solvers of linear models give their memory back when their run has ended.
  let afterRun = 0;
  const run = host.run.bind(host);
  host.run = async (...request) => {
    const result = await run(...request);
    afterRun = Math.max(afterRun, host.arena.mark());
    return result;
  };
  await trainOn(model, job, undefined, () => host);
  return Math.max(afterRun, host.arena.mark()) - before;
}

test('the memory estimate for mf is close to actual use', () =>
  withFolder(async (folder) => {
    const count = 300_000;
    for (const { given, sides = fewSides, most = Infinity } of factored) {
      const data = writeRatings(folder, { ratings: count, ...sides });
      const sketch = estimateRatings(count, sides);
      const options = withDefaults(specsFor('mf'), given);
      const { inMemory, onDisk } = estimateMemory(resolved('mf'), options, sketch, { threads });
      const taken = await measureUsedBytes('mf', { data, maxIter: 1, options: given });
      const found = `${JSON.stringify(given)}: ${taken} bytes were taken, ${inMemory} told`;
      assert.ok(taken <= 1.1 * inMemory + others && inMemory <= 1.25 * taken, found);
      assert.ok(taken <= most, `${found}, at most ${most}`);
      assert.ok(onDisk <= inMemory - 12 * count, 'ratings in a file take no memory');
    }
  }));

longTest('mf keeps one copy of the item factors during holdout evaluation', () =>
  withFolder(async (folder) => {
    const data = writeRatings(folder, { ratings: 20_000, users: 2000, items: 400_000 });
    const job = { data, maxIter: 1, options: { 'n-components': 64 } };
    const more =
      (await measureUsedBytes('mf', { ...job, test: data })) - (await measureUsedBytes('mf', job));
    // To read another file takes 40 MB; a copy would take 109 MB.
    assert.ok(more < 60e6, `${more} bytes more`);
  }),
);

test('on one thread, where tasks are plain calls, further steps take no further memory', () =>
  withFolder(async (folder) => {
    const data = writeRows(folder, { rows, each, columns: 20_000 });
    const job = { data, threads: 1, tol: 1e-12, options: { method: 'descent' } };
    const first = await measureUsedBytes('mlr', { ...job, maxIter: 1 });
    const more = (await measureUsedBytes('mlr', { ...job, maxIter: 12 })) - first;
    assert.ok(more < 2 ** 20, `${more} bytes more`);
  }));

const resolved = (model: string) => findModel(model) as unknown as LooseModel;

for (const model of models) {
  test(`the memory estimate for ${model} is close to actual use`, () =>
    withFolder(async (folder) => {
      const data = writeRows(folder, { rows, each, columns });
      const options = withDefaults(specsFor(model), {});
      const sketch = estimateSamples(rows);
      const { inMemory, onDisk, numbers } = estimateMemory(resolved(model), options, sketch, {
        threads,
      });
      const taken = await measureUsedBytes(model, { data, maxIter: 1 });
      const found = `${taken} bytes were taken, ${inMemory} told`;
      assert.ok(taken <= 1.1 * inMemory + others && inMemory <= 1.25 * taken, found);
      if (residentModels.includes(model)) return;
      // Some models have many blocks in memory at once: of data that is as small as this, all of them.
      const isInOrder = model !== 'svm' && model !== 'dnn';
      const least = inMemory - (isInOrder ? numbers : -numbers / 2);
      assert.ok(onDisk <= least, 'numbers of rows in a file take no memory');
    }));
}

test('the per-host estimate falls when more hosts shard a wide model', () => {
  const classes = Array.from({ length: 20 }, (_, k) => `${k}`);
  const wide = { ...estimateSamples(rows), columns: 500_000, classes };
  const options = withDefaults(specsFor('mlr'), {});
  const [one = 0, two = 0, eight = 0] = [1, 2, 8].map(
    (hosts) => estimateMemory(resolved('mlr'), options, wide, { threads, hosts }).inMemory,
  );
  assert.ok(eight < two && eight < one, `${one}, ${two} and ${eight} bytes`);
});

test('the estimate for a distributed neural network adds three weight copies', () => {
  const options = withDefaults(specsFor('dnn'), { 'hidden-layer-sizes': '2000,2000' });
  const [one = 0, two = 0] = [1, 2].map(
    (hosts) =>
      estimateMemory(resolved('dnn'), options, estimateSamples(rows), { threads, hosts }).inMemory,
  );
  const copies = (two - one) / (4 * 2000 * (estimateSamples(rows).columns + 2000));
  assert.ok(copies > 2.5 && copies < 3.5, `${copies} more copies of the weights`);
});

test('hosts spill shards that exceed their address space', async () => {
  const layout = planLayout(1, 2 ** 26);
  const arena = openArena(createMemory(layout.bytes), layout, true);
  const choosePolicy = (model: string, memory?: number, spill?: string, hosts = 2) =>
    createSpillPolicy({
      job: { data: ['rows'], options: { 'n-clusters': 3 }, memory, spill },
      model: resolved(model),
      host: { arena, loaders: 0, threads: 1, world: singleHostWorld(1) } as unknown as JobHost,
      hooks: { signal: new AbortController().signal, onEvent: () => undefined },
      world: hosts === 1 ? singleHostWorld(1) : { ...singleHostWorld(1), size: 2, threads: [1, 1] },
    })!;
  // Of 64 MiB: half of 40 MB, and half of 106 MB.
  assert.is(await choosePolicy('kmeans').choose(estimateSamples(300_000)), undefined);
  assert.is((await choosePolicy('kmeans').choose(estimateSamples(1_200_000)))?.kept, 0);
  // The limit is for each host.
  assert.is((await choosePolicy('kmeans', 15e6).choose(estimateSamples(300_000)))?.kept, 0);
  const refusal = (
    decided: ReturnType<typeof choosePolicy>,
    sketch: ReturnType<typeof estimateSamples>,
  ) =>
    Promise.resolve(decided.choose(sketch)).then(
      () => assert.unreachable('these rows do not fit'),
      (error: Error) => error.message,
    );
  assert.match(
    String(await refusal(choosePolicy('random-forest', 15e6), estimateSamples(300_000))),
    /random-forest would need at least .*: its state for each row and column/,
  );
  const numbers = { ...estimateSamples(600_000), labels: 'number' as const };
  assert.match(
    String(await refusal(choosePolicy('neighbours', 40e6, undefined, 1), numbers)),
    /neighbours would need at least .*: neighbours keeps its rows in memory\n.*dnn, fm can train out of core/,
  );
  assert.is(
    (await choosePolicy('mf', undefined, 'disk').choose(estimateRatings(10)))?.directory,
    'disk',
  );
  // Ratings that fit into memory are needed there only in part.
  const { arrayBytes } = (await choosePolicy('mf').choose(estimateRatings(500_000))) ?? {};
  assert.ok(arrayBytes !== undefined && arrayBytes > 20e6, `${arrayBytes}`);
});

test('data that exceeds one address space is split across enough processes', async () => {
  const layout = planLayout(1, 2 ** 28);
  const arena = openArena(createMemory(layout.bytes), layout, true);
  const createRequest = (job: Partial<TrainJob>) => ({
    job: { data: ['ratings'], options: { 'n-components': 128, solver: 'sgd' }, ...job } as TrainJob,
    model: resolved('mf'),
    host: { arena, loaders: 0, threads: 1, world: singleHostWorld(1) } as unknown as JobHost,
    hooks: { signal: new AbortController().signal, onEvent: () => undefined },
    world: singleHostWorld(1),
  });
  const readHostCount = (thrown: unknown) =>
    thrown instanceof SystemError ? thrown.hosts : thrown;
  const hostsFor = async (
    sketch: ReturnType<typeof estimateRatings>,
    job: Partial<TrainJob> = {},
  ) =>
    readHostCount(
      await Promise.resolve(createSpillPolicy(createRequest(job))?.choose(sketch)).catch(
        (error: unknown) => error,
      ),
    );
  // 512 bytes of each user are spread, and some 50 are on every host.
  const many = estimateRatings(1000, { users: 1_000_000, items: 2000 });
  const hosts = (await hostsFor(many)) as number;
  const estimateShare = (workers: number) => {
    const { options } = createRequest({}).job;
    return estimateMemory(resolved('mf'), options, many, { threads: 1, workers }).onDisk;
  };
  const room = 0.9 * (layout.bytes - layout.arenaAt);
  assert.ok(estimateShare(hosts) <= room && room < estimateShare(hosts - 1), `${hosts} processes`);
  assert.is(await hostsFor(many, { memory: 100e6 }), undefined, 'no memory is left for more');
  assert.is(await hostsFor(many, { data: ['-'] }), undefined, 'a pipe is read once');
  const checkpoint = { directory: 'state', everyMs: 1000, fresh: false };
  assert.is(await hostsFor(many, { checkpoint }), hosts, 'each host saves its share');
  // Small files are not measured before they are read.
  const full = new SystemError('ERR_LIMIT', 'the memory is full', { wantedBytes: layout.bytes });
  const failure = (sketch: typeof many) =>
    explainMemoryFailure(full, createRequest({}), { ...sketch, blocks: [] });
  assert.is(readHostCount(failure(many)), hosts);
  const other = new SystemError('ERR_LIMIT', 'a line is too long');
  assert.is(explainMemoryFailure(other, createRequest({}), { ...many, blocks: [] }), other);
});

test('a sharded model requests more processes when its host runs out of memory', () => {
  const layout = planLayout(1, 2 ** 28);
  const arena = openArena(createMemory(layout.bytes), layout, true);
  const whole = layout.bytes + limits.processBytes;
  const hostsFor = (wanted: number, { model = 'lda', size = 1, here = 4, most = 20 } = {}) => {
    const job = {
      data: ['texts'],
      options: {},
      memory: (most * whole) / size,
      cluster: { hostsHere: here },
    };
    const asked = {
      job: job as unknown as TrainJob,
      model: resolved(model),
      host: { arena, loaders: 0, threads: 1, world: singleHostWorld(1) } as unknown as JobHost,
      hooks: { signal: new AbortController().signal, onEvent: () => undefined },
      world: { ...singleHostWorld(1), size },
    };
    try {
      return arena.allocate(wanted * layout.bytes);
    } catch (full) {
      // As it comes from another thread.
      const failure = explainMemoryFailure(fromFault(toFault(full)), asked, {
        kind: 'corpus',
      } as Dataset);
      return (failure as SystemError).hosts;
    }
  };
  assert.is(hostsFor(1), 2);
  assert.is(hostsFor(5), 6, 'as many as hold what was wanted');
  assert.is(hostsFor(1, { size: 4 }), 8);
  assert.is(hostsFor(1, { size: 4, most: 5 }), 5, 'as many as the machine has memory for');
  assert.is(hostsFor(1, { size: 4, most: 4 }), undefined);
  assert.is(hostsFor(1, { size: 4, here: 2 }), undefined, 'hosts on other machines');
  assert.is(hostsFor(1, { model: 'medlda' }), undefined, 'each host has all of it');
});

test('a low memory limit does not turn regression into classification', () =>
  withFolder(async (folder) => {
    const path = join(folder, 'prices.csv');
    const cells = Array.from({ length: 40 }, (_, column) => column);
    const lines = Array.from(
      { length: 10_000 },
      (_, row) => `${cells.map((column) => (row * (column + 3)) % 97).join(',')},${row / 8}\n`,
    );
    writeFileSync(
      path,
      `${cells.map((column) => `c${column}`).join(',')},price\n${lines.join('')}`,
    );
    const little = ['--threads', '1', '--memory', '113M'];
    const { err } = await perpetuum(['train', 'neighbours', path, ...little]);
    assert.match(err, /ERR_LIMIT .*neighbours would need at least/);
  }));

test.run();
