// The order in which the splitter deals out independent rows: by the text of their class, then by a random key, then by
// their number. core/holdout/sharded-order.ts computes it for rows on several hosts. Pure.
import { createPrng, skipDraws } from '../../base/prng.ts';
import type { Range } from '../../base/ranges.ts';
import { listStrata, type RowAttributes } from './attributes.ts';

export type KeyedRows = Pick<RowAttributes, 'labels'> & { readonly keys: ArrayLike<number> };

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
export function findPositions({ keys, labels }: KeyedRows, rows: number): Int32Array {
  const positions = new Int32Array(keys.length);
  let position = 0;
  for (const stratum of listStrata(labels, sortByKey(keys), rows)) {
    for (let i = 0; i < stratum.length; i++) positions[stratum[i]!] = position++;
  }
  return positions;
}
