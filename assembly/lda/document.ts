// A document's topics, in the layouts of the two samplers. The functions here read both layouts.
//
//   exact (sample.ts)           [ T | N_d | entry … ]   T entries in any order, then empty ones
//   mh (proposals.ts)           [ T | ~N_d | scale | 0 ] [ cell … ] [ entry … ]
//
//     entry  u32   n_dk << bits | k; empty: n = 0 and k = K
//     cell   u32   i << bits | k: token i of the document and its topic; K: the token has no topic yet
//     T            in `mh`: the number of topics during the first pass, while entries are a list; then −1
//
// Cells and entries are padded to multiples of 16 bytes. The entries of `mh` are a hash table with buckets of 4
// entries. Topic k belongs in bucket k × scale / 2^32. If this bucket was full when the topic was added, the topic is
// in the next one (cyclically) that had room. So a search may end at the first empty entry, and there is always one.
// If the table has room for all topics, each bucket has its own 4 topics.

/** Bytes before a document's cells. */
// @ts-ignore: decorator
@inline
export const HEADER_BYTES: i32 = 16;

/** The scale at which every topic has its own entry, without collisions. */
// @ts-ignore: decorator
@inline
const DIRECT: u32 = 1 << 30;

/** Bytes of a document of n tokens: its head, and an entry for each topic that its tokens can have. */
// @ts-ignore: decorator
@inline
export function exactBytes(n: i32, k: i32): i32 {
  return 8 + (((min(n, k) + 3) & ~3) << 2);
}

/** Bytes of the cells of n tokens. */
// @ts-ignore: decorator
@inline
export function cellBytes(n: i32): i32 {
  return ((n + 3) & ~3) << 2;
}

/** Number of buckets for a document of n tokens: room for min(n, K) topics and one empty entry, or for all K topics. */
// @ts-ignore: decorator
@inline
export function countBuckets(n: i32, k: i32): i32 {
  return min((n + 4) >> 2, (k + 3) >> 2);
}

// @ts-ignore: decorator
@inline
export function hashScale(buckets: i32, k: i32): u32 {
  return buckets == (k + 3) >> 2 ? DIRECT : <u32>((<u64>buckets << 32) / <u64>k);
}

/** N_d, the number of tokens of a document. */
// @ts-ignore: decorator
@inline
export function documentLength(document: usize): i32 {
  const n = load<i32>(document, 4);
  return n < 0 ? ~n : n;
}

/** Number of entries to read. Entries with n = 0 are empty. */
// @ts-ignore: decorator
@inline
export function countEntries(document: usize, k: i32): i32 {
  const n = load<i32>(document, 4);
  return n < 0 ? countBuckets(~n, k) << 2 : load<i32>(document);
}

/** Address of the first entry. */
// @ts-ignore: decorator
@inline
export function entriesAddress(document: usize): usize {
  const n = load<i32>(document, 4);
  const head = n < 0 ? HEADER_BYTES + cellBytes(~n) : 8;
  return document + <usize>head;
}

/** Address of the next document. */
// @ts-ignore: decorator
@inline
export function nextDocument(document: usize, k: i32): usize {
  const n = load<i32>(document, 4);
  const bytes = n < 0 ? mhBytes(~n, k) : exactBytes(n, k);
  return document + <usize>bytes;
}

/** Bytes of a document of n tokens in the `mh` layout. */
// @ts-ignore: decorator
@inline
export function mhBytes(n: i32, k: i32): i32 {
  return HEADER_BYTES + cellBytes(n) + (countBuckets(n, k) << 4);
}

// @ts-ignore: decorator
@inline
function homeBucket(topic: i32, scale: u32): i32 {
  return <i32>((<u64>topic * <u64>scale) >>> 32);
}

/** Address of a topic's entry, or of the empty entry where it would be inserted. `empty` is K. */
// @ts-ignore: decorator
@inline
export function findSlot(topic: i32, scale: u32, buckets: i32, mask: i32, empty: i32, entries: usize): usize {
  const topics = i32x4.splat(topic), masks = i32x4.splat(mask), empties = i32x4.splat(empty);
  let b = homeBucket(topic, scale);
  while (true) {
    const bucket = entries + (<usize>b << 4), entry = v128.load(bucket);
    const matches = i32x4.bitmask(i32x4.eq(v128.and(entry, masks), topics));
    if (matches) return bucket + (<usize>ctz(matches) << 2);
    const free = i32x4.bitmask(i32x4.eq(entry, empties));
    if (free) return bucket + (<usize>ctz(free) << 2);
    b = b + 1 == buckets ? 0 : b + 1;
  }
}

/** Empties an entry, and moves back the topics that overflowed from its bucket into later ones. */
export function removeEntry(slot: usize, scale: u32, buckets: i32, mask: i32, empty: i32, entries: usize): void {
  let hole = slot, b = <i32>((slot - entries) >>> 4);
  const empties = i32x4.splat(empty);
  let full = !v128.any_true(i32x4.eq(v128.load(entries + (<usize>b << 4)), empties));
  store<u32>(hole, empty);
  if (!full || scale == DIRECT) return;
  let c = b;
  while (true) {
    c = c + 1 == buckets ? 0 : c + 1;
    const bucket = entries + (<usize>c << 4);
    full = !v128.any_true(i32x4.eq(v128.load(bucket), empties));
    for (let at = bucket; at < bucket + 16; at += 4) {
      const entry = load<u32>(at);
      if (entry == <u32>empty) continue;
      let distance = c - homeBucket(entry & mask, scale), holeDistance = c - b;
      if (distance < 0) distance += buckets;
      if (holeDistance < 0) holeDistance += buckets;
      if (distance < holeDistance) continue;
      store<u32>(hole, entry);
      store<u32>(at, empty);
      hole = at;
      b = c;
      break;
    }
    if (!full) return;
  }
}
