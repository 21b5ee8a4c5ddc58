// Properties of every model in the registry: the same seed gives the same model on any number of threads; a saved
// model answers as the trained one; odd data ends with a finite result or with a clear error; and a run can be
// stopped.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { runJob } from '../../src/jobs/run-job.ts';
import type { JobDone } from '../../src/jobs/job.ts';
import { models } from '../helpers/registry.ts';
import { createPrng } from '../../src/base/prng.ts';
import { trainOn } from '../helpers/models.ts';
import { a9aJob, trainSimulated } from '../helpers/simulate.ts';
import { noFaults, type FaultPlan } from '../../src/engine/simulator/faults.ts';
import { some } from '../helpers/long.ts';
import { makeHost, trainThreadless } from '../helpers/threadless.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-contract-'));
test.after(() => rmSync(folder, { recursive: true }));

let files = 0;
function put(text: string): string {
  const path = join(folder, `data${files++}.txt`);
  writeFileSync(path, text);
  return path;
}

const prng = createPrng(6);
const words = ['river', 'boat', 'fish', 'engine', 'road', 'brake', 'tax', 'vote'];
type Kind = 'class' | 'number' | 'ratings' | 'corpus';

function line(kind: Kind, i: number): string {
  const [x, z] = [prng.uniform(), prng.uniform()];
  if (kind === 'class') return `${x},${z},${x + z / 4 > 0.6 ? 'yes' : 'no'}`;
  if (kind === 'number') return `${x},${z},${3 * x - z + prng.uniform() / 9}`;
  if (kind === 'ratings') {
    // No pair stands there twice.
    const user = i % 12;
    return `${user},${(7 * user + Math.floor(i / 12)) % 15},${1 + prng.below(5)}`;
  }
  const text = Array.from({ length: 9 }, () => words[(i % 2) * 4 + prng.below(4)]!).join(' ');
  return `${i % 2 ? 'wet' : 'dry'}\t${text}`;
}

const header = { class: '', number: '', ratings: '', corpus: 'label\ttext\n' };
const createText = (kind: Kind, rows: number) =>
  header[kind] + Array.from({ length: rows }, (_, i) => `${line(kind, i)}\n`).join('');

const odd: Readonly<Record<Kind, readonly (readonly [string, string])[]>> = {
  class: [
    ['one row', '1,2,a\n'],
    ['one column', 'a\nb\na\n'],
    ['one class', '1,2,a\n3,4,a\n5,6,a\n'],
    ['a constant column', '1,2,a\n1,3,b\n1,4,a\n1,5,b\n'],
    ['equal rows', '1,2,a\n1,2,b\n1,2,a\n1,2,b\n'],
    ['numbers of all sizes', '1e30,1,a\n-1e30,2,b\n1e-30,3,a\n0,4,b\n'],
  ],
  number: [
    ['one row', '1,2,3\n'],
    ['equal numbers to predict', '1,2,7\n2,3,7\n5,4,7\n'],
    ['a constant column', '1,2,3\n1,3,4\n1,4,9\n'],
    ['numbers of all sizes', '1e30,1,1\n-1e30,2,2\n1e-30,3,3\n0,4,4\n'],
  ],
  ratings: [
    ['one rating', '1,1,5\n'],
    ['equal ratings', '1,1,3\n1,2,3\n2,1,3\n2,2,3\n'],
    ['a rating that is there twice', '1,1,3\n1,1,5\n2,1,3\n'],
  ],
  corpus: [
    ['one document', 'label\ttext\na\triver boat river\n'],
    ['one word', 'label\ttext\na\triver\nb\triver\na\triver\n'],
    ['empty documents', 'label\ttext\na\triver boat\nb\t\na\triver boat\nb\tboat river\n'],
  ],
};

/** Data that no model of the above can go on with, and why. */
const others: Readonly<Record<Kind, readonly [text: string, difference: RegExp]>> = {
  class: ['yes\nno\nyes\nno\n', /^ERR_DATA /],
  number: ['2\n3\n5\n', /^ERR_DATA /],
  ratings: [
    '200,300,5\n201,301,4\n200,301,1\n',
    /ERR_CONFIG .*the data shares no users or items with the model/,
  ],
  corpus: [
    'label\ttext\na\tpiano violin\nb\tviolin flute\na\tpiano flute\n',
    /ERR_CONFIG .*the data shares no words with the model's vocabulary of /,
  ],
};

type Card = { readonly training: { readonly passes: number; readonly objective: number } };

/** Small enough for the smallest data, and quick. */
const small: Readonly<Record<string, Readonly<Record<string, number | string>>>> = {
  kmeans: { 'n-clusters': 1 },
  mf: { 'n-components': 4 },
  lda: { 'n-components': 2 },
  medlda: { 'n-components': 2 },
  pca: { 'n-components': 1 },
  nmf: { 'n-components': 2 },
  dml: { 'n-components': 1, pairs: 200 },
  'sparse-coding': { 'n-components': 3 },
  dnn: { 'hidden-layer-sizes': '4', 'batch-size': 30 },
  cnn: { layers: 'conv 2, mean', 'batch-size': 30 },
  boosting: { 'n-estimators': 12 },
  'random-forest': { 'n-estimators': 12 },
};

const breaking: FaultPlan = {
  ...noFaults,
  link: { latencyMs: 1, jitterMs: 1, bytesPerMs: 1000, loss: 0.01 },
  resets: [5, 20, 60].map((atMs) => ({ a: 0, b: 1, atMs })),
};

const cases = models.map((model) => {
  const kind: Kind =
    model.input === 'samples' ? (model.labels === 'number' ? 'number' : 'class') : model.input;
  const options = small[model.name] ?? {};
  const passes = kind === 'corpus' || /nn$/.test(model.name) ? 5 : undefined;
  const data = put(createText(kind, 60));
  const job = { data, options, ...(passes !== undefined && { maxIter: passes }) };
  return { model, kind, options, maxIter: passes, data, job };
});

for (const { model, kind, options, maxIter, data, job } of cases) {
  test(`${model.name}: the same seed gives the same model on any number of threads`, async () => {
    const hashes = [];
    for (const threads of some([1, 2, 3], 2)) {
      const done = await trainOn(model.name, { ...job, partitions: 8, threads });
      assert.ok(Number.isFinite(done.objective), `objective ${done.objective}`);
      hashes.push(done.modelHash);
    }
    assert.is(new Set(hashes).size, 1, hashes.join(' '));
  });

  test(`${model.name}: two hosts train the same model despite connection resets`, async () => {
    const lockStep = { consistency: 'bsp', staleness: 0 } as const;
    const asked = { ...a9aJob({ model: model.name, options }), ...lockStep };
    const own = { ...asked, data: [data], partitions: 4, maxIter };
    const hashes = [];
    for (const [threads, faults] of [
      [[1], noFaults],
      [[2, 1], breaking],
    ] as const) {
      const { done } = await trainSimulated(own, threads, faults);
      hashes.push(done.modelHash);
    }
    assert.is(hashes[1], hashes[0]);
  });

  test(`${model.name}: a saved model scores its training data, with one prediction per row`, async () => {
    const out = join(folder, model.name);
    await trainThreadless(model.name, { ...job, out });
    const input = { format: undefined, label: 'last', delimiter: undefined, header: undefined };
    const common = { modelDirectory: out, data: [data], threads: 2, input };
    const signal = new AbortController().signal;
    const hooks = { signal, onEvent: () => undefined, makeHost };
    const scored: JobDone = await runJob({ command: 'evaluate', ...common }, hooks);
    const metrics = scored.command === 'evaluate' ? Object.values(scored.metrics) : [];
    assert.ok(metrics.length > 0 && metrics.every(Number.isFinite), metrics.join());
    const to = join(folder, `${model.name}.predictions`);
    await runJob({ command: 'predict', ...common, out: to, probabilities: false }, hooks);
    assert.is(readFileSync(to, 'utf8').trimEnd().split('\n').length, 60);
  });

  test(`${model.name}: degenerate data gives a result or a clear error`, async () => {
    for (const [name, text] of some(odd[kind], 3)) {
      try {
        const done = await trainThreadless(model.name, {
          maxIter: 60,
          ...job,
          threads: 1,
          data: put(text),
        });
        assert.ok(Number.isFinite(done.objective), `${name}: objective ${done.objective}`);
      } catch (error) {
        const { code = 'none', message } = error as { code?: string; message: string };
        const isTold = ['ERR_DATA', 'ERR_CONFIG', 'ERR_NOT_FINITE'].includes(code);
        assert.ok(isTold, `${name}: ${code} ${message}`);
      }
    }
  });

  test(`${model.name}: warm-starts from a trained model, unless the data is incompatible`, async () => {
    // The test before has saved it.
    const warmStart = join(folder, model.name);
    const card = JSON.parse(readFileSync(join(warmStart, 'model.json'), 'utf8')) as Card;
    const cold = card.training;
    if (model.refuseWarmStart?.({}) !== undefined) {
      const refusal = await trainThreadless(model.name, { ...job, warmStart }).catch(
        (error: Error) => error,
      );
      return assert.match((refusal as Error).message, /^warm start: /);
    }
    const warm = await trainThreadless(model.name, { ...job, warmStart, maxIter: 1 });
    assert.ok(warm.nIter <= cold.passes, `${warm.nIter} passes, ${cold.passes} before`);
    // Topics are drawn, steps of SGD are as long as at first, and numbers were saved as float32.
    const sign = kind === 'corpus' ? -1 : 1;
    const usual = { class: 1e-5, number: 1e-5, ratings: 0.01, corpus: 0.05 }[kind];
    // The atoms move once more than the codes that they are for.
    const share = model.name === 'sparse-coding' ? 1e-3 : usual;
    const slack = share * Math.abs(cold.objective) + 1e-12;
    const worse = sign * (warm.objective - cold.objective);
    assert.ok(worse <= slack, `objective ${warm.objective}, ${cold.objective} before`);
    const [other, difference] = others[kind];
    const refused = await trainThreadless(model.name, { ...job, data: put(other), warmStart }).then(
      () => 'trained',
      ({ code, message }: { code: string; message: string }) => `${code} ${message}`,
    );
    assert.match(refused, difference);
  });
}

// A stopped run closes its host, so these come after the cases that share threads.
for (const { model, job } of cases) {
  test(`${model.name}: a stopped run ends with ERR_ABORTED`, async () => {
    const stop = new AbortController();
    const run = trainOn(model.name, { ...job, signal: stop.signal, onEvent: () => stop.abort() });
    assert.is(
      await run.then(
        () => 'done',
        (error: { code: string }) => error.code,
      ),
      'ERR_ABORTED',
    );
  });
}

test.run();
