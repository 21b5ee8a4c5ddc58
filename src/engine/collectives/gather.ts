// All-gather and all-to-all. Each host sends directly to every other, in one step.
import { SystemError } from '../../base/errors.ts';
import { listPeers, type Group } from './group.ts';
import type { AllToAll, Gather } from './operations.ts';
import { sparseCodec } from './compression.ts';
import { exchangeKnownSizes } from '#node/engine/collectives/compression';

export function* allGather<Wait>(
  group: Group<Wait>,
  { at, shards, sparse }: Gather,
): Generator<Wait, void> {
  if (group.hosts.length === 1) return;
  yield* group.runOnLeader(() => {
    const locate = (host: number, shard: number) => ({
      host,
      at: at + shards[shard]!,
      bytes: shards[shard + 1]! - shards[shard]!,
    });
    const peers = listPeers(group);
    const sends = peers.map((host) => locate(host, group.rank));
    const receives = peers.map((host) => locate(host, host));
    return exchangeKnownSizes(group, { sends, receives }, sparse ? sparseCodec : undefined);
  });
}

/** @throws ERR_PROGRAM if the message of `host` is longer than the range that receives it */
export function checkCapacity(host: number, bytes: number, capacity: number): void {
  if (bytes <= capacity) return;
  const rule = `a collective can receive ${capacity} bytes from rank ${host}`;
  throw new SystemError('ERR_PROGRAM', `${rule}, got ${bytes}: enlarge its entry in "receives"`);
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
  const received = yield* group.exchange(
    peers.map((host) => ({ ...sends[host]!, host })),
    peers.map((host) => ({ ...receives[host]!, host })),
  );
  peers.forEach((host, i) => (sizes[host] = received[i]!));
  return sizes;
}

/** Returns the bytes received from each host. */
export const allToAll = <Wait>(group: Group<Wait>, messages: AllToAll) =>
  group.runOnLeader(() => exchangeAll(group, messages));
