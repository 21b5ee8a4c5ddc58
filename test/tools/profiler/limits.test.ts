// The machine's limits: measured quickly, and no kernel is faster.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { measureLimits } from '../../../src/tools/profiler/limits.ts';

const { threads, one, all } = await measureLimits(2);

test('limits: each is a rate that a processor can have', () => {
  assert.is(threads, 2);
  for (const rates of [one, all]) {
    const { readBytes, copyBytes, operations, fusedOperations = operations } = rates;
    for (const bytes of [readBytes, copyBytes]) assert.ok(bytes > 5e8 && bytes < 5e12, `${bytes}`);
    for (const count of [operations, fusedOperations]) {
      assert.ok(count > 1e9 && count < 5e13, `${count} operations a second`);
    }
    assert.ok(rates.chainedLoads > 1e5, 'memory answers within 10 µs, however busy');
    assert.ok(rates.randomLoads > rates.chainedLoads, 'loads overlap where they can');
  }
});

test('limits: memory is slower than the arithmetic on what it gives', () => {
  assert.ok(one.operations > one.readBytes / 4, 'an operation for each f32 read costs nothing');
});

test('limits: on one thread, both are the same measurement', async () => {
  const alone = await measureLimits(1);
  assert.equal(alone.one, alone.all);
});

test.run();
