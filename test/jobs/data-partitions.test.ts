// The number of partitions follows the data, and a run may have far more workers or partitions than usual.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { limits } from '../../src/base/limits.ts';
import { singleHostWorld } from '../../src/base/world.ts';
import { upTo } from '../../src/base/lists.ts';
import { createPushPrng } from '../../src/base/push-prng.ts';
import type { DataSize } from '../../src/base/world.ts';
import { decodeSnapshot } from '../../src/jobs/checkpoint/snapshot-codec.ts';
import { kmeans } from '../../src/models/clusters/kmeans.ts';
import {
  countGridPartitions,
  countRowPartitions,
} from '../../src/models/core/parallel/partition-count.ts';
import { mfShape } from '../../src/models/factors/mf/layout.ts';
import { chooseColumnPartitions } from '../../src/models/linear/shared/columns.ts';
import { lda } from '../../src/models/topics/lda/model.ts';
import { withFolder } from '../helpers/command.ts';
import { longTest } from '../helpers/long.ts';
import {
  parseTrainJob,
  resumeTraining,
  takeAllCheckpoints,
  trainOnSite,
} from '../helpers/resumed.ts';
import { smallData } from '../helpers/small-data.ts';
import { planLayout } from '../../src/engine/memory/layout.ts';
import { computeTrainingBudget } from '../../src/jobs/memory/budget.ts';

const { classes, numbers, ratings, texts, wide, sparse } = smallData('data-partitions');

const train = async (line: string, threads: readonly number[]) =>
  (await trainOnSite(parseTrainJob(line), { threads }, () => ({}))).modelHash;

test('partitions: default counts match the manual', () => {
  const sizes = [0, 8e6, 9e6, 34e6, 68e6, 537e6].map((entries) => ({ entries, columns: 28 }));
  assert.equal(
    sizes.map((size) => countRowPartitions(size)),
    [16, 16, 32, 128, 128, 512],
  );
  assert.equal(sizes.map(countGridPartitions), [8, 16, 16, 16, 32, 64]);
  assert.equal(
    [2e6, 2.1e6].map((entries) => countGridPartitions({ entries })),
    [8, 16],
  );
  const options = { blocks: 0, rank: 4 };
  const grids = sizes.map(
    ({ entries: count }) =>
      mfShape({ data: { kind: 'ratings', count, items: 9 }, options } as never).grid,
  );
  assert.equal(grids, [8, 16, 16, 16, 32, 64]);
  assert.is(countRowPartitions({ entries: 537e6, columns: 2e6 }), 64);
  assert.is(countRowPartitions({ entries: 537e6, columns: 28 }, { batchSize: 100 }), 16);
  assert.is(countRowPartitions({ entries: 1e15, columns: 28 }), limits.partitionsMax);
  assert.is(chooseColumnPartitions({ storage: 'csr', rows: 2e6, columns: 5e5, nonzeros: 2e8 }), 32);
});

for (const [kind, model, line, loads] of [
  ['a table', kmeans, `kmeans ${wide} --n-clusters 3`, 1],
  ['sparse rows', kmeans, `kmeans ${sparse} --n-clusters 3 --n-init 1`, 1],
  ['documents', lda, `lda ${texts} --n-components 3`, 2],
] as const) {
  test(`partitions: three hosts divide ${kind} as one host does, in ${loads} loads`, async () => {
    const original = { ...model };
    let calls = 0;
    Object.assign(model, {
      countPartitions: ({ entries }: DataSize) => (entries > 0 ? 32 : 4),
      choosePartitions: () => undefined,
      // Every load asks this once.
      takesManyCategories: () => ++calls < 0,
    });
    try {
      const expected = await train(`${line} --max-iter 3 --partitions 32`, [1, 1]);
      for (const threads of [[1], [1, 1, 1]]) {
        calls = 0;
        const { done, states } = await takeAllCheckpoints(
          `${line} --max-iter 3 --consistency bsp`,
          {
            threads,
          },
        );
        assert.is(decodeSnapshot(states[0]!.bytes).partitions, 32);
        assert.is(done.modelHash, expected);
      }
      assert.is(calls, 3 * loads);
    } finally {
      Object.assign(model, original);
    }
  });
}

test('partitions: mf resumes on the grid of its checkpoint', async () => {
  const line = `mf ${ratings} --solver sgd --n-components 4 --max-iter 3 --consistency bsp`;
  const { done, states } = await takeAllCheckpoints(`${line} --blocks 5`, { threads: [1] });
  assert.is(
    (await resumeTraining(line, { threads: [1, 1] }, states[0]!)).modelHash,
    done.modelHash,
  );
});

for (const policy of ['bsp', 'ssp', 'essp', 'async']) {
  test(`partitions: idle workers and hosts resume, pause and pass the audit (${policy})`, async () => {
    const line = `mlr ${classes} --solver sgd --max-iter 4 --batch-size 8 --partitions 3 --audit --consistency ${policy}`;
    const { done, states } = await takeAllCheckpoints(line, { threads: [1] });
    for (const threads of [
      [3, 3],
      [1, 3, 3],
    ]) {
      const resumed = await takeAllCheckpoints(line, { threads }, states[0]);
      assert.is(resumed.done.nIter, 4);
      if (policy === 'bsp') assert.is(resumed.done.modelHash, done.modelHash);
    }
  });
}

test('partitions: a custom program ends early with idle workers, but rank 0 needs a partition', () =>
  withFolder(async (folder) => {
    const program = join(folder, 'ends.mjs');
    writeFileSync(
      program,
      `export const program = {
      name: 'ends',
      tables: () => [{ name: 'w', rows: 1, columns: 1, type: 'f32' }],
      clocks: () => 100,
      passClocks: () => 1,
      start: () => null,
      push(ctx) { ctx.table('w').inc(0, [1]); ctx.end(); },
    };`,
    );
    const job = parseTrainJob(`${program} ${numbers} --partitions 2 --consistency bsp`);
    const run = (threads: readonly number[]) => trainOnSite(job, { threads }, () => ({}));
    assert.ok((await run([3, 3])).clocks < 10);
    assert.match(await run([1, 3]).then(String, String), /need at least 4 partitions/);
  }));

test('simulated hosts report a schedule that fails before its first clock', () =>
  withFolder(async (folder) => {
    const program = join(folder, 'fails.mjs');
    const schedule = "schedule() { throw new Error('no first clock'); }";
    writeFileSync(
      program,
      `export const program = { name: 'fails', tables: () => [], start: () => null, push() {}, pull() {}, ${schedule} };`,
    );
    assert.match(await train(`${program} ${numbers}`, [1, 1]).catch(String), 'no first clock');
  }));

test('partitions: each has its own random stream, up to the maximum count', async () => {
  const draws = upTo(3 * limits.partitionsMax).map((i) => {
    const prng = createPushPrng(1, Math.floor(i / 3), i % 3);
    return `${prng.uint32()} ${prng.uint32()}`;
  });
  assert.is(new Set(draws).size, draws.length);
  const line = `kmeans ${numbers} --n-clusters 2 --max-iter 1 --partitions`;
  await train(`${line} ${limits.partitionsMax}`, [1]);
  assert.match(
    await train(`${line} ${limits.partitionsMax + 1}`, [1]).catch(String),
    /at most 16384/,
  );
});

test("extra loader threads reduce the solver's memory only if the data is large", () => {
  const arena = { layout: planLayout(18, limits.memoryBytes), mark: () => 0 } as never;
  const host = { arena, threads: 16, world: singleHostWorld(16) };
  const budget = (loaders: number, count: number) =>
    computeTrainingBudget({ ...host, loaders }, {}, { kind: 'ratings', count } as never).addresses;
  assert.is(budget(12, 1e8), budget(1, 1e8));
  assert.ok(budget(12, 3.1e8) < budget(1, 3.1e8));
});

longTest('partitions: 2,048 simulated workers train the same model as two', async () => {
  const line = `kmeans ${numbers} --n-clusters 2 --max-iter 1 --partitions 2048`;
  assert.is(
    await train(
      line,
      upTo(32).map(() => 64),
    ),
    await train(line, [1, 1]),
  );
});

test.run();
