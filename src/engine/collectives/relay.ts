// An exchange between all pairs of hosts, whose messages get shorter as hosts are added. Long messages go directly. Short
// ones are bundled, and take the routes of their receivers' shards (levels.ts).
//
//   bundle    for each message: sender, u16 │ receiver, u16 │ size, u32 │ its bytes, padded to whole words
import { limits } from '../../base/limits.ts';
import { pushAll, sumBy } from '../../base/lists.ts';
import { align } from '../memory/address.ts';
import { checkCapacity } from './check.ts';
import type { Group, Messages, Transfer } from './group.ts';
import type { Level, Route } from './levels.ts';

/** A message on its way to `host`. */
type Relayed = Transfer & { readonly from: number };

const headerBytes = 8;
const countBundledBytes = ({ bytes }: Pick<Transfer, 'bytes'>) => headerBytes + align(bytes, 4);

const selectRouted = (messages: readonly Relayed[], { shards }: Pick<Route, 'shards'>) =>
  messages.filter(({ host }) => shards.first <= host && host < shards.last);

function writeBundles(group: Group<unknown>, level: Level, held: readonly Relayed[]): Transfer[] {
  const { arena, rank } = group;
  let end = group.reserve('packed', sumBy(held, countBundledBytes));
  return level.sends
    .filter(({ host }) => host !== rank)
    .map((route) => {
      const at = end;
      for (const message of selectRouted(held, route)) {
        arena.u32[end / 4] = message.from | (message.host << 16);
        arena.u32[end / 4 + 1] = message.bytes;
        arena.copy(end + headerBytes, message.at, message.bytes);
        end += countBundledBytes(message);
      }
      return { host: route.host, at, bytes: end - at };
    });
}

function* readBundle({ u32 }: Group<unknown>['arena'], start: number, end: number) {
  for (let at = start; at < end;) {
    const [ranks, bytes] = [u32[at / 4]!, u32[at / 4 + 1]!];
    yield { from: ranks & 0xffff, host: ranks >>> 16, at: at + headerBytes, bytes };
    at += countBundledBytes({ bytes });
  }
}

/** Room for the longest bundles that can arrive in a level. */
function reserveBundles(group: Group<unknown>, level: Level, depth: number): Transfer[] {
  const messageBytes = countBundledBytes({ bytes: limits.relayedBytesMax });
  const bundles = level.sources.flatMap(({ group: { first, last }, receives }) =>
    receives
      .filter(({ host }) => host !== group.rank)
      .map(({ host, shards }) => ({
        host,
        bytes: (last - first) * (shards.last - shards.first) * messageBytes,
      })),
  );
  let end = group.reserve(
    depth,
    sumBy(bundles, ({ bytes }) => bytes),
  );
  return bundles.map(({ host, bytes }) => ({ host, bytes, at: (end += bytes) - bytes }));
}

/**
 * On the leader. A pair of hosts has at most one message each way, which both list. Returns the size of each received one.
 * @throws ERR_PROGRAM if a message is longer than its range
 */
export function* exchangePairwise<Wait>(
  group: Group<Wait>,
  { sends, receives }: Messages,
): Generator<Wait, readonly number[]> {
  const { arena, rank } = group;
  const levels = group.topology.sharded;
  if (levels.length === 1) return yield* group.exchange(sends, receives);
  const isLong = ({ bytes }: Transfer) => bytes > limits.relayedBytesMax;
  let held = sends
    .filter((send) => !isLong(send))
    .map((send): Relayed => ({ ...send, from: rank }));
  for (const [depth, level] of levels.entries()) {
    const incoming = reserveBundles(group, level, depth);
    const sizes = yield* group.exchange(writeBundles(group, level, held), incoming);
    held = selectRouted(held, level);
    incoming.forEach(({ at }, i) => pushAll(held, readBundle(arena, at, at + sizes[i]!)));
  }
  const bySender = new Map(held.map((message) => [message.from, message]));
  const missing = receives.filter(({ host }) => !bySender.has(host));
  const longSizes = [...(yield* group.exchange(sends.filter(isLong), missing))];
  return receives.map(({ host, at, bytes }) => {
    const message = bySender.get(host);
    if (message === undefined) return longSizes.shift()!;
    checkCapacity(host, message.bytes, bytes);
    arena.copy(at, message.at, message.bytes);
    return message.bytes;
  });
}
