// Lasso, elastic net and logistic regression on 1, 2 and 4 simulated hosts. Delayed, lost and retransmitted
// partial sums leave the model bit-identical, as does the host count with L2. With other penalties each host
// sums its own second moments first, so objectives agree within their duality gaps.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { SystemError } from '../../../src/base/errors.ts';
import type { ModelOptions } from '../../../src/models/core/options/options.ts';
import { noFaults, perfectLink, type FaultPlan } from '../../../src/engine/simulator/faults.ts';
import { createTestPrng } from '../../helpers/lab.ts';
import { a9aJob, trainSimulated } from '../../helpers/simulate.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-linear-'));
test.after(() => rmSync(folder, { recursive: true }));

const columns = 60;

/** Rows of a planted linear model of three columns; sparse ones have a few of the columns. */
function generateText(rows: number, label: (score: number) => string, isSparse: boolean): string {
  const prng = createTestPrng(rows);
  const line = () => {
    const values = Array.from({ length: columns }, () =>
      isSparse && prng.below(5) > 0 ? 0 : Number((2 * prng.uniform() - 1).toFixed(3)),
    );
    const score = 3 * (values[0] ?? 0) - 2 * (values[7] ?? 0) + (values[40] ?? 0);
    const said = label(score + 0.2 * prng.uniform());
    if (!isSparse) return `${values.join(',')},${said}\n`;
    const entries = values.flatMap((value, j) => (value === 0 ? [] : [`${j + 1}:${value}`]));
    return `${said} ${entries.join(' ')}\n`;
  };
  return Array.from({ length: rows }, line).join('');
}

/** The same with columns behind them that no other row has. */
function widened(text: string): string {
  const own = 130;
  const lines = text.trimEnd().split('\n');
  const more = (row: number) => Array.from({ length: own }, (_, j) => `${row * own + j}:0.1`);
  return lines.map((line, i) => `${line} ${more(i + 1).join(' ')}\n`).join('');
}

function put(name: string, text: string): string {
  const path = join(folder, name);
  writeFileSync(path, text);
  return path;
}

const number = (score: number) => score.toFixed(4);
const sign = (score: number) => (score > 0.1 ? '1' : '-1');
const data = {
  numbers: put('numbers.csv', generateText(300, number, false)),
  sparse: put('numbers.svm', generateText(301, number, true)),
  classes: put('classes.csv', generateText(250, sign, false)),
  sparseClasses: put('classes.svm', generateText(251, sign, true)),
  wideClasses: put('wide.svm', widened(generateText(130, sign, true))),
};

const link = { ...perfectLink, latencyMs: 1, jitterMs: 3, loss: 0.02 };
const channel = { lost: 0.2, twice: 0.2, overtaking: 0.2, stale: true };
const cut = { from: 1, to: 0, fromMs: 10, untilMs: 700 };
const troubles: readonly (readonly [string, FaultPlan])[] = [
  [
    'late',
    { ...noFaults, link, slowdowns: [{ rank: 1, fromMs: 0, untilMs: Infinity, factor: 20 }] },
  ],
  ['lost', { ...noFaults, link, channel }],
  ['temporary network partition', { ...noFaults, link, cuts: [cut, { ...cut, from: 0, to: 1 }] }],
];

const cases: readonly (readonly [string, string, string, ModelOptions])[] = [
  ['logistic', 'sparse and wide, L2', data.wideClasses, { lambda: 0.01 }],
  ['logistic', 'dense, L2', data.classes, { lambda: 0.01 }],
  ['lasso', 'dense', data.numbers, { alpha: 0.02 }],
  ['lasso', 'sparse, a path', data.sparse, { path: 8 }],
  ['elastic-net', 'dense, standardized', data.numbers, { alpha: 0.05, standardize: true }],
  ['logistic', 'sparse, L1', data.sparseClasses, { lambda: 0.01, 'l1-ratio': 1 }],
];

for (const [model, what, path, options] of cases) {
  test(`${model} on simulated hosts: late and lost partials change nothing (${what})`, async () => {
    const job = a9aJob({ model, data: [path], options, maxIter: undefined });
    const alone = await trainSimulated(job, [2], noFaults);
    assert.is(alone.done.converged, true, `gap ${alone.done.gap}`);
    for (const threads of [
      [1, 1],
      [1, 1, 1, 1],
    ]) {
      const quiet = await trainSimulated(job, threads, noFaults);
      const { objective, gap, modelHash } = quiet.done;
      const apart = Math.abs(objective - alone.done.objective);
      // Both are that far above the same optimum at most; and a sum in another order.
      const most = Math.max(gap ?? 0, alone.done.gap ?? 0) + 1e-12 * objective;
      assert.is(quiet.done.converged, true, `gap ${gap}`);
      assert.ok(apart <= most, `${threads.length} hosts: ${apart} of ${most}`);
      const isRidge = model === 'logistic' && options['l1-ratio'] === undefined;
      if (isRidge) assert.is(modelHash, alone.done.modelHash, `${threads.length} hosts`);
      const quickMs = quiet.runs.reduce((sum, { seconds }) => sum + 1000 * seconds, 0);
      for (const [name, faults] of troubles) {
        const { done, runs } = await trainSimulated(job, threads, faults);
        const where = `${name}, ${threads.length} hosts`;
        assert.is(done.objective, objective, where);
        assert.is(done.modelHash, modelHash, where);
        assert.is(done.gap, gap, where);
        const ms = runs.reduce((sum, { seconds }) => sum + 1000 * seconds, 0);
        assert.ok(ms > quickMs, `${where}: ${ms} ms of ${quickMs}`);
      }
    }
  });
}

test('lasso on simulated hosts: a permanent network partition fails with ERR_PEER_LOST', async () => {
  const gone = { ...cut, untilMs: Infinity };
  const faults = { ...noFaults, link, cuts: [gone, { ...gone, from: 0, to: 1 }] };
  const job = a9aJob({ model: 'lasso', data: [data.numbers], options: { alpha: 0.02 } });
  const error: unknown = await trainSimulated(job, [1, 1], faults).then(
    () => undefined,
    (thrown: unknown) => thrown,
  );
  assert.ok(error instanceof SystemError);
  assert.is(error.code, 'ERR_PEER_LOST');
  assert.match(
    error.message,
    /rank \d is lost: .*; waited for .* at clock|of clock \d+ from rank 0/,
  );
});

test.run();
