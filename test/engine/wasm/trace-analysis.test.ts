// Access patterns of recorded loads, on which the profiler's hints rest.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upTo } from '../../../src/base/lists.ts';
import { analyzeTrace } from '../../../src/engine/wasm/trace-analysis.ts';
import type { Event } from '../../../src/engine/wasm/trace.ts';

const step = { site: 0, instruction: { opcode: { name: 'f32.load' } } };
const load = { kind: 'access', step, offset: 0, bytes: 4, writes: false } as Event;

function describeLoads(addresses: readonly number[]) {
  const cells = Uint32Array.from(addresses.flatMap((address) => [0, address]));
  const { distance, periodicShift } = analyzeTrace([load], cells, { regions: [], from: 0 })
    .accesses[0]!;
  return [distance, periodicShift];
}

test('a contiguous loop has a distance, and no periodic shift', () => {
  assert.equal(describeLoads(upTo(60).map((i) => 4 * i)), [4, undefined]);
});

test('a loop that gathers the same rows for each column has a periodic shift', () => {
  const addresses = upTo(12).flatMap((column) =>
    [7, 2, 30, 11, 19].map((row) => 256 * row + 4 * column),
  );
  assert.equal(describeLoads(addresses), [undefined, 4]);
});

test.run();
