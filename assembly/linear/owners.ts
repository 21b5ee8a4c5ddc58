// Gives each column of sparse rows an owner among the partitions that use it.
//
//   marks    a bitmap of `words` 32-bit words for each partition: the columns that its rows use
//   owner    of a column in word i: the first partition that uses it, counting from i mod partitions, in a circle
//
// Each kernel looks at the columns of one `partition` in words [first, last). All partitions find the same owners.

// @ts-ignore: decorator
@inline
function loadMarks(words: i32, partition: i32, word: i32, marks: usize): u32 {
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

/**
 * Adds to two i32 for each partition p. taken[p]: the columns of `partition` that p owns. common[p]: the columns that
 * `partition` owns and p uses, 0 for `partition` itself.
 */
export function owners_count(
  first: i32, last: i32, words: i32, partitions: i32, partition: i32, marks: usize, taken: usize, common: usize,
): void {
  for (let word = first; word < last; word++) {
    let remaining = loadMarks(words, partition, word, marks);
    for (let owner = word % partitions; remaining; owner = owner + 1 == partitions ? 0 : owner + 1) {
      const owned = remaining & loadMarks(words, owner, word, marks);
      remaining ^= owned;
      advance(taken, owner, popcnt(owned));
      for (let p = 0; owner == partition && p < partitions; p++) {
        if (p != partition) advance(common, p, popcnt(owned & loadMarks(words, p, word, marks)));
      }
    }
  }
}

/**
 * Gives each column of `partition` a place. Columns of one owner get consecutive places, ascending. Arrays are i32.
 *
 *   next     by owner: the place of its next column. The columns that `partition` owns must begin at 0
 *   listed   by partition p: the index in `ids` at which the list of p continues
 *   places   gets the place of each column of `partition` in these words, in the order of the columns
 *   ids      gets each own column at its place, and in the list of p the places of the own columns that p uses
 */
export function owners_place(
  first: i32, last: i32, words: i32, partitions: i32, partition: i32, marks: usize, next: usize, listed: usize,
  places: usize, ids: usize,
): void {
  for (let word = first; word < last; word++) {
    const used = loadMarks(words, partition, word, marks);
    let remaining = used;
    for (let owner = word % partitions; remaining; owner = owner + 1 == partitions ? 0 : owner + 1) {
      const owned = remaining & loadMarks(words, owner, word, marks);
      remaining ^= owned;
      const start = advance(next, owner, popcnt(owned));
      for (let bits = owned, place = start; bits; bits &= bits - 1, place++) {
        store<i32>(places + (<usize>popcnt(used & ~bits & (bits - 1)) << 2), place);
        if (owner == partition) store<i32>(ids + (<usize>place << 2), (word << 5) + ctz(bits));
      }
      for (let p = 0; owner == partition && p < partitions; p++) {
        if (p == partition) continue;
        for (let bits = owned & loadMarks(words, p, word, marks); bits; bits &= bits - 1) {
          store<i32>(ids + (<usize>advance(listed, p, 1) << 2), start + popcnt(owned & ~bits & (bits - 1)));
        }
      }
    }
    places += <usize>popcnt(used) << 2;
  }
}
