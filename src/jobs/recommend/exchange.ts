// Sends the pairs of --exclude-known, of which each host has read a share, to the hosts that serve their users.
import { collective } from '../../base/collective.ts';
import { upTo } from '../../base/lists.ts';
import { hostPartitionRange, type World } from '../../base/world.ts';

type Pairs = Readonly<Record<'users' | 'items', Int32Array>>;

/** A message for each host: the users of its pairs, then their items. */
function packByOwner({ users, items }: Pairs, owners: Uint16Array, hosts: number): Uint8Array[] {
  const counts = new Int32Array(hosts);
  for (const user of users) if (user >= 0) counts[owners[user]!]!++;
  const messages = Array.from(counts, (count) => new Int32Array(2 * count));
  for (let k = 0; k < users.length; k++) {
    if (users[k]! < 0) continue;
    const owner = owners[users[k]!]!;
    const at = --counts[owner]!;
    const message = messages[owner]!;
    message[at] = users[k]!;
    message[message.length / 2 + at] = items[k]!;
  }
  return messages.map(({ buffer }) => new Uint8Array(buffer));
}

/** Returns the pairs of this host's users. All hosts must call this; each round moves one block of each. */
export function exchangePairs(
  world: World,
  userCount: number,
  blocks: Iterator<Pairs, void>,
): Promise<readonly Pairs[]> {
  const owners = new Uint16Array(userCount);
  for (const rank of upTo(world.size)) {
    const { first, last } = hostPartitionRange(world, userCount, rank);
    owners.fill(rank, first, last);
  }
  const none = { users: new Int32Array(0), items: new Int32Array(0) };
  return collective(world, 'known items', async (comm) => {
    const received: Pairs[] = [];
    for (;;) {
      const { done = false, value } = blocks.next();
      if ((await comm.allGather(done)).every(Boolean)) return received;
      for (const bytes of await comm.allToAll(packByOwner(value ?? none, owners, world.size))) {
        const cells = new Int32Array(new Uint8Array(bytes).buffer);
        const count = cells.length / 2;
        received.push({ users: cells.subarray(0, count), items: cells.subarray(count) });
      }
    }
  });
}
