// The splitter's order (splits/row-order.ts) of rows that are sharded over several hosts, by a sample sort. A host sends
// and receives about its share of the rows, 12 bytes for each:
//
//   all-gather samples ─▶ splitters ─▶ all-to-all of labels and keys ─▶ order locally ─▶ all-to-all of the positions
import { collective, type Communicator } from '../../../base/collective.ts';
import { concatArrays } from '../../../base/concat.ts';
import { sumBy, upTo } from '../../../base/lists.ts';
import { mix } from '../../../base/mix.ts';
import { splitRange, type Range } from '../../../base/ranges.ts';
import type { World } from '../../../base/world.ts';
import { areClasses } from '../../splits/attributes.ts';
import { drawKeys, findPositions } from '../../splits/row-order.ts';

type Labels = Int32Array | Float32Array;
type Words = Labels | Uint32Array;

/** Rows that each host samples. Buckets then deviate from their mean size by about a sixth. */
const samplesPerHost = 32;

/** Sends each host its array, and returns one from each. */
async function exchange<T extends Words>(comm: Communicator, arrays: readonly T[]): Promise<T[]> {
  const Kind = arrays[0]!.constructor as new (buffer: ArrayBufferLike) => T;
  const messages = arrays.map((array) => new Uint8Array(array.slice().buffer));
  // A copy is aligned.
  return (await comm.allToAll(messages)).map((bytes) => new Kind(new Uint8Array(bytes).buffer));
}

/** The number of distinct labels of all hosts. Equal labels meet on one host. */
async function countDistinct({ size }: World, comm: Communicator, labels: Labels): Promise<number> {
  const buckets = upTo(size).map((): number[] => []);
  const float = new Float32Array(1);
  const bits = new Int32Array(float.buffer);
  for (const label of new Set(labels)) {
    float[0] = label || 0;
    buckets[mix(0, bits[0]!) % size]!.push(label);
  }
  const Kind = labels.constructor as new (values: readonly number[]) => Labels;
  const received = await exchange(
    comm,
    buckets.map((bucket) => new Kind(bucket)),
  );
  const distinct = new Set<number>();
  for (const part of received) for (const label of part) distinct.add(label);
  return sumBy(await comm.allGather(distinct.size));
}

type SortedRows = { readonly keys: Uint32Array; readonly labels: Labels };

/** Cuts this host's sorted rows into a range for each host. Rows with equal labels and keys go to the same one. */
async function cutBuckets({ size }: World, comm: Communicator, { keys, labels }: SortedRows) {
  /** A text that sorts like the row. A space precedes every character of a number. */
  const encodeRow = (row: number) => `${labels[row]} ${keys[row]!.toString(36).padStart(7, '0')}`;
  const sampled = upTo(Math.min(samplesPerHost, keys.length)).map((i, _, { length }) => {
    const { first, last } = splitRange(keys.length, length, i);
    return encodeRow(Math.floor((first + last) / 2));
  });
  const samples = (await comm.allGather(sampled)).flat().sort();
  const bounds = upTo(size - 1).map((host) => {
    const splitter = samples[Math.floor(((host + 1) * samples.length) / size)]!;
    let [low, high] = [0, keys.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (encodeRow(middle) < splitter) low = middle + 1;
      else high = middle;
    }
    return low;
  });
  return upTo(size).map((host): Range => ({
    first: bounds[host - 1] ?? 0,
    last: bounds[host] ?? keys.length,
  }));
}

export type ShardedRows = {
  /** The rows of this host, and the number of all rows. */
  readonly own: Range;
  readonly rows: number;
  /** Those of this host's rows, if splits are stratified. */
  readonly labels: Labels | undefined;
};

/** The position of each of this host's rows among all rows. All hosts must call this. */
export function findShardedPositions(
  world: World,
  { own, rows, labels: given }: ShardedRows,
  seed: number,
): Promise<Int32Array> {
  return collective(world, 'row order', async (comm) => {
    const keys = drawKeys(seed, own);
    const isStratified = given && areClasses(await countDistinct(world, comm, given), rows);
    const labels = isStratified ? given : new Int32Array(keys.length);
    const local = findPositions({ keys, labels }, rows);
    const sorted = { keys: keys.slice(), labels: labels.slice() };
    for (let row = 0; row < local.length; row++) {
      sorted.keys[local[row]!] = keys[row]!;
      sorted.labels[local[row]!] = labels[row]!;
    }
    const buckets = await cutBuckets(world, comm, sorted);
    const send = <T extends Words>(values: T, ranges: readonly Range[]) =>
      exchange(
        comm,
        ranges.map(({ first, last }) => values.subarray(first, last) as T),
      );
    const received = await send(sorted.keys, buckets);
    const Kind = labels.constructor as new (length: number) => Labels;
    // Ties keep the order of their senders, which is that of the rows.
    const bucket = {
      keys: concatArrays(received, Uint32Array),
      labels: concatArrays(await send(sorted.labels, buckets), Kind),
    };
    const before = sumBy((await comm.allGather(bucket.keys.length)).slice(0, world.rank));
    const positions = findPositions(bucket, rows).map((position) => before + position);
    let end = 0;
    const senders = received.map(({ length }) => ({ first: end, last: (end += length) }));
    const returned = concatArrays(await send(positions, senders), Int32Array);
    return local.map((position) => returned[position]!);
  });
}
