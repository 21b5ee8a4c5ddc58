// `train --search` and `train({ search })`: the winner, and that threads and hosts do not change it.
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { formatSearch } from '../../src/apps/cli/results/search.ts';
import { createPrng } from '../../src/base/prng.ts';
import { formatMessage } from '../../src/base/message.ts';
import { close, train, type JobEvent, type SystemError } from '../../src/index.ts';
import { createInlineHost } from '../../src/jobs/host/inline-host.ts';
import { parseTrainJob, trainOnSite } from '../helpers/resumed.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-search-'));
const prng = createPrng(3);
const data = join(folder, 'squares.csv');
// A checkerboard, which trees of depth 1 cannot learn.
const lines = Array.from({ length: 240 }, () => {
  const [x, z] = [prng.uniform(), prng.uniform()];
  return `${x},${z},${x > 0.4 === z > 0.4 ? 'same' : 'other'}`;
});
writeFileSync(data, `x,z,kind\n${lines.join('\n')}\n`);

const run = (line: string, onEvent: (event: JobEvent) => void = () => undefined) =>
  trainOnSite(parseTrainJob(line), { threads: [1] }, () => ({ onEvent }));
const boosting = `boosting ${data} --n-estimators 10 --no-early-stopping`;

test('search: a grid finds the best maxDepth, loads once and returns the best model', async () => {
  const notes: string[] = [];
  const { search, modelHash } = await run(
    `${boosting} --search max-depth=1,3 --search learning-rate=0.001,0.5 --search-folds 3 --scoring log-loss`,
    (event) => event.kind === 'facts' && notes.push(formatMessage(event.text)),
  );
  assert.equal(search!.bestParams, { 'max-depth': 3, 'learning-rate': 0.5 });
  assert.equal(
    search!.cvResults.map(({ folds }) => folds.length),
    [3, 3, 3, 3],
  );
  assert.is(notes.filter((text) => text.includes('240 rows')).length, 1);
  assert.is(modelHash, (await run(`${boosting} --max-depth 3 --learning-rate 0.5`)).modelHash);
  assert.match(
    formatSearch(search, false),
    /^Best of 4 candidates: --max-depth 3 --learning-rate 0.5\n.*\n +\* +3 +0.5 /,
  );
});

test('search: a column with many categories is left out if any candidate cannot take it', async () => {
  const path = join(folder, 'shops.csv');
  const spell = (n: number) => Array.from(`${n}`, (digit) => 'abcdefghij'[Number(digit)]).join('');
  const rows = Array.from({ length: 5500 }, (_, i) => `x${spell(i % 1100)},${i % 7},${i % 7 > 3}`);
  writeFileSync(path, `shop,size,kind\n${rows.join('\n')}\n`);
  const notes: string[] = [];
  await run(
    `svm ${path} --search kernel=linear,rbf --search-folds 2 --search-budget 0.001s`,
    (event) => 'text' in event && notes.push(formatMessage(event.text)),
  );
  assert.match(notes.join('\n'), /dropped shop/);
});

test('search: rows held out by --test N% are excluded', async () => {
  const job = parseTrainJob(`${boosting} --search max-depth=1,2 --search-folds 2`);
  const holdout = { share: 0.25, asked: true };
  const { search } = await trainOnSite({ ...job, holdout }, { threads: [1] }, () => ({}));
  for (const { accuracy } of search!.cvResults.flatMap(({ folds }) => folds)) {
    assert.ok(Math.abs(90 * accuracy! - Math.round(90 * accuracy!)) < 1e-9, 'a fold has 90 rows');
  }
});

const request = {
  model: 'boosting',
  data,
  options: { nEstimators: 10, earlyStopping: false },
  search: {
    space: { maxDepth: { min: 1, max: 4 }, learningRate: { min: 0.01, max: 1, log: true } },
    method: 'halving',
    nIter: 6,
    cv: 3,
  },
} as const;

test('search: results are the same on one thread, two threads and two hosts', async () => {
  const one = await train({ ...request, threads: 1 });
  assert.equal(one.search!.cvResults.map(({ folds }) => folds.length).sort(), [1, 1, 1, 2, 3, 3]);
  for (const place of [{ threads: 2 }, { hosts: 2, threads: 1 }]) {
    const { search, modelHash, hosts } = await train({ ...request, ...place });
    assert.equal([search, modelHash, hosts], [one.search, one.modelHash, place.hosts ?? 1]);
  }
});

test('search: an interrupted search resumes from its checkpoint, which no other search may use', async () => {
  const state = join(folder, 'state');
  const line = `${boosting} --search max-depth=1,2,3,4 --search-folds 2`;
  let runs = 0;
  const runUntil = (command: string, runsMax = Infinity) => {
    runs = 0;
    const makeHost: typeof createInlineHost = (options) => {
      const host = createInlineHost(options);
      const fail = () => Promise.reject(new Error('interrupted'));
      return { ...host, run: (...args) => (++runs > runsMax ? fail() : host.run(...args)) };
    };
    return trainOnSite(parseTrainJob(command), { threads: [1], makeHost }, () => ({}));
  };
  const expected = await runUntil(line);
  const allRuns = runs;
  const saved = `${line} --checkpoint ${state}`;
  assert.match(await runUntil(saved, 0.75 * allRuns).then(String, String), /interrupted/);
  const other = await runUntil(saved.replace('3,4', '3,5')).then(String, String);
  assert.match(other, /from a different training run: --max-depth was/);
  const { search, modelHash } = await runUntil(saved);
  assert.equal([search, modelHash], [expected.search, expected.modelHash]);
  assert.ok(runs < allRuns / 2, `${runs} of ${allRuns} runs`);
  assert.not.ok(existsSync(state));
});

test('search: a candidate that diverges does not end the search', async () => {
  const { search } = await train({
    model: 'dnn',
    data,
    label: 'x',
    maxIter: 10,
    threads: 1,
    options: { hiddenLayerSizes: '4', optimizer: 'momentum', task: 'regression' },
    search: { space: { learningRate: [1e6, 0.01] }, cv: 2 },
  });
  assert.equal(search!.bestParams, { 'learning-rate': 0.01 });
  assert.ok(search!.cvResults[0]!.error);
});

test('search: interactions without ratings are compared by NDCG', async () => {
  const pairs = join(folder, 'pairs.csv');
  const bought = Array.from(
    { length: 400 },
    (_, i) => `u${i % 40},i${(i % 2) + 2 * prng.below(15)}`,
  );
  writeFileSync(pairs, `user,item\n${bought.join('\n')}\n`);
  const { search } = await run(
    `mf ${pairs} --max-iter 3 --search n-components=1,2 --search-folds 2`,
  );
  assert.is(
    search!.bestScore,
    Math.max(...search!.cvResults.map(({ metrics }) => metrics['ndcg10']!)),
  );
});

test('search: invalid search spaces and option combinations are rejected', async () => {
  const cases = {
    '--search max-dept=1,2': /cannot vary "max-dept" of boosting.*depth/,
    '--search max-depth=0..4': /--max-depth must be an integer from 1 to 30, got "0"/,
    '--search max-depth': /must be NAME=VALUES/,
    '--search n-estimators=1,2': /either set or searched/,
    '--search sample-weight=x,z': /cannot vary "sample-weight"/,
    '--search max-depth=1..4 --search-method grid': /needs a list of values for max-depth/,
    '--search-trials 3': /--search-trials needs --search/,
    '--search max-depth=1,2 --scoring rmse': /--scoring must be one of accuracy/,
    '--search loss=squared_error,huber': /read it differently/,
    [`--search max-depth=1,2 --record ${join(folder, 'record')}`]:
      /cannot be combined with --record/,
  };
  for (const [options, message] of Object.entries(cases)) {
    const refuse = async () => run(`${boosting} ${options}`);
    const error = (await refuse().catch((thrown: unknown) => thrown)) as SystemError;
    assert.is(error.code, 'ERR_CONFIG', options);
    assert.match(error.message, message);
  }
});

test('hosts: train reports the fault of a host, and ends when its signal fires', async () => {
  const listeners = process.listenerCount('SIGINT');
  const codeOf = (done: Promise<unknown>) => done.then(String, ({ code }: SystemError) => code);
  const hosts = { model: 'logistic', hosts: 2, threads: 1 };
  assert.is(await codeOf(train({ ...hosts, data, label: 'none' })), 'ERR_CONFIG');
  assert.is(await codeOf(train({ ...hosts, data, hosts: 0 })), 'ERR_CONFIG');
  const stop = new AbortController();
  const onEvent = () => {
    assert.is(process.listenerCount('SIGINT'), listeners);
    stop.abort();
  };
  const endless = { ...hosts, model: 'dnn', data, maxIter: 9999, options: { nIterNoChange: 0 } };
  assert.is(await codeOf(train({ ...endless, signal: stop.signal, onEvent })), 'ERR_ABORTED');
});

test.after(async () => {
  await close();
  rmSync(folder, { recursive: true });
});
test.run();
