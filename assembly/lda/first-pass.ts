// The first pass of the Metropolis-Hastings sampler (proposals.ts). Every token gets its topic from the exact
// conditional, given the counts of the tokens before it. Proposals would need hundreds of rounds per token for an
// equally good start: early counts are low, and few topics occur both with the word and in the document.
//
//   p(z = k) ∝ n_dk q_k + α_k q_k        q_k = (n_wk + β) / (n_k + Vβ)
//
// sample.ts describes the computation and the sums. The topics of a document are a list of entries in this
// pass; `buildHashTable` turns the list into the hash table that later passes need (document.ts).
import { hashToUniform } from '../random';
import { HEADER_BYTES, countBuckets, cellBytes, findSlot } from './document';
import { sampleTree, findEntry, lda_begin, addToTree } from './sample';
import { SamplerPlan } from './plan';

/** True if the tokens of the listed words [first, last) have no topics yet. */
export function isUnassigned(first: i32, last: i32, plan: SamplerPlan): bool {
  if (first == last) return false;
  const from = load<i32>(plan.starts + (<usize>first << 3), 4);
  const cellOffset = load<i32>(plan.places + (<usize>from << 2));
  const cell = load<u32>(plan.documents + <usize>cellOffset);
  return (cell & ((1 << plan.bits) - 1)) == <u32>plan.k;
}

/** Turns the list of a document's topics into a hash table. `scratch` has space for a copy of its entries. */
export function buildHashTable(document: usize, k: i32, mask: i32, scratch: usize): void {
  const n = ~load<i32>(document, 4), scale = load<u32>(document, 8), t = load<i32>(document);
  const buckets = countBuckets(n, k), entries = document + <usize>(HEADER_BYTES + cellBytes(n));
  memory.copy(scratch, entries, <usize>t << 2);
  for (let j = 0; j < t; j++) store<u32>(entries + (<usize>j << 2), k);
  for (let j = 0; j < t; j++) {
    const entry = load<u32>(scratch + (<usize>j << 2));
    store<u32>(findSlot(entry & mask, scale, buckets, mask, k, entries), entry);
  }
  store<i32>(document, -1);
}

/** Draws a token's topic in a document with n topics. Returns (index of the topic's entry) << 32 | topic. */
// @ts-ignore: decorator
@inline
function draw(
  state: u64, n: i32, k: i32, bits: i32, total: f64, entries: usize, plan: SamplerPlan,
): u64 {
  const q = plan.q, running = plan.running;
  const mask = (1 << bits) - 1, masks = i32x4.splat(mask), zero = f32x4.splat(0);
  let carry = zero;
  for (let j: usize = 0; j < <usize>n << 2; j += 16) {
    const entry = v128.load(entries + j);
    const topicIds = v128.and(entry, masks);
    let value = v128.load32_zero(q + (<usize>i32x4.extract_lane(topicIds, 0) << 2));
    value = v128.load_lane<f32>(q + (<usize>i32x4.extract_lane(topicIds, 1) << 2), value, 1);
    value = v128.load_lane<f32>(q + (<usize>i32x4.extract_lane(topicIds, 2) << 2), value, 2);
    value = v128.load_lane<f32>(q + (<usize>i32x4.extract_lane(topicIds, 3) << 2), value, 3);
    value = f32x4.mul(value, f32x4.convert_i32x4_s(i32x4.shr_u(entry, bits)));
    value = f32x4.add(value, v128.shuffle<f32>(zero, value, 0, 4, 5, 6));
    value = f32x4.add(value, v128.shuffle<f32>(zero, value, 0, 1, 4, 5));
    value = f32x4.add(value, carry);
    v128.store(running + j, value);
    carry = v128.shuffle<f32>(value, value, 3, 3, 3, 3);
  }
  const documentMass = <f64>f32x4.extract_lane(carry, 0), x = hashToUniform(state) * (documentMass + total);
  if (x >= documentMass) {
    const sums = plan.sums, tops = plan.tops;
    const topic = sampleTree(x - documentMass, k, sums, tops, plan.alpha, q);
    return (<u64>findEntry(topic, n, mask, entries) << 32) | <u64>topic;
  }
  const limit = f32x4.splat(<f32>x);
  let position = 0;
  for (let j: usize = 0; j < <usize>n << 2; j += 16) {
    position += popcnt(i32x4.bitmask(f32x4.le(v128.load(running + j), limit)));
  }
  position = min(position, n - 1);
  return (<u64>position << 32) | <u64>(load<i32>(entries + (<usize>position << 2)) & mask);
}

/** The first pass over the tokens of the listed words [first, last). Returns the number of tokens. */
export function sampleFirstPass(first: i32, last: i32, state: u64, plan: SamplerPlan): i32 {
  const k = plan.k, bits = plan.bits, starts = plan.starts;
  const places = plan.places, alpha = plan.alpha;
  const totals = plan.totals, q = plan.q, counts = plan.counts;
  const marks = plan.marks, listedTopics = plan.listed;
  const sums = plan.sums, tops = plan.tops;
  const documents = plan.documents;
  const beta = <f32>plan.beta, vBeta = <f32>plan.vBeta;
  const mask = (1 << bits) - 1, one = 1 << bits;
  lda_begin(changetype<usize>(plan));
  for (let word = starts + (<usize>first << 3); word < starts + (<usize>last << 3); word += 8) {
    const w = load<i32>(word), from = load<i32>(word, 4), to = load<i32>(word, 12);
    const row = plan.entries + (<usize>load<i32>(plan.rows + (<usize>w << 2)) << 3);
    const length = plan.lengths + (<usize>w << 2);
    let listed = load<i32>(length);
    for (let j = 0; j < listed; j++) {
      const topic = load<i32>(row + (<usize>j << 3)), n = load<i32>(row + (<usize>j << 3), 4);
      const at = <usize>topic << 2, value = load<f32>(q + at);
      const wordQ = (<f32>n + beta) / (<f32>load<i32>(totals + at) + vBeta);
      store<i32>(counts + at, n);
      store<u8>(marks + <usize>topic, 1);
      store<i32>(listedTopics + (<usize>j << 2), topic);
      store<f32>(q + at, wordQ);
      addToTree(topic, <f64>load<f32>(alpha + at) * (<f64>wordQ - <f64>value), sums, tops);
    }
    let total: f64 = 0;
    for (let t = 0; t <= (k - 1) >> 10; t++) total += load<f64>(tops + (<usize>t << 3));
    for (let i = from; i < to; i++) {
      const cell = documents + <usize>load<i32>(places + (<usize>i << 2)), index = load<u32>(cell) >>> bits;
      const cells = cell - (<usize>index << 2), document = cells - HEADER_BYTES;
      const entries = cells + <usize>cellBytes(~load<i32>(document, 4));
      const n = load<i32>(document);
      state += 0x9e3779b97f4a7c15;
      const drawn = draw(state, n, k, bits, total, entries, plan);
      const topic = <i32>drawn, position = <i32>(drawn >> 32), slot = entries + (<usize>position << 2);
      if (position == n) {
        store<u32>(slot, topic | one);
        store<i32>(document, n + 1);
      } else store<u32>(slot, load<u32>(slot) + one);
      store<u32>(cell, (index << bits) | topic);
      const at = <usize>topic << 2;
      const wordCount = load<i32>(counts + at) + 1, topicTotal = load<i32>(totals + at) + 1;
      store<i32>(counts + at, wordCount);
      store<i32>(totals + at, topicTotal);
      const value = load<f32>(q + at), newQ = (<f32>wordCount + beta) / (<f32>topicTotal + vBeta);
      const massChange = <f64>load<f32>(alpha + at) * (<f64>newQ - <f64>value);
      store<f32>(q + at, newQ);
      addToTree(topic, massChange, sums, tops);
      total += massChange;
      if (load<u8>(marks + <usize>topic)) continue;
      store<u8>(marks + <usize>topic, 1);
      store<i32>(listedTopics + (<usize>(listed++) << 2), topic);
    }
    for (let j = 0; j < listed; j++) {
      const topic = load<i32>(listedTopics + (<usize>j << 2)), at = <usize>topic << 2;
      const baseQ = beta / (<f32>load<i32>(totals + at) + vBeta);
      const change = <f64>load<f32>(alpha + at) * (<f64>baseQ - <f64>load<f32>(q + at));
      store<i32>(row + (<usize>j << 3), topic);
      store<i32>(row + (<usize>j << 3), load<i32>(counts + at), 4);
      store<i32>(counts + at, 0);
      store<u8>(marks + <usize>topic, 0);
      store<f32>(q + at, baseQ);
      addToTree(topic, change, sums, tops);
    }
    store<i32>(length, listed);
  }
  return load<i32>(starts + (<usize>last << 3), 4) - load<i32>(starts + (<usize>first << 3), 4);
}
