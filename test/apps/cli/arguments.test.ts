// Table-driven tests of command-line parsing. Invalid command lines are in refused.test.ts.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { limits } from '../../../src/base/limits.ts';
import { defaultThreads } from '../../../src/base/threads.ts';
import type { TrainJob } from '../../../src/jobs/job.ts';
import { findNearestWord } from '../../../src/base/suggest.ts';
import { parseCommandLine } from '../../../src/apps/cli/arguments/parse.ts';
import type { JobRequest } from '../../../src/apps/cli/arguments/request.ts';
import { listAvailableModels } from '../../../src/apps/cli/program-options.ts';
import { listWrittenFlags } from '../../../src/models/core/settings/sources.ts';
import { withFolder } from '../../helpers/command.ts';
import { fakeModels, jsonRoundTrip } from '../../helpers/fake-models.ts';
import { parseTrainJob } from '../../helpers/resumed.ts';

/** Splits on spaces; no argument of these tests has one. */
const request = (line: string) => parseCommandLine(line === '' ? [] : line.split(' '), fakeModels);

function job(line: string): JobRequest {
  const found = request(line);
  if (found.kind !== 'job') throw new Error(`${line} is ${found.kind}`);
  return found;
}

const threads = defaultThreads();
const input = { format: undefined, label: 'last', delimiter: undefined, header: undefined };
const unread = {
  command: 'train',
  model: 'mlr',
  data: ['a'],
  test: [],
  out: undefined,
  threads,
  byWork: true,
  byHosts: true,
  consistency: 'essp',
  staleness: 1,
  partitions: undefined,
  maxIter: undefined,
  tol: undefined,
  randomState: 1,
  audit: false,
  pushTimeoutMs: limits.pushTimeoutMs,
  input,
  options: { lambda: 1e-4, solver: 'sgd', 'fit-intercept': true },
  sending: { bytesPerSecond: undefined, early: false, order: 'magnitude', encoding: 'full' },
};
/** People read the result: they are told how good the model is on rows that it has not seen. */
const train = { ...unread, holdout: { asked: false } };
const customJob = { ...train, model: './p.mjs', byHosts: false, options: {} };
const mlr = (options: object) => ({ ...train, options: { ...train.options, ...options } });
const reads = (corpus: object) => ({ ...train, input: { ...input, corpus } });
const predict = {
  command: 'predict',
  modelDirectory: 'm',
  data: ['a'],
  out: undefined,
  probabilities: false,
  raw: false,
  inverse: false,
  threads,
  input,
};
const evaluate = { command: 'evaluate', modelDirectory: 'm', data: ['a'], threads, input };
const topics = {
  command: 'topics',
  modelDirectory: 'm',
  data: [],
  threads: 1,
  input,
  page: undefined,
  ask: { by: undefined, show: 20, words: 12, topic: undefined },
};

const valid: readonly (readonly [string, object])[] = [
  ['train mlr a', train],
  ['train mlr a b', { ...train, data: ['a', 'b'] }],
  [
    'train mlr a --documents lines --stop-words none --min-df 3 --max-df .5 --min-length 1',
    reads({ documents: 'lines', stopWords: 'none', minDf: 3, maxDf: 0.5, minLength: 1 }),
  ],
  [
    'train mlr a --vocabulary v --text-column t --date-column d --name-column 2',
    reads({ vocabulary: 'v', textColumn: 't', dateColumn: 'd', nameColumn: '2' }),
  ],
  ['train mlr a --test t', { ...unread, test: ['t'] }],
  ['train mlr a --test t --test u', { ...unread, test: ['t', 'u'] }],
  ['train mlr a --test 20%', { ...train, holdout: { share: 0.2, asked: true } }],
  ['train mlr a --cross-validate 5 --json', { ...train, holdout: { folds: 5, asked: true } }],
  ['train mlr a --json', unread],
  ['train mlr a --group g --time t', { ...train, apart: { group: 'g', time: 't' } }],
  ['train mlr a --time t --json', { ...train, apart: { time: 't' } }],
  [
    'train mlr a --cost fn=10,fp=1 --positive yes',
    {
      ...train,
      holdout: { asked: true },
      wish: { label: 'yes', costs: { missed: 10, falseAlarm: 1 } },
    },
  ],
  ['train mlr a --positive yes --json', { ...unread, wish: { label: 'yes' } }],
  ['train mlr a --threshold .3', { ...train, wish: { threshold: 0.3 } }],
  [
    'train mlr a --test t --cross-validate 5 --cost fn=2,fp=1',
    {
      ...unread,
      test: ['t'],
      holdout: { folds: 5, asked: true },
      wish: { costs: { missed: 2, falseAlarm: 1 } },
    },
  ],
  ['train mlr a --out m', { ...train, out: 'm' }],
  ['train mlr a --out=m', { ...train, out: 'm' }],
  ['train mlr a --out=a=b', { ...train, out: 'a=b' }],
  ['train --threads 3 mlr a', { ...train, threads: 3 }],
  ['train mlr a --threads 3 --max-iter 9', { ...train, threads: 3, maxIter: 9, byWork: false }],
  ['train --lambda 0.5 mlr a', mlr({ lambda: 0.5 })],
  ['train --no-fit-intercept mlr a', mlr({ 'fit-intercept': false })],
  ['--quiet train mlr a', unread],
  ['train mlr a --consistency bsp', { ...train, consistency: 'bsp', staleness: 0 }],
  [
    'train mlr a --consistency bsp --staleness 0',
    { ...train, consistency: 'bsp', staleness: 0, byHosts: false, stalenessCap: 0 },
  ],
  [
    'train mlr a --consistency ssp --staleness 4',
    { ...train, consistency: 'ssp', staleness: 4, byHosts: false, stalenessCap: 4 },
  ],
  ['train mlr a --consistency auto', { ...train, consistency: 'auto', staleness: 8 }],
  [
    'train mlr a --link-rate 40 --send-early --send-order first --delta-encoding bf16',
    {
      ...train,
      sending: { bytesPerSecond: 5e6, early: true, order: 'first', encoding: 'bf16' },
    },
  ],
  ['train mlr a --consistency async', { ...train, consistency: 'async' }],
  ['train mlr a --staleness 0', { ...train, staleness: 0, byHosts: false, stalenessCap: 0 }],
  ['train mlr a --max-iter 7 --tol 1e-3', { ...train, maxIter: 7, tol: 1e-3 }],
  ['train mlr a --max-iter 1e2', { ...train, maxIter: 100 }],
  ['train mlr a --random-state 0', { ...train, randomState: 0 }],
  ['train mlr a --random-state 4294967295', { ...train, randomState: 4294967295 }],
  ['train mlr a --audit --partitions 9', { ...train, audit: true, partitions: 9 }],
  ['train mlr a --push-timeout 0.5', { ...train, pushTimeoutMs: 500 }],
  ['train mlr a --threads 2 --threads 2', { ...train, threads: 2 }],
  ['train mlr -- --odd', { ...train, data: ['--odd'] }],
  [
    'train mlr a --format csv --label y',
    { ...train, input: { ...input, format: 'csv', label: 'y' } },
  ],
  ['train mlr a --delimiter ;', { ...train, input: { ...input, delimiter: ';' } }],
  ['train mlr a --delimiter tab', { ...train, input: { ...input, delimiter: '\t' } }],
  ['train mlr a --header', { ...train, input: { ...input, header: true } }],
  ['train mlr a --no-header', { ...train, input: { ...input, header: false } }],
  ['train mlr a --lambda 0 --solver batch', mlr({ lambda: 0, solver: 'batch' })],
  ['train mlr a --learning-rate .5', mlr({ 'learning-rate': 0.5 })],
  [
    'train mf a --n-components 8 --no-bias',
    { ...train, model: 'mf', options: { 'n-components': 8, bias: false } },
  ],
  ['train ./p.mjs a', customJob],
  ['train p/q.js a --max-iter 2', { ...customJob, model: 'p/q.js', maxIter: 2 }],
  [
    'train ./p.mjs a --set rate=0.1 --set name=x --set fast=true --set n=-3 --set e=',
    { ...customJob, options: { rate: 0.1, name: 'x', fast: true, n: -3, e: '' } },
  ],
  ['predict m a', predict],
  ['predict m a b --out p', { ...predict, data: ['a', 'b'], out: 'p' }],
  ['predict m a --probabilities --threads 1', { ...predict, probabilities: true, threads: 1 }],
  ['predict m a --as jsonl', { ...predict, as: 'jsonl' }],
  ['predict m a --as csv --raw', { ...predict, as: 'csv', raw: true }],
  ['evaluate m a', evaluate],
  ['evaluate m a --format idx', { ...evaluate, input: { ...input, format: 'idx' } }],
  ['train mlr a --spill big/disk', { ...train, spill: 'big/disk' }],
  ['topics m', topics],
  [
    'topics m a b --by lift --show 3 --words 4 --topic 0',
    { ...topics, data: ['a', 'b'], ask: { by: 'lift', show: 3, words: 4, topic: 0 } },
  ],
  ['topics m --page p --title T', { ...topics, page: { file: 'p', title: 'T' } }],
];

for (const [line, expected] of valid) {
  test(`perpetuum ${line}`, () => {
    const { sources: _, ...found } = job(line).job as TrainJob;
    assert.equal(jsonRoundTrip(found), jsonRoundTrip(expected));
  });
}

test('a train job records explicit options, even if they equal the defaults', () => {
  const parseTyped = (line: string) => listWrittenFlags((job(line).job as TrainJob).sources ?? {});
  const line = 'train mlr a --solver sgd --consistency essp --tol 0.1 --random-state 1 --threads 2';
  assert.equal(parseTyped(line), ['consistency', 'tol', 'solver', 'random-state']);
  assert.equal(parseTyped('train mlr a'), []);
  assert.equal(parseTyped('train mf a --user u --text-column t'), ['user', 'text-column']);
});

test('--deadline and the output flags are parsed into the job', () => {
  const line = 'train mlr a --deadline 2.5 --json --quiet --verbose --no-color';
  const { deadlineMs, view } = job(line);
  assert.is(deadlineMs, 2500);
  assert.equal(view, { json: true, quiet: true, verbose: true, noColor: true, details: false });
  assert.is(job('predict m a').deadlineMs, undefined);
});

test('recommend: --user is repeatable, and its value may start with a dash', () => {
  const found = request('recommend m --user alice --user=-7 --user alice --exclude-known a.csv');
  const job = found.kind === 'job' ? found.job : undefined;
  const { threads: _, input, ...rest } = job?.command === 'recommend' ? job : ({} as never);
  assert.equal(jsonRoundTrip(rest), {
    command: 'recommend',
    modelDirectory: 'm',
    users: ['alice', '-7'],
    items: [],
    ratings: [],
    data: ['a.csv'],
    top: 10,
    leastRatings: 1,
    json: false,
  });
  assert.is(input.columns, undefined);
  assert.throws(() => request('recommend m'), /needs a user/);
  assert.throws(() => request('recommend m data.csv --user a'), /takes one MODELDIR/);
  assert.throws(() => request('recomend m --user a'), /did you mean recommend\?/);
});

test('--user and --rating select the input columns', () => {
  const found = request('train mf r.csv --user who --rating 2');
  const job = found.kind === 'job' && found.job.command === 'train' ? found.job : undefined;
  assert.equal(job?.input.columns, { user: 'who', rating: '2' });
});

/** What a command that runs by itself is asked for. */
function parseStandalone(line: string): object {
  const found = request(line);
  if (found.kind !== 'own') throw new Error(`${line} is ${found.kind}`);
  return found.asked;
}

test('programs: new takes one folder, kernel build takes sources', () => {
  const project = { folder: 'mine', kernel: true, typescript: false };
  assert.equal(parseStandalone('new mine --kernel'), project);
  assert.equal(parseStandalone('kernel build a.ts b.ts'), { sources: ['a.ts', 'b.ts'] });
  assert.throws(() => request('new'), /needs one FOLDER, got 0/);
  assert.throws(() => request('kernel a.ts'), /must be followed by build, got "a\.ts"/);
  assert.throws(() => request('kernel build a.wasm'), /files that end in \.ts, got "a\.wasm"/);
});

test('profile kernel: parses --against and --fail-above, and rejects invalid uses', () => {
  const line = 'profile kernel a.ts --against HEAD~1';
  const common = { file: 'a.ts', names: [], annotations: new Map() };
  const told = { watch: false, json: false, noColor: false, failAbove: undefined };
  const against = { ...common, ...told, against: 'HEAD~1', capture: undefined };
  assert.equal(parseStandalone(line), against);
  assert.equal(parseStandalone(`${line} --fail-above 2.5%`), { ...against, failAbove: 0.025 });
  assert.throws(() => request(`${line} --fail-above much`), /must be a percentage, got "much"/);
  assert.throws(() => request('profile kernel a.ts --fail-above 5'), /needs --against/);
  assert.throws(() => request(`${line} --capture p --set n=1`), /--set and --capture are mutually/);
  assert.throws(() => request(`${line} --watch`), /are mutually exclusive/);
});

test('demo forwards its options to train', () => {
  assert.equal(parseStandalone('demo'), { extraArgs: [], out: './model' });
  assert.equal(parseStandalone('demo --out x --max-iter 3 --json'), {
    extraArgs: ['--max-iter', '3', '--json'],
    out: 'x',
  });
});

test('--version and --help take precedence over other arguments', () => {
  assert.is(request('--version').kind, 'version');
  assert.is(request('train --version').kind, 'version');
  assert.is(request('train mlr --threads none --help').kind, 'help');
});

const idle: readonly (readonly [string, ...string[]])[] = [
  ['explain m --title Who', '--title has no effect without --page'],
  [
    'explain m --delimiter ; --missing drop',
    '--delimiter and --missing have no effect without FILE',
  ],
  ['explain m a.csv --page p.html --title Who --delimiter ;'],
  [
    'topics m --topic 3 --show 5 --title T',
    '--title has no effect without --page',
    '--show has no effect with --topic',
  ],
  ['recommend m --user a --header', '--header has no effect without --ratings and --exclude-known'],
  ['predict m a.csv --inverse --probabilities', '--probabilities has no effect with --inverse'],
];
for (const [line, ...warnings] of idle) {
  test(`options without effect are reported: ${line}`, () => {
    const found = request(line);
    assert.equal(found.kind === 'job' && (found.warnings ?? []), warnings);
  });
}

test('typo suggestions offer the closest word, or none if nothing is close', () => {
  assert.is(findNearestWord('tarin', ['train', 'models']), 'train');
  assert.is(findNearestWord('pred', ['predict', 'models']), 'predict');
  assert.is(findNearestWord('zzz', ['train', 'models']), undefined);
  assert.is(findNearestWord('d', ['a', 'b']), undefined);
});

test('arguments: a script path is loaded only in the model position', async () => {
  const lines = [
    'train mlr data.js --fast',
    'predict model data.js --help',
    'train ./none.mjs data',
  ];
  for (const line of lines)
    assert.is(await listAvailableModels(line.split(' '), fakeModels), fakeModels, line);
  const wrong = await listAvailableModels(['train', './none.mjs', '--rate', '1'], fakeModels).then(
    String,
    String,
  );
  assert.match(wrong, /none\.mjs does not exist/);
});

test('a custom option that clashes with a train option is rejected on load', () =>
  withFolder(async (folder) => {
    const path = join(folder, 'clash.mjs');
    const write = (name: string) => {
      const model = `{ options: { ${name}: { default: 1, help: '' } } }`;
      const functions = 'tables: () => [], start() {}, push() {}, clocks: () => 1';
      writeFileSync(path, `export const program = { name: 'p', ${functions}, model: ${model} };`);
    };
    write('rate');
    assert.is(await listAvailableModels(['train', path, 'data'], fakeModels), fakeModels);
    write('label');
    const refused = await listAvailableModels(['train', path, 'data'], fakeModels).then(
      String,
      String,
    );
    assert.match(refused, '--label is an option of perpetuum train');
  }));

test('custom options take precedence over train options added in later releases', () =>
  withFolder(async (folder) => {
    const path = join(folder, 'older.mjs');
    const options = "{ rebalance: { default: 1, help: '' }, timeGap: { default: 1, help: '' } }";
    const functions = 'tables: () => [], start() {}, push() {}, clocks: () => 1';
    writeFileSync(
      path,
      `export const program = { name: 'p', ${functions}, model: { options: ${options} } };`,
    );
    const args = ['train', path, 'data', '--rebalance', '3', '--time-gap', '5'];
    const parsed = parseCommandLine(args, await listAvailableModels(args, fakeModels));
    assert.ok('job' in parsed && parsed.job.command === 'train');
    assert.equal(
      [parsed.job.options, parsed.job.rebalance],
      [{ rebalance: 3, 'time-gap': 5 }, undefined],
    );
  }));

test('--threads stays an upper limit for dnn with --max-iter, not --hidden-layer-sizes', () => {
  const isLimit = (options: string) => parseTrainJob(`dnn a --threads 2 ${options}`).byWork;
  assert.equal(['--max-iter 20', '--hidden-layer-sizes 512'].map(isLimit), [true, false]);
});

test.run();
