// Merges the distinct values of all hosts: categories, words, and the ids of users and items. A hash assigns each value
// to an owner, so a host sends its own values once and about one copy of the result, however many hosts there are.
//
//   local values ── all-to-all by hash ─▶ owners drop duplicates and add counts ── all-gather ─▶ restore the order
//
// The hosts' shares follow each other in rank order. So the result is in order of first appearance, as on a single host.
import { allReduceSums } from '../../base/collective.ts';
import { concatArrays } from '../../base/concat.ts';
import { limits } from '../../base/limits.ts';
import { findIndices, lowerBound, sumBy } from '../../base/lists.ts';
import {
  bucketValues,
  createSelector,
  findLineStarts,
  LINE_FEED,
  type ValueList,
} from '../parse/value-lists.ts';
import { exchangeValues } from './shared-tasks.ts';
import type { Session } from './session.ts';
import { gatherTopValues } from './top-values.ts';

/** `positions`: the index of each value in the list of the host that it came from. */
type Message = ValueList & { readonly positions: Uint32Array };

/** The values of an owner. `sizes`: how many of them first appear on each host. */
type Shard = Message & { readonly sizes: readonly number[] };

const concatMessages = (messages: readonly Message[]): Message => ({
  size: sumBy(messages, ({ size }) => size),
  lines: concatArrays(
    messages.map(({ lines }) => lines),
    Uint8Array,
  ),
  counts: concatArrays(
    messages.map(({ counts }) => counts),
    Uint32Array,
  ),
  positions: concatArrays(
    messages.map(({ positions }) => positions),
    Uint32Array,
  ),
});

/** The values of each owner. */
function partitionValues(list: ValueList, hosts: number): Message[] {
  const select = createSelector(list);
  return bucketValues(list, hosts).map((positions) => ({ ...select(positions), positions }));
}

/** Puts values into a new id table. `entries`: the address of their numbers, which are in order of first appearance. */
export function internValues(session: Session, { size, lines }: ValueList) {
  const { arena } = session;
  const at = arena.allocate(lines.length + 16);
  arena.u8.set(lines, at);
  return session.ask({
    kind: 'ids',
    table: 0,
    lines: { at, bytes: lines.length, count: size },
    complete: false,
  });
}

/** Keeps the first occurrence of each value in the messages of all hosts, with its total count. `received`: their sizes. */
async function mergeMessages(
  session: Session,
  all: Message,
  received: readonly number[],
): Promise<Shard> {
  const { arena } = session;
  const mark = arena.mark();
  const { entries } = await internValues(session, all);
  const numbers = arena.i32.subarray(entries / 4);
  const firsts = new Uint32Array(all.size);
  let [i, distinct] = [0, 0];
  const sizes = received.map((size) => {
    const before = distinct;
    for (const end = i + size; i < end; i++) {
      if (numbers[i] === distinct) firsts[distinct++] = i;
      else if (all.counts.length > 0) all.counts[firsts[numbers[i]!]!]! += all.counts[i]!;
    }
    return distinct - before;
  });
  arena.release(mark);
  const kept = firsts.subarray(0, distinct);
  return { ...createSelector(all)(kept), positions: kept.map((at) => all.positions[at]!), sizes };
}

/** Orders the values of all owners by the host that had them first, then by their position there. */
function interleaveShards(shards: readonly Shard[]): ValueList {
  const [all, hosts] = [concatMessages(shards), shards.length];
  const order = new Uint32Array(all.size);
  let end = 0;
  const next = shards.map(({ size }) => (end += size) - size);
  for (let rank = 0, to = 0; rank < hosts; rank++) {
    const keys = shards.map(({ sizes }, owner) =>
      new Float64Array(sizes[rank]!).map(
        (_, i) => all.positions[next[owner]! + i]! * hosts + owner,
      ),
    );
    // Each shard is in this order already, so a key only has to say whose turn it is.
    for (const key of concatArrays(keys, Float64Array).sort()) order[to++] = next[key % hosts]!++;
  }
  return createSelector(all)(order);
}

const mergeShard = (session: Session, messages: readonly Message[]): Promise<Shard> =>
  mergeMessages(
    session,
    concatMessages(messages),
    messages.map(({ size }) => size),
  );

/** The values that this host owns, merged from those of all hosts. No message is kept while it waits. */
const reduceScatterValues = (session: Session, local: ValueList): Promise<Shard> =>
  exchangeValues(session, partitionValues(local, session.world.size)).then((messages) =>
    mergeShard(session, messages),
  );

/** A short list is sent whole. If both are, each host merges both shards, which saves a round. */
async function allReducePair(session: Session, local: ValueList): Promise<ValueList> {
  const [parts, isShort] = [partitionValues(local, 2), local.lines.length <= limits.wireBytes];
  const select = (to: number) =>
    parts.map((part, owner) => (isShort || owner === to ? part : null));
  const received = await exchangeValues(session, [select(0), select(1)]);
  const merge = (owner: number) =>
    mergeShard(
      session,
      received.map((host) => host[owner]!),
    );
  if (!received.flat().includes(null)) return interleaveShards([await merge(0), await merge(1)]);
  return interleaveShards(await session.comm.allGather(await merge(session.world.rank)));
}

/** The union of the hosts' lists of distinct values. All hosts must call this. */
export async function allReduceValues(session: Session, local: ValueList): Promise<ValueList> {
  if (session.world.size === 2) return allReducePair(session, local);
  return interleaveShards(await session.comm.allGather(await reduceScatterValues(session, local)));
}

/** A map with more keys on all hosts than its entry in `maxKeys` gets only its `keptKeys` most frequent ones, or a few more. */
type CountLimit = { readonly maxKeys: readonly number[]; readonly keptKeys: number };

/** The number of each value's map, with which its line begins. */
function listMapNumbers(list: ValueList): Uint32Array {
  const { buffer, byteOffset, length } = list.lines;
  const text = Buffer.from(buffer, byteOffset, length);
  return findLineStarts(list)
    .subarray(0, list.size)
    .map((at) => parseInt(text.toString('latin1', at, text.indexOf(' ', at)), 10));
}

/** Takes the maps that exceed the limit out of a shard. Returns the rest, and of each such map its size and top values. */
async function splitOffLargeMaps(
  session: Session,
  shard: Shard,
  { maxKeys, keptKeys }: CountLimit,
) {
  const { comm, world } = session;
  const large = new Map<number, { readonly keys: number; readonly tops: readonly ValueList[] }>();
  const total = sumBy(await comm.allGather(shard.size));
  if (maxKeys.every((max) => total <= max)) return { rest: shard, large };
  const [numbers, keys] = [listMapNumbers(shard), new Int32Array(maxKeys.length)];
  for (const map of numbers) keys[map]! += 1;
  await allReduceSums(world, comm, keys);
  const [select, indices] = [createSelector(shard), numbers.map((_, i) => i)];
  for (const map of findIndices([...keys], (count, i) => count > maxKeys[i]!)) {
    const lists = [select(indices.filter((i) => numbers[i] === map))];
    const { top } = await session.ask({ kind: 'rank', lists, limit: keptKeys, areDisjoint: true });
    large.set(map, { keys: keys[map]!, tops: await gatherTopValues(session, top, keptKeys) });
  }
  const kept = indices.filter((i) => !large.has(numbers[i]!));
  let end = 0;
  const sizes = shard.sizes.map((size) => {
    const first = lowerBound(kept, end);
    return lowerBound(kept, (end += size)) - first;
  });
  const rest = { ...select(kept), positions: kept.map((i) => shard.positions[i]!), sizes };
  return { rest, large };
}

/**
 * Replaces the counts in each map by those of all hosts, and returns how many keys these have. Keys have no line feeds.
 * All hosts must call this.
 */
export async function allReduceCounts(
  session: Session,
  maps: readonly Map<string, number>[],
  limit?: CountLimit,
): Promise<number[]> {
  const counts = Uint32Array.from(maps.flatMap((map) => [...map.values()]));
  const lines = Buffer.concat(
    maps.map((map, i) => Buffer.from(Array.from(map.keys(), (key) => `${i} ${key}\n`).join(''))),
  );
  for (const map of maps) map.clear();
  const shard = await reduceScatterValues(session, { size: counts.length, lines, counts });
  const { rest = shard, large } = limit?.maxKeys.some(Number.isFinite)
    ? await splitOffLargeMaps(session, shard, limit)
    : {};
  const tops = [...(large?.values() ?? [])].flatMap((map) => map.tops);
  for (const list of [interleaveShards(await session.comm.allGather(rest)), ...tops]) {
    const text = Buffer.from(list.lines.buffer, list.lines.byteOffset, list.lines.length);
    let at = 0;
    for (const count of list.counts) {
      const end = text.indexOf(LINE_FEED, at);
      const line = text.toString('utf8', at, end);
      maps[parseInt(line, 10)]!.set(line.slice(line.indexOf(' ') + 1), count);
      at = end + 1;
    }
  }
  return maps.map((map, i) => large?.get(i)?.keys ?? map.size);
}
