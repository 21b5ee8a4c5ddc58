// How the splitter and the metrics combine the rows of several hosts. Each host runs the same steps on its own rows, and holds about its
// share of whatever they compute. core/parallel/host-peers.ts connects the hosts. Pure.
//
//   by key     a hash of the key names its owner, on which equal keys meet
//   by order   all-gather samples ─▶ splitters ─▶ all-to-all of the buckets ─▶ sort locally
import { sumBy, upTo } from '../../base/lists.ts';
import { mix } from '../../base/mix.ts';
import { splitRange, type Range } from '../../base/ranges.ts';
import { type Steps } from '../../base/steps.ts';
import { sortListInSteps } from '../../base/sort-in-steps.ts';
import { encodeValues } from './equal-keys.ts';

export type Peers = {
  readonly hosts: number;
  readonly rank: number;
  /** Set if they are the threads of one host (core/parallel/thread-peers.ts), so that more of them have no more memory. */
  readonly sharesMemory?: true;
  /** The values of all hosts, by rank. */
  gather<T>(value: T): Steps<readonly T[]>;
  /** Takes a value for each host, and returns one from each. */
  allToAll<T>(values: readonly T[]): Steps<readonly T[]>;
};

/** Peers that can also take turns, as the greedy steps of the splitter do. */
export type OrderedPeers = Peers & {
  /** Each host in turn changes `state`, as the rank before has left it. */
  passAlong<T>(state: T, update: (state: T) => Steps): Steps;
};

export const singleHostPeers: OrderedPeers = {
  hosts: 1,
  rank: 0,
  *gather(value) {
    yield;
    return [value];
  },
  *allToAll(values) {
    yield;
    return values;
  },
  passAlong: (state, update) => update(state),
};

/** Numbers the items of all hosts, of which this one has `count`. `first`: the number of its first item. */
export function* numberItems({ gather, rank }: Peers, count: number) {
  const counts = yield* gather(count);
  return { first: sumBy(counts.slice(0, rank)), total: sumBy(counts) };
}

/** The keys of each owner. */
function routeKeys({ hosts }: Peers, keys: Iterable<number>): number[][] {
  const lists = upTo(hosts).map((): number[] => []);
  const float = new Float32Array(1);
  const bits = new Int32Array(float.buffer);
  for (const key of keys) {
    float[0] = key || 0;
    lists[mix(key | 0, bits[0]!) % hosts]!.push(key);
  }
  return lists;
}

export function* countDistinct(peers: Peers, values: ArrayLike<number>): Steps<number> {
  const { firstRows } = yield* encodeValues(values);
  if (peers.hosts === 1) return firstRows.length;
  const own = Array.from(firstRows, (row) => values[row]!);
  const owned = new Set((yield* peers.allToAll(routeKeys(peers, own))).flat());
  return sumBy(yield* peers.gather(owned.size));
}

/** The entries that this host owns. `merge` combines the values of a key, in the order of the ranks. */
export function* mergeOnOwners<Value>(
  peers: Peers,
  entries: ReadonlyMap<number, Value>,
  merge: (earlier: Value, later: Value) => Value,
): Steps<ReadonlyMap<number, Value>> {
  if (peers.hosts === 1) return entries;
  const withValues = (keys: number[]) => ({ keys, values: keys.map((key) => entries.get(key)!) });
  const received = yield* peers.allToAll(routeKeys(peers, entries.keys()).map(withValues));
  const owned = new Map<number, Value>();
  for (const { keys, values } of received) {
    keys.forEach((key, i) => {
      owned.set(key, owned.has(key) ? merge(owned.get(key)!, values[i]!) : values[i]!);
    });
  }
  return owned;
}

/** The values of `keys`, from whichever host has them in its `entries`. */
export function* lookUp(
  peers: Peers,
  entries: ReadonlyMap<number, number>,
  keys: Iterable<number>,
): Steps<ReadonlyMap<number, number | undefined>> {
  if (peers.hosts === 1) return entries;
  const owned = yield* mergeOnOwners(peers, entries, (value) => value);
  const requests = routeKeys(peers, new Set(keys));
  const received = yield* peers.allToAll(requests);
  const replies = yield* peers.allToAll(received.map((list) => list.map((key) => owned.get(key))));
  return new Map(requests.flatMap((list, host) => list.map((key, i) => [key, replies[host]![i]])));
}

/** Compared field by field. */
type SortKey = readonly (number | string)[];

function compareKeys(a: SortKey, b: SortKey): number {
  const i = a.findIndex((field, at) => field !== b[at]);
  if (i < 0) return 0;
  return a[i]! < b[i]! ? -1 : 1;
}

/** Items that each host samples. Buckets then deviate from their mean size by about a sixth. */
const samplesPerHost = 32;

/** Cuts this host's `count` sorted items into a range for each host. Items with equal keys go to the same one. */
export function* cutBuckets(
  { hosts, gather }: Peers,
  count: number,
  readKey: (index: number) => SortKey,
): Steps<readonly Range[]> {
  const sampled = upTo(Math.min(samplesPerHost, count)).map((i, _, { length }) => {
    const { first, last } = splitRange(count, length, i);
    return readKey(Math.floor((first + last) / 2));
  });
  const samples = (yield* gather(sampled)).flat().sort(compareKeys);
  const bounds = upTo(hosts - 1).map((host) => {
    const splitter = samples[Math.floor(((host + 1) * samples.length) / hosts)]!;
    let [low, high] = [0, count];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (compareKeys(readKey(middle), splitter) < 0) low = middle + 1;
      else high = middle;
    }
    return low;
  });
  return upTo(hosts).map((host) => ({ first: bounds[host - 1] ?? 0, last: bounds[host] ?? count }));
}

/** This host's range of the items of all hosts, in ascending order of their `fields`. */
export function* sortOverHosts<Item>(
  peers: Peers,
  items: readonly Item[],
  fields: readonly ((item: Item) => number)[],
): Steps<readonly Item[]> {
  const compare = (a: Item, b: Item) => {
    for (let i = 0; i < fields.length; i++) {
      const x = fields[i]!(a);
      const y = fields[i]!(b);
      if (x !== y) return x < y ? -1 : 1;
    }
    return 0;
  };
  const sorted = yield* sortListInSteps(items, compare);
  if (peers.hosts === 1) return sorted;
  const buckets = yield* cutBuckets(peers, sorted.length, (i) =>
    fields.map((read) => read(sorted[i]!)),
  );
  const parts = yield* peers.allToAll(buckets.map(({ first, last }) => sorted.slice(first, last)));
  return parts.flatMap((part) => part).sort(compare);
}
