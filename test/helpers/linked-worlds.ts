// Hosts in one process with real packet dispatchers, which a test can tell of a lost host.
import type { World } from '../../src/base/world.ts';
import { PacketDispatcher } from '../../src/engine/mailbox/dispatcher.ts';
import type { Network } from '../../src/engine/transport/network.ts';

/** Three hosts whose packets arrive at once. */
export function createWorlds() {
  const links: PacketDispatcher[] = [];
  const worlds = [0, 1, 2].map((rank): World => {
    const network: Network = {
      rank,
      size: 3,
      send: (to, packet) => links[to]?.packet(rank, packet),
      canSend: () => true,
      statistics: () => [],
    };
    const link = new PacketDispatcher(network, () => Promise.reject(new Error('none')));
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
