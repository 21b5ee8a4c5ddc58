// Gives each element of a sparse pattern an owner among the partitions that use it (src/engine/collectives/sparse-owners.ts).
//
//   marks    a bitmap of `words` 32-bit words for each partition: the elements that it uses
//   owner    of an element in word i: the first partition that uses it, counting from i mod partitions, in a circle
//   used     the bitmap of the elements that any partition uses; `before`: for each of its words, the bits before it
//   table    an i32 for each used element: first the highest claim, then its owner, then its position in order of owners
//
// The kernels work on words [first, last). All partitions find the same owners.

// @ts-ignore: decorator
@inline
export function loadMarks(words: i32, partition: i32, word: i32, marks: usize): u32 {
  return load<u32>(marks + ((<usize>partition * <usize>words + <usize>word) << 2));
}

/** The number of set bits before bit `index`. */
// @ts-ignore: decorator
@inline
function countBefore(index: u32, bitmap: usize, before: usize): u32 {
  const word = <usize>(index >>> 5) << 2;
  return load<u32>(before + word) + popcnt(load<u32>(bitmap + word) & ((1 << (index & 31)) - 1));
}

/** The address of the table's entry for the lowest bit of `bits`. */
// @ts-ignore: decorator
@inline
function findEntry(word: i32, bits: u32, used: usize, before: usize, table: usize): usize {
  return table + (<usize>countBefore((word << 5) + ctz(bits), used, before) << 2);
}

/** Adds 1 to the i32 of a partition, and returns what it was before. */
// @ts-ignore: decorator
@inline
function advance(counts: usize, partition: i32): i32 {
  const at = counts + (<usize>partition << 2), before = load<i32>(at);
  store<i32>(at, before + 1);
  return before;
}

// @ts-ignore: decorator
@inline
function setBit(index: u32, bitmap: usize): void {
  const word = bitmap + (<usize>(index >>> 5) << 2);
  store<u32>(word, load<u32>(word) | (1 << (index & 31)));
}

/** Sets the bits of n indices in one bitmap. Returns −1, or the position of the first index outside [0, length). */
export function owners_mark(n: i32, length: i32, indices: usize, bitmap: usize): i32 {
  for (let i = 0; i < n; i++) {
    const index = load<u32>(indices + (<usize>i << 2));
    if (index >= <u32>length) return i;
    setBit(index, bitmap);
  }
  return -1;
}

/** Raises the claims of the elements in `bitmap` to that of their partition: from `partitions` for the first in turn, down to 1. */
@binding
export function owners_claim(
  first: i32, last: i32, partitions: i32, partition: i32, bitmap: usize, used: usize, before: usize, table: usize,
): void {
  for (let word = first; word < last; word++) {
    let bits = load<u32>(bitmap + (<usize>word << 2));
    if (!bits) continue;
    for (const claim = 1 + (word + partitions - 1 - partition) % partitions; bits; bits &= bits - 1) {
      const entry = findEntry(word, bits, used, before, table);
      store<i32>(entry, max(load<i32>(entry), claim));
    }
  }
}

/** Replaces each claim by its partition. counts[p] += the number of elements that p owns, i32. */
export function owners_count(
  first: i32, last: i32, partitions: i32, used: usize, before: usize, table: usize, counts: usize,
): void {
  for (let word = first; word < last; word++) {
    const turn = word % partitions;
    for (let bits = load<u32>(used + (<usize>word << 2)); bits; bits &= bits - 1) {
      const entry = findEntry(word, bits, used, before, table), claim = load<i32>(entry);
      const owner = turn - claim + select(partitions, 0, turn < claim);
      store<i32>(entry, owner);
      advance(counts, owner);
    }
  }
}

/** Replaces each of n owners by that owner's `next` position, i32, and advances it. */
export function owners_sort(n: i32, table: usize, next: usize): void {
  for (const end = table + (<usize>n << 2); table < end; table += 4) store<i32>(table, advance(next, load<i32>(table)));
}

/** For each element in `bitmap`, sets the bit of its position in `sorted`. */
export function owners_permute(
  first: i32, last: i32, bitmap: usize, used: usize, before: usize, table: usize, sorted: usize,
): void {
  for (let word = first; word < last; word++) {
    for (let bits = load<u32>(bitmap + (<usize>word << 2)); bits; bits &= bits - 1) {
      setBit(load<u32>(findEntry(word, bits, used, before, table)), sorted);
    }
  }
}

/**
 * Gives each element in a partition's `bitmap` a local position: its place in `sorted`, except that the partition's own
 * elements, the `owned` ones from `firstOwned` on, come first. Arrays are i32.
 *
 *   positions   gets the position of each element in these words, in the order of the elements
 *   ids         gets the index of each element that the partition owns, at its position
 */
@binding
export function owners_place(
  first: i32, last: i32, firstOwned: i32, owned: i32, bitmap: usize, used: usize, before: usize, table: usize,
  sorted: usize, sortedBefore: usize, positions: usize, ids: usize,
): void {
  for (let word = first; word < last; word++) {
    for (let bits = load<u32>(bitmap + (<usize>word << 2)); bits; bits &= bits - 1, positions += 4) {
      let position = <i32>countBefore(load<u32>(findEntry(word, bits, used, before, table)), sorted, sortedBefore);
      if (position < firstOwned) position += owned;
      else if (position < firstOwned + owned) {
        position -= firstOwned;
        store<i32>(ids + (<usize>position << 2), (word << 5) + ctz(bits));
      }
      store<i32>(positions, position);
    }
  }
}

/** Replaces each of n indices by its position. `before`: for each word of `bitmap`, the number of bits before it. */
export function owners_renumber(n: i32, indices: usize, bitmap: usize, before: usize, positions: usize): void {
  for (const end = indices + (<usize>n << 2); indices < end; indices += 4) {
    const rank = countBefore(load<u32>(indices), bitmap, before);
    store<i32>(indices, load<i32>(positions + (<usize>rank << 2)));
  }
}

/** Writes the bitmap of the elements that `owner` owns to `out`. */
export function owners_mask(
  first: i32, last: i32, words: i32, partitions: i32, owner: i32, marks: usize, out: usize,
): void {
  for (let word = first; word < last; word++) {
    let owned = loadMarks(words, owner, word, marks);
    for (let p = word % partitions; owned && p != owner; p = p + 1 == partitions ? 0 : p + 1) {
      owned &= ~loadMarks(words, p, word, marks);
    }
    store<u32>(out + (<usize>word << 2), owned);
  }
}
