// All-gather, in levels (levels.ts), and all-to-all (relay.ts).
import { checkCapacity } from './check.ts';
import { listPeers, type Group } from './group.ts';
import { listReceives, type Route } from './levels.ts';
import type { AllToAll, Gather } from './operations.ts';
import { sparseCodec } from './compression.ts';
import { exchangeKnownSizes } from '#node/engine/collectives/compression';
import { exchangePairwise } from '#node/engine/collectives/relay';

function* gatherAsLeader<Wait>(
  group: Group<Wait>,
  { at, shards, sparse }: Gather,
): Generator<Wait, void> {
  const locate = (routes: readonly Route[]) =>
    routes
      .filter(({ host }) => host !== group.rank)
      .map(({ host, shards: { first, last } }) => ({
        host,
        at: at + shards[first]!,
        bytes: shards[last]! - shards[first]!,
      }));
  for (const level of group.topology.sharded.toReversed()) {
    const messages = { sends: locate(listReceives(level)), receives: locate(level.sends) };
    yield* exchangeKnownSizes(group, messages, sparse ? sparseCodec : undefined);
  }
}

export function* allGather<Wait>(group: Group<Wait>, gather: Gather): Generator<Wait, void> {
  if (group.hosts.length > 1) yield* group.runOnLeader(() => gatherAsLeader(group, gather));
}

function* exchangeAll<Wait>(
  group: Group<Wait>,
  { sends, receives }: AllToAll,
): Generator<Wait, readonly number[]> {
  const { rank, arena } = group;
  const sizes = sends.map(({ bytes }) => bytes);
  checkCapacity(rank, sizes[rank]!, receives[rank]!.bytes);
  arena.copy(receives[rank]!.at, sends[rank]!.at, sizes[rank]!);
  const peers = listPeers(group);
  if (peers.length === 0) return sizes;
  const received = yield* exchangePairwise(group, {
    sends: peers.map((host) => ({ ...sends[host]!, host })),
    receives: peers.map((host) => ({ ...receives[host]!, host })),
  });
  peers.forEach((host, i) => (sizes[host] = received[i]!));
  return sizes;
}

/** Returns the bytes received from each host. */
export const allToAll = <Wait>(group: Group<Wait>, messages: AllToAll) =>
  group.runOnLeader(() => exchangeAll(group, messages));
