// Gives each element of a sparse pattern an owner among the partitions that use it (src/engine/collectives/sparse-owners.ts).
//
//   marks    a bitmap of `words` 32-bit words for each partition: the elements that it uses
//   owner    of an element in word i: the first partition that uses it, counting from i mod partitions, in a circle
//
// The kernels work on words [first, last). All partitions find the same owners.

// @ts-ignore: decorator
@inline
export function loadMarks(words: i32, partition: i32, word: i32, marks: usize): u32 {
  return load<u32>(marks + ((<usize>partition * <usize>words + <usize>word) << 2));
}

/** Adds `count` to the i32 of a partition, and returns what it was before. */
// @ts-ignore: decorator
@inline
function advance(counts: usize, partition: i32, count: i32): i32 {
  const at = counts + (<usize>partition << 2), before = load<i32>(at);
  store<i32>(at, before + count);
  return before;
}

/** Sets the bits of n indices in one bitmap. Returns −1, or the position of the first index outside [0, length). */
export function owners_mark(n: i32, length: i32, indices: usize, bitmap: usize): i32 {
  for (let i = 0; i < n; i++) {
    const index = load<u32>(indices + (<usize>i << 2));
    if (index >= <u32>length) return i;
    const word = bitmap + (<usize>(index >>> 5) << 2);
    store<u32>(word, load<u32>(word) | (1 << (index & 31)));
  }
  return -1;
}

/** counts[p] += the number of elements of `partition` that p owns, i32. */
export function owners_count(
  first: i32, last: i32, words: i32, partitions: i32, partition: i32, marks: usize, counts: usize,
): void {
  for (let word = first; word < last; word++) {
    let remaining = loadMarks(words, partition, word, marks);
    for (let owner = word % partitions; remaining; owner = owner + 1 == partitions ? 0 : owner + 1) {
      const owned = remaining & loadMarks(words, owner, word, marks);
      remaining ^= owned;
      advance(counts, owner, popcnt(owned));
    }
  }
}

/**
 * Gives each element of `partition` a position. Elements of one owner get consecutive positions, ascending. Arrays are i32.
 *
 *   next        by owner: the position of its next element. Those that `partition` owns must begin at 0
 *   positions   gets the position of each element of `partition` in these words, in the order of the elements
 *   ids         gets the index of each element that `partition` owns, at its position
 */
@binding
export function owners_place(
  first: i32, last: i32, words: i32, partitions: i32, partition: i32, marks: usize, next: usize, positions: usize,
  ids: usize,
): void {
  for (let word = first; word < last; word++) {
    const used = loadMarks(words, partition, word, marks);
    let remaining = used;
    for (let owner = word % partitions; remaining; owner = owner + 1 == partitions ? 0 : owner + 1) {
      const owned = remaining & loadMarks(words, owner, word, marks);
      remaining ^= owned;
      for (let bits = owned, position = advance(next, owner, popcnt(owned)); bits; bits &= bits - 1, position++) {
        store<i32>(positions + (<usize>popcnt(used & ~bits & (bits - 1)) << 2), position);
        if (owner == partition) store<i32>(ids + (<usize>position << 2), (word << 5) + ctz(bits));
      }
    }
    positions += <usize>popcnt(used) << 2;
  }
}

/** Replaces each of n indices by its position. `before`: for each word of `bitmap`, the number of bits before it. */
export function owners_renumber(n: i32, indices: usize, bitmap: usize, before: usize, positions: usize): void {
  for (const end = indices + (<usize>n << 2); indices < end; indices += 4) {
    const index = load<u32>(indices), word = <usize>(index >>> 5) << 2;
    const rank = load<u32>(before + word) + popcnt(load<u32>(bitmap + word) & ((1 << (index & 31)) - 1));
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
