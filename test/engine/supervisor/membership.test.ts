// Gather operations between host supervisors, with real threads and sockets.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { collective } from '../../../src/base/collective.ts';
import { withCluster } from '../../helpers/joined-hosts.ts';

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

test.run();
