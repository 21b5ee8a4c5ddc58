// Small data gets few partitions, and the linear solvers then call their tasks directly.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { countLightPartitions } from '../../src/models/core/parallel/partition-count.ts';
import { callDirectly } from '../../src/models/core/solver/direct.ts';
import { LogisticRegression, Ridge, Lasso } from '../../src/index.ts';
import { createPrng } from '../../src/base/prng.ts';

test('small fits: partitions double with the data up to 16, on a single host and without batches', () => {
  const count = (entries: number, options = {}, isSingleHost = true) =>
    countLightPartitions({ entries, columns: 10 }, options, isSingleHost);
  assert.equal(
    [1, 16_383, 16_384, 131_071, 131_072].map((entries) => count(entries)),
    [1, 1, 2, 8, 16],
  );
  assert.is(count(100, {}, false), 16);
  assert.is(count(100, { batchSize: 10 }), 16);
});

test('small fits: only every 32nd step and unknown work take a clock', () => {
  const replies: unknown[] = [];
  function* drive() {
    for (let step = 1; step <= 40; step++)
      replies.push(
        ...(yield [{ task: step === 5 ? 'other' : 'own', argument: step, first: 0, last: 1 }]),
      );
  }
  const steps = callDirectly(drive(), ({ task, argument }) =>
    task === 'own' ? () => argument : undefined,
  );
  const clocked = [];
  for (let step = steps.next(); step.done !== true; step = steps.next([step.value[0]!.argument]))
    clocked.push(step.value[0]!.argument);
  assert.equal(clocked, [5, 32]);
  assert.equal(
    replies,
    Array.from({ length: 40 }, (_, i) => i + 1),
  );
});

for (const [Estimator, options] of [
  [LogisticRegression, { C: 1 }],
  [Ridge, { alpha: 1 }],
  [Lasso, { alpha: 0.01 }],
] as const) {
  test(`small fits: ${Estimator.name} on one thread takes few clocks, and gives the model of two`, async () => {
    const prng = createPrng(3);
    const X = Array.from({ length: 2000 }, () => Array.from({ length: 10 }, () => prng.uniform()));
    const y = X.map(([a, b]) => Number(a! - b! + prng.uniform() > 0.5));
    const fit = (threads: number) => new Estimator({ ...options, threads } as never).fit(X, y);
    const [direct, clocked] = [await fit(1), await fit(2)];
    assert.equal(direct.coef, clocked.coef);
    assert.ok(
      3 * direct.summary.clocks < clocked.summary.clocks,
      `${direct.summary.clocks} against ${clocked.summary.clocks}`,
    );
  });
}

test.run();
