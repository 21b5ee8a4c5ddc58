// Clocks with stages: the workers of a host meet between them, and the deltas of all stages count once.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { denseRow, findTable } from '../../helpers/cluster.ts';
import { importProgram, request, withHost } from '../../helpers/hosts.ts';

test('stages: all workers finish a stage before the next starts, under BSP and ESSP', async () => {
  await withHost(3, async (host) => {
    for (const [consistency, staleness] of [
      ['bsp', 0],
      ['essp', 4],
    ] as const) {
      const run = { consistency, staleness, partitions: 3, audit: true };
      const wanted = request('staged-program', { clocks: 7, stages: 5 }, run);
      const { plan, clocks } = await host.run(await importProgram('staged-program'), wanted);
      assert.is(clocks, 7);
      assert.is(denseRow(host.arena, findTable(plan, 'stages'), 0)[0], 3 * 7 * 5);
    }
  });
});

for (const [stages, partitions, message] of [
  [0, 1, /stages must be an integer >= 1, got 0/],
  [2, 3, /one partition for each of the 1 workers, got 3/],
] as const) {
  test(`stages: one worker rejects ${stages} stages on ${partitions} partitions`, async () => {
    await withHost(1, async (host) => {
      const wanted = request('staged-program', { clocks: 1, stages }, { partitions });
      const outcome = await host.run(await importProgram('staged-program'), wanted).then(
        () => 'ran',
        (error: Error & { code: string }) => `${error.code} ${error.message}`,
      );
      assert.match(outcome, /^ERR_PROGRAM/);
      assert.match(outcome, message);
    });
  });
}

test.run();
