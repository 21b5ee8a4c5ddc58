// The order in which the splitter deals out independent rows: by the text of their class, then by a random key, then by
// their number. Several hosts find it by a sample sort, in which each sends and receives 12 bytes for each of its rows. Pure.
import { concatArrays } from '../../base/concat.ts';
import { listIndices } from '../../base/lists.ts';
import { createPrng, skipDraws } from '../../base/prng.ts';
import type { Range } from '../../base/ranges.ts';
import { forEachRange, type Steps } from '../../base/steps.ts';
import {
  areClasses,
  findShard,
  listStrata,
  rankClasses,
  type RowAttributes,
  type RowOrder,
} from './attributes.ts';
import { countDistinct, cutBuckets, numberItems } from './peers.ts';

type KeyedRows = Pick<RowAttributes, 'labels'> & { readonly keys: Uint32Array };

/** The random keys of a range of the rows. */
export function drawKeys(seed: number, { first, last }: Range): Uint32Array {
  const prng = skipDraws(createPrng(seed), first);
  const keys = new Uint32Array(last - first);
  for (let row = 0; row < keys.length; row++) keys[row] = prng.uint32();
  return keys;
}

/** Keys, and the rows that they belong to. */
type KeyList = { readonly keys: Uint32Array; readonly rows: Int32Array };

/** Orders a range of `from` into that of `to`, by `bits` bits of the keys after the first `skipped`. Returns where each bucket ends. */
function* spreadKeys(
  [from, to]: readonly [KeyList, KeyList],
  { first, last }: Range,
  { skipped, bits }: Readonly<Record<'skipped' | 'bits', number>>,
): Steps<Int32Array> {
  const [{ keys, rows }, shift, ends] = [from, 32 - bits, new Int32Array(2 ** bits + 1)];
  yield* forEachRange(last - first, 1, (low, high) => {
    for (let i = first + low; i < first + high; i++)
      ends[((keys[i]! << skipped) >>> shift) + 1]! += 1;
  });
  ends[0] = first;
  for (let bucket = 1; bucket < ends.length; bucket++) ends[bucket]! += ends[bucket - 1]!;
  yield* forEachRange(last - first, 2, (low, high) => {
    for (let i = first + low; i < first + high; i++) {
      const at = ends[(keys[i]! << skipped) >>> shift]!++;
      to.keys[at] = keys[i]!;
      to.rows[at] = rows[i]!;
    }
  });
  return ends.subarray(0, -1);
}

/**
 * Sorts the rows by their random 32-bit keys; ties keep their order. Two rounds of leading bits, each of which stays within the
 * cache, spread them over at least half as many buckets as rows, so an insertion sort has little left to do.
 */
function* sortByKey(given: Uint32Array): Steps<Int32Array> {
  const { length } = given;
  const [keys, rows] = [given.slice(), listIndices(length)];
  const coarse = { keys: new Uint32Array(length), rows: new Int32Array(length) };
  const allBits = 31 - Math.clz32(length | 4);
  const bits = Math.max(1, allBits - 14);
  let first = 0;
  for (const last of yield* spreadKeys(
    [{ keys, rows }, coarse],
    { first, last: length },
    { skipped: 0, bits },
  )) {
    yield* spreadKeys(
      [coarse, { keys, rows }],
      { first, last },
      { skipped: bits, bits: allBits - bits },
    );
    first = last;
  }
  yield* forEachRange(length, 2, (low, high) => {
    for (let i = low; i < high; i++) {
      const [key, row] = [keys[i]!, rows[i]!];
      let to = i;
      for (; to > 0 && keys[to - 1]! > key; to--) {
        keys[to] = keys[to - 1]!;
        rows[to] = rows[to - 1]!;
      }
      keys[to] = key;
      rows[to] = row;
    }
  });
  return rows;
}

/** The position of each of these rows among them. `rows`: those of all hosts. */
function* findLocalPositions({ keys, labels }: KeyedRows, rows: number): Steps<Int32Array> {
  const positions = new Int32Array(keys.length);
  let before = 0;
  for (const stratum of yield* listStrata(labels, yield* sortByKey(keys), rows)) {
    yield* forEachRange(stratum.length, 2, (first, last) => {
      for (let i = first; i < last; i++) positions[stratum[i]!] = before + i;
    });
    before += stratum.length;
  }
  return positions;
}

/** The keys whose leading `bits` bits are `index`. `bits` is at least 1. */
type KeyRange = Readonly<Record<'bits' | 'index', number>>;

/** Writes the positions of the rows whose keys are in a range. Other threads can do the other ranges at the same time. */
export function* placeKeyRange(
  { keys, strata, strataCount }: RowOrder,
  { bits, index }: KeyRange,
  positions: Int32Array,
): Steps {
  // Without branches, which would be unpredictable.
  const [next, sizes] = [new Int32Array(strataCount), new Int32Array(strataCount)];
  let size = 0;
  for (let row = 0; row < keys.length; row++) {
    const range = keys[row]! >>> (32 - bits);
    const stratum = strata?.[row] ?? 0;
    sizes[stratum]! += 1;
    next[stratum]! += Number(range < index);
    size += Number(range === index);
  }
  for (let stratum = 0, before = 0; stratum < strataCount; before += sizes[stratum++]!)
    next[stratum]! += before;
  const [own, ownKeys] = [new Int32Array(size), new Uint32Array(size)];
  for (let row = 0, i = 0; i < size; row++) {
    own[i] = row;
    ownKeys[i] = keys[row]! << bits;
    i += Number(keys[row]! >>> (32 - bits) === index);
  }
  const sorted = yield* sortByKey(ownKeys);
  for (let i = 0; i < size; i++) {
    const row = own[sorted[i]!]!;
    positions[row] = next[strata?.[row] ?? 0]!++;
  }
}

type Labels = Int32Array | Float32Array;

/** The position of each of this host's rows among all rows. */
export function* findPositions(attributes: RowAttributes, seed: number): Steps<Int32Array> {
  const [{ peers, own }, { rows }] = [findShard(attributes), attributes];
  const keys = drawKeys(seed, own);
  if (attributes.order)
    return yield* attributes.order({ keys, ...(yield* rankClasses(attributes.labels, rows)) });
  if (peers.hosts === 1)
    return yield* findLocalPositions({ keys, labels: attributes.labels }, rows);
  const given = attributes.labels as Labels | undefined;
  const isStratified = given && areClasses(yield* countDistinct(peers, given), rows);
  const labels = isStratified ? given : new Int32Array(keys.length);
  const local = yield* findLocalPositions({ keys, labels }, rows);
  const sorted = { keys: keys.slice(), labels: labels.slice() };
  for (let row = 0; row < local.length; row++) {
    sorted.keys[local[row]!] = keys[row]!;
    sorted.labels[local[row]!] = labels[row]!;
  }
  const readKey = (i: number) => [`${sorted.labels[i]}`, sorted.keys[i]!];
  const buckets = yield* cutBuckets(peers, keys.length, readKey);
  const send = <T extends Labels | Uint32Array>(values: T, ranges: readonly Range[]) =>
    peers.allToAll(ranges.map(({ first, last }) => values.subarray(first, last) as T));
  const received = yield* send(sorted.keys, buckets);
  const Kind = labels.constructor as new (length: number) => Labels;
  // Ties keep the order of their senders, which is that of the rows.
  const bucket = {
    keys: concatArrays(received, Uint32Array),
    labels: concatArrays(yield* send(sorted.labels, buckets), Kind),
  };
  const { first: before } = yield* numberItems(peers, bucket.keys.length);
  const positions = (yield* findLocalPositions(bucket, rows)).map((position) => before + position);
  let end = 0;
  const senders = received.map(({ length }) => ({ first: end, last: (end += length) }));
  const returned = concatArrays(yield* send(positions, senders), Int32Array);
  return local.map((position) => returned[position]!);
}
