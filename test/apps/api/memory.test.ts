// In-memory rows are loaded without temporary files, without blocking the event loop, and without
// leaks.
import { readFileSync } from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { close, Lasso, LatentDirichletAllocation, LogisticRegression } from '../../../src/index.ts';
import { longTest } from '../../helpers/long.ts';

function createRows(count: number) {
  return Array.from({ length: count }, (_, i) => {
    return { age: i % 70, city: ['Oslo', 'Paris', 'Rome'][i % 3], old: i % 70 > 35 };
  });
}

test('fit and predict need no folder for temporary files', async () => {
  const before = process.env['TMPDIR'];
  process.env['TMPDIR'] = '/nowhere/at/all';
  try {
    const rows = createRows(100);
    const model = await new LogisticRegression({ threads: 2 }).fit(rows, 'old');
    assert.is((await model.predict(rows)).length, 100);
    const texts = rows.map(({ city }) => `${city} bridge\nriver`);
    assert.is(
      (await new LatentDirichletAllocation({ threads: 2, nComponents: 2 }).fit(texts)).topics
        .length,
      2,
    );
  } finally {
    if (before === undefined) delete process.env['TMPDIR'];
    else process.env['TMPDIR'] = before;
  }
});

/** Milliseconds that this thread has computed, not waited for others on a busy machine. */
function computedMs(): number {
  if (process.platform !== 'linux') return performance.now();
  const file = `/proc/self/task/${process.pid}/schedstat`;
  return Number(readFileSync(file, 'latin1').split(' ')[0]) / 1e6;
}

/** The longest time in which the event loop stands still while `act` works. */
async function measureLongestBlock(act: () => Promise<unknown>): Promise<number> {
  let longest = 0;
  let last = computedMs();
  let timer: NodeJS.Immediate;
  const turn = () => {
    const now = computedMs();
    longest = Math.max(longest, now - last);
    last = now;
    timer = setImmediate(turn);
  };
  timer = setImmediate(turn);
  await act();
  clearImmediate(timer);
  return longest;
}

test('loading many rows does not block the event loop', async () => {
  const rows = createRows(100_000);
  await new LogisticRegression({ threads: 1 }).fit(rows.slice(0, 100), 'old');
  const work = async () => {
    const model = await new LogisticRegression({ threads: 1, maxIter: 2 }).fit(rows, 'old');
    await model.predictProba(rows);
  };
  // Slices take 8 ms; all of the rows at once take 150, each time. Garbage collection on a busy machine does not.
  let longest = Infinity;
  for (let turn = 0; turn < 3 && longest >= 60; turn++) {
    longest = Math.min(longest, await measureLongestBlock(work));
  }
  assert.ok(longest < 60, `${longest} ms`);
});

test('mutating rows after a call has no effect, even if the call is queued', async () => {
  const rows = createRows(200).map((row, i) => ({ ...row, z: i }));
  const fit = () => new Lasso({ threads: 1 }).fit(rows, 'z');
  const expected = await fit();
  const fits = Array.from({ length: 5 }, fit);
  for (const row of rows) row.z = 0;
  for (const { coef: coefficients } of await Promise.all(fits)) {
    assert.equal(coefficients, expected.coef);
  }
});

longTest('memory levels off over 10,000 small fits', async () => {
  const rows = createRows(50);
  const fits = async (count: number) => {
    for (let i = 0; i < count; i++) {
      // Without a given penalty, each fit would be a search of several.
      const model = await new LogisticRegression({ threads: 2, maxIter: 2, lambda: 0.02 }).fit(
        rows,
        'old',
      );
      model.predictOne(rows[0]!);
    }
    return process.memoryUsage().rss / 2 ** 20;
  };
  const early = await fits(5_000);
  const late = await fits(5_000);
  assert.ok(late - early < 50, `${early} MiB after 5,000 fits, ${late} after 10,000`);
});

test.after(close);
test.run();
