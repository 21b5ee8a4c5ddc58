// What a checkpoint keeps when the release changes: see src/jobs/checkpoint/upgrade.ts. stored-states.test.ts and
// stored-checkpoints.test.ts resume the states of all releases.
import { cpSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { sumBy, upTo } from '../../src/base/lists.ts';
import { formatMessage } from '../../src/base/message.ts';
import { readStates } from '../../src/jobs/checkpoint/files.ts';
import { listMissedChanges, type Change } from '../../src/jobs/checkpoint/upgrade.ts';
import type { JobHooks } from '../../src/jobs/job.ts';
import { packageFolder, withFolder } from '../helpers/command.ts';
import { editHeaders } from '../helpers/edit-headers.ts';
import { parseTrainJob, trainOnSite } from '../helpers/resumed.ts';
import { makeHost } from '../helpers/threadless.ts';

const stored = join(packageFolder, 'test/testdata/states');
test.before(() => process.chdir(stored));
test.after(() => process.chdir(packageFolder));

const readHooks = { onSkip: () => undefined, replace: () => Promise.resolve(false) };

async function resume(line: string, directory: string, hooks: Partial<JobHooks> = {}) {
  let said = '';
  const job = { ...parseTrainJob(line), checkpoint: { directory, everyMs: 0, fresh: false } };
  const done = await trainOnSite(job, { threads: [1] }, () => ({
    onEvent: (event) => void (said += 'text' in event ? formatMessage(event.text) : ''),
    ...hooks,
  }));
  return { ...done, said };
}

/** Like `resume`, with the number of programs that the host has run. */
async function countRuns(line: string, directory: string) {
  let runs = 0;
  const done = await resume(line, directory, {
    makeHost(options) {
      const host = makeHost(options);
      const run = host.run.bind(host);
      host.run = (...parts) => ((runs += 1), run(...parts));
      return host;
    },
  });
  return { ...done, runs };
}

/** Trains to the end, but fails before the states are removed. Returns the last ones. */
async function interrupt(line: string, directory: string) {
  const failure = new Error('interrupted');
  const thrown = await resume(line, directory, { onTrained: () => Promise.reject(failure) }).catch(
    (error: unknown) => error,
  );
  assert.is(thrown, failure);
  return readStates(directory, readHooks);
}

/** No run resumes from the state of another program. */
const dropProgress = (text: string) => text.replace(/"program":"[^"]*"/, '"program":"none"');

const second = '../releases/6108e216/checkpoints';

for (const [fixture, line] of [
  ['mlr-sgd', 'mlr classes.csv --solver sgd --max-iter 5 --consistency bsp'],
  ['dnn', 'dnn classes.csv --hidden-layer-sizes 8 --max-iter 5 --batch-size 16 --consistency bsp'],
  [`${second}/svr-hinge`, 'svr numbers.csv --loss epsilon_insensitive --tol 1e-9'],
  [
    `${second}/boosting-weights`,
    'boosting numbers.csv --n-estimators 8 --early-stopping=auto --max-depth 3 --sample-weight b',
  ],
] as const) {
  test(`the states that an upgraded training writes resume too: ${fixture}`, () =>
    withFolder(async (folder) => {
      const [once, twice] = [join(folder, 'once'), join(folder, 'twice')];
      for (const directory of [once, twice]) cpSync(fixture, directory, { recursive: true });
      const [old] = await readStates(once, readHooks);
      const written = (await interrupt(line, twice)).at(-1)!;
      assert.is.not(written.written, old!.written);
      assert.equal(listMissedChanges(written), listMissedChanges(old!));
      const [expected, resumed] = [await resume(line, once), await resume(line, twice)];
      assert.match(resumed.said, written.written);
      assert.is(resumed.modelHash, expected.modelHash);
    }));
}

test('boosting keeps the winners of the trials of 1.1.0, and ends at the model of that release', () =>
  withFolder(async (folder) => {
    const directory = join(folder, 'state');
    cpSync('../releases/8dc7f93e/checkpoints/boosting-targets', directory, { recursive: true });
    const done = await resume('boosting numbers.csv --label b,y --consistency bsp', directory);
    assert.is(done.said.split('resuming').length - 1, 2);
    assert.equal(done.trials ?? [], []);
    assert.is(done.modelHash.slice(0, 8), '9419d11f');
  }));

test('a new checkpoint needs no upgrade, and keeps what rules and trials had chosen', () =>
  withFolder(async (folder) => {
    const line = 'kmeans classes.csv --n-clusters auto --tol 0';
    const [directory, edited] = [join(folder, 'state'), join(folder, 'edited')];
    const states = await interrupt(line, directory);
    assert.equal(listMissedChanges(states[0]!), []);
    cpSync(directory, edited, { recursive: true });
    const [resumed, anew] = [
      await countRuns(line, directory),
      await countRuns(line, join(folder, 'new')),
    ];
    assert.is(resumed.modelHash, anew.modelHash);
    assert.ok(
      anew.runs - resumed.runs >= anew.trials![0]!.candidates,
      'finished trials are skipped',
    );
    // As if the release that wrote the states had chosen otherwise.
    editHeaders(edited, (text) =>
      dropProgress(text).replace(/"nClusters":\{"value":\d+/, '"nClusters":{"value":7'),
    );
    const explicit = await resume(line.replace('auto', '7 --n-init 3'), join(folder, 'explicit'));
    assert.is((await resume(line, edited)).objective, explicit.objective);
  }));

test('a resumed training reports the settings of an uninterrupted one, with their sources', () =>
  withFolder(async (folder) => {
    const [line, directory] = ['svr wide.csv --label n0', join(folder, 'state')];
    const { settings } = await resume(line, directory);
    assert.ok(Object.values(settings!.options).some(({ source }) => source === 'trial'));
    await interrupt(line, directory);
    assert.equal((await resume(line, directory)).settings, settings);
  }));

/** Leaves the states of a training as a release before `change` would have, but without progress. */
async function beginBefore(change: Change, line: string, directory: string) {
  await interrupt(line, directory);
  editHeaders(directory, (text) => dropProgress(text).replace(`,"${change}":true`, ''));
}

test('a training that began before counts were divided ends at the model of that release', () =>
  withFolder(async (folder) => {
    const [data, directory] = [join(folder, 'data.csv'), join(folder, 'state')];
    const rows = upTo(60).map((i) => [i >> 1, 1 + ((i * 7) % 9), i % 2]);
    writeFileSync(data, ['x,n,y', ...rows].join('\n'));
    const line = `random-forest ${data} --sample-weight n --n-estimators 3 --consistency bsp`;
    assert.is.not((await resume(line, directory)).modelHash.slice(0, 8), 'd7ab4d82');
    await beginBefore('dividedCounts', line, directory);
    assert.is((await resume(line, directory)).modelHash.slice(0, 8), 'd7ab4d82');
  }));

test('a training that 2.0.0 began with margins of the first class keeps their sign', () =>
  withFolder(async (folder) => {
    const [data, directory] = [join(folder, 'data.csv'), join(folder, 'state')];
    const writeRows = (sign: number) => {
      const rows = upTo(60).map((i) => [
        i % 7,
        sign * (i % 5),
        i % 5 > 3 - (i % 2) ? 'bad' : 'good',
      ]);
      writeFileSync(data, ['x,m,y', ...rows].join('\n'));
    };
    const line = `boosting ${data} --base-margin m --n-estimators 3 --consistency bsp`;
    writeRows(-1);
    const { objective } = await resume(line, directory);
    writeRows(1);
    assert.is.not((await resume(line, directory)).objective, objective);
    await beginBefore('fixedMargins', line, directory);
    assert.is((await resume(line, directory)).objective, objective);
  }));

test('a training that began before inner splits followed groups keeps its split', () =>
  withFolder(async (folder) => {
    const data = join(folder, 'data.csv');
    const rows = upTo(200).map((i) => [`g${i % 20}`, i % 23, (i % 23) * 3 + Math.cos(i * i)]);
    writeFileSync(data, ['g,x,y', ...rows].join('\n'));
    const line = `boosting ${data} --n-estimators 6 --validation-fraction 0.3`;
    const [grouped, directory] = [`${line} --group g`, join(folder, 'state')];
    const expected = await resume(`${line} --drop g`, directory);
    assert.is.not((await resume(grouped, directory)).objective, expected.objective);
    await beginBefore('innerSplits', grouped, directory);
    assert.is((await resume(grouped, directory)).objective, expected.objective);
  }));

test('a training that began with all columns keeps those that occur in no row', () =>
  withFolder(async (folder) => {
    const [data, directory] = [join(folder, 'wide.svm'), join(folder, 'state')];
    const rows = upTo(60).map((i) => `${i % 2} ${1 + (i % 7)}:1 ${20_000 + (i % 5)}:1`);
    writeFileSync(data, rows.join('\n'));
    const line = `mlr ${data} --solver sgd --lambda 0.01 --max-iter 3 --consistency bsp`;
    const measureState = async () =>
      sumBy(
        Object.values((await interrupt(line, directory))[0]!.kept.parts),
        (part) => part.length,
      );
    assert.ok((await measureState()) < 20_000);
    await beginBefore('occurring', line, directory);
    assert.ok((await measureState()) > 4 * 20_000);
  }));

test('a training whose encoding was guessed resumes with --encoding, and no other does', () =>
  withFolder(async (folder) => {
    const [path, directory] = [join(folder, 'a.csv'), join(folder, 'states')];
    writeFileSync(
      path,
      upTo(40)
        .map((i) => `${i % 7},${i % 2 ? 'Köln' : 'Oslo'}\n`)
        .join(''),
      'latin1',
    );
    const line = `boosting ${path} --n-estimators 4 --encoding windows-1252`;
    await interrupt(line, directory);
    editHeaders(directory, (text) => text.replace(/"opening":\{.*?\},?/, '').replace(',}', '}'));
    assert.match(await resume(line, directory).then(() => '', String), 'a different training run');
    editHeaders(directory, (text) => text.replace('"namedEncodings":true', '"other":true'));
    assert.match((await resume(line, directory)).said, 'resuming');
  }));

test.run();
