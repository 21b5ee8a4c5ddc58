// Statistics on the words of a trained topic model. Its counts are sparse rows, one per word, in the layout of
// src/models/topics/shared/trained-topics.ts: starts (V + 1), topic and count (one for each entry). The plan
// (plan.ts) holds their addresses.
import { log64 } from '../math';
import { insertRanked, listAddress } from './documents';
import { getTopicStats, TopicsPlan } from './plan';

/** Writes the sum of each word's counts to `out`, f64. */
export function topics_word_totals(words: i32, starts: usize, count: usize, out: usize): void {
  for (let w: usize = 0; w < <usize>words; w++) {
    const at = starts + (w << 2), last = load<i32>(at, 4);
    let sum: i64 = 0;
    for (let i = load<i32>(at); i < last; i++) sum += load<i32>(count + (<usize>i << 2));
    store<f64>(out + (w << 3), <f64>sum);
  }
}

/**
 * Finds the `top` words of each topic by relevance (Sievert and Shirley 2014, equation 1)
 *
 *   r = λ ln φ_kw + (1 − λ) ln (φ_kw / p_w)     p_w: share of w in the corpus
 *
 * among words that occur in the topic, and at least `least` times in the corpus. λ = 1 ranks by weight, λ = 0 by
 * lift. Ties go to the earlier word. words: number of words in the plan's arrays. totals: an f64 per word.
 *
 *   slot    topics × i32: the index of a topic's list, or −1 to skip the topic
 *   lists   in the layout of `insertRanked`
 */
export function topics_top(
  plan: usize, words: i32, top: i32, least: f64, lambda: f64, tokens: f64, slot: usize, totals: usize, lists: usize,
): void {
  const fields = changetype<TopicsPlan>(plan);
  const starts = fields.starts, topic = fields.topic, count = fields.count;
  const stats = fields.stats, beta = fields.beta;
  for (let w = 0; w < words; w++) {
    const at = starts + (<usize>w << 2), last = load<i32>(at, 4);
    const total = load<f64>(totals + (<usize>w << 3));
    if (total < least || total == 0) continue;
    const common = (lambda - 1) * log64(total / tokens);
    for (let i = load<i32>(at); i < last; i++) {
      const entry = <usize>i << 2, k = <usize>load<i32>(topic + entry);
      const list = load<i32>(slot + (k << 2));
      if (list < 0) continue;
      const n = <f64>load<i32>(count + entry);
      const r = log64((n + beta) * getTopicStats(stats, k).inverse) + common;
      insertRanked(top, w, r, listAddress(lists, top, list));
    }
  }
}

/**
 * Accumulates the sums needed for the overlap of topics. d_kw = √φ_kw − b_k, where b_k = √(β / (n_k + Vβ)) is √φ for a
 * word that does not occur in topic k. So d_kw is 0 unless w occurs in k.
 *
 *   slot      topics × i32, −1 to skip a topic
 *   sums      slots × f64, Σ_w d_kw                 products  slots² × f64, Σ_w d_jw d_kw for j ≤ k
 *   work      `overlapWorkBytes`                    sums and products must be 0 on entry
 */
export function topics_overlap(
  plan: usize, slots: i32, slot: usize, work: usize, sums: usize, products: usize,
): void {
  const fields = changetype<TopicsPlan>(plan);
  const words = fields.words, starts = fields.starts, topic = fields.topic;
  const count = fields.count, stats = fields.stats, beta = fields.beta;
  for (let w = 0; w < words; w++) {
    const at = starts + (<usize>w << 2), last = load<i32>(at, 4);
    let listEnd = work;
    for (let i = load<i32>(at); i < last; i++) {
      const entry = <usize>i << 2, k = <usize>load<i32>(topic + entry);
      const s = load<i32>(slot + (k << 2));
      if (s < 0) continue;
      const share = getTopicStats(stats, k).inverse, n = <f64>load<i32>(count + entry);
      const d = sqrt((n + beta) * share) - sqrt(beta * share);
      const sum = sums + (<usize>s << 3);
      store<f64>(sum, load<f64>(sum) + d);
      store<f64>(listEnd, d);
      store<i32>(listEnd, s, 8);
      listEnd += 16;
    }
    for (let a = work; a < listEnd; a += 16) {
      const j = load<i32>(a, 8), d = load<f64>(a);
      for (let b = a; b < listEnd; b += 16) {
        const k = load<i32>(b, 8);
        const cell = products + (<usize>(min(j, k) * slots + max(j, k)) << 3);
        store<f64>(cell, load<f64>(cell) + d * load<f64>(b));
      }
    }
  }
}

/**
 * Counts document frequencies for the top words of each topic: for each word, and for each pair of words.
 *
 *   places   32·topic + rank for each top list that has word w, at [starts[w], starts[w + 1]); rank < top ≤ 32
 *   masks    topics × i32, 0 before and after      touched   room for `topics` × i32
 *   counts   topics × top² × i32: [i][j], i ≤ j, documents with words i and j; [i][i] with word i;
 *            updated atomically, so that threads can share it
 *
 * Words from number `words` on are not in the model, and are left out.
 */
export function topics_cooccur(
  documents: i32, words: i32, top: i32, rowStart: usize, index: usize, starts: usize, places: usize,
  masks: usize, touched: usize, counts: usize,
): void {
  for (let d = 0; d < documents; d++) {
    const row = rowStart + (<usize>d << 2), last = load<i32>(row, 4);
    let touchedBytes: usize = 0;
    for (let i = load<i32>(row); i < last; i++) {
      const w = load<i32>(index + (<usize>i << 2));
      if (<u32>w >= <u32>words) continue;
      const at = starts + (<usize>w << 2), end = load<i32>(at, 4);
      for (let p = load<i32>(at); p < end; p++) {
        const code = load<i32>(places + (<usize>p << 2));
        const mask = masks + (<usize>(code >> 5) << 2), bits = load<i32>(mask);
        if (bits == 0) {
          store<i32>(touched + touchedBytes, code >> 5);
          touchedBytes += 4;
        }
        store<i32>(mask, bits | (1 << (code & 31)));
      }
    }
    for (let t: usize = 0; t < touchedBytes; t += 4) {
      const k = <usize>load<i32>(touched + t), mask = masks + (k << 2);
      const table = counts + ((k * <usize>(top * top)) << 2);
      for (let a = load<i32>(mask); a != 0; a &= a - 1) {
        const tableRow = table + (<usize>(ctz(a) * top) << 2);
        for (let b = a; b != 0; b &= b - 1) {
          const cell = tableRow + (<usize>ctz(b) << 2);
          atomic.add<i32>(cell, 1);
        }
      }
      store<i32>(mask, 0);
    }
  }
}

/**
 * Expands a document's word counts into tokens, skipping words from index `words` on. Returns the number of tokens, or
 * −1 if it exceeds `room`.
 */
export function topics_tokens(
  nonzeros: i32, words: i32, room: i32, index: usize, count: usize, out: usize,
): i32 {
  let n = 0;
  for (let i: usize = 0; i < <usize>nonzeros << 2; i += 4) {
    const w = load<i32>(index + i), times = load<i32>(count + i);
    if (<u32>w >= <u32>words) continue;
    if (times > room - n) return -1;
    for (let j = 0; j < times; j++) store<i32>(out + (<usize>(n + j) << 2), w);
    n += times;
  }
  return n;
}

@binding
function overlapWorkBytes(slots: i32): i32 {
  return 16 * slots;
}
