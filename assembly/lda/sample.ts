// Collapsed Gibbs sampling of LDA (Griffiths and Steyvers 2004), word by word, exactly:
//
//   p(z = k) ∝ (n_dk + α_k) q_k        q_k = (n_wk + β) / (n_k + Vβ)        without the token itself
//            = n_dk q_k  +  α_k q_k
//
// The first term is summed over the topics of the document. The second is kept as partial sums over 32 and over 1,024
// topics (an F+ tree with wide nodes, Yu et al. 2015). So an update writes three numbers, and a draw reads at most 32 +
// 32 + K / 1,024. Where n_wk = 0, q does not depend on the word. So each word changes q only at its own topics, and
// restores it afterwards.
//
// A draw first considers the token's own topic, weighted by the document's other tokens with that topic. Most tokens
// of a trained corpus keep their topic, and need nothing else.
//
//   tokens  of a part of the documents, sorted by word
//           place i32   byte offset of the token's document in the part's `documents`
//           topic i32   z; −1: none yet
//   starts              { word, index of its first token } i32, for each word that occurs; then { V, tokens }
//   document            [ T | N_d | entry … ]  entry u32 = n_dk << bits | k, T of them in any order, then
//                       empty ones up to a multiple of 4, with n = 0 and k = K
//   word    row         [ k i32 | n_wk i32 ] …, `lengths[w]` of them from entry `rows[w]` on
//
// Sums are f64, because a word's own topics can weigh a million times as much as the other topics. The sums must still
// be exact after these large terms are subtracted again.
import { hashToUniform } from '../random';
import { SamplerPlan } from './plan';

/**
 * Initializes q_k = β / (n_k + Vβ), its value for n_wk = 0, and the partial sums of α q. K is padded to a multiple of
 * 32 with α = 0.
 */
export function lda_begin(plan: usize): void {
  const fields = changetype<SamplerPlan>(plan);
  const k = fields.k, alpha = fields.alpha, q = fields.q;
  const totals = fields.totals, sums = fields.sums, tops = fields.tops;
  const beta = fields.beta, vBeta = fields.vBeta;
  const blocks = (k + 31) >> 5;
  for (let b = 0; b < blocks; b++) {
    let sum: f64 = 0;
    for (let i = b << 5; i < (b + 1) << 5; i++) {
      const at = <usize>i << 2;
      const value = i < k ? <f32>(beta / (<f64>load<i32>(totals + at) + vBeta)) : 0;
      store<f32>(q + at, value);
      sum += <f64>load<f32>(alpha + at) * <f64>value;
    }
    store<f64>(sums + (<usize>b << 3), sum);
  }
  for (let t = 0; t << 5 < blocks; t++) {
    let sum: f64 = 0;
    for (let b = t << 5; b < min(blocks, (t + 1) << 5); b++) sum += load<f64>(sums + (<usize>b << 3));
    store<f64>(tops + (<usize>t << 3), sum);
  }
}

/** Adds `change` to both partial sums that include topic k: the one over 32 topics and the one over 1,024. */
// @ts-ignore: decorator
@inline
export function addToTree(k: i32, change: f64, sums: usize, tops: usize): void {
  const sum = sums + (<usize>(k >> 5) << 3), top = tops + (<usize>(k >> 10) << 3);
  store<f64>(sum, load<f64>(sum) + change);
  store<f64>(top, load<f64>(top) + change);
}

/** Returns the topic at which the running sum of α q exceeds x. */
// @ts-ignore: decorator
@inline
export function sampleTree(x: f64, k: i32, sums: usize, tops: usize, alpha: usize, q: usize): i32 {
  const blocks = (k + 31) >> 5;
  let t = 0;
  for (const last = (k - 1) >> 10; t < last; t++) {
    const sum = load<f64>(tops + (<usize>t << 3));
    if (x < sum) break;
    x -= sum;
  }
  let b = t << 5;
  for (const last = min(blocks, (t + 1) << 5) - 1; b < last; b++) {
    const sum = load<f64>(sums + (<usize>b << 3));
    if (x < sum) break;
    x -= sum;
  }
  let i = b << 5, rest = <f32>x;
  for (const last = min(k, (b + 1) << 5) - 1; i < last; i++) {
    rest -= load<f32>(alpha + (<usize>i << 2)) * load<f32>(q + (<usize>i << 2));
    if (rest < 0) break;
  }
  return i;
}

/** Returns the index of topic k among a document's n entries, or n if the document does not have the topic. */
// @ts-ignore: decorator
@inline
export function findEntry(k: i32, n: i32, mask: i32, entries: usize): i32 {
  const topics = i32x4.splat(k), masks = i32x4.splat(mask);
  for (let i = 0; i < n; i += 4) {
    const matches = i32x4.bitmask(i32x4.eq(v128.and(v128.load(entries + (<usize>i << 2)), masks), topics));
    if (matches) return i + ctz(matches);
  }
  return n;
}

/**
 * Reads the cache lines of the documents of tokens [first, last), in a loop so short that their misses overlap. The words
 * go to `sink`, so that the compiler keeps the loads.
 */
// @ts-ignore: decorator
@inline
function prefetchDocuments(first: i32, last: i32, places: usize, documents: usize, sink: usize): void {
  let words = 0;
  for (let i = first; i < last; i++) {
    const document = documents + <usize>load<i32>(places + (<usize>i << 2));
    const quarter = <usize>load<i32>(document) & ~3;
    words |= load<i32>(document + quarter, 4) | load<i32>(document + 2 * quarter, 4);
    words |= load<i32>(document + 3 * quarter, 4) | load<i32>(document + 4 * quarter, 4);
  }
  store<i32>(sink, words);
}

/**
 * One pass over the tokens of the listed words [first, last) in one part of the documents. `state` starts the random
 * stream. Returns the number of tokens whose topic changed, or −1 if the sum of a word's counts is wrong.
 */
export function lda_sample(first: i32, last: i32, stateLow: i32, stateHigh: i32, plan: usize): i32 {
  const fields = changetype<SamplerPlan>(plan);
  const k = fields.k, bits = fields.bits, starts = fields.starts;
  const places = fields.places, topics = fields.topics;
  const alpha = fields.alpha, totals = fields.totals, q = fields.q;
  const counts = fields.counts, marks = fields.marks;
  const listedTopics = fields.listed, sums = fields.sums, tops = fields.tops;
  const running = fields.running, documents = fields.documents;
  const beta = <f32>fields.beta, vBeta = <f32>fields.vBeta;
  const mask = (1 << bits) - 1, one = 1 << bits, masks = i32x4.splat(mask), zero = f32x4.splat(0);
  let state = (<u64><u32>stateHigh << 32) | <u64><u32>stateLow;
  let total: f64 = 0, changes = 0, broken = 0;
  for (let t = 0; t <= (k - 1) >> 10; t++) total += load<f64>(tops + (<usize>t << 3));
  const inverseBeta = <f32>1 / beta;
  const tokensEnd = load<i32>(starts + (<usize>last << 3), 4);
  for (let word = starts + (<usize>first << 3); word < starts + (<usize>last << 3); word += 8) {
    const w = load<i32>(word), from = load<i32>(word, 4), to = load<i32>(word, 12);
    const row = fields.entries + (<usize>load<i32>(fields.rows + (<usize>w << 2)) << 3);
    const length = fields.lengths + (<usize>w << 2);
    let listed = load<i32>(length), balance = 0;
    for (let j = 0; j < listed; j++) {
      const topic = load<i32>(row + (<usize>j << 3)), n = load<i32>(row + (<usize>j << 3), 4);
      const at = <usize>topic << 2, value = load<f32>(q + at);
      const wordQ = value * ((<f32>n + beta) * inverseBeta);
      const change = <f64>load<f32>(alpha + at) * (<f64>wordQ - <f64>value);
      store<i32>(counts + at, n);
      store<u8>(marks + <usize>topic, 1);
      store<i32>(listedTopics + (<usize>j << 2), topic);
      store<f32>(q + at, wordQ);
      addToTree(topic, change, sums, tops);
      total += change;
      balance -= n;
    }
    for (let i = from; i < to; i++) {
      const old = load<i32>(topics + (<usize>i << 2));
      const document = documents + <usize>load<i32>(places + (<usize>i << 2));
      if ((i & 15) == 0) prefetchDocuments(i, min(i + 16, tokensEnd), places, documents, running);
      const entries = document + 8;
      let n = load<i32>(document);
      const oldAt = <usize>old << 2;
      let oldQ: f32 = 0, drop: f64 = 0;
      if (old >= 0) {
        oldQ = load<f32>(q + oldAt);
        const reducedQ = (<f32>(load<i32>(counts + oldAt) - 1) + beta) / (<f32>(load<i32>(totals + oldAt) - 1) + vBeta);
        drop = <f64>load<f32>(alpha + oldAt) * (<f64>reducedQ - <f64>oldQ);
        store<f32>(q + oldAt, reducedQ);
      }
      const oldTopics = i32x4.splat(old);
      let carry = zero, oldCounts = i32x4.splat(0);
      for (let j: usize = 0; j < <usize>n << 2; j += 16) {
        const entry = v128.load(entries + j);
        const topicIds = v128.and(entry, masks);
        const entryCounts = i32x4.shr_u(entry, bits), matches = i32x4.eq(topicIds, oldTopics);
        const n4 = v128.andnot(entryCounts, matches);
        oldCounts = v128.or(oldCounts, v128.and(entryCounts, matches));
        const e0 = load<i32>(entries + j) & mask, e1 = load<i32>(entries + j, 4) & mask;
        const e2 = load<i32>(entries + j, 8) & mask, e3 = load<i32>(entries + j, 12) & mask;
        let value = v128.shuffle<f32>(
          v128.load_lane<f32>(q + (<usize>e1 << 2), v128.load32_zero(q + (<usize>e0 << 2)), 1),
          v128.load_lane<f32>(q + (<usize>e3 << 2), v128.load32_zero(q + (<usize>e2 << 2)), 1), 0, 1, 4, 5);
        value = f32x4.mul(value, f32x4.convert_i32x4_s(n4));
        value = f32x4.add(value, v128.shuffle<f32>(zero, value, 0, 4, 5, 6));
        value = f32x4.add(value, v128.shuffle<f32>(zero, value, 0, 1, 4, 5));
        v128.store(running + j, f32x4.add(value, carry));
        // `carry` is added last, so that the loop's dependency chain is one addition per four entries.
        carry = f32x4.add(v128.shuffle<f32>(value, value, 3, 3, 3, 3), carry);
      }
      const documentMass = <f64>f32x4.extract_lane(carry, 0);
      let stayMass: f64 = 0;
      if (old >= 0) {
        oldCounts = v128.or(oldCounts, i64x2.shuffle(oldCounts, oldCounts, 1, 0));
        const others = (i32x4.extract_lane(oldCounts, 0) | i32x4.extract_lane(oldCounts, 1)) - 1;
        stayMass = <f64>(<f32>others * load<f32>(q + oldAt));
      }
      state += 0x9e3779b97f4a7c15;
      const drawn = hashToUniform(state) * (stayMass + documentMass + total + drop);
      if (drawn < stayMass) {
        store<f32>(q + oldAt, oldQ);
        continue;
      }
      const x = drawn - stayMass;
      let topic = 0, position = 0;
      const isSmoothing = x >= documentMass;
      if (isSmoothing) {
        if (old >= 0) addToTree(old, drop, sums, tops);
        topic = sampleTree(x - documentMass, k, sums, tops, alpha, q);
      } else {
        const limit = f32x4.splat(<f32>x);
        let passed = i32x4.splat(0);
        for (let j: usize = 0; j < <usize>n << 2; j += 16) {
          passed = i32x4.sub(passed, f32x4.le(v128.load(running + j), limit));
        }
        passed = i32x4.add(passed, i64x2.shuffle(passed, passed, 1, 0));
        position = i32x4.extract_lane(passed, 0) + i32x4.extract_lane(passed, 1);
        position = min(position, n - 1);
        topic = load<i32>(entries + (<usize>position << 2)) & mask;
      }
      if (topic == old) {
        store<f32>(q + oldAt, oldQ);
        if (isSmoothing) addToTree(old, -drop, sums, tops);
        continue;
      }
      changes++;
      if (old >= 0) {
        if (!isSmoothing) addToTree(old, drop, sums, tops);
        total += drop;
        store<i32>(counts + oldAt, load<i32>(counts + oldAt) - 1);
        store<i32>(totals + oldAt, load<i32>(totals + oldAt) - 1);
        const oldPosition = findEntry(old, n, mask, entries), at = entries + (<usize>oldPosition << 2);
        const entry = load<u32>(at) - one;
        store<u32>(at, entry);
        if (entry >>> bits == 0) {
          n--;
          const end = entries + (<usize>n << 2);
          store<u32>(at, load<u32>(end));
          store<u32>(end, k);
          if (position == n) position = oldPosition;
        }
      }
      if (isSmoothing) position = findEntry(topic, n, mask, entries);
      const slot = entries + (<usize>position << 2);
      if (position == n) {
        store<u32>(slot, topic | one);
        n++;
      } else store<u32>(slot, load<u32>(slot) + one);
      store<i32>(document, n);
      const at = <usize>topic << 2;
      const wordCount = load<i32>(counts + at) + 1, topicTotal = load<i32>(totals + at) + 1;
      store<i32>(counts + at, wordCount);
      store<i32>(totals + at, topicTotal);
      const value = load<f32>(q + at), newQ = (<f32>wordCount + beta) / (<f32>topicTotal + vBeta);
      const massChange = <f64>load<f32>(alpha + at) * (<f64>newQ - <f64>value);
      store<f32>(q + at, newQ);
      addToTree(topic, massChange, sums, tops);
      total += massChange;
      store<i32>(topics + (<usize>i << 2), topic);
      if (!load<u8>(marks + <usize>topic)) {
        store<u8>(marks + <usize>topic, 1);
        store<i32>(listedTopics + (<usize>listed << 2), topic);
        listed++;
      }
      if (old < 0) balance--;
    }
    let newLength = 0;
    for (let j = 0; j < listed; j++) {
      const topic = load<i32>(listedTopics + (<usize>j << 2)), at = <usize>topic << 2;
      const n = load<i32>(counts + at), value = load<f32>(q + at);
      const baseQ = beta / (<f32>load<i32>(totals + at) + vBeta);
      store<i32>(counts + at, 0);
      store<u8>(marks + <usize>topic, 0);
      store<f32>(q + at, baseQ);
      addToTree(topic, <f64>load<f32>(alpha + at) * (<f64>baseQ - <f64>value), sums, tops);
      if (n == 0) continue;
      store<i32>(row + (<usize>newLength << 3), topic);
      store<i32>(row + (<usize>newLength << 3), n, 4);
      newLength++;
      balance += n;
    }
    total = 0;
    for (let t = 0; t <= (k - 1) >> 10; t++) total += load<f64>(tops + (<usize>t << 3));
    store<i32>(length, newLength);
    broken |= balance;
  }
  return broken ? -1 : changes;
}
