// The output of a run: on a terminal, on a pipe, as JSON, and for errors.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { withShellQuotes } from '../../helpers/platform.ts';
import {
  formatBytes,
  formatMetric,
  formatNumber,
  quoteArgument,
} from '../../../src/base/format.ts';
import {
  checkHugePages,
  checkNode,
  checkTraining,
  formatChecks,
  isReady,
  parseReclaimableBytes,
  runChecks,
} from '../../../src/apps/cli/commands/doctor.ts';
import { formatFailure, Renderer } from '../../../src/apps/cli/render.ts';
import { formatResult } from '../../../src/apps/cli/result.ts';
import { parseCommandLine } from '../../../src/apps/cli/arguments/parse.ts';
import type { OutputFlags } from '../../../src/apps/cli/arguments/request.ts';
import type { Job, TrainDone } from '../../../src/jobs/job.ts';
import { formatProgress, metricName } from '../../../src/models/metrics/progress.ts';
import { fakeModels } from '../../helpers/fake-models.ts';
import { TerminalScreen } from '../../helpers/screen.ts';

const plain: OutputFlags = {
  json: false,
  details: false,
  quiet: false,
  verbose: false,
  noColor: false,
};

/** A renderer over strings and a clock that the test moves. */
function screen(
  view: Partial<OutputFlags> = {},
  has: { terminal?: boolean; color?: boolean } = {},
) {
  const now = { ms: 0, out: '', err: '' };
  const { terminal = false, color = false } = has;
  const renderer = new Renderer(
    {
      terminal,
      color,
      columns: () => 40,
      nowMs: () => now.ms,
      out: (text) => (now.out += text),
      err: (text) => (now.err += text),
    },
    { ...plain, ...view },
  );
  const clock = (n: number) =>
    renderer.show({ kind: 'progress', clock: n, values: { pass: n, passes: 9 } });
  return { renderer, now, clock };
}

function trainJob(line: string): Job {
  const request = parseCommandLine(line.split(' '), fakeModels);
  if (request.kind !== 'job') throw new Error('not a job');
  return request.job;
}

const result: TrainDone = {
  model: 'mlr',
  objective: 0.324512345,
  metrics: { testAccuracy: 0.84931, testLoss: 0.33 },
  converged: true,
  gap: 9e-4,
  tol: 1e-3,
  clocks: 80,
  nIter: 10,
  threads: 2,
  hosts: 1,
  consistency: 'essp',
  staleness: 1,
  randomState: 1,
  bytesSent: 0,
  links: [],
  memoryBytesMax: 123456789,
  seconds: { load: 0.25, train: 12.5, total: 12.75 },
  stalenessHistogram: [3, 1],
  modelHash: '0123456789abcdef',
  eventLoopLagP99Ms: 1,
  out: 'my model',
};

test('output: --quiet still shows requested output, such as a profile', () => {
  const { renderer, now } = screen({ quiet: true });
  renderer.print('profile of 3 s\n', { event: 'profile' });
  assert.is(now.out, '\nprofile of 3 s\n');
});

test('json: scheduler phases are separate events, shown only in JSON', () => {
  const phase = {
    clock: 7,
    phase: 6,
    size: 2,
    picked: [4, 1],
    priorities: [0.5, 0.25],
    skipped: 3,
    rejected: [{ variable: 2, conflictsWith: 4, correlation: -0.4, where: 'phase' as const }],
  };
  const json = screen({ json: true });
  json.renderer.show({ kind: 'schedule', ...phase, rejectedCount: 1 });
  assert.equal(JSON.parse(json.now.out), {
    event: 'schedule',
    ...phase,
    rejected: [{ variable: 2, conflictsWith: 4, correlation: -0.4, where: 'phase' }],
    rejectedCount: 1,
  });
  const text = screen();
  text.renderer.show({ kind: 'schedule', ...phase, rejectedCount: 1 });
  text.renderer.tick();
  assert.is(text.now.out + text.now.err, '');
});

test('pipe: prints at most one progress line per second, plus the last one', () => {
  const { renderer, now, clock } = screen();
  for (let n = 1; n <= 5; n++) {
    clock(n);
    now.ms += 300;
  }
  renderer.tick();
  clock(6);
  renderer.result({ command: 'predict', rows: 1, out: null }, trainJob('predict m a'));
  assert.equal(now.err.split('\n'), [
    'iteration 1/9, 0.00 s',
    'iteration 5/9, 1.20 s',
    'iteration 6/9, 1.50 s',
    '',
  ]);
});

test('terminal: progress is one line at the bottom, updated in place and truncated', () => {
  const { renderer, now, clock } = screen({}, { terminal: true });
  const renderScreen = () => {
    const terminal = new TerminalScreen(40);
    terminal.write(now.err);
    return terminal.text.split('\n');
  };
  clock(1);
  now.ms = 50;
  clock(2);
  assert.equal(renderScreen(), ['iteration 1/9, 0.00 s']);
  now.ms = 200;
  clock(1_000_000);
  assert.equal(renderScreen(), ['iteration 1000000/9, 0.20 s']);
  renderer.show({ kind: 'log', thread: 1, line: 'hi' });
  assert.equal(renderScreen(), ['[worker 1] hi', 'iteration 1000000/9, 0.20 s']);
  renderer.passThrough('half a ');
  renderer.passThrough('line\n');
  assert.equal(renderScreen().slice(1), ['half a line', 'iteration 1000000/9, 0.20 s']);
  renderer.failure({ code: 'ERR_DATA', message: 'bad' }, 3);
  assert.equal(renderScreen().slice(1), ['half a line', 'perpetuum: ERR_DATA bad']);
});

test('--quiet hides progress and information, but keeps warnings', () => {
  const { renderer, now, clock } = screen({ quiet: true }, { terminal: true });
  clock(1);
  renderer.tick();
  renderer.show({ kind: 'facts', text: '10 rows' });
  renderer.show({ kind: 'warning', text: 'careful' });
  assert.is(now.err, 'perpetuum: warning: careful\n');
});

test('user data cannot inject terminal control sequences', () => {
  const evil = 'a\x1b[31m\tb\x9b2J';
  const { renderer, now } = screen();
  renderer.show({ kind: 'facts', text: evil });
  renderer.show({ kind: 'warning', text: evil });
  renderer.note(evil);
  renderer.failure({ code: 'ERR_DATA', message: `${evil}\n${evil}` }, 3);
  const done = { command: 'evaluate', model: evil, rows: 1, metrics: { [evil]: 1 } } as const;
  renderer.result(done, trainJob('evaluate m a'));
  const json = screen({ json: true });
  json.renderer.result(done, trainJob('evaluate m a'));
  assert.not.match(now.err + now.out + json.now.out, /[^\P{Cc}\n]/u);
  assert.is(now.err.split('a\\u001b[31m\\tb\\u009b2J').length, 6, now.err);
  assert.is((JSON.parse(json.now.out) as { model: string }).model, evil);
});

test('json: stdout has only clock events and one done event', () => {
  const { renderer, now, clock } = screen({ json: true });
  renderer.show({ kind: 'facts', text: '10 rows' });
  clock(1);
  renderer.result({ command: 'train', result }, trainJob('train mlr a'));
  const lines = now.out.trimEnd().split('\n');
  assert.equal(
    lines.map((line) => JSON.parse(line) as object),
    [
      { event: 'clock', clock: 1, pass: 1, passes: 9 },
      { event: 'done', ...result },
    ],
  );
});

test('an interrupted training names the checkpoint to resume from', () => {
  for (const code of ['ERR_ABORTED', 'ERR_DEADLINE', 'ERR_PEER_LOST', 'ERR_DATA'] as const) {
    const { renderer, now } = screen({ json: true });
    const checkpoint = { directory: 'state', everyMs: 1, fresh: false };
    renderer.setTraining({ model: 'mlr', checkpoint });
    renderer.failure({ code, message: 'ended' }, 1);
    assert.is(now.err.includes('resume from the last checkpoint in state'), code !== 'ERR_DATA');
    assert.is(JSON.parse(now.out).message, 'ended');
  }
});

test('json: an error is an event, too', () => {
  const { renderer, now } = screen({ json: true });
  renderer.failure({ code: 'ERR_DATA', message: 'a:1:1: bad' }, 3);
  assert.is(now.err, 'perpetuum: ERR_DATA a:1:1: bad\n');
  const event = { event: 'error', code: 'ERR_DATA', message: 'a:1:1: bad', exitCode: 3 };
  assert.equal(JSON.parse(now.out), event);
});

test('errors: the hint has its own line; stack traces are only for --verbose and bugs', () => {
  const stack = 'Error: no\n    at there (file.js:1:2)';
  const text = (code: 'ERR_DATA' | 'ERR_INTERNAL', verbose: boolean) =>
    formatFailure({ code, message: 'no\ntry this', stack }, { verbose, color: false });
  assert.is(text('ERR_DATA', false), 'perpetuum: ERR_DATA no\n  try this\n');
  const full = 'no\n  try this\n    at there (file.js:1:2)\n';
  assert.is(text('ERR_DATA', true), `perpetuum: ERR_DATA ${full}`);
  assert.is(text('ERR_INTERNAL', false), `perpetuum: ERR_INTERNAL ${full}`);
});

test('colors are used only if the terminal supports them', () => {
  const fault = { code: 'ERR_DATA', message: 'no' } as const;
  assert.ok(formatFailure(fault, { verbose: false, color: true }).includes('\x1b['));
  for (const color of [true, false]) {
    const { renderer, now } = screen({}, { terminal: true, color });
    renderer.show({ kind: 'warning', text: 'careful' });
    assert.is(now.err.includes('\x1b['), color);
  }
});

const detailed = { width: 80, details: true };

test('the training summary is readable and suggests the next command', () => {
  const job = trainJob('train mlr a --test t.csv --format csv --no-header --delimiter tab');
  assert.equal(formatResult({ command: 'train', result }, job, detailed).split('\n'), [
    'Trained in 12.8 s. Saved to my model.',
    withShellQuotes(
      "Next:  perpetuum explain 'my model'                         feature importance",
    ),
    withShellQuotes(
      "       perpetuum predict 'my model' FILE --format csv --delimiter tab --no-header   predict new rows",
    ),
    '',
    'mlr on 2 threads, essp, staleness 1, seed 1',
    '  objective     0.324512',
    '  testAccuracy  84.93%',
    '  testLoss      0.33',
    '  converged     yes: gap 0.0009 <= tolerance 0.001',
    '  time          12.8 s (load 0.25 s, train 12.5 s)',
    '  clocks        80 (10 epochs)',
    '  staleness     0: 75.00%, 1: 25.00% of reads',
    '  memory        123.5 MB',
    '  model hash    0123456789ab',
    '',
    '  test accuracy  84.93%',
    '  test loss      0.33',
    '',
  ]);
});

test('the training summary attributes the bytes sent to host 0', () => {
  const done = { command: 'train', result: { ...result, bytesSent: 2e6 } } as const;
  assert.match(formatResult(done, trainJob('train mlr a'), detailed), /sent +2.0 MB by host 0/);
});

test('the training summary explains a relative tolerance, and marks the selected λ', () => {
  const values = Array.from({ length: 50 }, (_, i) => ({
    lambda: 100 - i,
    objective: 7 + i,
    gap: 0.5,
    nonzeros: i,
    error: 2.25,
    standardError: 0.125,
  }));
  const read = (changes: Partial<TrainDone>) =>
    formatResult(
      { command: 'train', result: { ...result, ...changes } },
      trainJob('train mlr a'),
      detailed,
    );
  assert.match(
    read({ gapScale: 12.5 }),
    'converged     yes: gap 0.0009 <= tolerance 0.001 × 12.5\n',
  );
  assert.match(read({ nIter: 50.2105263 }), '80 (50.2105 epochs)');
  const long = read({ path: { values, bestIndex: 31 } });
  const head = 'Regularization path: 50 values, 19 shown; * marks the selected one';
  assert.match(long, `\n${head}\n     lambda  objective  gap  nonzeros`);
  const row = '69         38  0.5        31  2.25           0.125\n';
  assert.match(long, `\n  *      ${row}`);
  assert.match(long, `\n         51         56  0.5        49 `);
  assert.not.match(read({ path: { values: values.slice(0, 2), bestIndex: 1 } }), ' shown');
});

test('the training summary gives advice if the model did not converge or was not saved', () => {
  const none = { converged: false, stalenessHistogram: [], out: null } as const;
  const read = (changes: Partial<TrainDone>) =>
    formatResult(
      { command: 'train', result: { ...result, ...none, ...changes } },
      trainJob('train mlr a'),
      detailed,
    );
  const remedy = 'increase --max-iter or --tol';
  assert.ok(read({}).includes(`no, after 10 epochs: gap 0.0009 > tolerance 0.001; ${remedy}\n`));
  assert.ok(read({ gap: null }).includes('no, after 10 epochs: increase --max-iter\n'));
  for (const stalled of ['rounding', 'divergence'] as const) {
    const alone = read({ stalled });
    assert.match(alone, /no, after 10 epochs: gap 0.0009 > tolerance 0.001; /);
    assert.not.match(alone, /increase --max-iter or/, 'a solver that ended by itself');
  }
  assert.ok(read({}).includes('Not saved: add --out DIR to save the model.'));
  assert.not(read({}).includes('staleness   '));
  const rare = read({ stalenessHistogram: [4, 1, 1, 1, 1, 1, 1] });
  assert.ok(rare.includes('4: 10.00%, 5 or more: 20.00% of reads'), rare);
});

test('numbers are formatted for readability', () => {
  assert.equal(
    [formatNumber(1 / 3), formatNumber(1e-9), formatNumber(NaN)],
    ['0.333333', '1e-9', 'NaN'],
  );
  assert.equal([formatBytes(0), formatBytes(999), formatBytes(1.25e9)], ['0 B', '999 B', '1.3 GB']);
  assert.is(formatMetric('accuracy', 0.5), '50.00%');
  assert.is(formatMetric('rmse', 0.5), '0.5');
  assert.is(quoteArgument("it's", false), `'it'\\''s'`);
  assert.is(quoteArgument('C:\\my data\\a.csv', true), '"C:\\my data\\a.csv"');
  assert.is(quoteArgument('C:\\data\\a.csv', true), 'C:\\data\\a.csv');
});

test('doctor: a failed trial training is reported with a remedy', async () => {
  const good = await checkTraining(() => Promise.resolve('mlr on 2 threads in 0.3 s'));
  assert.equal(good, { state: 'ok', what: 'training', found: 'mlr on 2 threads in 0.3 s' });
  const bad = await checkTraining(() => Promise.reject(new Error('ERR_LIMIT no room\nmake room')));
  assert.not(isReady([good, bad]));
  assert.ok(formatChecks([good, bad]).includes('ERR_LIMIT no room\n'), formatChecks([bad]));
  assert.ok(formatChecks([good, bad]).includes(' make room\n'), formatChecks([bad]));
});

test('doctor: available memory on macOS includes reclaimable pages', () => {
  const text = [
    'Mach Virtual Memory Statistics: (page size of 16384 bytes)',
    'Pages free:                               61996.',
    'Pages active:                            390000.',
    'Pages inactive:                          377102.',
    'Pages speculative:                         1000.',
    'Pages wired down:                        100000.',
    'Pages purgeable:                             10.',
  ].join('\n');
  assert.is(parseReclaimableBytes(text), 16384 * (61996 + 377102 + 1000 + 10));
  assert.is(parseReclaimableBytes('no such command'), undefined);
});

test('doctor: prints a verdict and advice', () => {
  assert.is(checkNode('24.11.0').state, 'bad');
  assert.is(checkNode('26.0.0').state, 'ok');
  assert.is(checkHugePages('[always] madvise never').state, 'ok');
  assert.is(checkHugePages('always [madvise] never').state, 'advice');
  assert.is(checkHugePages(undefined).state, 'ok');
  assert.not(isReady([checkNode('18.0.0')]));
  const checks = runChecks();
  assert.ok(isReady(checks), formatChecks(checks));
  for (const word of ['cores', 'memory', 'SIMD', 'relaxed SIMD', 'shared memory', 'free disk']) {
    assert.ok(formatChecks(checks).includes(word), word);
  }
});

test("progress: counts steps in the model's unit, and shows clocks only with --verbose", () => {
  const step = { clock: 27, values: { pass: 37, passes: 200, trainLoss: 0.25 } };
  assert.is(formatProgress(step, { model: 'boosting' }), 'round 37/200, training loss 0.25');
  assert.is(
    formatProgress(step, { model: 'dnn', verbose: true }),
    'clock 27, epoch 37/200, training loss 0.25',
  );
  const path = { clock: 9, values: { pathStep: 3, pathLength: 20, nonzeros: 5 } };
  assert.is(formatProgress(path, { model: 'lasso' }), 'path 3/20, nonzeros 5');
});

test('render: an ambiguous metric is named after its meaning in the model', () => {
  assert.is(metricName('error', 'nmf'), 'relative reconstruction error');
  assert.is(metricName('error', 'program.js'), 'error');
});

test.run();
