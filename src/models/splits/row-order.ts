// The order in which the splitter deals out independent rows: by the text of their class, then by a random key, then by
// their number. Several hosts find it by a sample sort, in which each sends and receives 12 bytes for each of its rows. Pure.
import { concatArrays } from '../../base/concat.ts';
import { createPrng, skipDraws } from '../../base/prng.ts';
import type { Range } from '../../base/ranges.ts';
import type { Steps } from '../../base/steps.ts';
import { areClasses, findShard, listStrata, type RowAttributes } from './attributes.ts';
import { countDistinct, cutBuckets, numberItems } from './peers.ts';

type KeyedRows = Pick<RowAttributes, 'labels'> & { readonly keys: ArrayLike<number> };

/** The random keys of a range of the rows. */
export function drawKeys(seed: number, { first, last }: Range): Uint32Array {
  const prng = skipDraws(createPrng(seed), first);
  const keys = new Uint32Array(last - first);
  for (let row = 0; row < keys.length; row++) keys[row] = prng.uint32();
  return keys;
}

function sortByKey(keys: ArrayLike<number>): Int32Array {
  // Packs each row with its key in the high 32 bits. Such 64-bit words sort without a comparator or objects.
  const words = new Uint32Array(2 * keys.length);
  for (let row = 0; row < keys.length; row++) {
    words[2 * row] = row;
    words[2 * row + 1] = keys[row]!;
  }
  new BigUint64Array(words.buffer).sort();
  const order = new Int32Array(keys.length);
  for (let i = 0; i < order.length; i++) order[i] = words[2 * i]!;
  return order;
}

/** The position of each of these rows among them. `rows`: those of all hosts. */
function findLocalPositions({ keys, labels }: KeyedRows, rows: number): Int32Array {
  const positions = new Int32Array(keys.length);
  let position = 0;
  for (const stratum of listStrata(labels, sortByKey(keys), rows)) {
    for (let i = 0; i < stratum.length; i++) positions[stratum[i]!] = position++;
  }
  return positions;
}

type Labels = Int32Array | Float32Array;

/** The position of each of this host's rows among all rows. */
export function* findPositions(attributes: RowAttributes, seed: number): Steps<Int32Array> {
  const [{ peers, own }, { rows }] = [findShard(attributes), attributes];
  const keys = drawKeys(seed, own);
  if (peers.hosts === 1) return findLocalPositions({ keys, labels: attributes.labels }, rows);
  const given = attributes.labels as Labels | undefined;
  const isStratified = given && areClasses(yield* countDistinct(peers, given), rows);
  const labels = isStratified ? given : new Int32Array(keys.length);
  const local = findLocalPositions({ keys, labels }, rows);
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
  const positions = findLocalPositions(bucket, rows).map((position) => before + position);
  let end = 0;
  const senders = received.map(({ length }) => ({ first: end, last: (end += length) }));
  const returned = concatArrays(yield* send(positions, senders), Int32Array);
  return local.map((position) => returned[position]!);
}
