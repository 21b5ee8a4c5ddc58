// Some hosts of a job, as a world of their own: they are numbered from 0, and wait for no other host.
import type { GatherOptions, World } from './world.ts';

/** `ranks`: in ascending order, with rank 0 and this host among them. */
export function selectHosts(world: World, ranks: readonly number[]): World {
  const { memoryShares, joinedRanks, ping } = world;
  const pick = <T>(list: readonly T[]) => ranks.map((rank) => list[rank]!);
  const translate = ({ ends, from, to, among, ...rest }: GatherOptions): GatherOptions => ({
    ...rest,
    among: among?.map((rank) => ranks[rank]!) ?? ranks,
    ...(from !== undefined && { from: ranks[from]! }),
    ...(to !== undefined && { to: ranks[to]! }),
    ...(ends && {
      ends: world.threads.map((_, outer) => ends[ranks.findLastIndex((rank) => rank <= outer)]!),
    }),
  });
  return {
    ...world,
    rank: ranks.indexOf(world.rank),
    size: ranks.length,
    threads: pick(world.threads),
    shares: world.shares && pick(world.shares),
    joinedRanks: joinedRanks ? pick(joinedRanks) : ranks,
    ...(memoryShares && { memoryShares: pick(memoryShares) }),
    // The hosts that were left out may still wait in a gather of the same name.
    allGather: (name, bytes, options = {}) =>
      world.allGather(`${name} of ${ranks.length} hosts`, bytes, translate(options)).then(pick),
    readRemote: (file, from, bytes) =>
      world.readRemote({ ...file, rank: ranks[file.rank]! }, from, bytes),
    ping: ping && ((rank) => ping(ranks[rank]!)),
  };
}
