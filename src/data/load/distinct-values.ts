// Merges the distinct values of all hosts: categories, words, and the ids of users and items. A hash assigns each value
// to an owner, so a host sends its own values once and about one copy of the result, however many hosts there are.
//
//   local values ── all-to-all by hash ─▶ owners drop duplicates and add counts ── all-gather ─▶ restore the order
//
// The hosts' shares follow each other in rank order. So the result is in order of first appearance, as on a single host.
import { concatArrays } from '../../base/concat.ts';
import { sumBy } from '../../base/lists.ts';
import { bucketValues, createSelector, LINE_FEED, type ValueList } from '../parse/value-lists.ts';
import { exchangeValues } from './shared-tasks.ts';
import type { Session } from './session.ts';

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

/** Keeps the first occurrence of each value in the messages of all hosts, with its total count. */
async function mergeMessages(session: Session, messages: readonly Message[]): Promise<Shard> {
  const { arena } = session;
  const all = concatMessages(messages);
  const mark = arena.mark();
  const { entries } = await internValues(session, all);
  const numbers = arena.i32.subarray(entries / 4);
  const firsts = new Uint32Array(all.size);
  let [i, distinct] = [0, 0];
  const sizes = messages.map(({ size }) => {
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

/** The union of the hosts' lists of distinct values. All hosts must call this. */
export async function allReduceValues(session: Session, local: ValueList): Promise<ValueList> {
  const { comm, world } = session;
  const received = await exchangeValues(session, partitionValues(local, world.size));
  const shard = await mergeMessages(session, received);
  return interleaveShards(await comm.allGather(shard));
}

/** Replaces the counts in each map by those of all hosts. Keys have no line feeds. All hosts must call this. */
export async function allReduceCounts(
  session: Session,
  maps: readonly Map<string, number>[],
): Promise<void> {
  const counts = Uint32Array.from(maps.flatMap((map) => [...map.values()]));
  const lines = Buffer.concat(
    maps.map((map, i) => Buffer.from(Array.from(map.keys(), (key) => `${i} ${key}\n`).join(''))),
  );
  for (const map of maps) map.clear();
  const all = await allReduceValues(session, { size: counts.length, lines, counts });
  const text = Buffer.from(all.lines.buffer);
  let at = 0;
  for (const count of all.counts) {
    const end = text.indexOf(LINE_FEED, at);
    const line = text.toString('utf8', at, end);
    maps[parseInt(line, 10)]!.set(line.slice(line.indexOf(' ') + 1), count);
    at = end + 1;
  }
}
