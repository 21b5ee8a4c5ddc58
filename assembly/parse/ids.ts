// Hash tables that map the names of users or items to numbers. Each block of ratings has its own table, which points
// into the input text. Then one thread at a time merges its block's table into a shared one. So the shared table is
// searched once per name and block, not once per rating.
//
//   entry    0 u32 text    4 i32 bytes    8 u32 hash
//
// The number of slots is a power of two. The caller makes sure that at most half of them are used.

import { findLineFeed, hashText, isSameText } from './cells';

@binding
@unmanaged
class IdTable {
  count: i32;
  /** The number of slots − 1, and their address. A slot is an entry's number + 1 (i32); open addressing. */
  mask: u32;
  slots: u32;
  entries: u32;
  /** Of all texts. */
  bytes: i32;
  /** Address for the next text's copy; 0: texts are not copied. */
  text: u32;
  /** Address of an i32 by entry; 0: the entry is the number. */
  numbers: u32;
  /** 1: other texts are unknown. */
  isComplete: i32;
  /** Numbers given so far. */
  assigned: i32;
  /** The range of the texts, if all are integers. */
  lowest: i32;
  highest: i32;
  // Only the caller uses these.
  capacity: i32;
  textEnd: u32;
  lock: i32;
}

@inline
function idTableAt(at: usize): IdTable {
  return changetype<IdTable>(at);
}

@binding const ENTRY_BYTES: usize = 12;

function hashId(at: usize, bytes: i32): u32 {
  return <u32>hashText(at, at + bytes, 0);
}

/** Returns the entry of a text, which is added if it is new; −1 if the table is complete and does not have the text. */
function internId(table: usize, at: usize, bytes: i32, hash: u32): i32 {
  const mask = idTableAt(table).mask;
  const slots: usize = idTableAt(table).slots, entries: usize = idTableAt(table).entries;
  let slot = hash & mask;
  for (;;) {
    const entryIndex = load<i32>(slots + (<usize>slot << 2)) - 1;
    if (entryIndex < 0) break;
    const entry = entries + <usize>entryIndex * ENTRY_BYTES;
    if (load<u32>(entry, 8) == hash && load<i32>(entry, 4) == bytes) {
      if (isSameText(load<u32>(entry), at, bytes)) return entryIndex;
    }
    slot = (slot + 1) & mask;
  }
  if (idTableAt(table).isComplete != 0) return -1;
  const number = idTableAt(table).count, entry = entries + <usize>number * ENTRY_BYTES;
  const copyTo: usize = idTableAt(table).text;
  if (copyTo != 0) {
    memory.copy(copyTo, at, bytes);
    idTableAt(table).text = <u32>copyTo + bytes;
    at = copyTo;
  }
  store<u32>(entry, <u32>at);
  store<i32>(entry, bytes, 4);
  store<u32>(entry, hash, 8);
  store<i32>(slots + (<usize>slot << 2), number + 1);
  idTableAt(table).count = number + 1;
  idTableAt(table).bytes = idTableAt(table).bytes + bytes;
  return number;
}

/** Rehashes a table into `count` slots, a power of two, at `slots`. */
export function ids_slots(table: usize, slots: usize, count: u32): void {
  const entries: usize = idTableAt(table).entries, mask = count - 1, end = idTableAt(table).count;
  memory.fill(slots, 0, <usize>count << 2);
  for (let i = 0; i < end; i++) {
    let slot = load<u32>(entries + <usize>i * ENTRY_BYTES, 8) & mask;
    while (load<i32>(slots + (<usize>slot << 2)) != 0) slot = (slot + 1) & mask;
    store<i32>(slots + (<usize>slot << 2), i + 1);
  }
  idTableAt(table).mask = mask;
  idTableAt(table).slots = <u32>slots;
}

/**
 * Returns the entry of the text [at, at + bytes) in a block's table, and adds it if it is new. The slot array doubles
 * in place when it is half full, so the caller must reserve capacity for that.
 */
@inline
export function internBlockId(table: usize, at: usize, bytes: i32): i32 {
  const mask = idTableAt(table).mask;
  if (<u32>idTableAt(table).count << 1 > mask) ids_slots(table, idTableAt(table).slots, (mask + 1) << 1);
  return internId(table, at, bytes, hashId(at, bytes));
}

/** The negative number of an unknown text. It follows from the text alone, so it is the same in every file and on every host. */
@inline
function numberUnknownId(entry: usize): i32 {
  return load<i32>(entry, 8) | i32.MIN_VALUE;
}

/** numbers[e] ← the number of a block's entry e in the shared table, or `numberUnknownId`. */
export function ids_merge(block: usize, table: usize, numbers: usize): void {
  const entries: usize = idTableAt(block).entries, end = idTableAt(block).count;
  const tableNumbers: usize = idTableAt(table).numbers;
  for (let i = 0; i < end; i++) {
    const entry = entries + <usize>i * ENTRY_BYTES;
    const entryIndex = internId(table, load<u32>(entry), load<i32>(entry, 4), load<u32>(entry, 8));
    const number = tableNumbers != 0 && entryIndex >= 0 ? load<i32>(tableNumbers + (<usize>entryIndex << 2)) : entryIndex;
    store<i32>(numbers + (<usize>i << 2), entryIndex < 0 ? numberUnknownId(entry) : number);
  }
}

/** The lookups of so many texts fit into the first-level cache. */
const PREFETCHED_IDS: usize = 64;

/** Reads the slots, entries and texts for the hashes [first, last), and overwrites these. See `prefetchKnownTexts` in table.ts. */
@inline
function prefetchIds(table: usize, first: usize, last: usize): void {
  const mask = idTableAt(table).mask, slots: usize = idTableAt(table).slots, entries: usize = idTableAt(table).entries;
  if (idTableAt(table).count == 0) return;
  for (let at = first; at < last; at += 4) store<i32>(at, load<i32>(slots + (<usize>(load<u32>(at) & mask) << 2)));
  for (let at = first; at < last; at += 4) store<u32>(at, load<u32>(entries + <usize>max(load<i32>(at) - 1, 0) * ENTRY_BYTES));
  for (let at = first; at < last; at += 4) store<u32>(at, load<u8>(load<usize>(at)));
}

/** Looks up each line of [p, end) in the table, adding new texts. numbers[i] gets the entry of line i. */
export function ids_lines(p: usize, end: usize, table: usize, numbers: usize): void {
  while (p < end) {
    let last = numbers;
    for (let at = p; at < end && last < numbers + 4 * PREFETCHED_IDS; last += 4) {
      const feed = findLineFeed(at);
      store<u32>(last, hashId(at, <i32>(feed - at)));
      at = feed + 1;
    }
    prefetchIds(table, numbers, last);
    for (; numbers < last; numbers += 4) {
      const bytes = <i32>(findLineFeed(p) - p);
      store<i32>(numbers, internId(table, p, bytes, hashId(p, bytes)));
      p += bytes + 1;
    }
  }
}

/** The integer [at, at + bytes) if it is below 2^31 − 1, else −1. */
function parseInteger(at: usize, bytes: i32): i32 {
  let value: u64 = 0;
  for (let i = 0; i < bytes; i++) {
    const d = <u32>load<u8>(at + i) - 48;
    if (d > 9 || value > 2147483646) return -1;
    value = value * 10 + d;
  }
  return bytes == 0 || value > 2147483646 ? -1 : <i32>value;
}

/** Returns 1 if all texts are integers below 2^31 − 1 without leading zeros, and stores their range in the table. */
export function ids_integers(table: usize): i32 {
  const entries: usize = idTableAt(table).entries, end = idTableAt(table).count;
  let lowest = i32.MAX_VALUE, highest = -1;
  for (let i = 0; i < end; i++) {
    const entry = entries + <usize>i * ENTRY_BYTES;
    const at: usize = load<u32>(entry), bytes = load<i32>(entry, 4);
    const value = load<u8>(at) == 48 && bytes > 1 ? -1 : parseInteger(at, bytes);
    if (value < 0) return 0;
    lowest = min(lowest, value);
    highest = max(highest, value);
  }
  idTableAt(table).lowest = lowest;
  idTableAt(table).highest = highest;
  return 1;
}

/** numbers[e] ← entry e's integer value minus `base`, if this is in [0, count); else negative, as in `i32_rebase`. */
export function ids_values(table: usize, base: i32, count: i32): void {
  const entries: usize = idTableAt(table).entries, end = idTableAt(table).count;
  const numbers: usize = idTableAt(table).numbers;
  for (let i = 0; i < end; i++) {
    const entry = entries + <usize>i * ENTRY_BYTES;
    const value = parseInteger(load<u32>(entry), load<i32>(entry, 4));
    const id = value - base;
    const number = value < 0 ? numberUnknownId(entry) : <u32>id < <u32>count ? id : value | i32.MIN_VALUE;
    store<i32>(numbers + (<usize>i << 2), number);
  }
}

/** Replaces each entry x[i] with its number. An entry without a number (−1) gets the next free one. */
export function ids_number(n: i32, table: usize, x: usize): void {
  const numbers: usize = idTableAt(table).numbers;
  let next = idTableAt(table).assigned;
  for (let i = 0; i < n; i++, x += 4) {
    const cell = numbers + (<usize>load<i32>(x) << 2);
    let number = load<i32>(cell);
    if (number < 0) {
      number = next++;
      store<i32>(cell, number);
    }
    store<i32>(x, number);
  }
  idTableAt(table).assigned = next;
}

/**
 * Writes all texts in the order of their numbers, each with a line feed. order: scratch of entries × i32. Returns the
 * number of bytes.
 */
export function ids_texts(table: usize, order: usize, to: usize): usize {
  const entries: usize = idTableAt(table).entries, numbers: usize = idTableAt(table).numbers;
  const end = idTableAt(table).count, count = numbers == 0 ? end : idTableAt(table).assigned, start = to;
  for (let i = 0; i < end; i++) {
    const number = numbers == 0 ? i : load<i32>(numbers + (<usize>i << 2));
    if (number >= 0) store<i32>(order + (<usize>number << 2), i);
  }
  for (let i = 0; i < count; i++) {
    const entry = entries + <usize>load<i32>(order + (<usize>i << 2)) * ENTRY_BYTES;
    const bytes: usize = load<u32>(entry, 4);
    memory.copy(to, load<u32>(entry), bytes);
    store<u8>(to + bytes, 10);
    to += bytes + 1;
  }
  return to - start;
}

/** Finds the lines with the given numbers. wanted: n × i32, ascending. places: n pairs of u32, start and end. */
export function ids_places(text: usize, n: i32, wanted: usize, places: usize): void {
  let line = 0;
  for (let i = 0; i < n; i++, places += 8) {
    const number = load<i32>(wanted + (<usize>i << 2));
    for (; line < number; line++) {
      while (load<u8>(text) != 10) text++;
      text++;
    }
    let end = text;
    while (load<u8>(end) != 10) end++;
    store<u32>(places, <u32>text);
    store<u32>(places, <u32>end, 4);
  }
}

/** Returns the number of i with x[i] = a. */
export function i32_count(n: i32, a: i32, x: usize): i32 {
  let count = 0;
  for (let i = 0; i < n; i++) count += i32(load<i32>(x + (<usize>i << 2)) == a);
  return count;
}
