// A search on the lanes of three hosts, with trials that are plain functions.
import { once } from 'node:events';
import { setImmediate } from 'node:timers/promises';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { SystemError } from '../../src/base/errors.ts';
import { upTo } from '../../src/base/lists.ts';
import { poolLanes } from '../../src/jobs/search/lane-pool.ts';
import { tune } from '../../src/models/search/tune.ts';
import { createWorlds } from '../helpers/linked-worlds.ts';

const laneCounts = [1, 4, 1];
const tuning = { space: {}, method: 'grid', by: 'rmse', byOption: 'by', folds: 1 } as const;

function startSearch(work: (rank: number, signal: AbortSignal) => Promise<unknown>) {
  const { worlds, links } = createWorlds();
  const results = worlds.map((world) => {
    const local = {
      count: laneCounts[world.rank]!,
      signal: new AbortController().signal,
      run: (rmse: number, _: number, signal: AbortSignal) =>
        work(world.rank, signal).then(() => ({ rmse, r2: -Infinity })),
    };
    return poolLanes(world, local, (pool) =>
      tune(upTo(110), {
        ...tuning,
        lanes: pool.count,
        runTrial: (n, _, lane) => pool.run(n, lane),
      }),
    );
  });
  return { results, links };
}

const runUntilCancelled = (_: number, signal: AbortSignal) =>
  once(signal, 'abort').then(() => Promise.reject(new SystemError('ERR_ABORTED', 'cancelled')));
const listCodes = (results: readonly Promise<unknown>[]) =>
  Promise.all(results.map((result) => result.then(String, ({ code }: SystemError) => code)));

test('lane pool: hosts run trials in proportion to their lanes and their speed', async () => {
  const trials = [0, 0, 0];
  const { results } = startSearch(async (rank) => {
    trials[rank]! += 1;
    await setImmediate();
    if (rank === 2) await setImmediate();
  });
  const [summary] = await Promise.all(results);
  assert.equal(trials, [20, 80, 10]);
  assert.equal(
    summary!.cvResults.map(({ metrics }) => metrics),
    upTo(110).map((rmse) => ({ rmse, r2: -Infinity })),
  );
});

test('lane pool: a lost host cancels the running trials of all others', async () => {
  for (const lost of [0, 2]) {
    const { results, links } = startSearch(runUntilCancelled);
    await setImmediate();
    results.splice(lost, 1)[0]!.catch(() => undefined);
    for (const link of links.toSpliced(lost, 1))
      link.lost(lost, { code: 'ERR_PEER_LOST', message: 'lost' });
    assert.equal(await listCodes(results), ['ERR_PEER_LOST', 'ERR_PEER_LOST']);
  }
});

test('lane pool: a failed trial ends all hosts with its error', async () => {
  for (const failing of [0, 2]) {
    const { results } = startSearch((rank, signal) =>
      rank === failing
        ? Promise.reject(new SystemError('ERR_DATA', 'bad'))
        : runUntilCancelled(rank, signal),
    );
    assert.equal(await listCodes(results), ['ERR_DATA', 'ERR_DATA', 'ERR_DATA']);
  }
});

test.run();
