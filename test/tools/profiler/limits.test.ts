// The machine's limits: measured quickly, and no kernel is faster.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { measureLimits } from '../../../src/tools/profiler/limits.ts';

const { threads, one, all } = await measureLimits(2);

test('limits: measured bandwidth and arithmetic rates are plausible', () => {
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

test('limits: arithmetic throughput exceeds the rate of f32 reads from memory', () => {
  assert.ok(one.operations > one.readBytes / 4, 'an operation for each f32 read costs nothing');
});

test('limits: with one thread, single-thread and total rates are equal', async () => {
  const alone = await measureLimits(1);
  assert.equal(alone.one, alone.all);
});

test.run();
