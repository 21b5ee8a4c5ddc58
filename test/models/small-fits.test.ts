// Small data gets few partitions, and solvers then call their tasks directly.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { countSmallPartitions } from '../../src/models/core/parallel/small-data.ts';
import { callDirectly } from '../../src/models/core/solver/direct.ts';
import {
  LogisticRegression,
  Ridge,
  Lasso,
  KMeans,
  NMF,
  PCA,
  DictionaryLearning,
} from '../../src/index.ts';
import { createPrng } from '../../src/base/prng.ts';
import { Host } from '../../src/engine/supervisor/host.ts';
import { withFolder } from '../helpers/command.ts';
import { trainOn } from '../helpers/models.ts';

test('small fits: partitions double with the data, as long as they are fewer than 16', () => {
  const entries = [0, 16_383, 16_384, 131_071, 131_072];
  assert.equal(entries.map(countSmallPartitions), [1, 1, 2, 8, undefined]);
});

test('small fits: only every 32nd step and unknown work go through the scheduler', () => {
  const replies: unknown[] = [];
  function* drive() {
    for (let step = 1; step <= 40; step++)
      replies.push(
        ...(yield [{ task: step === 5 ? 'other' : 'own', argument: step, first: 0, last: 1 }]),
      );
  }
  let skipped = 0;
  const steps = callDirectly(drive(), {
    findTask: ({ task, argument }) => (task === 'own' ? () => argument : undefined),
    skipClock: () => void (skipped += 1),
  });
  const clocked = [];
  for (let step = steps.next(); step.done !== true; step = steps.next([step.value[0]!.argument]))
    clocked.push(step.value[0]!.argument);
  assert.equal(clocked, [5, 32]);
  assert.is(skipped, 38);
  assert.equal(
    replies,
    Array.from({ length: 40 }, (_, i) => i + 1),
  );
});

for (const [Estimator, options, member = 'coef'] of [
  [LogisticRegression, { C: 1 }],
  [Ridge, { alpha: 1 }],
  [Lasso, { alpha: 0.01 }],
  [KMeans, { nClusters: 7 }, 'clusterCenters'],
  [PCA, { nComponents: 3 }, 'components'],
  [NMF, { nComponents: 3 }, 'components'],
  [DictionaryLearning, { nComponents: 3, maxIter: 5 }, 'components'],
] as const) {
  test(`small fits: ${Estimator.name} gives the same model and clocks by plain calls as on two threads`, async () => {
    const prng = createPrng(3);
    const X = Array.from({ length: 2000 }, () => Array.from({ length: 10 }, () => prng.uniform()));
    const y = X.map(([a, b]) => Number(a! - b! + prng.uniform() > 0.5));
    const fit = (threads: number) =>
      new Estimator({ ...options, threads }).fit(X, member === 'coef' ? y : undefined);
    const [direct, clocked] = [await fit(1), await fit(2)];
    assert.ok(direct[member].length > 0);
    assert.equal(direct[member], clocked[member]);
    assert.is(direct.summary.clocks, clocked.summary.clocks);
  });
}

test('small fits: a long plain call that makes progress does not time out', () =>
  withFolder(async (folder) => {
    const [data, prng] = [join(folder, 'noise.csv'), createPrng(3)];
    const rows = Array.from({ length: 100 }, () => [0, 1, 2].map(() => prng.uniform()));
    writeFileSync(data, rows.join('\n'));
    // No fold reaches this tolerance, so only the signal ends their task.
    const endless = { tol: 1e-15, maxIter: 1e6, options: { path: 20, cv: 5 } };
    const job = { data, ...endless, threads: 1, signal: AbortSignal.timeout(4000) };
    const create = () =>
      new Host({ threads: 1, loaders: 1, variant: 'release', pushTimeoutMs: 1500 });
    const error = await trainOn('lasso', job, undefined, create).catch((thrown) => thrown);
    assert.is(error.code, 'ERR_ABORTED', error.message);
  }));

test.run();
