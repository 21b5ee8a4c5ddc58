// Scheduled programs over several hosts, each with its own memory and threads, joined by real
// meshes in this process.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { loadRatings } from '../../../src/data/load-ratings.ts';
import type { ModelOptions } from '../../../src/models/core/options/options.ts';
import { logistic } from '../../../src/models/linear/logistic/model.ts';
import { limits } from '../../../src/base/limits.ts';
import { mf } from '../../../src/models/factors/mf/model.ts';
import { mlr } from '../../../src/models/linear/mlr/model.ts';
import { fitSamples, createLoaderPool, type Fitted } from '../../helpers/fit-cluster.ts';
import { withCluster } from '../../helpers/joined-hosts.ts';
import { importProgram, request } from '../../helpers/hosts.ts';
import { createTestPrng } from '../../helpers/lab.ts';
import {
  exampleData,
  hashClusterTensors,
  createTrainRequest,
  createTestSession,
} from '../../helpers/models.ts';
import type { SharingOptions } from '../../programs/sharing-program.ts';
import { all, longTest, some } from '../../helpers/long.ts';

const program = await importProgram('sharing-program');

for (const threads of all ? [[2], [1, 1], [1, 2, 1, 3]] : [[2], [1, 1]]) {
  test(`scheduled: shared data arrives before it is read (threads ${threads.join('+')})`, async () => {
    const options: SharingOptions = { clocks: 12, bulk: 2_500_000 };
    await withCluster(threads, async (hosts) => {
      const runs = await Promise.all(
        hosts.map((host) => host.run(program, request('sharing-program', options))),
      );
      for (const [rank, { plan, clocks, tableBytes }] of runs.entries()) {
        const { arena } = hosts[rank]!;
        assert.is(arena.i32[(plan.buffers['result'] ?? 0) / 4], 13_007, `result on rank ${rank}`);
        assert.is(clocks, 12);
        if (threads.length > 1) assert.ok((tableBytes[2] ?? 0) > 0, 'rows have travelled');
      }
    });
  });
}

const folder = mkdtempSync(join(tmpdir(), 'perpetuum-scheduled-'));
test.after(() => rmSync(folder, { recursive: true }));

function put(name: string, text: string): string {
  const path = join(folder, name);
  writeFileSync(path, text);
  return path;
}

/** Sparse rows over so many columns that only a diagonal preconditions them. */
function wideText(rows: number): string {
  const prng = createTestPrng(5);
  const line = () => {
    const label = prng.below(3);
    const columns = [1, 2, 3, 4, 5].map((n) => n * 300 - prng.below(280) + label);
    return `${label} ${columns.map((j) => `${j}:${prng.uniform() + 0.2}`).join(' ')}\n`;
  };
  return Array.from({ length: rows }, line).join('');
}

longTest('mlr batch: results are bit-identical on one host and on several (digits)', async () => {
  const data = exampleData('digits.csv.gz');
  const options = { lambda: 0.001, method: 'descent' };
  const asked = { data, test: data, options, partitions: 16 };
  const alone = await fitSamples(mlr, [2], asked);
  for (const threads of [
    [1, 1],
    [1, 1, 2],
  ]) {
    assert.equal(await fitSamples(mlr, threads, asked), alone, threads.join('+'));
  }
  assert.is(alone.objective.toFixed(4), '0.0139');
});

test('mlr batch: results are bit-identical on one host and on several (wide, sparse)', async () => {
  const data = put('wide', wideText(900));
  const options = { lambda: 0.01, method: 'descent' };
  const alone = await fitSamples(mlr, [1], { data, options, partitions: 7 });
  const casts = [
    [1, 1],
    [2, 1, 2],
  ];
  for (const threads of some(casts, 1)) {
    assert.equal(
      await fitSamples(mlr, threads, { data, options, partitions: 7 }),
      alone,
      threads.join('+'),
    );
  }
});

for (const ratio of some([0.5, 0, 1], 1)) {
  test(`logistic: results are bit-identical on one host and on several (l1-ratio ${ratio})`, async () => {
    const data = put('binary', wideText(600).replace(/^2/gm, '1'));
    for (const partitions of some([5, 16], 1)) {
      const asked = { data, options: { lambda: 0.003, 'l1-ratio': ratio }, partitions };
      const alone = await fitSamples(logistic, [2], asked);
      const casts = [
        [1, 1],
        [1, 1, 1, 1],
      ];
      for (const threads of some(casts, 1)) {
        assert.equal(await fitSamples(logistic, threads, asked), alone, threads.join('+'));
      }
    }
  });
}

test('logistic: test metrics are aggregated across hosts', async () => {
  const data = put('binary', wideText(300).replace(/^2/gm, '1'));
  const asked = { data, test: data, options: { lambda: 0.01 }, partitions: 5 };
  const metricsOn = async (threads: number[]) =>
    (await fitSamples(logistic, threads, asked)).metrics as Record<string, number>;
  const { logLoss: loss = NaN, ...alone } = await metricsOn([1]);
  const { logLoss: other = NaN, ...together } = await metricsOn([1, 2]);
  assert.equal(together, alone);
  assert.ok(Math.abs(other / loss - 1) < 1e-12, 'sums of the hosts are added in another order');
  assert.is(alone['accuracy'], alone['trainAccuracy']);
});

test('mlr batch: dual ascent on two hosts reaches the objective of one', async () => {
  const job = { data: put('few', wideText(40)), options: { method: 'ascent' } };
  const [one, two] = [await fitSamples(mlr, [1], job), await fitSamples(mlr, [1, 1], job)];
  assert.ok(Math.abs(two.objective / one.objective - 1) < 1e-4);
});

/** Ratings of planted biases, some users with many, ids in no order. */
function ratingText(users: number, items: number, count: number, seed: number): string {
  const prng = createTestPrng(seed);
  const line = () => {
    const user = Math.floor(users * prng.uniform() ** 2);
    const item = Math.floor(items * prng.uniform() ** 1.5);
    const rating = 1 + ((user * 7 + item * 3 + prng.below(3)) % 5);
    return `${(user * 37) % users} ${(item * 11) % items} ${rating}\n`;
  };
  return Array.from({ length: count }, line).join('');
}

async function fitMf(
  threads: readonly number[],
  paths: { readonly data: string; readonly test?: string },
  options: ModelOptions,
): Promise<Fitted> {
  return withCluster(threads, async (hosts) => {
    const fitted = await Promise.all(
      hosts.map(async (host) => {
        const { world, arena } = host;
        const place = { arena, pool: createLoaderPool(host, 5_000), world };
        const data = await loadRatings([paths.data], {}, place);
        const held =
          paths.test === undefined
            ? undefined
            : await loadRatings([paths.test], { like: data }, place);
        const session = { ...createTestSession(host), world };
        const asked = { audit: false, test: held, maxIter: 4 };
        return {
          host,
          outcome: await mf.train(session, createTrainRequest('mf', data, options, asked)),
        };
      }),
    );
    const [first, ...others] = fitted.map(({ outcome: { objective, metrics } }) => {
      return { objective, metrics };
    });
    for (const other of others) assert.equal(other, first, 'all hosts have the result');
    return { ...first!, hash: hashClusterTensors(fitted), clocks: 0 };
  });
}

const factorings = [
  ['biases', { 'n-components': 6, lambda: 0.05 }],
  ['no biases', { 'n-components': 5, lambda: 0.02, bias: false }],
  ['a grid of 3', { 'n-components': 3, blocks: 3 }],
  ['als', { solver: 'als', 'n-components': 6, subspace: 4 }],
  ['als, implicit', { solver: 'als', implicit: true, 'n-components': 5, confidence: 3, lambda: 1 }],
  ['ccd', { solver: 'ccd', 'n-components': 9, subspace: 4, schedule: 'dynamic' }],
  ['ccd, non-negative', { solver: 'ccd', 'n-components': 6, subspace: 4, 'non-negative': true }],
] as const;
// Hosts bring rows of others in several rounds, for some of their parts at a time.
Object.assign(limits, { remoteRowCacheBytes: 4000 });
for (const [what, options] of some(factorings, 3)) {
  test(`mf: results are bit-identical on one host and on several (${what})`, async () => {
    const data = put('ratings', ratingText(311, 97, 4000, 1));
    const held = put('held', `${ratingText(311, 97, 700, 2)}9999 3 2\n4 5555 1\n`);
    const alone = await fitMf([2], { data, test: held }, options);
    const casts = [
      [1, 1],
      [1, 2, 1],
    ];
    for (const threads of some(casts, 1)) {
      const fitted = await fitMf(threads, { data, test: held }, options);
      assert.equal(fitted, alone, threads.join('+'));
    }
    assert.ok(alone.objective > 0);
  });
}

test.run();
