// Calls share cores and address space, and `close` gives their memory back.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createJobQueue } from '../../../src/apps/api/hosts/job-queue.ts';
import { close, NearestNeighbors, VectorIndex } from '../../../src/index.ts';
import { built, startScript, withFolder } from '../../helpers/command.ts';
import { assertRefused } from '../../helpers/refused-calls.ts';
import { limits } from '../../../src/base/limits.ts';

const onLinux = process.platform === 'linux' ? test : test.skip;
test.after(close);

test('small jobs overtake long ones, the newest first and up to a limit; large ones keep their order', async () => {
  const [queue, { signal }] = [createJobQueue(2), new AbortController()];
  const started: string[] = [];
  const start = async (name: string, isSmall: boolean) => {
    const end = await queue({ threads: 2, isSmall }, signal);
    started.push(name);
    return end;
  };
  const [endLong, large] = [await start('long', false), start('large', false)];
  const small = Array.from({ length: limits.overtakersMax + 1 }, (_, i) => start(`${i}`, true));
  // The timers of the queue keep no process alive.
  while (started.length <= limits.overtakersMax) await setTimeout(20);
  await setTimeout(2 * limits.longJobMs);
  assert.equal(started.splice(0), ['long', '0', '4', '3', '2']);
  endLong();
  (await large)();
  await small[1];
  assert.equal(started, ['large', '1']);
});

/** Runs a program with the library as `P`, and returns what it prints, as JSON. */
const runProgram = (text: string, limit = 'unlimited') =>
  withFolder(async (folder) => {
    const script = join(folder, 'program.mjs');
    writeFileSync(script, `import * as P from '${pathToFileURL(built('index.js')).href}';${text}`);
    const shell = ['sh', '-c', `ulimit -v ${limit} && exec "$@"`, 'sh'];
    const { code, out, err } = await startScript(script, [], folder, shell).ended;
    assert.is(code, 0, err);
    return JSON.parse(out);
  });

onLinux(
  'with address space for one memory, calls run in turn and give their usual results',
  async () => {
    const program = `
    import { writeFileSync } from 'node:fs';
    const X = Array.from({ length: 90 }, (_, i) => [i % 7, i % 4]);
    const y = X.map(([a], i) => Number(a + (i % 3) > 4));
    writeFileSync('rows.csv', ['a,b,y', ...X.map((row, i) => [...row, y[i]])].join('\\n'));
    const create = (threads) => new P.LogisticRegression({ threads });
    const model = await create(2).fit(X, y);
    const results = await Promise.all([model.predictProba([X[0]]), P.crossValScore(create(2), X, y, { cv: 2 })]);
    results.push((await create(3).fit(X, y)).coef);
    const search = { space: { C: [1, 2] }, cv: 2 };
    results.push((await P.train({ model: 'logistic', data: 'rows.csv', label: 'y', threads: 3, search })).modelHash);
    await using index = new P.VectorIndex();
    await index.upsert('a', X[1]);
    console.log(JSON.stringify([results, await index.search(X[0])]));`;
    assert.equal(await runProgram(program, String(16 * 2 ** 20)), await runProgram(program));
  },
);

onLinux('after close, a process has most of its memory back', async () => {
  const [before, during, after] = await runProgram(`
    const rows = 2 ** 19;
    const X = { data: new Float32Array(32 * rows).map((_, i) => (i % 97) / 7), shape: [rows, 32] };
    const y = new Int32Array(rows).map((_, i) => i % 2);
    const sizes = [process.memoryUsage.rss()];
    await P.crossValScore(new P.GaussianNB({ threads: 2 }), X, y, { cv: 2 });
    sizes.push(process.memoryUsage.rss());
    await P.close();
    console.log(JSON.stringify([...sizes, process.memoryUsage.rss(), X.data[0], y[0]]));`);
  assert.ok(after - before < (during - before) / 2, `${before}, ${during}, then ${after} bytes`);
});

test('an index is disposed of after its earlier calls, and then refuses others', async () => {
  const index = new VectorIndex();
  const earlier = index.upsert('a', [1, 2]).then(() => 'added');
  await index[Symbol.asyncDispose]();
  assert.is(await Promise.race([earlier, Promise.resolve('waits')]), 'added');
  await assertRefused(() => index.search([1, 2]), 'disposed');
  await assertRefused(() => index.size, 'disposed');
});

test('a model that has given up the memory of its graph finds the same neighbours', async () => {
  const X = Array.from({ length: 50 }, (_, i) => [i, (i * i) % 11]);
  const model = await new NearestNeighbors({ algorithm: 'approximate', threads: 1 }).fit(X);
  const found = model.kneighborsOne([3, 3]);
  await model[Symbol.asyncDispose]();
  assert.equal(model.kneighborsOne([3, 3]), found);
});

test.run();
