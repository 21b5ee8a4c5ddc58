// Inferring classification or regression from the labels: files are reloaded for regression, without repeating messages.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { loadInferringLabels } from '../../src/jobs/read/infer-labels.ts';
import { put } from '../helpers/loading.ts';
import { closeShares, getTestHost, values } from '../helpers/shares.ts';
import { fakeWorlds, onAll } from '../helpers/worlds.ts';
import { formatMessage } from '../../src/base/message.ts';

test.after(closeShares);

test('reloading a file does not repeat notes or the completion event', async () => {
  const rows = [
    'North,1,10.5',
    ',2,11.5',
    ',3,12.25',
    ',4,13',
    'South,1,20.5',
    ',2,21',
    ',3,22',
    ',4,23.5',
  ];
  const path = put(getTestHost(), `region,quarter,sold\n${rows.join('\n')}\n`);
  const notes: string[] = [];
  let ends = 0;
  const watch = {
    onNote: ({ text }) => void notes.push(formatMessage(text)),
    onProgress: (done: number, total: number) => void (ends += done === total ? 1 : 0),
  };
  const found = await loadInferringLabels([path], watch, getTestHost());
  assert.is(found.labels, 'number');
  assert.equal([notes.length, ends], [1, 1], notes.join('\n'));
});

/** Loads a table with a column of texts and these labels, and lists the passes over it. */
async function loadCountingPasses(length: number, label: (row: number) => number) {
  const rows = Array.from({ length }, (_, i) => `${'abc'[i % 3]},${label(i)}\n`);
  const host = getTestHost();
  const passes: string[] = [];
  const run: typeof host.pool.run = (task) => {
    if (task.kind === 'parse') passes.push(task.rules.kind);
    return host.pool.run(task);
  };
  const reader = { ...host, pool: { ...host.pool, run } };
  const found = await loadInferringLabels([put(host, `a,y\n${rows.join('')}`)], {}, reader);
  return { labels: found.labels, passes, why: found.label?.why };
}

test('a table that is reloaded for regression is profiled once', async () => {
  const { labels, passes } = await loadCountingPasses(120, (i) => (i * i * 37) % 1009);
  assert.equal([labels, passes], ['number', ['profile', 'table', 'table']]);
});

test('wide-ranging integer targets are inferred as regression without a reload', async () => {
  for (const [from, step] of [
    [-150, 1],
    [7, 3],
    [0, 20],
  ] as const) {
    assert.equal(await loadCountingPasses(2000, (i) => from + step * ((i * 7) % 400)), {
      labels: 'number',
      passes: ['profile', 'table'],
      why: `there are over 100 distinct values from ${from} to ${from + step * 399}`,
    });
  }
});

test('hundreds of numbered classes, or of codes of one length, stay classes', async () => {
  for (const [from, step] of [
    [0, 1],
    [1, 1],
    [1001, 3],
  ] as const) {
    const { labels } = await loadCountingPasses(2000, (i) => from + step * ((i * 7) % 400));
    assert.is(labels, 'class', `from ${from}`);
  }
});

test('regression is inferred on several hosts, with sharded or replicated data', async () => {
  const rows = Array.from({ length: 120 }, (_, i) => `${i % 7},${(i * 37) % 101},${i / 8}\n`);
  const path = put(getTestHost(), `a,b,y\n${rows.join('')}`);
  for (const whole of [true, false]) {
    const found = await onAll(fakeWorlds(2, { threads: [1, 1] }), (world) =>
      loadInferringLabels([path], { whole }, { ...getTestHost(world.rank), world }),
    );
    assert.equal(
      values(found).map(({ labels }) => labels),
      ['number', 'number'],
      `whole: ${whole}`,
    );
  }
});

test.run();
