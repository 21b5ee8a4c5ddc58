// The outbox of a host: packets wait for the budget in order, and waiting senders are notified of free capacity.
import { test } from 'uvu';
import { assertProperty, fc } from '../../helpers/properties.ts';
import * as assert from 'uvu/assert';
import { Outbox } from '../../../src/engine/mailbox/outbox.ts';
import type { Network } from '../../../src/engine/transport/network.ts';

/** An outbox for one peer with 1000 bytes a second and a burst of 200, on the test's own clock. */
function createTestOutbox() {
  const sent: unknown[] = [];
  const at = { nowMs: 0 };
  const network: Network = {
    rank: 0,
    size: 2,
    canSend: () => true,
    statistics: () => [],
    send: (_, { header }) => sent.push(header),
  };
  const nowMs = () => at.nowMs;
  const outbox = new Outbox(network, { bytesPerSecond: 1000, burstBytes: 200, nowMs });
  const send = (header: string) => outbox.send(1, { header, payload: new Uint8Array(4) });
  return { outbox, send, sent, at };
}

test('outbox: packets over the bandwidth budget are queued in order', () => {
  const { outbox, send, sent, at } = createTestOutbox();
  for (const name of ['a', 'b', 'c', 'd']) send(name);
  assert.equal(sent, ['a', 'b']);
  assert.not(outbox.canSend(1));
  assert.not(outbox.isEmpty);
  assert.is(outbox.waitMs, 100);
  at.nowMs = 100;
  assert.equal(outbox.tick(), []);
  assert.equal(sent, ['a', 'b', 'c']);
  at.nowMs = 200;
  assert.equal(outbox.tick(), [1]);
  assert.equal(sent, ['a', 'b', 'c', 'd']);
  assert.ok(outbox.canSend(1));
  assert.ok(outbox.isEmpty);
  assert.is(outbox.waitMs, undefined);
});

test('outbox: tick reports the capacity freed when a send flushes the queue', () => {
  const { outbox, send, sent, at } = createTestOutbox();
  for (const name of ['a', 'b', 'c']) send(name);
  assert.not(outbox.canSend(1));
  at.nowMs = 500;
  send('d');
  assert.equal(sent, ['a', 'b', 'c', 'd']);
  assert.equal(outbox.tick(), [1]);
  assert.equal(outbox.tick(), []);
});

test('T17: traffic in any interval is at most the bandwidth budget plus one burst', async () => {
  const rate = 10_000;
  const burst = 500;
  const packets = fc.array(fc.record({ waitMs: fc.nat(40), bytes: fc.nat(300) }), {
    minLength: 20,
  });
  await assertProperty(
    fc.property(packets, (all) => {
      const at = { nowMs: 0 };
      const sent: { readonly ms: number; readonly bytes: number }[] = [];
      const network: Network = {
        rank: 0,
        size: 2,
        canSend: () => true,
        statistics: () => [],
        send: (_, { payload }) => sent.push({ ms: at.nowMs, bytes: payload.length }),
      };
      const nowMs = () => at.nowMs;
      const outbox = new Outbox(network, { bytesPerSecond: rate, burstBytes: burst, nowMs });
      for (const { waitMs, bytes } of all) {
        for (let ms = 0; ms < waitMs; ms++) {
          at.nowMs += 1;
          outbox.tick();
        }
        outbox.send(1, { header: 'rows', payload: new Uint8Array(bytes) });
      }
      for (; !outbox.isEmpty; at.nowMs++) outbox.tick();
      assert.is(sent.length, all.length, 'nothing is dropped');
      sent.forEach((first, i) => {
        let total = 0;
        for (const { ms, bytes } of sent.slice(i)) {
          total += bytes;
          const most = burst + (rate * (ms - first.ms)) / 1000;
          assert.ok(total <= most + 1e-6, `${total} bytes in ${ms - first.ms} ms`);
        }
      });
    }),
  );
});

test.run();
