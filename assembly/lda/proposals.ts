// Collapsed Gibbs sampling of LDA by Metropolis–Hastings, word by word. The cost of a token does not depend on the
// number of topics in the model or in its document. Each token gets, in turn,
//
//   a word proposal       q(k) ∝ n_wk + β     accepted with  (n_dk' + α_k') (n_k + Vβ)
//                                                           ─────────────────────────
//                                                           (n_dk + α_k)  (n_k' + Vβ)
//   a document proposal   q(k) ∝ n_dk + α_k                  (n_wk' + β) (n_k + Vβ)
//                                                           ───────────────────────
//                                                           (n_wk + β)  (n_k' + Vβ)
//
// (the cycle of LightLDA, Yuan et al. 2015). All counts, also those in the proposals, are up to date and leave out
// the token itself. So a step leaves the exact conditional distribution invariant.
//
// To draw from n_wk while it changes, it is split into two parts:
//
//   n_wk = tokens of the word in other parts     a table, made once for each visit of the word
//        + tokens of the word in this part       the topic of a random other token of the list
//
// To draw from n_dk, the sampler takes the topic of a random other token of the document. The first pass is in
// first-pass.ts.
//
//   documents   in the `mh` layout of document.ts
//   tokens      of one part of the documents, sorted by word: the byte offset (i32) of each token's cell
//               in the part's `documents`
//   row         as in the exact sampler (sample.ts)
import { hashToUniform } from '../random';
import { sampleFirstPass, buildHashTable, isUnassigned } from './first-pass';
import { HEADER_BYTES, countBuckets, cellBytes, removeEntry, findSlot } from './document';
import { MAX_VISIT_TOKENS, SamplerPlan } from './plan';

// @ts-ignore: decorator
@inline
const GOLDEN_GAMMA: u64 = 0x9e3779b97f4a7c15;

/**
 * Computes Σα and its prefix sums. If α differs by topic, it also writes a guide table: for each b, the first topic
 * whose prefix sum exceeds Σα · b / K.
 */
export function lda_mh_begin(plan: usize): void {
  const fields = changetype<SamplerPlan>(plan);
  const k = fields.k, alpha = fields.alpha;
  const ends = fields.alphaEnds, guide = fields.alphaGuide;
  let sum: f64 = 0, isUniform = true;
  for (let i: usize = 0; i < <usize>k; i++) {
    const value = load<f32>(alpha + (i << 2));
    isUniform = isUniform && value == load<f32>(alpha);
    sum += <f64>value;
    store<f64>(ends + (i << 3), sum);
  }
  fields.alphaSum = sum;
  fields.isUniform = isUniform ? 1 : 0;
  if (isUniform) return;
  let b = 0;
  for (let i = 0; i < k; i++) {
    const end = load<f64>(ends + (<usize>i << 3)) * <f64>k / sum;
    for (; b < k && <f64>b < end; b++) store<i32>(guide + (<usize>b << 2), i);
  }
  for (; b < k; b++) store<i32>(guide + (<usize>b << 2), k - 1);
}

/** Draws a topic in proportion to α. x is uniform in [0, Σα). */
// @ts-ignore: decorator
@inline
function drawByAlpha(x: f64, k: i32, sum: f64, isUniform: bool, ends: usize, guide: usize): i32 {
  const b = min(k - 1, <i32>(x * <f64>k / sum));
  if (isUniform) return b;
  let i = load<i32>(guide + (<usize>b << 2));
  while (i < k - 1 && load<f64>(ends + (<usize>i << 3)) <= x) i++;
  return i;
}

/**
 * Builds the sampling table for the word's tokens in other parts. `counts` holds the word's topic counts without this
 * part's tokens. Writes prefix sums to `ends` and topics to `tableTopics`; returns the number of topics.
 */
// @ts-ignore: decorator
@inline
function buildSamplingTable(listed: i32, row: usize, counts: usize, ends: usize, tableTopics: usize): i32 {
  let total = 0, m = 0;
  for (let j = 0; j < listed; j++) {
    const topic = load<i32>(row + (<usize>j << 3));
    const n = load<i32>(counts + (<usize>topic << 2));
    total += n;
    store<i32>(ends + (<usize>m << 2), total);
    store<i32>(tableTopics + (<usize>m << 2), topic);
    m += n > 0 ? 1 : 0;
  }
  return m;
}

/**
 * One pass over the tokens of the listed words [first, last) in one part of the documents. Each token gets `steps`
 * proposals of each kind. `state` starts the random stream. Returns the number of tokens whose topic changed, or −1 if
 * the sum of a word's counts is wrong.
 */
export function lda_mh_sample(first: i32, last: i32, stateLow: i32, stateHigh: i32, plan: usize): i32 {
  const fields = changetype<SamplerPlan>(plan);
  const k = fields.k, bits = fields.bits, starts = fields.starts;
  const alpha = fields.alpha, totals = fields.totals;
  const counts = fields.counts, newTopics = fields.listed, tokenTopics = fields.tokenTopics;
  const ends = fields.ends, tableTopics = fields.tableTopics, guide = fields.guide;
  const alphaEnds = fields.alphaEnds, alphaGuide = fields.alphaGuide;
  const documents = fields.documents, steps = fields.steps;
  const beta = fields.beta, vBeta = fields.vBeta;
  const alphaSum = fields.alphaSum, isUniform = fields.isUniform != 0;
  const scratch = fields.running;
  const mask = (1 << bits) - 1, one = 1 << bits, kBeta = <f64>k * beta, inverseBeta = 1 / beta;
  let state = (<u64><u32>stateHigh << 32) | <u64><u32>stateLow;
  let changes = 0, broken = 0;
  if (isUnassigned(first, last, fields)) return sampleFirstPass(first, last, state, fields);
  for (let word = starts + (<usize>first << 3); word < starts + (<usize>last << 3); word += 8) {
    const w = load<i32>(word), end = load<i32>(word, 12);
    const row = fields.entries + (<usize>load<i32>(fields.rows + (<usize>w << 2)) << 3);
    const length = fields.lengths + (<usize>w << 2);
    for (let from = load<i32>(word, 4); from < end; from += MAX_VISIT_TOKENS) {
      const n = min(MAX_VISIT_TOKENS, end - from);
      const places = fields.places + (<usize>from << 2);
      const listed = load<i32>(length);
      let balance = 0;
      for (let j = 0; j < listed; j++) {
        const entry = row + (<usize>j << 3), wordCount = load<i32>(entry, 4);
        store<i32>(counts + (<usize>load<i32>(entry) << 2), wordCount);
        balance -= wordCount;
      }
      for (let i: usize = 0; i < <usize>n << 2; i += 4) {
        const topic = load<i32>(documents + <usize>load<i32>(places + i)) & mask;
        store<i32>(tokenTopics + i, topic);
        const at = counts + (<usize>topic << 2);
        store<i32>(at, load<i32>(at) - 1);
      }
      const remoteTokens = -balance - n;
      let shift = 0;
      if (remoteTokens > 0) {
        const m = buildSamplingTable(listed, row, counts, ends, tableTopics);
        while (remoteTokens >> shift > m << 1) shift++;
        let b = 0;
        for (let j = 0; j < m; j++) {
          const until = load<i32>(ends + (<usize>j << 2));
          for (; b << shift < until; b++) store<i32>(guide + (<usize>b << 2), j);
        }
      } else broken |= remoteTokens;
      for (let i: usize = 0; i < <usize>n << 2; i += 4) {
        const at = counts + (<usize>load<i32>(tokenTopics + i) << 2);
        store<i32>(at, load<i32>(at) + 1);
      }
      const otherWordTokens = n - 1, wordSum = <f64>(remoteTokens + otherWordTokens) + kBeta;
      let added = 0;
      for (let i = 0; i < n; i++) {
        const cells = documents + <usize>load<i32>(places + (<usize>i << 2));
        const cell = load<u32>(cells), index = <i32>(cell >>> bits), old = <i32>(cell & mask);
        const firstCell = cells - (<usize>index << 2), document = firstCell - HEADER_BYTES;
        const tokens = ~load<i32>(document, 4), scale = load<u32>(document, 8);
        const buckets = countBuckets(tokens, k), entries = firstCell + <usize>cellBytes(tokens);
        if (load<i32>(document) >= 0) buildHashTable(document, k, mask, scratch);
        // Counts of this word and of this document leave out the token.
        const otherDocumentTokens = tokens - 1, documentSum = <f64>otherDocumentTokens + alphaSum;
        let topic = old, nd = -1;
        let nw = load<i32>(counts + (<usize>old << 2)) - 1, nk = load<i32>(totals + (<usize>old << 2)) - 1;
        for (let step = 0; step < steps; step++) {
          let next = 0;
          state += GOLDEN_GAMMA;
          let x = hashToUniform(state) * wordSum;
          if (x < <f64>remoteTokens) {
            const unit = <i32>x;
            let j = load<i32>(guide + (<usize>(unit >> shift) << 2));
            while (load<i32>(ends + (<usize>j << 2)) <= unit) j++;
            next = load<i32>(tableTopics + (<usize>j << 2));
          } else {
            x -= <f64>remoteTokens;
            if (x < <f64>otherWordTokens) {
              const j = <i32>x;
              next = load<i32>(tokenTopics + (<usize>(j < i ? j : j + 1) << 2));
            } else next = min(k - 1, <i32>((x - <f64>otherWordTokens) * inverseBeta));
          }
          if (next != topic) {
            if (nd < 0) {
              nd = load<u32>(findSlot(topic, scale, buckets, mask, k, entries)) >>> bits;
              nd -= topic == old ? 1 : 0;
            }
            const at = <usize>next << 2, selfCount = next == old ? 1 : 0;
            const topicTotal = load<i32>(totals + at) - selfCount;
            const documentCount = (load<u32>(findSlot(next, scale, buckets, mask, k, entries)) >>> bits) - selfCount;
            state += GOLDEN_GAMMA;
            const threshold = hashToUniform(state) * (<f64>nd + <f64>load<f32>(alpha + (<usize>topic << 2))) * (<f64>topicTotal + vBeta);
            if (threshold < (<f64>documentCount + <f64>load<f32>(alpha + at)) * (<f64>nk + vBeta)) {
              topic = next;
              nw = load<i32>(counts + at) - selfCount;
              nk = topicTotal;
              nd = documentCount;
            }
          }
          state += GOLDEN_GAMMA;
          x = hashToUniform(state) * documentSum;
          if (x < <f64>otherDocumentTokens) {
            const j = <i32>x;
            next = load<i32>(firstCell + (<usize>(j < index ? j : j + 1) << 2)) & mask;
          } else next = drawByAlpha(x - <f64>otherDocumentTokens, k, alphaSum, isUniform, alphaEnds, alphaGuide);
          if (next == topic) continue;
          const at = <usize>next << 2, selfCount = next == old ? 1 : 0;
          const wordCount = load<i32>(counts + at) - selfCount, topicTotal = load<i32>(totals + at) - selfCount;
          state += GOLDEN_GAMMA;
          const threshold = hashToUniform(state) * (<f64>nw + beta) * (<f64>topicTotal + vBeta);
          if (threshold < (<f64>wordCount + beta) * (<f64>nk + vBeta)) {
            topic = next;
            nw = wordCount;
            nk = topicTotal;
            nd = -1;
          }
        }
        if (topic == old) continue;
        changes++;
        const oldAt = <usize>old << 2;
        store<i32>(counts + oldAt, load<i32>(counts + oldAt) - 1);
        store<i32>(totals + oldAt, load<i32>(totals + oldAt) - 1);
        const oldSlot = findSlot(old, scale, buckets, mask, k, entries), decremented = load<u32>(oldSlot) - one;
        if (decremented >>> bits) store<u32>(oldSlot, decremented);
        else removeEntry(oldSlot, scale, buckets, mask, k, entries);
        const at = <usize>topic << 2;
        const wordCount = load<i32>(counts + at);
        if (wordCount == 0) store<i32>(newTopics + (<usize>(added++) << 2), topic);
        store<i32>(counts + at, wordCount + 1);
        store<i32>(totals + at, load<i32>(totals + at) + 1);
        const slot = findSlot(topic, scale, buckets, mask, k, entries);
        const entry = load<u32>(slot);
        store<u32>(slot, entry == <u32>k ? one | topic : entry + one);
        store<u32>(cells, (index << bits) | topic);
        store<i32>(tokenTopics + (<usize>i << 2), topic);
      }
      let newLength = 0;
      for (let j = 0; j < listed + added; j++) {
        const topic = j < listed ? load<i32>(row + (<usize>j << 3)) : load<i32>(newTopics + (<usize>(j - listed) << 2));
        const wordCount = load<i32>(counts + (<usize>topic << 2));
        // A topic can be listed twice. Clearing its count makes the loop skip the second occurrence.
        store<i32>(counts + (<usize>topic << 2), 0);
        if (wordCount == 0) continue;
        store<i32>(row + (<usize>newLength << 3), topic);
        store<i32>(row + (<usize>newLength << 3), wordCount, 4);
        newLength++;
        balance += wordCount;
      }
      store<i32>(length, newLength);
      broken |= balance;
    }
  }
  return broken ? -1 : changes;
}
