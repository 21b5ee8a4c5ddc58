// Per-request allocations must be short-lived, or a long-running service grows between full garbage collections.
import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { close, Mf } from '../../../src/index.ts';

setFlagsFromString('--expose-gc');
const collect = runInNewContext('gc') as (options?: { type: 'minor' }) => void;

const oldBytes = () =>
  getHeapSpaceStatistics().find(({ space_name: name }) => name === 'old_space')!.space_used_size;

test('a recommendation promotes less than 3 KB to the old generation', async () => {
  const ratings = Array.from({ length: 600 }, (_, k) => {
    return { user: k % 30, item: Math.floor(k / 30), rating: 1 + ((k * k) % 5) };
  });
  const model = await new Mf({ rank: 4, passes: 2, threads: 1 }).fit(ratings);
  const requests = 500;
  const sendRequests = async () => {
    for (let i = 0; i < requests; i++) await model.recommend(i % 30, { top: 10 });
  };
  // The first requests compile code.
  await sendRequests();
  collect();
  const before = oldBytes();
  await sendRequests();
  // What survives two collections of the young generation is old.
  collect({ type: 'minor' });
  collect({ type: 'minor' });
  const each = (oldBytes() - before) / requests;
  assert.ok(each < 3000, `${each} bytes for each request`);
  await close();
});

test.run();
