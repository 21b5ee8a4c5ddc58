import * as assert from 'uvu/assert';
import { suite } from 'uvu';
import { limits } from '../../../src/base/limits.ts';
import { upTo } from '../../../src/base/lists.ts';
import { createPrng } from '../../../src/base/prng.ts';
import { PacketDispatcher } from '../../../src/engine/mailbox/dispatcher.ts';
import type { Network, Packet } from '../../../src/engine/transport/network.ts';

const test = suite('mailbox: gatherings');

/** Hosts whose links take `roomMax` packets each before they are full; `deliver` passes one on. */
function createHosts(size: number, roomMax: number) {
  const sent: { from: number; to: number; packet: Packet }[] = [];
  const waiting = Array.from({ length: size }, () => new Array<number>(size).fill(0));
  const links = waiting.map((own, rank) => {
    const network: Network = {
      rank,
      size,
      send(to, packet) {
        own[to]! += 1;
        sent.push({ from: rank, to, packet });
      },
      canSend: (to) => own[to]! < roomMax,
      statistics: () => [],
    };
    return new PacketDispatcher(network, () => Promise.resolve(new Uint8Array(0)));
  });
  const deliver = (index = 0) => {
    const { from, to, packet } = sent.splice(index, 1)[0]!;
    links[to]!.packet(from, packet);
    waiting[from]![to]! -= 1;
    links[from]!.onDrain(to);
  };
  return { links, sent, deliver };
}

const nextTick = () => new Promise((resolve) => setImmediate(resolve));

test('a large gather is sent in chunks under backpressure and arrives intact', async () => {
  const { links, sent, deliver } = createHosts(2, 3);
  const large = Uint8Array.from({ length: 10 * limits.wireBytes + 5 }, (_, i) => i % 251);
  const parts = [large, Uint8Array.of(7)];
  const all = Promise.all(links.map((link, rank) => link.gather('a', parts[rank]!)));
  let most = 0;
  while (sent.length > 0) {
    most = Math.max(most, sent.length);
    deliver();
    await nextTick();
  }
  assert.is(most, 4, 'three pieces of the large part, and the small one');
  for (const gathered of await all) {
    assert.ok(gathered.every((bytes, rank) => Buffer.compare(bytes, parts[rank]!) === 0));
  }
});

test('losing a host fails a gather that is blocked by backpressure', async () => {
  const { links } = createHosts(2, 1);
  const gathered = links[0]!.gather('a', new Uint8Array(3 * limits.wireBytes));
  links[0]!.lost(1, { code: 'ERR_PEER_LOST', message: 'rank 1 is gone' });
  const error = await gathered.catch((thrown: unknown) => thrown);
  assert.match(String(error), /rank 1 is gone/);
});

test('a broadcast reaches the network before its sender continues, even if a host is lost', async () => {
  const { links, sent, deliver } = createHosts(3, 1);
  const large = new Uint8Array(3 * limits.wireBytes).fill(7);
  const events: string[] = [];
  const told = links[0]!.gather('a', large, { from: 0 }).then(() => events.push('told'));
  const heard = links[1]!.gather('a', new Uint8Array(0), { from: 0 });
  await nextTick();
  links[0]!.lost(2, { code: 'ERR_PEER_LOST', message: 'rank 2 is gone' });
  while (sent.length > 0) {
    events.push(`to ${sent[0]!.to}`);
    deliver();
    await nextTick();
  }
  await told;
  assert.equal(events, ['to 1', 'to 2', 'to 1', 'told', 'to 1']);
  const [part] = await heard;
  assert.is(Buffer.compare(part!, large), 0);
});

for (const size of [9, 16, 23]) {
  test(`relayed gathers: short and long parts arrive, though hosts leave once they have theirs (${size} hosts)`, async () => {
    const { below } = createPrng(size);
    const { links, sent, deliver } = createHosts(size, Infinity);
    const lengths = [0, 3, limits.relayedBytesMax, limits.relayedBytesMax + 1];
    const draw = () => new Uint8Array(lengths[below(4)]!).fill(below(256));
    // Odd ranks have one part for all, as a host that reports a fault in an all-to-all does.
    const parts = links.map((_, rank) =>
      rank % 2 ? new Array<Uint8Array>(size).fill(draw()) : upTo(size).map(draw),
    );
    const results = new Map<number, readonly Uint8Array[]>();
    const start = async (rank: number) => {
      let end = 0;
      const [link, own] = [links[rank]!, parts[rank]!];
      const ends = own.map(({ length }) => (end += length));
      const all =
        rank % 2 ? link.gather('a', own[0]!) : link.gather('a', Buffer.concat(own), { ends });
      results.set(rank, await all);
    };
    for (const idle = upTo(size); idle.length + sent.length > 0; await nextTick()) {
      const next = sent[below(idle.length + sent.length)];
      if (next === undefined) void start(idle.splice(below(idle.length), 1)[0]!);
      else {
        assert.not.ok(results.has(next.to), 'the receiver is still there');
        deliver(sent.findIndex(({ from, to }) => from === next.from && to === next.to));
      }
    }
    assert.is(results.size, size);
    for (const [to, all] of results)
      assert.ok(parts.every((own, from) => from === to || !Buffer.compare(all[from]!, own[to]!)));
  });
}

test('relayed gathers: losing a relay fails the gather on all hosts', async () => {
  const { links, sent, deliver } = createHosts(12, Infinity);
  const others = links.slice(1);
  const gathers = Promise.allSettled(others.map((link) => link.gather('a', Uint8Array.of(1))));
  for (const link of others) link.lost(0, { code: 'ERR_PEER_LOST', message: 'rank 0 is gone' });
  while (sent.length > 0) deliver();
  assert.ok((await gathers).every(({ status }) => status === 'rejected'));
});

test('packets of a finished run are dropped, and those of the next run are buffered', () => {
  const [link] = createHosts(2, 1).links;
  const runs: unknown[] = [];
  const listener = {
    packet: (_: number, { header }: Packet) => void runs.push(header),
    onDrain: () => undefined,
    lost: () => undefined,
  };
  const createPacket = (run: number) => ({ header: { run }, payload: new Uint8Array(0) });
  link!.begin(1, listener);
  link!.end();
  for (let i = 0; i < 5000; i++) link!.packet(1, createPacket(1));
  link!.packet(1, createPacket(2));
  link!.begin(2, listener);
  assert.equal(runs, [{ run: 2 }]);
});

test.run();
