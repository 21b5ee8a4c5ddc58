// Tokenizer: splits texts into words, and numbers the words in a hash table that all loader threads fill concurrently.
//
// A word is a maximal run of letters, marks and digits, in lower case. A joiner (apostrophe, hyphen) between two of
// them belongs to the word, and so do ++ and # after a letter: c++, c#. A pictograph is a word of its own. A run of
// ASCII digits is a word only if numbers count. letters[c] is 0 for a separator, or the lower-case code point, or one
// of these flags with a payload:
//
//   JOINER   the joiner's ASCII form
//   PARTS    up to three ASCII letters of 7 bits: "fi" for that ligature, none for a soft hyphen
//   PICTOGRAPH  the code point of a pictograph

// Threads synchronize in only two places. A new entry gets its number and the space for its text by atomic additions,
// and a complete entry is put into its slot by compare-and-swap. If two threads add the same word, one of them leaves
// an unused entry, whose `documents` stays 0. Word numbers depend on thread timing, so words are renumbered once all
// texts are read.

import { isSameText } from './cells';

@binding
@unmanaged
class WordTable {
  count: i32;
  /** Of all texts. */
  bytes: i32;
  hasOverflowed: i32;
  /** The number of slots − 1, and their address. A slot is an entry's number + 1 (i32); open addressing. */
  mask: u32;
  slots: u32;
  entries: u32;
  maxEntries: i32;
  texts: u32;
  maxBytes: i32;
  /** LETTERS_END × u32: what a code point becomes in a word. */
  letters: u32;
  /** The number of stop words, which are the first entries. */
  stopWords: i32;
  /** In code points. */
  minLength: i32;
  /** 1: new words are unknown. */
  isComplete: i32;
  /** The `where` arrays of text_bag: threads × maxEntries × i32. */
  where: u32;
  /** 1: bigrams such as `not good` count too. */
  hasPairs: i32;
  /** Bits: 1 numbers count too, 2 HTML tags do. */
  counted: i32;
  /** If not 0, cells are lists of tags with this separator: see bagTags. */
  separator: u32;
}

@inline
function wordTableAt(at: usize): WordTable {
  return changetype<WordTable>(at);
}

@binding
@unmanaged
class WordEntry {
  text: u32;
  bytes: i32;
  hash: u32;
  /** The number of documents with the word. */
  documents: i32;
}

@inline
function wordAt(at: usize): WordEntry {
  return changetype<WordEntry>(at);
}

@binding const JOINER: u32 = 0x80000000;
@binding const PARTS: u32 = 0x40000000;
@binding const PICTOGRAPH: u32 = 0x20000000;
const BITS: u32 = 0x1fffffff;
const WORD_BYTES: usize = 64;
/** Offset in the word buffer of the previous word, which is extended in place to the bigram. */
const PAIR: usize = 80;
@binding const LETTERS_END: u32 = 0x20000;

/** Returns the number of the word [at, at + bytes). A new word is added, or gives −1 in a complete or full table. */
function internWord(table: usize, at: usize, bytes: i32, hash: u32): i32 {
  const mask = wordTableAt(table).mask;
  const slots: usize = wordTableAt(table).slots, entries: usize = wordTableAt(table).entries;
  let slot = (hash ^ (hash >> 15)) & mask, newEntry = 0, number = -1;
  for (;;) {
    const cell = slots + (<usize>slot << 2);
    let occupant = atomic.load<i32>(cell);
    if (occupant == 0) {
      if (newEntry == 0) newEntry = addEntry(table, at, bytes, hash) + 1;
      if (newEntry == 0) break;
      occupant = atomic.cmpxchg<i32>(cell, 0, newEntry);
      if (occupant == 0) {
        number = newEntry - 1;
        break;
      }
    }
    const entry = entries + <usize>(occupant - 1) * offsetof<WordEntry>();
    if (wordAt(entry).hash == hash && wordAt(entry).bytes == bytes) {
      if (isSameText(wordAt(entry).text, at, bytes)) {
        number = occupant - 1;
        break;
      }
    }
    slot = (slot + 1) & mask;
  }
  return number;
}

/**
 * Adds an entry and returns its number, or −1 if the table is complete or full. The table's counters are not rolled
 * back after an overflow, because an overflow ends in an error anyway.
 */
function addEntry(table: usize, at: usize, bytes: i32, hash: u32): i32 {
  if (wordTableAt(table).isComplete != 0 || atomic.load<i32>(table, offsetof<WordTable>('hasOverflowed')) != 0) return -1;
  const number = atomic.add<i32>(table, 1);
  const start = atomic.add<i32>(table, bytes, offsetof<WordTable>('bytes'));
  if (number >= wordTableAt(table).maxEntries || start > wordTableAt(table).maxBytes - bytes) {
    atomic.store<i32>(table, 1, offsetof<WordTable>('hasOverflowed'));
    return -1;
  }
  const text: usize = <usize>wordTableAt(table).texts + start;
  memory.copy(text, at, bytes);
  const entry = <usize>wordTableAt(table).entries + <usize>number * offsetof<WordEntry>();
  wordAt(entry).text = <u32>text;
  wordAt(entry).bytes = bytes;
  wordAt(entry).hash = hash;
  wordAt(entry).documents = 0;
  return number;
}

@inline
function hashStep(hash: u32, c: u32): u32 {
  return (hash ^ c) * 16777619;
}

/** The hash of the text [p, end). */
function hashWord(p: usize, end: usize): u32 {
  let hash: u32 = 2166136261;
  while (p < end) {
    const bytes = max(width(p), 1);
    hash = hashStep(hash, bytes == 1 ? <u32>load<u8>(p) : decodeChar(p, bytes));
    p += bytes;
  }
  return hash;
}

/** Adds each line of [p, end) to the table as one word, verbatim. */
export function words_intern(p: usize, end: usize, table: usize): void {
  while (p < end) {
    let q = p;
    while (load<u8>(q) != 10) q++;
    if (q > p) internWord(table, p, <i32>(q - p), hashWord(p, q));
    p = q + 1;
  }
}

/** Bytes of the UTF-8 character at p, which begins with c ≥ 0x80; 0 if it is not valid. */
function bytesOfChar(p: usize, c: u32): usize {
  const d: u32 = load<u8>(p, 1);
  if ((d & 0xc0) != 0x80) return 0;
  if (c < 0xe0) return c >= 0xc2 ? 2 : 0;
  if ((load<u8>(p, 2) & 0xc0) != 0x80) return 0;
  if (c < 0xf0) return c == 0xe0 && d < 0xa0 ? 0 : c == 0xed && d >= 0xa0 ? 0 : 3;
  if ((load<u8>(p, 3) & 0xc0) != 0x80 || c > 0xf4) return 0;
  return (c == 0xf0 && d < 0x90) || (c == 0xf4 && d >= 0x90) ? 0 : 4;
}

function decodeChar(p: usize, bytes: usize): u32 {
  const c: u32 = load<u8>(p), d: u32 = load<u8>(p, 1) & 63;
  if (bytes == 2) return ((c & 31) << 6) | d;
  const e: u32 = load<u8>(p, 2) & 63;
  if (bytes == 3) return ((c & 15) << 12) | (d << 6) | e;
  return ((c & 7) << 18) | (d << 12) | (e << 6) | (load<u8>(p, 3) & 63);
}

/** letters[c] for the character c at p, which has `bytes` bytes. */
@inline
function lookUpLetter(p: usize, bytes: usize, letters: usize): u32 {
  const c = bytes == 1 ? <u32>load<u8>(p) : decodeChar(p, bytes);
  return c < LETTERS_END ? load<u32>(letters + (<usize>c << 2)) : c;
}

/** Writes c ≥ 0x80 as UTF-8. Returns the address after it. */
function putChar(at: usize, c: u32): usize {
  if (c < 0x800) {
    store<u8>(at, 0xc0 | (c >> 6));
    store<u8>(at, 0x80 | (c & 63), 1);
    return at + 2;
  }
  if (c < 0x10000) {
    store<u8>(at, 0xe0 | (c >> 12));
    store<u8>(at, 0x80 | ((c >> 6) & 63), 1);
    store<u8>(at, 0x80 | (c & 63), 2);
    return at + 3;
  }
  store<u8>(at, 0xf0 | (c >> 18));
  store<u8>(at, 0x80 | ((c >> 12) & 63), 1);
  store<u8>(at, 0x80 | ((c >> 6) & 63), 2);
  store<u8>(at, 0x80 | (c & 63), 3);
  return at + 4;
}

@inline
function width(p: usize): usize {
  const c: u32 = load<u8>(p);
  return c < 0x80 ? 1 : bytesOfChar(p, c);
}

/**
 * Returns (bytes consumed) << 32 | letters[c] for the next visible character c. Returns 0 at the end of the text, and
 * for invalid UTF-8.
 */
@inline
function nextLetter(p: usize, end: usize, letters: usize): u64 {
  for (let q = p; q < end;) {
    const bytes = width(q);
    if (bytes == 0) return 0;
    const c = lookUpLetter(q, bytes, letters);
    q += bytes;
    if (c != PARTS) return (<u64>(q - p) << 32) | c;
  }
  return 0;
}

/** Skips invisible characters from p on. */
function skipInvisible(p: usize, end: usize, letters: usize): usize {
  while (p < end) {
    const bytes = width(p);
    if (bytes == 0 || lookUpLetter(p, bytes, letters) != PARTS) break;
    p += bytes;
  }
  return p;
}

/** Bytes of ++ or # at p, after a letter, as in c++ and c#; 0 if there is neither. */
function signBytes(p: usize, end: usize, letters: usize): usize {
  const c: u32 = p < end ? load<u8>(p) : 0;
  if (c == 43) return p + 1 < end && load<u8>(p, 1) == 43 ? 2 : 0;
  if (c != 35) return 0;
  const next = <u32>nextLetter(p + 1, end, letters);
  return next == 0 || next >= JOINER || (next & PICTOGRAPH) != 0 ? 1 : 0;
}

/**
 * Skips an HTML tag or character reference, like `<br>` or `&nbsp;`, whose `<` or `&` is at p − 1. Returns p if there
 * is no such markup.
 */
function skipMarkup(p: usize, end: usize): usize {
  if (p >= end) return p;
  let c: u32 = load<u8>(p);
  if (load<u8>(p - 1) == 60) {
    if (c != 47 && c != 33 && (c | 32) - 97 > 25) return p;
    for (let q = p; q < end; q++) {
      c = load<u8>(q);
      if (c == 62) return q + 1;
      if (c == 60) break;
    }
    return p;
  }
  for (let q = p, last = min(end, p + 10); q < last; q++) {
    c = load<u8>(q);
    if (c == 59 && q > p) return q + 1;
    if (c != 35 && c - 48 > 9 && (c | 32) - 97 > 25) break;
  }
  return p;
}

/**
 * Counts one occurrence of the word `entry` in a document. n: the document's number of distinct words so far. Returns
 * the new n, or −1 if the output is full.
 */
@inline
function countWord(entry: i32, where: usize, n: i32, entriesMax: i32, index: usize, count: usize): i32 {
  const cell = where + (<usize>entry << 2), position = load<i32>(cell);
  if (<u32>position < <u32>n && load<i32>(index + (<usize>position << 2)) == entry) {
    const times = count + (<usize>position << 2);
    store<i32>(times, load<i32>(times) + 1);
    return n;
  }
  if (n >= entriesMax) return -1;
  store<i32>(index + (<usize>n << 2), entry);
  store<i32>(count + (<usize>n << 2), 1);
  store<i32>(cell, n);
  return n + 1;
}

/**
 * Returns the entry of the bigram of the previous word (`before` bytes at word + PAIR) and the word [word, at), or −1
 * if it is unknown.
 */
function internBigram(table: usize, word: usize, at: usize, before: usize): i32 {
  const pair = word + PAIR, size = at - word;
  store<u8>(pair + before, 32);
  memory.copy(pair + before + 1, word, size);
  const end = pair + before + 1 + size;
  return internWord(table, pair, <i32>(end - pair), hashWord(pair, end));
}

@inline
function endsTag(c: u32, separator: u32): bool {
  return c == separator || c == 34 || c < 32;
}

/** True for a space, an apostrophe, and square or curly brackets. */
@inline
function isTagPadding(c: u32): bool {
  return c == 32 || c == 39 || (c | 32) == 123 || (c | 32) == 125;
}

/** text_bag for a list of tags, which are taken verbatim. `splitTags` in src/data/cells/multi-value.ts has the same rule. */
function bagTags(p: usize, end: usize, table: usize, where: usize, found: usize, entriesMax: i32, index: usize, count: usize): i32 {
  const separator = wordTableAt(table).separator;
  let n = 0;
  for (; p < end && n >= 0; p++) {
    let first = p;
    while (p < end && !endsTag(load<u8>(p), separator)) p++;
    let last = p;
    while (first < last && isTagPadding(load<u8>(first))) first++;
    while (first < last && isTagPadding(load<u8>(last - 1))) last--;
    if (first == last) continue;
    const entry = internWord(table, first, <i32>(last - first), hashWord(first, last));
    if (entry < 0) store<i32>(found, load<i32>(found) + 1);
    else n = countWord(entry, where, n, entriesMax, index, count);
  }
  return n;
}

/**
 * Writes the distinct words of the document [p, end) and their counts to `index` and `count`. Returns their number,
 * or −1 if it exceeds entriesMax.
 *
 *   where   an i32 per word of the table: the word's position in `index`. It needs no clearing, since a position
 *           is valid only if `index` has the word there
 *   word    buffer for one word, or for three if bigrams count
 *   found   2 × i32, accumulated: the counts of unknown words and of invalid UTF-8 bytes
 */
export function text_bag(
  p: usize, end: usize, table: usize, where: usize, word: usize, found: usize, entriesMax: i32,
  index: usize, count: usize,
): i32 {
  if (wordTableAt(table).separator != 0) return bagTags(p, end, table, where, found, entriesMax, index, count);
  const letters: usize = wordTableAt(table).letters, stops = wordTableAt(table).stopWords;
  const shortest = wordTableAt(table).minLength, wordLimit = word + WORD_BYTES, pairs = wordTableAt(table).hasPairs != 0;
  const numbers = (wordTableAt(table).counted & 1) != 0, tags = (wordTableAt(table).counted & 2) != 0;
  let n = 0, bad = 0, unknown = 0, before: usize = 0;
  while (p < end) {
    const bytes = width(p);
    if (bytes == 0) {
      bad++;
      p++;
      continue;
    }
    let c = lookUpLetter(p, bytes, letters);
    p += bytes;
    if (c == 0) {
      const sign: u32 = load<u8>(p - 1);
      if ((sign == 60 || sign == 38) && !tags) p = skipMarkup(p, end);
      continue;
    }
    if (c >= JOINER || c == PARTS) continue;
    // A word begins here.
    let at = word, length = 0, hash: u32 = 2166136261, text = numbers || c > 57;
    if ((c & PICTOGRAPH) != 0) {
      at = putChar(at, c & BITS);
      hash = hashStep(hash, c & BITS);
      length = shortest;
    } else for (;;) {
      if (c < 0x80) {
        store<u8>(at, c);
        hash = hashStep(hash, c);
        text = text || c > 57;
        at++;
      } else if ((c & PARTS) != 0) {
        for (let parts = c & BITS; parts != 0; parts >>= 7) {
          store<u8>(at++, parts & 127);
          hash = hashStep(hash, parts & 127);
          length++;
        }
        text = true;
        length--;
      } else {
        at = putChar(at, c);
        hash = hashStep(hash, c);
        text = true;
      }
      length++;
      if (at > wordLimit) at = wordLimit + 1;
      let next = nextLetter(p, end, letters);
      c = <u32>next;
      if (c >= JOINER) {
        const afterJoiner = p + <usize>(next >> 32), joiner = c & 0x7f;
        next = nextLetter(afterJoiner, end, letters);
        c = <u32>next;
        if (c == 0 || c >= JOINER || (c & PICTOGRAPH) != 0) break;
        store<u8>(at, joiner);
        hash = hashStep(hash, joiner);
        at++;
        length++;
        p = afterJoiner;
      } else if (c == 0 || (c & PICTOGRAPH) != 0) {
        if (load<u8>(at - 1) <= 57) break;
        p = skipInvisible(p, end, letters);
        for (let signs = signBytes(p, end, letters); signs != 0; signs--) {
          hash = hashStep(hash, load<u8>(p));
          store<u8>(at++, load<u8>(p++));
          length++;
        }
        break;
      }
      p += <usize>(next >> 32);
    }
    if (!text || length < shortest || at > wordLimit) continue;
    const entry = internWord(table, word, <i32>(at - word), hash);
    if (entry < stops) unknown += i32(entry < 0);
    else n = countWord(entry, where, n, entriesMax, index, count);
    if (pairs && n >= 0) {
      const pair = before == 0 ? -1 : internBigram(table, word, at, before);
      if (pair >= 0) n = countWord(pair, where, n, entriesMax, index, count);
      before = at - word;
      memory.copy(word + PAIR, word, before);
    }
    if (n < 0) return -1;
  }
  store<i32>(found, load<i32>(found) + unknown);
  store<i32>(found, load<i32>(found, 4) + bad, 4);
  return n;
}

/** Adds 1 to `documents` of each listed entry. `index` lists the distinct words of one document. */
export function word_documents(n: i32, table: usize, index: usize): void {
  const entries = <usize>wordTableAt(table).entries + offsetof<WordEntry>('documents');
  for (let i = 0; i < n; i++, index += 4) {
    atomic.add<i32>(entries + <usize>load<i32>(index) * offsetof<WordEntry>(), 1);
  }
}

/**
 * Lists the entries that occur in `least` to `most` documents, in their order and without stop words. Returns their
 * number.
 */
export function word_select(table: usize, least: i32, most: i32, to: usize): i32 {
  const entries: usize = wordTableAt(table).entries, end = wordTableAt(table).count;
  let n = 0;
  for (let i = wordTableAt(table).stopWords; i < end; i++) {
    const documents = wordAt(entries + <usize>i * offsetof<WordEntry>()).documents;
    if (documents < least || documents > most) continue;
    store<i32>(to + (<usize>n << 2), i);
    n++;
  }
  return n;
}
