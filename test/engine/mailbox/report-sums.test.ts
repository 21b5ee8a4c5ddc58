// A program's summed buffer has the additions of all workers when `pull` runs, and costs a link one vector.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { limits } from '../../../src/base/limits.ts';
import { upTo } from '../../../src/base/lists.ts';
import { noFaults } from '../../../src/engine/simulator/faults.ts';
import { createProgramSimulator } from '../../helpers/simulated-program.ts';
import { program, type SummedOptions } from '../../programs/summed-buffer-program.ts';

const createSimulator = (changes = {}) =>
  createProgramSimulator<SummedOptions>('summed-buffer-program', { ...program, ...changes });
const { succeed } = createSimulator();

test('pull sees the exact sums on any threads and hosts, with idle hosts and broken connections', () => {
  const link = { latencyMs: 1, jitterMs: 3, bytesPerMs: 20_000, loss: 0 };
  const faults = { ...noFaults, link, resets: [{ a: 0, b: 1, atMs: 30 }] };
  succeed({ length: 7, clocks: 9 }, { threads: [3] });
  for (const hosts of [2, 5, 14]) {
    const threads = upTo(hosts).map((rank) => 1 + (rank % 3));
    succeed({ length: 7, clocks: 9 }, { threads, faults });
  }
});

test('long sums arrive once if the reports take several messages', () => {
  const options = { length: 20_000, clocks: 2, partialLength: 0.6 * limits.wireBytes };
  succeed(options, { threads: [1, 2, 1, 1, 1] });
});

test('a host sends one vector in a clock, however many workers report through it', () => {
  const sent = succeed({ length: 10_000, clocks: 1 }, { threads: upTo(13).fill(2) });
  assert.ok(sent < 1.1 * 40_000, `${sent} bytes`);
});

test('a buffer that cannot be summed is refused', () => {
  const sized = (bytes: number) => ({ buffers: () => [{ name: 'sums', bytes }] });
  for (const [changes, pipeline, message] of [
    [{}, 1, /requires a schedule without a pipeline/],
    [{ summedBuffer: 'sum' }, 0, /must name a buffer, got "sum"; the program declares sums/],
    [sized(6), 0, /must be whole i32.*got 6 bytes/],
    [sized(limits.summedBytesMax + 4), 0, /at most 16777216 bytes/],
  ] as const) {
    const options = { length: 1, clocks: 1, pipeline };
    assert.throws(() => createSimulator(changes).simulate(options, { threads: [1] }), message);
  }
});

test.run();
