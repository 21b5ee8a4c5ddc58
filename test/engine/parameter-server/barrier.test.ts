// Barriers: at some clocks a push sees all clocks before it, however stale reads may be otherwise.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Consistency } from '../../../src/engine/parameter-server/freshness.ts';
import { denseRow, runCluster, findTable } from '../../helpers/cluster.ts';
import { importProgram, request, withHost } from '../../helpers/hosts.ts';
import { laggedReads, program } from '../../programs/barrier-program.ts';

const options = { clocks: 25, every: 6 };
const policies: [Consistency, number][] = [
  ['ssp', 4],
  ['essp', 3],
  ['async', 0],
  ['auto', 5],
  ['bsp', 0],
];

for (const [consistency, staleness] of policies) {
  test(`barrier: a read sees all earlier clocks (${consistency}, s = ${staleness}, threads)`, async () => {
    await withHost(3, async (host) => {
      for (const audit of [true, false]) {
        const run = { consistency, staleness, audit, partitions: 6 };
        const wanted = request('barrier-program', options, run);
        const { plan } = await host.run(await importProgram('barrier-program'), wanted);
        const table = findTable(plan, 'pushes');
        const counts = Array.from({ length: 6 }, (_, p) => denseRow(host.arena, table, p)[0]);
        assert.equal(counts, new Array(6).fill(options.clocks));
      }
    });
  });
  for (const hosts of [2, 3]) {
    test(`barrier: a read sees all earlier clocks (${consistency}, ${hosts} hosts)`, () => {
      const before = laggedReads();
      runCluster(program, { hosts, consistency, staleness, options });
      const isStale = consistency !== 'bsp';
      assert.is(
        laggedReads() > before,
        isStale,
        'other reads lag, so the barrier does the waiting',
      );
    });
  }
}

test('workers that run in step see all local writes, at any staleness', async () => {
  await withHost(3, async (host) => {
    const run = { consistency: 'essp', staleness: 4, partitions: 3 } as const;
    const wanted = request('stepping-program', { clocks: 60 }, run);
    const { plan } = await host.run(await importProgram('stepping-program'), wanted);
    assert.is(denseRow(host.arena, findTable(plan, 'pushes'), 0)[0], 180);
  });
});

test.run();
