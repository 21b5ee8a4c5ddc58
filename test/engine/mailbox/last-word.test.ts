// The last word of a job: rank 0 tells the others, and nobody waits for a host that is gone.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { SystemError } from '../../../src/base/errors.ts';
import { toldByFirst } from '../../../src/base/together.ts';
import type { World } from '../../../src/base/world.ts';
import { Link } from '../../../src/engine/mailbox/link.ts';
import type { Network } from '../../../src/engine/transport/network.ts';

const fault = (rank: number) => ({ code: 'ERR_PEER_LOST' as const, message: `rank ${rank} left` });

/** Three hosts whose packets arrive at once. */
function openWorlds() {
  const links: Link[] = [];
  const worlds = [0, 1, 2].map((rank): World => {
    const network: Network = {
      rank,
      size: 3,
      send: (to, packet) => links[to]?.packet(rank, packet),
      hasRoom: () => true,
      statistics: () => [],
    };
    const link = new Link(network, () => Promise.reject(new Error('none')));
    links.push(link);
    return {
      rank,
      size: 3,
      threads: [1, 1, 1],
      allGather: (name, bytes, to) => link.gather(name, bytes, to),
      readRemote: () => Promise.reject(new Error('none')),
    };
  });
  return { worlds, links };
}

const unneeded = () => Promise.reject(new Error('rank 0 computes'));

test('last word: a host that is lost takes it from nobody else', async () => {
  const { worlds, links } = openWorlds();
  const early = toldByFirst(worlds[1]!, unneeded);
  for (const rank of [0, 1]) links[rank]!.lost(2, fault(2));
  assert.is(await toldByFirst(worlds[0]!, () => Promise.resolve('saved')), 'saved');
  assert.is(await early, 'saved');
});

test('last word: it is there for a host that asks when rank 0 has left', async () => {
  const { worlds, links } = openWorlds();
  await toldByFirst(worlds[0]!, () => Promise.resolve(3));
  for (const rank of [0, 2]) links[1]!.lost(rank, fault(rank));
  assert.is(await toldByFirst(worlds[1]!, unneeded), 3);
});

test('last word: a result stands, even if nobody can be told any more', async () => {
  const { worlds } = openWorlds();
  const stopped = () => Promise.reject(new SystemError('ERR_ABORTED', 'the run was stopped'));
  const world: World = { ...worlds[0]!, allGather: stopped };
  assert.is(await toldByFirst(world, () => Promise.resolve('saved')), 'saved');
});

test('last word: an error of rank 0, or its loss, is known to all', async () => {
  const { worlds, links } = openWorlds();
  const codes = [1, 2].map((rank) =>
    toldByFirst(worlds[rank]!, unneeded).catch((error: SystemError) => error.code),
  );
  const full = () => Promise.reject(new SystemError('ERR_DATA', 'the disk is full'));
  links[2]!.lost(0, fault(0));
  await toldByFirst(worlds[0]!, full).catch(() => undefined);
  assert.equal(await Promise.all(codes), ['ERR_DATA', 'ERR_PEER_LOST']);
});

test.run();
