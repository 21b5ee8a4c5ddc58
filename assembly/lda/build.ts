// Builds the data of the samplers from bags of words. sample.ts and document.ts describe its layout.
import { HEADER_BYTES, countBuckets, exactBytes, mhBytes, hashScale } from './document';

// @ts-ignore: decorator
@inline
function countRowTokens(row: i32, rowStart: usize, count: usize): i32 {
  let n = 0;
  const end = load<i32>(rowStart + (<usize>row << 2), 4);
  for (let j = load<i32>(rowStart + (<usize>row << 2)); j < end; j++) n += load<i32>(count + (<usize>j << 2));
  return n;
}

/** Adds the number of occurrences of each word in rows [first, last) of a block to `counts` (V × i32). */
export function lda_count(
  first: i32, last: i32, rowStart: usize, index: usize, count: usize, counts: usize,
): void {
  const end = load<i32>(rowStart + (<usize>last << 2));
  for (let j = load<i32>(rowStart + (<usize>first << 2)); j < end; j++) {
    const at = counts + (<usize>load<i32>(index + (<usize>j << 2)) << 2);
    store<i32>(at, load<i32>(at) + load<i32>(count + (<usize>j << 2)));
  }
}

/** Returns the size in bytes of documents [first, last), or −1 if a document has `most` tokens or more. */
export function lda_document_bytes(
  first: i32, last: i32, k: i32, most: i32, rowStart: usize, count: usize,
): i32 {
  let bytes = 0;
  for (let row = first; row < last; row++) {
    const n = countRowTokens(row, rowStart, count);
    if (n >= most) return -1;
    bytes += exactBytes(n, k);
  }
  return bytes;
}

/**
 * Writes documents with no topics yet, starting at byte offset `place` of `documents`. Each token goes to the position
 * that `cursors` (V × i32) holds for its word, and that cursor advances. Returns the offset after the last document.
 */
export function lda_place(
  first: i32, last: i32, k: i32, place: i32, rowStart: usize, index: usize, count: usize,
  cursors: usize, documents: usize, places: usize, topics: usize,
): i32 {
  for (let row = first; row < last; row++) {
    const n = countRowTokens(row, rowStart, count), document = documents + <usize>place;
    const bytes = exactBytes(n, k);
    store<i32>(document, 0);
    store<i32>(document, n, 4);
    for (let at = 8; at < bytes; at += 4) store<i32>(document + <usize>at, k);
    const end = load<i32>(rowStart + (<usize>row << 2), 4);
    for (let j = load<i32>(rowStart + (<usize>row << 2)); j < end; j++) {
      const cursor = cursors + (<usize>load<i32>(index + (<usize>j << 2)) << 2);
      let at = load<i32>(cursor);
      for (let c = load<i32>(count + (<usize>j << 2)); c > 0; c--) {
        store<i32>(places + (<usize>at << 2), place);
        store<i32>(topics + (<usize>at << 2), -1);
        at++;
      }
      store<i32>(cursor, at);
    }
    place += bytes;
  }
  return place;
}

/** Like lda_document_bytes, for the `mh` layout. */
export function lda_mh_bytes(
  first: i32, last: i32, k: i32, most: i32, rowStart: usize, count: usize,
): i32 {
  let bytes = 0;
  for (let row = first; row < last; row++) {
    const n = countRowTokens(row, rowStart, count);
    if (n >= most) return -1;
    bytes += mhBytes(n, k);
  }
  return bytes;
}

/** Like lda_place, for the `mh` layout. */
export function lda_mh_place(
  first: i32, last: i32, k: i32, place: i32, rowStart: usize, index: usize, count: usize,
  cursors: usize, documents: usize, places: usize,
): i32 {
  const bits = 32 - clz(k);
  for (let row = first; row < last; row++) {
    const n = countRowTokens(row, rowStart, count), document = documents + <usize>place;
    const buckets = countBuckets(n, k), bytes = mhBytes(n, k);
    store<i32>(document, 0);
    store<i32>(document, ~n, 4);
    store<u32>(document, hashScale(buckets, k), 8);
    store<i32>(document, 0, 12);
    for (let at = HEADER_BYTES; at < bytes; at += 4) store<i32>(document + <usize>at, k);
    let i = 0;
    const end = load<i32>(rowStart + (<usize>row << 2), 4);
    for (let j = load<i32>(rowStart + (<usize>row << 2)); j < end; j++) {
      const cursor = cursors + (<usize>load<i32>(index + (<usize>j << 2)) << 2);
      let at = load<i32>(cursor);
      for (let c = load<i32>(count + (<usize>j << 2)); c > 0; c--, i++, at++) {
        const cell = HEADER_BYTES + (i << 2);
        store<i32>(places + (<usize>at << 2), place + cell);
        store<u32>(document + <usize>cell, (i << bits) | k);
      }
      store<i32>(cursor, at);
    }
    place += bytes;
  }
  return place;
}

/**
 * Splits the words into G blocks with about the same number of tokens. Writes two consecutive arrays of G + 1 numbers
 * to `blocks`: each block's first word, and the index of its first entry in the layout of lda_rows.
 */
export function lda_blocks(v: i32, k: i32, g: i32, counts: usize, blocks: usize): void {
  let total: i64 = 0;
  for (let w = 0; w < v; w++) total += <i64>load<i32>(counts + (<usize>w << 2));
  const sizes = blocks + (<usize>(g + 1) << 2);
  let entries = 0, b = 0, tokensBefore: i64 = 0;
  for (let w = 0; w < v; w++) {
    const n = load<i32>(counts + (<usize>w << 2));
    for (; b < g && tokensBefore * <i64>g >= total * <i64>b; b++) {
      store<i32>(blocks + (<usize>b << 2), w);
      store<i32>(sizes + (<usize>b << 2), entries);
    }
    entries += min(n, k);
    tokensBefore += <i64>n;
  }
  for (; b <= g; b++) {
    store<i32>(blocks + (<usize>b << 2), v);
    store<i32>(sizes + (<usize>b << 2), entries);
  }
}

/**
 * Lays out the rows of the word-topic table, all empty: word w has room for min(N_w, K) topics from entry rows[w] on.
 * Returns the number of entries of all rows.
 */
export function lda_rows(v: i32, k: i32, counts: usize, rows: usize, lengths: usize): i32 {
  let entries = 0;
  for (let w: usize = 0; w < <usize>v << 2; w += 4) {
    store<i32>(rows + w, entries);
    store<i32>(lengths + w, 0);
    entries += min(load<i32>(counts + w), k);
  }
  store<i32>(rows + (<usize>v << 2), entries);
  return entries;
}

/**
 * Replaces each word's token count in `counts` (V × i32) with the index of its first token, and copies these indices to
 * `starts` (V + 1). Returns the total number of tokens.
 */
export function lda_starts(v: i32, counts: usize, starts: usize): i32 {
  let offset = 0;
  for (let w: usize = 0; w < <usize>v << 2; w += 4) {
    const n = load<i32>(counts + w);
    store<i32>(counts + w, offset);
    store<i32>(starts + w, offset);
    offset += n;
  }
  store<i32>(starts + (<usize>v << 2), offset);
  return offset;
}

/**
 * Replaces each word's token count in `counts` (V × i32) with the index of its first token. Writes (word, index) to
 * `starts` for each word that occurs, in the layout of sample.ts. Returns the number of such words.
 */
export function lda_list(v: i32, counts: usize, starts: usize): i32 {
  let offset = 0, listed = 0;
  for (let w = 0; w < v; w++) {
    const at = counts + (<usize>w << 2), n = load<i32>(at);
    store<i32>(at, offset);
    if (n == 0) continue;
    const word = starts + (<usize>(listed++) << 3);
    store<i32>(word, w);
    store<i32>(word, offset, 4);
    offset += n;
  }
  const end = starts + (<usize>listed << 3);
  store<i32>(end, v);
  store<i32>(end, offset, 4);
  return listed;
}
