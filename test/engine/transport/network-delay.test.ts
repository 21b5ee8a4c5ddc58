// Runs of two hosts whose only connection is slow and uneven, over real sockets: delay and jitter change the times
// of packets, never the final tables.
import { setTimeout as sleep } from 'node:timers/promises';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createPrng } from '../../../src/base/prng.ts';
import { measureRoundTrip } from '../../../src/engine/mailbox/ping.ts';
import type { Consistency } from '../../../src/engine/parameter-server/freshness.ts';
import { joinMesh } from '../../../src/engine/transport/tcp/mesh.ts';
import { importProgram, request } from '../../helpers/hosts.ts';
import { withNewCluster } from '../../helpers/joined-hosts.ts';
import { base, startZero, watch } from '../../helpers/meshes.ts';
import { startSlowProxy, type SlowProxy } from '../../helpers/slow-proxy.ts';
import { rows, type CountingOptions } from '../../programs/counting-program.ts';

const clocks = 12;
const partitions = 4;
const options: CountingOptions = { clocks, delayMs: 1 };

for (const [consistency, staleness] of [
  ['bsp', 0],
  ['ssp', 1],
  ['essp', 3],
  ['async', 0],
] as const satisfies readonly (readonly [Consistency, number])[]) {
  test(`sums are exact on both hosts despite delay and jitter (${consistency})`, async () => {
    const program = await importProgram('counting-program');
    const open: SlowProxy[] = [];
    const through = async (port: number) => {
      const link = { delayMs: 5, jitterMs: 10, prng: createPrng(11, staleness) };
      const proxy = await startSlowProxy(port, link);
      open.push(proxy);
      return proxy.port;
    };
    try {
      await withNewCluster(
        [1, 1],
        async (hosts) => {
          const ask = { consistency, staleness, partitions, audit: true };
          const runs = await Promise.all(
            hosts.map((host) => host.run(program, request('counting-program', options, ask))),
          );
          runs.forEach(({ plan }, rank) => {
            const { i32 } = hosts[rank]!.arena;
            const [dense] = plan.tables;
            const cell = (row: number, column: number) =>
              i32[(dense!.at + row * dense!.rowBytes) / 4 + column] ?? NaN;
            for (let row = 0; row < rows; row++) {
              const own = row < partitions ? clocks : 0;
              const sum = row < partitions ? (clocks * (clocks - 1)) / 2 : 0;
              const found = [0, 1, 2, 3].map((column) => cell(row, column));
              assert.equal(found, [own, sum, own * row, -own || 0], `rank ${rank}, row ${row}`);
            }
          });
        },
        through,
      );
      assert.ok((open[0]?.chunks() ?? 0) > clocks, 'everything passed the slow link');
    } finally {
      for (const proxy of open) proxy.close();
    }
  });
}

test('measuring a link does not wait for probes that can no longer be the fastest', async () => {
  const [roundTripMs, lateMs] = [50, 5000];
  let probes = 0;
  const ping = () => (probes++ < 10 ? sleep(roundTripMs) : sleep(lateMs, 0, { ref: false }));
  const startMs = performance.now();
  assert.ok((await measureRoundTrip(ping)) > 0.9 * roundTripMs);
  assert.ok(performance.now() - startMs < lateMs);
  assert.is(await measureRoundTrip(() => Promise.reject(new Error('lost'))), 0);
});

test('a host can send as soon as rank 0 has welcomed it', async () => {
  const options = { size: 2, secret: undefined, insecure: true };
  const zero = await startZero(options);
  const mesh = await joinMesh({ ...base, ...options, rank: 1, port: zero.port });
  const payload = new Uint8Array(5000);
  mesh.send(0, { header: {}, payload });
  // Frames are written in a microtask, so no answer can have come meanwhile.
  await Promise.resolve();
  const { bytesSent } = mesh.statistics()[0]!;
  await Promise.all([mesh, await zero.mesh].map((each) => watch(each).mesh.close()));
  assert.ok(bytesSent > payload.length, `${bytesSent}`);
});

test.run();
