// Values arrive on other hosts as they were sent.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { broadcast, collective } from '../../src/base/collective.ts';
import { fakeWorlds } from '../helpers/worlds.ts';

const value = {
  numbers: [NaN, Infinity, -Infinity, 0.1, 2 ** 53, null],
  sums: Float64Array.of(1, Infinity),
  byClass: Object.fromEntries([['__proto__', 1]]),
};

test('collectives: non-finite numbers, typed arrays and any field name arrive unchanged', async () => {
  await Promise.all(
    fakeWorlds(2).map(async (world) => {
      assert.equal(await collective(world, 'values', (comm) => comm.allGather(value)), [
        value,
        value,
      ]);
      assert.equal(await broadcast(world, () => Promise.resolve(value)), value);
    }),
  );
});

test.run();
