// Gather operations between host supervisors, with real threads and sockets.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { collective } from '../../../src/base/collective.ts';
import type { Host } from '../../../src/engine/supervisor/host.ts';
import { withCluster } from '../../helpers/joined-hosts.ts';
import { createTestPrng } from '../../helpers/lab.ts';
import { startSlowProxy, type SlowProxy } from '../../helpers/slow-proxy.ts';

test('membership: repeated gathers free their buffers (600 MB in chunks of 1 MB)', async () => {
  const [rounds, piece] = [600, new Uint8Array(1e6).fill(7)];
  await withCluster([1, 1], async (hosts) => {
    const before = process.memoryUsage.rss();
    let most = before;
    const gatherAll = ({ world }: (typeof hosts)[number]) =>
      collective(world, 'pieces', async (talk) => {
        let bytes = 0;
        for (let round = 0; round < rounds; round++) {
          const [, sent] = await talk.gather(world.rank === 1 ? piece : new Uint8Array(0), 0);
          if (sent?.at(-1) === 7) bytes += sent.length;
          most = Math.max(most, process.memoryUsage.rss());
        }
        return bytes;
      });
    // The sender sees its own bytes, too.
    assert.equal(await Promise.all(hosts.map(gatherAll)), [6e8, 6e8]);
    // Sender and receiver each allocate 600 MB; V8 collects at the latest after 64 MiB on each of the four threads.
    assert.ok(most - before < 3e8, `${Math.round((most - before) / 1e6)} MB more`);
  });
});

let proxy: SlowProxy | undefined;
test.after(() => proxy?.close());

test('membership: hosts measure their link, and a wait for it counts as communication', async () => {
  const through = async (port: number) =>
    (proxy = await startSlowProxy(port, { delayMs: 20, jitterMs: 0, prng: createTestPrng(1) }))
      .port;
  const check = async (hosts: readonly Host[]) => {
    const [first, second] = hosts.map(({ world }) => world.roundTripMs!);
    // Timers may fire a millisecond early.
    assert.ok(first! >= 38 && first === second, `${first} and ${second} ms`);
    hosts[0]!.takeIdleTime();
    await Promise.all(
      hosts.map(({ world }) => collective(world, 'test', (comm) => comm.allGather(0))),
    );
    assert.ok(hosts[0]!.takeIdleTime()!.communicationMs >= 15);
  };
  await withCluster([1, 2], check, through);
});

test.run();
