// Statistics on the documents of a trained topic model. Their topic counts are sparse rows, in the layout of
// src/models/topics/shared/trained-topics.ts: starts (documents + 1), topic and count (one for each entry).
//
//   θ_dk = (n_dk + α_k) / (N_d + A),  N_d = Σ_k n_dk,  A = Σα
//
// The plan (plan.ts) has K, α and A.
import { getTopicStats, TopicsPlan } from './plan';

// @ts-ignore: decorator
@inline
function countTokens(first: i32, last: i32, count: usize): i64 {
  let sum: i64 = 0;
  for (let i = first; i < last; i++) sum += load<i32>(count + (<usize>i << 2));
  return sum;
}

/** Returns the number of tokens of the longest document. rowStart: documents + 1; count: one for each entry. */
export function topics_longest(documents: i32, rowStart: usize, count: usize): f64 {
  let longest: i64 = 0;
  for (let d: usize = 0; d < <usize>documents; d++) {
    const at = rowStart + (d << 2);
    longest = max(longest, countTokens(load<i32>(at), load<i32>(at, 4), count));
  }
  return <f64>longest;
}

/**
 * Adds up θ by period. `sums` (periods × topics f64) gets n_dk / (N_d + A), which is θ without α. `norms` (periods f64)
 * gets 1 / (N_d + A), the factor of α. period: an i32 per document; documents with −1 are skipped.
 */
export function topics_periods(
  plan: usize, documents: i32, starts: usize, topic: usize, count: usize, period: usize, sums: usize, norms: usize,
): void {
  const fields = changetype<TopicsPlan>(plan);
  const topics = fields.k, alpha = fields.alphaSum;
  for (let d: usize = 0; d < <usize>documents; d++) {
    const periodIndex = load<i32>(period + (d << 2));
    if (periodIndex < 0) continue;
    const at = starts + (d << 2), first = load<i32>(at), last = load<i32>(at, 4);
    const norm = 1 / (<f64>countTokens(first, last, count) + alpha);
    const sum = sums + ((<usize>periodIndex * <usize>topics) << 3), cell = norms + (<usize>periodIndex << 3);
    store<f64>(cell, load<f64>(cell) + norm);
    for (let i = first; i < last; i++) {
      const entry = <usize>i << 2, to = sum + (<usize>load<i32>(topic + entry) << 3);
      store<f64>(to, load<f64>(to) + <f64>load<i32>(count + entry) * norm);
    }
  }
}

/**
 * Finds the `top` documents of each topic by θ_dk, among documents with at least `least` tokens. Ties go to the earlier
 * document. lists: one list per topic, see `RankedItem`.
 */
export function topics_typical(
  plan: usize, documents: i32, top: i32, least: f64, starts: usize, topic: usize, count: usize, lists: usize,
): void {
  const fields = changetype<TopicsPlan>(plan);
  const alpha = fields.alphaSum, stats = fields.stats;
  for (let d = 0; d < documents; d++) {
    const at = starts + (<usize>d << 2), first = load<i32>(at), last = load<i32>(at, 4);
    const tokens = <f64>countTokens(first, last, count);
    if (tokens < least || tokens == 0) continue;
    for (let i = first; i < last; i++) {
      const k = <usize>load<i32>(topic + (<usize>i << 2));
      const n = <f64>load<i32>(count + (<usize>i << 2)) + getTopicStats(stats, k).alpha;
      insertRanked(top, d, n / (tokens + alpha), listAddress(lists, top, k));
    }
  }
}

/** A ranked list begins with its length (i32, initially 0). Item i is at byte (i + 1) · RANKED_BYTES. */
@binding
@unmanaged
class RankedItem {
  score: f64;
  item: i32;
}
@binding
const RANKED_BYTES: usize = 16;

@binding
@inline
function rankedListBytes(top: i32): usize {
  return <usize>(top + 1) * RANKED_BYTES;
}

/** Address of list k, where each list has room for `top` items. */
// @ts-ignore: decorator
@inline
export function listAddress(lists: usize, top: i32, k: usize): usize {
  return lists + k * rankedListBytes(top);
}

/** Inserts `item` into a list of at most `top` items, sorted by descending score. */
// @ts-ignore: decorator
@inline
export function insertRanked(top: i32, item: i32, score: f64, list: usize): void {
  const size = load<i32>(list);
  if (size == top && changetype<RankedItem>(list + <usize>top * RANKED_BYTES).score >= score) return;
  let at = list + <usize>min(size + 1, top) * RANKED_BYTES;
  for (; at > list + RANKED_BYTES && changetype<RankedItem>(at - RANKED_BYTES).score < score; at -= RANKED_BYTES) {
    v128.store(at, v128.load(at - RANKED_BYTES));
  }
  const ranked = changetype<RankedItem>(at);
  ranked.score = score;
  ranked.item = item;
  if (size < top) store<i32>(list, size + 1);
}
