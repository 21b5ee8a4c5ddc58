import * as assert from 'uvu/assert';
import { suite } from 'uvu';
import { limits } from '../../../src/base/limits.ts';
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
  const deliver = () => {
    const { from, to, packet } = sent.shift()!;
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
