// The tables of a finished program are saved in place, in steps that keep the host responsive.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { tablesToTensors } from '../../src/jobs/custom/program-result.ts';
import type { Session } from '../../src/models/core/model.ts';
import type { RunResult } from '../../src/engine/supervisor/run-result.ts';
import { createBench } from '../helpers/wire.ts';

test('program result: a table is packed in place, 16 MiB a step at most', () => {
  const bench = createBench();
  const { arena, place } = bench;
  const rows = 2_000_000;
  const tables = bench.tables([{ name: 'w', rows, columns: 3 }]);
  const { at } = tables[0]!;
  for (let row = 0; row < rows; row++) arena.f32.set([row, -row, 1], (at + row * 16) / 4);
  let moved = 0;
  const kernels: typeof place.kernels = {
    ...place.kernels,
    rows_repack(count, bytes, ...places) {
      moved += count * bytes;
      return place.kernels.rows_repack(count, bytes, ...places);
    },
  };
  const end = arena.mark();
  const session = { host: { arena, kernels } } as unknown as Session;
  const steps = tablesToTensors(session, { plan: { tables } } as unknown as RunResult);
  let step = steps.next();
  for (; step.done !== true; step = steps.next()) {
    assert.ok(moved <= 16 * 2 ** 20, `${moved} bytes in one step`);
    moved = 0;
  }
  assert.equal(step.value, [{ name: 'w', shape: [rows, 3], at }]);
  assert.is(arena.mark(), end, 'no second copy');
  const isRight = (value: number, i: number) => {
    const row = Math.floor(i / 3);
    return value === (i % 3 === 0 ? row : i % 3 === 1 ? -row : 1);
  };
  assert.ok(arena.f32.subarray(at / 4, at / 4 + 3 * rows).every(isRight));
});

test.run();
