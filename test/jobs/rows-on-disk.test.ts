// Rows that do not fit into the memory of a run: the same model as from memory, and no file is left, however it ends.
import { writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import * as assert from 'uvu/assert';
import { test } from 'uvu';
import type { Samples } from '../../src/engine/dataset/dataset.ts';
import { createRowVisitor } from '../../src/engine/dataset/rows/blocks.ts';
import { iterateParts } from '../../src/engine/dataset/rows/parts.ts';
import { readTrainAndTest, withLoaders, type ReadContext } from '../../src/jobs/read/input.ts';
import type { JobEvent } from '../../src/jobs/job.ts';
import { readForModel } from '../../src/jobs/apply/applied-model.ts';
import { evaluateJob, predictJob } from '../../src/jobs/predict/predict.ts';
import { formatPredictions } from '../../src/jobs/predict/predictions.ts';
import { selectTableOptions } from '../../src/jobs/read/training-data.ts';
import { openModel } from '../../src/jobs/apply/saved-model.ts';
import { withSpillCleanup } from '../../src/jobs/read/spill.ts';
import { start } from '../helpers/command.ts';
import { evaluateModel } from '../../src/models/core/evaluate/evaluate.ts';
import { withHost } from '../helpers/hosts.ts';
import { createTestPrng } from '../helpers/lab.ts';
import { createTestSession, trainOn } from '../helpers/models.ts';
import { memory, createDiskFixture, rows, writeSparse, writeTable } from '../helpers/on-disk.ts';
import { longTest } from '../helpers/long.ts';
import { formatMessage } from '../../src/base/message.ts';

const { folder, disk, filesLeft, trainFromFile } = createDiskFixture();
const two = writeSparse(join(folder, 'two.libsvm'), { classes: 2, base: 1 });
const three = writeSparse(join(folder, 'three.libsvm'), { classes: 3, base: 0 });
const cells = writeTable(join(folder, 'cells.csv'));
const amounts = writeTable(join(folder, 'amounts.csv'), ['1.5', '3']);
const { uniform, below } = createTestPrng(6);

/** A table with gaps and a column of categories: with many of them its rows are sparse. */
function mixed(name: string, cities: number, count = 4 * rows): string {
  const path = join(folder, name);
  const lines = Array.from({ length: count }, (_, i) => {
    const [city, age] = [below(cities), below(9) === 0 ? '' : below(60)];
    return `town${city},${age},${uniform().toFixed(4)},${(city + i) % 2 === 0 ? 'no' : 'yes'}\n`;
  });
  writeFileSync(path, `city,age,size,class\n${lines.join('')}`);
  return path;
}

const few = mixed('few.csv', 5);
const towns = mixed('towns.csv', 80);

const cases = [
  ['kmeans', two, { 'n-clusters': 3 }],
  ['kmeans', cells, { 'n-clusters': 3, standardize: true, init: 'k-means++' }],
  ['pca', cells, { 'n-components': 3 }],
  ['nmf', two, { 'n-components': 3 }],
  ['sparse-coding', cells, { 'n-components': 4 }],
  ['logistic', two, {}],
  ['logistic', cells, { standardize: true, 'l1-ratio': 1, lambda: 0.01 }],
  ['mlr', three, {}],
  ['mlr', cells, { standardize: true, 'class-weight': 'balanced' }],
  ['svm', three, { loss: 'squared_hinge' }],
  ['fm', two, { standardize: true }],
  ['svr', two, { loss: 'squared_epsilon_insensitive', standardize: true }],
  ['pca', few, { 'n-components': 2 }],
  ['logistic', towns, {}],
  ['boosting', cells, {}],
  ['boosting', three, { 'validation-fraction': 0.2 }],
  ['boosting', towns, { task: 'classification', subsample: 0.5 }],
  ['random-forest', cells, {}],
  ['random-forest', few, { 'n-estimators': 6 }],
] as const;

for (const [model, data, options] of cases) {
  const name = `${model}, ${basename(data)}`;
  test(`rows on disk: ${name} matches the in-memory model and leaves no file`, async () => {
    const job = { data, maxIter: 4, partitions: 1, options };
    const { modelHash } = await trainOn(model, job);
    const filed = await trainFromFile(model, job);
    assert.is(filed.modelHash, modelHash);
  });
}

for (const [model, data, options] of [
  ['lasso', two, { path: 5 }],
  ['lasso', amounts, { standardize: true }],
  ['elastic-net', amounts, { cv: 3, path: 4 }],
  ['lasso', two, { 'working-set': 8, 'alpha-ratio': 0.001 }],
] as const) {
  const name = `${model}, ${basename(data)}`;
  test(`rows on disk: ${name} reads columns a few partitions at a time`, async () => {
    const job = { data, partitions: 5, options };
    const { modelHash } = await trainOn(model, job);
    assert.is((await trainFromFile(model, job)).modelHash, modelHash);
  });
}

for (const [model, data, label, options] of [
  ['mlr', mixed('more.csv', 12, 10 * rows), 'class,city', {}],
  ['random-forest', few, 'class,city', { 'n-estimators': 6 }],
  ['boosting', towns, 'class,age', {}],
] as const) {
  test(`rows on disk: multi-target ${model} matches the in-memory model`, async () => {
    const input = { format: undefined, label, delimiter: undefined, header: undefined };
    const job = { data, maxIter: 3, partitions: 1, options, input };
    const { modelHash } = await trainOn(model, job);
    assert.is((await trainFromFile(model, job)).modelHash, modelHash);
  });
}

test('rows on disk: numeric labels keep their 64 bits', async () => {
  const data = join(folder, 'far.csv');
  const lines = Array.from({ length: rows }, (_, i) => {
    const x = below(1000) / 8;
    return `${x},${Math.min(1, i % 7)},${1e9 + x + uniform()}\n`;
  });
  writeFileSync(data, `x,weight,y\n${lines.join('')}`);
  // Rows of weight 0 are dropped in the file.
  const weights = { 'sample-weight': 'weight' };
  for (const [model, options] of [
    ['boosting', { ...weights, 'n-estimators': 3 }],
    ['svr', { loss: 'squared_epsilon_insensitive' }],
  ] as const) {
    const job = { data, test: data, maxIter: 3, partitions: 1, options };
    const [inMemory, spilled] = [await trainOn(model, job), await trainFromFile(model, job)];
    assert.equal([spilled.modelHash, spilled.metrics], [inMemory.modelHash, inMemory.metrics]);
  }
});

test('rows on disk: trees on wide sparse rows need less than a byte per cell', async () => {
  const data = join(folder, 'wide.libsvm');
  const line = (i: number) => `${i % 2} ${1 + (i % 2) + below(3)}:1 ${5 + below(3000)}:2\n`;
  writeFileSync(data, Array.from({ length: 4 * rows }, (_, i) => line(i)).join(''));
  for (const model of ['boosting', 'random-forest']) {
    const job = { data, options: { 'n-estimators': 2, 'max-depth': 3 } };
    const { modelHash } = await trainOn(model, job);
    assert.is((await trainFromFile(model, { ...job, memory: 100e6 })).modelHash, modelHash);
  }
});

test('rows on disk: elastic-net converges with more dense columns than fit in one block', async () => {
  const job = { data: amounts, options: { 'working-set': 8, 'alpha-ratio': 0.001 } };
  const inMemory = await trainOn('elastic-net', job);
  const filed = await trainFromFile('elastic-net', job);
  assert.ok(filed.converged && inMemory.converged);
  assert.ok(Math.abs(filed.objective / inMemory.objective - 1) < 1e-5);
});

test('rows on disk: a spilled test set gives the in-memory metrics', async () => {
  for (const [model, data, options] of [
    ['logistic', two, {}],
    ['kmeans', cells, { 'n-clusters': 3 }],
  ] as const) {
    const job = { data, test: data, maxIter: 2, partitions: 1, options };
    const { metrics } = await trainOn(model, job);
    let files = 0;
    const onEvent = ({ kind }: JobEvent) => {
      if (kind === 'progress') files = Math.max(files, filesLeft().length);
    };
    const filed = await trainOn(model, { ...job, memory, onEvent });
    assert.equal(filed.metrics, metrics);
    assert.is(files, 2, 'both sets were read from files');
    assert.equal(filesLeft(), []);
  }
});

async function refused(job: () => Promise<unknown>, code: string, words: RegExp): Promise<void> {
  try {
    await job();
  } catch (thrown) {
    const { code: found, message } = thrown as { code?: string; message: string };
    assert.is(found, code, message);
    assert.match(message, words);
    assert.equal(filesLeft(), [], 'nothing is left');
    return;
  }
  assert.unreachable();
}

const scored = [
  ['kmeans', two, { 'n-clusters': 3 }],
  ['pca', cells, { 'n-components': 3 }],
  ['nmf', two, { 'n-components': 3 }],
  ['sparse-coding', cells, { 'n-components': 4 }],
  ['logistic', cells, {}],
  ['mlr', three, {}],
  ['svm', three, {}],
  ['dnn', two, { 'hidden-layer-sizes': '4' }],
  ['boosting', cells, {}],
  ['neighbours', cells, {}],
] as const;

longTest('rows on disk: predictions and metrics match their in-memory results', () =>
  withHost(2, async (host) => {
    const hooks = { signal: new AbortController().signal, onEvent: () => undefined };
    const input = { format: undefined, label: 'last', delimiter: undefined, header: undefined };
    const kept = { minBytes: 0, choose: () => Promise.resolve({ directory: disk, kept: 0.5 }) };
    for (const [name, path, options] of scored) {
      const out = join(folder, `scored-${name}`);
      await trainOn(name, { data: path, maxIter: 2, options, out });
      const { trained, model } = await openModel(out, { arena: host.arena, onEvent() {} });
      const predict = async (housing: Pick<ReadContext, 'spillPolicy'>) => {
        const data = await withLoaders(host, (pool) => {
          const terms = selectTableOptions(model, trained.facts);
          const reading = { host, pool, hooks, input, ...terms, ...housing };
          return readForModel('samples', reading, { paths: [path], trained });
        });
        return withSpillCleanup(data, assert.unreachable, async () => {
          const lines: string[] = [];
          const most = 'spillPolicy' in housing ? 3333 : Infinity;
          for (const [first, part] of iterateParts(host, data as Samples, most)) {
            const ask = { probabilities: name === 'mlr' };
            const found = await model.predict(createTestSession(host), trained, part as never, ask);
            const form = { as: 'lines', raw: false, follows: first > 0, ...ask } as const;
            lines.push(...formatPredictions(found, form));
          }
          const judged = await evaluateModel(
            createTestSession(host),
            model as never,
            trained,
            data,
          );
          return { lines, judged };
        });
      };
      const inMemory = await predict({});
      assert.is(inMemory.lines.length, rows + (name === 'mlr' ? 1 : 0));
      assert.equal(await predict({ spillPolicy: kept }), inMemory, name);
      assert.equal(filesLeft(), []);
    }
  }),
);

test('rows on disk: a thread reuses its buffer for successive ranges', () =>
  withHost(1, async (host) => {
    const hooks = { signal: new AbortController().signal, onEvent: () => undefined };
    const input = { format: undefined, label: 'last', delimiter: undefined, header: undefined };
    const spillPolicy = {
      minBytes: 0,
      choose: () => Promise.resolve({ directory: disk, kept: 0 }),
    };
    const { data } = await withLoaders(host, (pool) => {
      const readContext = { host, pool, hooks, input, spillPolicy };
      return readTrainAndTest('samples', { readContext, data: [two], test: [] });
    });
    await withSpillCleanup(data, assert.unreachable, () => {
      const tools = { arena: host.arena, kernels: host.kernels, poll: () => undefined };
      const visit = createRowVisitor(tools, data as Samples, 100);
      let visited = 0;
      const marks = [0, 1, 2, 3].map((quarter) => {
        const range = { first: (quarter * rows) / 4, last: ((quarter + 1) * rows) / 4 };
        visit(range, ({ first, last }) => (visited += last - first));
        return host.arena.mark();
      });
      assert.is(visited, rows);
      assert.is(marks.at(-1), marks[0]);
      return Promise.resolve();
    });
  }));

test('rows on disk: evaluating distances or rankings requires all rows in memory', async () => {
  const groups = join(folder, 'groups.libsvm');
  const lines = Array.from({ length: 2000 }, (_, i) => `${i % 3} qid:${i >> 3} 1:${uniform()}\n`);
  writeFileSync(groups, lines.join(''));
  const input = { format: undefined, label: 'last', delimiter: undefined, header: undefined };
  const hooks = { signal: new AbortController().signal, onEvent: () => undefined };
  for (const [model, path, options] of [
    ['dml', two, { 'n-components': 2, pairs: 100 }],
    ['boosting', groups, { task: 'ranking', 'n-estimators': 2 }],
  ] as const) {
    const out = join(folder, `whole-${model}`);
    await trainOn(model, { data: path, maxIter: 2, options, out });
    const asked = { modelDirectory: out, data: [path], threads: 1, input, memory: 10_000 } as const;
    const evaluate = () => evaluateJob({ ...asked, command: 'evaluate' }, hooks);
    await refused(evaluate, 'ERR_CONFIG', /--memory .* all data has to be in memory/);
    await predictJob({ ...asked, command: 'predict', out: undefined, probabilities: false }, hooks);
  }
});

test('rows on disk: evaluate skips AUC if memory is short, and fails if labels do not fit', async () => {
  const out = join(folder, 'compared');
  await trainOn('mlr', { data: three, maxIter: 2, out });
  const input = { format: undefined, label: 'last', delimiter: undefined, header: undefined };
  const texts: string[] = [];
  const onEvent = (event: JobEvent) =>
    void (event.kind === 'facts' && texts.push(formatMessage(event.text)));
  const hooks = { signal: new AbortController().signal, onEvent };
  const evaluate = (memory?: number) => {
    const limit = memory === undefined ? {} : { memory };
    const job = { modelDirectory: out, data: [three], threads: 1, input, ...limit };
    return evaluateJob({ ...job, command: 'evaluate' }, hooks) as Promise<{ metrics: object }>;
  };
  const { auc, averagePrecision, ...others } = (await evaluate()).metrics as Record<string, number>;
  assert.ok(auc! > 0 && averagePrecision! > 0);
  assert.not.match(texts.join('\n'), /too many rows/);
  // 8 bytes a row lie in memory beside the numbers, and 4 are its label.
  assert.equal((await evaluate(14 * rows)).metrics, others);
  assert.match(texts.join('\n'), /too many rows to rank in memory/);
  await refused(
    () => evaluate(11 * rows),
    'ERR_LIMIT',
    /evaluate would need at least .* of memory/,
  );
});

test('rows on disk: an error or an abort leaves no file', async () => {
  const broken = join(folder, 'broken.libsvm');
  writeFileSync(broken, '0 1:2\n0 1:x\n');
  const job = { data: two, memory, maxIter: 3, options: { 'n-clusters': 3 } };
  await refused(() => trainOn('kmeans', { ...job, test: broken }), 'ERR_DATA', /broken\.libsvm:2:/);
  const stop = new AbortController();
  const onEvent = ({ kind }: JobEvent) => kind === 'progress' && stop.abort();
  const endless = { ...job, maxIter: 100_000, tol: 0, onEvent, signal: stop.signal };
  await refused(() => trainOn('kmeans', endless), 'ERR_ABORTED', /./);
});

test('rows on disk: in-memory-only models report the memory needed and alternatives', async () => {
  const few = (model: string, options = {}) => trainOn(model, { data: two, memory, options });
  await refused(
    () => few('neighbours'),
    'ERR_LIMIT',
    // Others learn numbers, or groups, or have too little room as well.
    /would need .* MB .*\nlogistic, mlr, .*dnn, .*fm.* can train out of core, reading rows from disk$/,
  );
  await refused(
    () => few('kmeans', { 'batch-size': 100 }),
    'ERR_LIMIT',
    /--batch-size keeps rows in memory\nwithout that option kmeans reads them from disk$/,
  );
  await refused(
    () => trainOn('kmeans', { data: two, memory: 1000 }),
    'ERR_LIMIT',
    /has 1.0 kB.*\nuse less data, or more memory$/,
  );
});

test('rows on disk: SIGTERM returns a model and leaves no file', async () => {
  const endless = ['--n-clusters', '20', '--n-init', '999', '--tol', '0'];
  const limits = ['--memory', '113M', '--threads', '1'];
  const { child, ended, waitForText } = start([
    'train',
    'kmeans',
    two,
    ...endless,
    ...limits,
    '--json',
  ]);
  await waitForText('"iteration":1');
  child.kill('SIGTERM');
  const { code, out } = await ended;
  assert.is(code, 143);
  assert.match(out, /"modelHash"/);
  assert.equal(filesLeft(), []);
});

test.run();
