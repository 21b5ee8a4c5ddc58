// The test score of a search or of auto comes from rows that had no part in the choice.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { sumBy, upTo } from '../../src/base/lists.ts';
import { createPrng } from '../../src/base/prng.ts';
import { createInlineHost } from '../../src/jobs/host/inline-host.ts';
import { editHeaders } from '../helpers/edit-headers.ts';
import { longTest } from '../helpers/long.ts';
import { trainInFolder } from '../helpers/split-data.ts';

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-search-scores-'));
test.after(() => rmSync(folder, { recursive: true }));

const write = (name: string, lines: readonly string[]) =>
  writeFileSync(join(folder, name), `${lines.join('\n')}\n`);
const train = (line: string, threads = [1]) =>
  trainInFolder(folder, `${line} --consistency bsp`.split(' '), { threads });

const space = '--search n-neighbors=1,3,5,7,11 --search metric=euclidean,manhattan,cosine';

for (const [split, tables] of [
  ['--search-folds 3', 60],
  ['--search-folds 2 --cross-validate 2', 30],
] as const) {
  longTest(`the winner of a search scores 50% on coin flips: ${split}`, async () => {
    const { uniform } = createPrng(5);
    let [right, rows] = [0, 0];
    for (const _ of upTo(tables)) {
      const flips = upTo(40).map((row) => [...upTo(4).map(() => uniform() - 0.5), row % 2].join());
      write('flips.csv', ['a,b,c,d,y', ...flips]);
      const line = `neighbours @flips.csv --label y ${space} --scoring accuracy ${split}`;
      const { metrics, report } = (await train(line)).scores;
      [right, rows] = [right + metrics!['accuracy']! * report!.rows, rows + report!.rows];
    }
    assert.ok(right / rows < 0.5 + 2.5 * Math.sqrt(0.25 / rows), `${right} of ${rows}`);
  });
}

/** With --time the test rows are known: the latest ones. `shift` changes only their labels. */
function writeDays(shift: number): void {
  const { uniform } = createPrng(9);
  const lines = upTo(100).map((day) => {
    const [a, b] = [uniform(), uniform()];
    return [day, a, b, a + uniform() + (day >= 82 ? shift * b : 0)].join();
  });
  write('days.csv', ['day,a,b,y', ...lines]);
}
const days = '@days.csv --label y --time day --drop day';

for (const [model, run] of [
  ['neighbours --search n-neighbors=1,5', test],
  ['auto --cv 2', test],
  ['auto --cv 2 --ensemble', longTest],
] as const) {
  run(`the labels of the test rows do not change the scores that choose: ${model}`, async () => {
    const results = [];
    for (const shift of [0, 9]) {
      writeDays(shift);
      const { done } = await train(`${model} ${days} --max-iter 3`);
      const scores = done.search?.cvResults ?? done.metrics['heldOutRmse']!;
      results.push({ scores, rmse: done.test!.metrics['rmse']! });
    }
    assert.equal(results[1]!.scores, results[0]!.scores);
    assert.ok(results[1]!.rmse > 2 * results[0]!.rmse);
  });
}

test('--cross-validate tests each fold with a winner of its own, and saves the winner on all rows', async () => {
  writeDays(0);
  const search = `neighbours ${days} --search-folds 2`;
  const nested = await train(`${search} --search n-neighbors=1,5,9,13 --cross-validate 3`);
  const fixed = [];
  for (const k of [1, 5, 9, 13])
    fixed.push(await train(`neighbours ${days} --n-neighbors ${k} --cross-validate 3`));
  const matches = fixed.map(
    ({ scores }) =>
      scores.scores!.filter((score, fold) => score === nested.scores.scores![fold]).length,
  );
  assert.is(sumBy(matches), 3);
  assert.ok(Math.max(...matches) < 3, 'the folds have different winners');
  const onAll = await train(`${search} --search n-neighbors=1,5,9,13 --test @days.csv`);
  assert.equal([nested.done.search, nested.hash], [onAll.done.search, onAll.hash]);
});

test('auto with --cross-validate gives the same scores on any number of hosts', async () => {
  const { uniform } = createPrng(2);
  write('sick.csv', ['a,y', ...upTo(60).map((row) => `${uniform() + (row % 2) / 2},c${row % 2}`)]);
  // The budget allows one trial.
  const line = 'auto @sick.csv --label y --budget 0.001s --cross-validate 2';
  const [one, two] = [await train(line), await train(line, [1, 1])];
  assert.is(one.scores.folds, 2);
  assert.equal([two.scores, two.best], [one.scores, one.best]);
});

test('the flags that hide the default report do not change the winner', async () => {
  writeDays(0);
  const line = `neighbours @days.csv --label y --search n-neighbors=1,5 --search-folds 2`;
  assert.equal((await train(`${line} --json`)).done.search, (await train(line)).done.search);
});

/** Counts the runs of a training, which fails after `runsMax`. */
async function trainUntil(options: string, runsMax = Infinity) {
  let runs = 0;
  const makeHost: typeof createInlineHost = (hostOptions) => {
    const host = createInlineHost(hostOptions);
    const fail = () => Promise.reject(new Error('interrupted'));
    return { ...host, run: (...args) => (++runs > runsMax ? fail() : host.run(...args)) };
  };
  const line = `decision-tree @days.csv --label y --search max-depth=1,2,9 --search-folds 2 ${options}`;
  const { done, scores, hash } = await trainInFolder(folder, line.split(' '), {
    threads: [1],
    makeHost,
  });
  return { result: [done.search, hash, scores], runs };
}

test('a nested search resumes from its checkpoint, but not with other test rows', async () => {
  writeDays(0);
  const line = '--cross-validate 2 --checkpoint @nested';
  const whole = await trainUntil(line);
  assert.match(await trainUntil(line, 0.7 * whole.runs).then(String, String), /interrupted/);
  const other = await trainUntil('--checkpoint @nested').then(String, String);
  assert.match(other, /the test rows have changed/);
  const { result, runs } = await trainUntil(line);
  assert.equal(result, whole.result);
  assert.ok(runs < whole.runs / 2, `${runs} of ${whole.runs}`);
});

test('a search that has begun on all rows keeps its winner, and another search gives its test score', async () => {
  writeDays(0);
  const [onAll, reserved] = [await trainUntil('--test @days.csv'), await trainUntil('--json')];
  await trainUntil('--test @days.csv --checkpoint @old', onAll.runs / 2).catch(String);
  editHeaders(join(folder, 'old'), (text) =>
    text.replace(/"(reservedTests|testSplit)"/g, (key) => key.toUpperCase()),
  );
  const { result } = await trainUntil('--checkpoint @old');
  assert.equal(result, [...onAll.result.slice(0, 2), reserved.result[2]]);
});

test.run();
