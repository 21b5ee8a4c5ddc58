// mf on several hosts with sharded ratings: what travels, and the model of a single host.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { sumBy, upTo } from '../../../src/base/lists.ts';
import { loadRatings } from '../../../src/data/load-ratings.ts';
import { spillAlways } from '../../../src/jobs/memory/disk.ts';
import { removeSpill } from '../../../src/jobs/read/spill.ts';
import type { ModelOptions } from '../../../src/models/core/options/options.ts';
import { mf } from '../../../src/models/factors/mf/model.ts';
import { createLoaderPool } from '../../helpers/fit-cluster.ts';
import { withCluster } from '../../helpers/joined-hosts.ts';
import { createTestSession, createTrainRequest, hashClusterTensors } from '../../helpers/models.ts';
import { createDiskFixture, writeRatings } from '../../helpers/on-disk.ts';
import {
  parseTrainJob,
  resumeTraining,
  takeAllCheckpoints,
  trainOnSite,
} from '../../helpers/resumed.ts';

const { folder, disk } = createDiskFixture();

/** 3,000 ratings: four chunks, with some duplicate pairs. */
function writeFewRatings(name: string): string {
  const path = writeRatings(join(folder, name), 'names');
  writeFileSync(path, `${readFileSync(path, 'utf8').split('\n', 3001).join('\n')}\n`);
  return path;
}

const [names, held] = [writeFewRatings('names.csv'), writeFewRatings('held.csv')];

test('rank 0 trains sgd alone if many items have few ratings each', () => {
  const choose = (count: number, items: number, options = {}, hosts = 2) =>
    mf.choosePartitions!({ kind: 'ratings', count, users: 1000, items } as never, options, {
      size: hosts,
    });
  assert.is(choose(1e6, 200_000), 1);
  assert.is(choose(1e6, 200_000, {}, 1), undefined);
  assert.is(choose(1e6, 200_000, { solver: 'als' }), undefined);
  assert.is(choose(2e7, 200_000), undefined);
  assert.is(choose(5000, 1000), undefined);
});

type Fit = { readonly data: string; readonly test?: string; readonly isSpilled?: boolean };

/** Trains on files in chunks of 9 kB. `sent`: bytes that all hosts have sent during the training. */
function fit(threads: readonly number[], options: ModelOptions, { isSpilled, ...paths }: Fit) {
  return withCluster(threads, async (hosts) => {
    const fitted = await Promise.all(
      hosts.map(async (host) => {
        const { world, arena } = host;
        const place = { arena, pool: createLoaderPool(host, 9000), world };
        const storage = isSpilled ? { spillPolicy: spillAlways(disk) } : {};
        const data = await loadRatings([paths.data], { ...storage, repeated: 'latest' }, place);
        const testData = paths.test
          ? await loadRatings([paths.test], { ...storage, like: data }, place)
          : undefined;
        const countSent = async () =>
          sumBy(await host.linkStatistics(), ({ bytesSent }) => bytesSent);
        const before = await countSent();
        const request = createTrainRequest('mf', data, options, {
          audit: true,
          test: testData,
          maxIter: 2,
        });
        const outcome = await mf.train({ ...createTestSession(host), world }, request);
        for (const set of [data, testData]) await removeSpill(set, assert.unreachable);
        return { host, outcome, sent: (await countSent()) - before };
      }),
    );
    const { objective, metrics, trained } = fitted[0]!.outcome;
    const { auditedPairs: _, ...scores } = metrics;
    const model = { objective, scores, facts: trained.facts, hash: hashClusterTensors(fitted) };
    return { model, sent: sumBy(fitted, ({ sent }) => sent) };
  });
}

for (const options of [
  { 'n-components': 4, blocks: 16 },
  { 'n-components': 4, solver: 'als' },
  { 'n-components': 4, implicit: true },
] as const) {
  test(`shards: handle string IDs, duplicates and a test set, in memory and on disk: ${JSON.stringify(options)}`, async () => {
    const files = { data: names, test: held };
    const { model } = await fit([2], options, files);
    for (const isSpilled of [false, true]) {
      assert.equal((await fit([1, 2, 1], options, { ...files, isSpilled })).model, model);
    }
  });
}

test('shards: a first-pass checkpoint from one host resumes on two hosts that spill', async () => {
  const line = `mf ${names} --solver als --no-continuation --n-components 4 --max-iter 3 --test ${held} --consistency bsp`;
  const { done, states } = await takeAllCheckpoints(line, { threads: [1] });
  const resumed = await resumeTraining(`${line} --spill ${disk}`, { threads: [1, 1] }, states[0]!);
  assert.is(resumed.modelHash, done.modelHash);
});

test('shards: a warm start gives the model and the metrics of one host', async () => {
  const train = (line: string, threads: readonly number[]) =>
    trainOnSite(
      parseTrainJob(`mf ${line} --n-components 4 --max-iter 2 --consistency bsp`),
      { threads },
      () => ({}),
    );
  const saved = join(folder, 'saved');
  await train(`${names} --out ${saved}`, [1]);
  // Several files, so that each host parses some. They share users, and bring new users and items.
  const batch = upTo(4).map((file) => {
    const path = join(folder, `batch${file}.csv`);
    const lines = upTo(600).map(
      (i) => `x${250 + (i % 97)},x${70 + 7 * file + (i % 7)},${1 + (i % 5)}`,
    );
    writeFileSync(path, `user,item,rating\n${lines.join('\n')}\n`);
    return path;
  });
  const tests = [held, ...batch].map((path) => `--test ${path}`).join(' ');
  for (const data of [batch.join(' '), `${batch.join(' ')} --spill ${disk}`, names]) {
    const line = `${data} --warm-start ${saved} ${tests}`;
    const [one, three] = [await train(line, [1]), await train(line, [1, 2, 1])];
    assert.is(three.modelHash, one.modelHash);
    for (const [name, value] of Object.entries(one.metrics))
      assert.ok(Math.abs(three.metrics[name]! - value) < 1e-9, name);
  }
});

test('als: the pilot run transfers only the rows of its sampled users', async () => {
  const [users, items, rank] = [40_000, 64, 16];
  const lines = upTo(5 * users).map(
    (i) => `${Math.floor(i / 5)} ${(i * 13) % items} ${1 + (i % 3)}\n`,
  );
  const data = join(folder, 'many.txt');
  writeFileSync(data, lines.join(''));
  const options = { solver: 'als', 'n-components': rank, bias: false };
  const { model, sent } = await fit([1, 2, 1], options, { data });
  assert.equal(model, (await fit([2], options, { data })).model);
  // A user's row goes to at most two hosts: in 2 passes, an eighth of them in 4 pilot passes, and in 4 rounds of choices.
  const rowBytes = 2 * users * 4 * ((2 + 4 / 8) * rank + 4 * (rank + 4));
  // Each rating travels at most once for each side. 2 MB are for counts, item rows and headers.
  assert.ok(sent < rowBytes + 2 * 12 * lines.length + 2e6, `${sent} bytes`);
});

test.run();
