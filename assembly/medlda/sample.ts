// Supervised topics: draws the topics of tokens by collapsed Gibbs sampling (Zhu, Chen, Perkins and Zhang 2014,
// "Gibbs max-margin topic models with data augmentation", JMLR 15, section 4.3). Counts leave out the token that is
// drawn; t goes over the classes, with y = ±1:
//
//   p(z = k) ∝ (n_dk + α) (n_kw + β) / (n_k + Vβ) · Π_t exp( −(λ_t + c ζ_t)² / (2 λ_t) )
//   ζ_t = ℓ − y η_t·z̄      z̄ the document's topics with this token in topic k
//
// The exponents are computed as sums of squares (r_t − g_t η_tk)², in which nothing cancels. r_t depends on the other
// tokens of the document.
//
// Every factor except (n_kw + β) depends only on the topics of the other tokens. So their product is cached, keyed by
// the token's current topic, until a topic in the document changes. Once the chain has settled, most tokens hit the
// cache. Most tokens also keep their topic, so the current topic is tried first, and the others only if it is rejected.
//
//   document   a row of counts (K padded to 8 × i32)    its tokens: words ascending, a topic each
//   table      V rows of the same form, n_kw
//   factors    K rows: row k is for tokens whose current topic is k. It has 0 for k itself, whose
//              factor is in `stayWeights`
import { exp4 } from '../math';
import { hashToUniform } from '../random';
import { hsum, madd } from '../simd';
import { hasLabel, MedldaPlan } from './plan';

/** Dot product of a row of η (f32) and a row of counts (i32). */
// @ts-ignore: decorator
@inline
export function dotCounts(bytes: usize, eta: usize, counts: usize): f32 {
  let sum = f32x4.splat(0);
  for (let at: usize = 0; at < bytes; at += 16) {
    const n = f32x4.convert_i32x4_s(v128.load(counts + at));
    sum = f32x4.add(sum, f32x4.mul(v128.load(eta + at), n));
  }
  return hsum(sum);
}

/** The first of a document's tokens [from, to) whose word is at least `word`. */
// @ts-ignore: decorator
@inline
function lowerBound(word: i32, from: i32, to: i32, words: usize): i32 {
  while (from < to) {
    const middle = (from + to) >> 1;
    if (load<i32>(words + (<usize>middle << 2)) < word) from = middle + 1;
    else to = middle;
  }
  return from;
}

/** Computes r_t and g_t for a document of n tokens with these counts, whose class is `target`. */
function initResiduals(target: i32, n: i32, lambda: usize, counts: usize, plan: MedldaPlan): void {
  const classes = plan.classes, bytes = <usize>plan.rowBytes;
  const residuals = plan.residuals, gains = plan.gains;
  const c = plan.cost, margin = c * plan.margin, share = c / <f64>n;
  let eta = plan.eta;
  for (let t = 0; t < classes; t++, eta += bytes) {
    const at = <usize>t << 2, value = <f64>load<f32>(lambda + at);
    const norm = sqrt(0.5 / value), gain = <f32>(hasLabel(target, t, plan) ? share * norm : -share * norm);
    store<f32>(gains + at, gain);
    store<f32>(residuals + at, <f32>((value + margin) * norm) - gain * dotCounts(bytes, eta, counts));
  }
}

/** Writes −ln Π_t for every topic to `out`, for a token that is in topic `old`. Returns the minimum. */
function fillExponents(old: i32, plan: MedldaPlan, out: usize): f32 {
  const bytes = <usize>plan.rowBytes, etas = plan.eta;
  const end = <usize>plan.classes << 2, topicBytes = <usize>plan.k << 2;
  const residuals = plan.residuals, gains = plan.gains;
  const without = plan.without;
  for (let at: usize = 0, eta = etas + (<usize>old << 2); at < end; at += 4, eta += bytes) {
    store<f32>(without + at, -load<f32>(residuals + at) - load<f32>(gains + at) * load<f32>(eta));
  }
  let low = f32x4.splat(f32.MAX_VALUE);
  for (let offset: usize = 0; offset < bytes; offset += 32) {
    let a = f32x4.splat(0), b = f32x4.splat(0);
    let eta = etas + offset;
    for (let at: usize = 0; at < end; at += 4, eta += bytes) {
      const g = v128.load32_splat(gains + at), r = v128.load32_splat(without + at);
      const x = madd(g, v128.load(eta), r), y = madd(g, v128.load(eta, 16), r);
      a = madd(x, x, a);
      b = madd(y, y, b);
    }
    v128.store(out + offset, a);
    v128.store(out + offset, b, 16);
    if (offset + 32 <= topicBytes) low = f32x4.pmin(low, f32x4.pmin(a, b));
  }
  // `low` omits an incomplete last block, which has padding. Its topics are compared one by one below.
  let minimum = min(
    min(f32x4.extract_lane(low, 0), f32x4.extract_lane(low, 1)),
    min(f32x4.extract_lane(low, 2), f32x4.extract_lane(low, 3)),
  );
  for (let at = topicBytes & ~31; at < topicBytes; at += 4) minimum = min(minimum, load<f32>(out + at));
  return minimum;
}

/**
 * Writes the weights of the topics without the factor (n_kw + β) to `out`, for a token that is in topic `old`. Π_t is
 * scaled so that its maximum is 1. The weight of `old` itself is returned, and is 0 in `out`.
 */
function fillFactors(old: i32, isLabelled: bool, counts: usize, plan: MedldaPlan, out: usize): f32 {
  const at = <usize>old << 2, bytes = <usize>plan.rowBytes, totals = plan.totals;
  const alpha = <f32>plan.alpha, alphas = f32x4.splat(alpha), inverse = plan.inverse;
  const low = f32x4.splat(isLabelled ? fillExponents(old, plan, out) : 0);
  let stayWeight = (<f32>(load<i32>(counts + at) - 1) + alpha) /
    (<f32>(load<i32>(totals + at) - 1) + <f32>plan.vBeta);
  if (isLabelled) stayWeight *= f32x4.extract_lane(exp4(f32x4.sub(low, v128.load32_splat(out + at))), 0);
  for (let i: usize = 0; i < bytes; i += 16) {
    const n = f32x4.add(f32x4.convert_i32x4_s(v128.load(counts + i)), alphas);
    const weight = f32x4.mul(n, v128.load(inverse + i));
    v128.store(out + i, isLabelled ? f32x4.mul(weight, exp4(f32x4.sub(low, v128.load(out + i)))) : weight);
  }
  store<f32>(out + at, 0);
  return stayWeight;
}

/**
 * Writes the running sums of the topics' weights to `running`. Each of the four lanes has its own sum, so that no
 * addition waits for a shuffle. Returns the sum of all weights.
 */
// @ts-ignore: decorator
@inline
function accumulateWeights(bytes: usize, beta: v128, row: usize, factors: usize, running: usize): f64 {
  let sum = f32x4.splat(0);
  for (let at: usize = 0; at < bytes; at += 16) {
    const m = f32x4.add(f32x4.convert_i32x4_s(v128.load(row + at)), beta);
    sum = madd(m, v128.load(factors + at), sum);
    v128.store(running + at, sum);
  }
  return <f64>f32x4.extract_lane(sum, 0) + <f64>f32x4.extract_lane(sum, 1) +
    (<f64>f32x4.extract_lane(sum, 2) + <f64>f32x4.extract_lane(sum, 3));
}

/**
 * Returns the topic at which the cumulative weight passes x, counting all of lane 0 first, then lane 1, and so on.
 * Overwrites `running`.
 */
// @ts-ignore: decorator
@inline
function findTopic(x: f64, bytes: usize, running: usize): i32 {
  const ends = running + bytes - 16;
  const a = <f64>load<f32>(ends), b = <f64>load<f32>(ends, 4), c = <f64>load<f32>(ends, 8);
  // Picks the lane by multiplying with 0/1 flags, which is faster than unpredictable branches.
  const in1 = <i32>(x >= a), in2 = <i32>(x >= a + b), in3 = <i32>(x >= a + b + c);
  const lane = <usize>(in1 + in2 + in3), rest = x - (<f64>in1 * a + <f64>in2 * b + <f64>in3 * c);
  // Clamps `rest` just below the lane's sum, so that rounding cannot select a topic of weight 0.
  const limit = f32x4.splat(min<f32>(<f32>rest, load<f32>(ends + (lane << 2)) * <f32>0.9999999));
  let passed = i32x4.splat(0);
  for (let at: usize = 0; at < bytes; at += 16) {
    passed = i32x4.sub(passed, f32x4.le(v128.load(running + at), limit));
  }
  v128.store(running, passed);
  return (load<i32>(running + (lane << 2)) << 2) + <i32>lane;
}

/** Adds `delta` to the counts of topic k, and updates its 1 / (n_k + Vβ) in `inverse`. */
// @ts-ignore: decorator
@inline
function addToCounts(k: i32, delta: i32, counts: usize, row: usize, totals: usize, inverse: usize, vBeta: f32): void {
  const at = <usize>k << 2, total = load<i32>(totals + at) + delta;
  store<i32>(counts + at, load<i32>(counts + at) + delta);
  store<i32>(row + at, load<i32>(row + at) + delta);
  store<i32>(totals + at, total);
  store<f32>(inverse + at, 1 / (<f32>total + vBeta));
}

/** Updates r_t after a token has moved from topic `old` to topic k. */
function updateResiduals(old: i32, k: i32, plan: MedldaPlan): void {
  const bytes = <usize>plan.rowBytes, end = <usize>plan.classes << 2;
  const residuals = plan.residuals, gains = plan.gains;
  let eta = plan.eta;
  for (let at: usize = 0; at < end; at += 4, eta += bytes) {
    const change = load<f32>(eta + (<usize>k << 2)) - load<f32>(eta + (<usize>old << 2));
    store<f32>(residuals + at, load<f32>(residuals + at) - load<f32>(gains + at) * change);
  }
}

/**
 * Draws new topics for the tokens of words [low, high) in documents [first, last). `totals` is this thread's own copy
 * of n_k. For a document without a class, Π_t is 1. `state` starts the random stream. Returns the number of tokens
 * whose topic changed, or −1 if a count is below 0.
 */
export function medlda_sample(
  first: i32, last: i32, low: i32, high: i32, stateLow: i32, stateHigh: i32, plan: usize,
): i32 {
  const fields = changetype<MedldaPlan>(plan);
  const k = fields.k, bytes = <usize>fields.rowBytes;
  const classes = fields.classes, starts = fields.starts;
  const words = fields.words, topics = fields.topics;
  const totals = fields.totals, inverse = fields.inverse;
  const factors = fields.factors, stamps = fields.stamps;
  const running = fields.running, table = fields.table;
  const stayWeights = fields.stayWeights;
  const beta = <f32>fields.beta, betas = f32x4.splat(beta), vBeta = <f32>fields.vBeta;
  let state = (<u64><u32>stateHigh << 32) | <u64><u32>stateLow;
  memory.fill(inverse, 0, bytes);
  for (let i = 0; i < k; i++) {
    const at = <usize>i << 2;
    store<f32>(inverse + at, 1 / (<f32>load<i32>(totals + at) + vBeta));
  }
  memory.fill(stamps, 0, <usize>k << 2);
  let version = 0, changes = 0, prefetched = 0;
  for (let d = first; d < last; d++) {
    const begin = load<i32>(starts + (<usize>d << 2)), end = load<i32>(starts + (<usize>d << 2), 4);
    let i = lowerBound(low, begin, end, words);
    const to = lowerBound(high, i, end, words);
    if (i == to) continue;
    const counts = fields.counts + <usize>d * bytes;
    const target = load<i32>(fields.targets + (<usize>d << 2));
    const isLabelled = target >= 0;
    version++;
    if (isLabelled) {
      const lambda = fields.lambda + (<usize>(d * classes) << 2);
      initResiduals(target, end - begin, lambda, counts, fields);
    }
    for (; i < to; i++) {
      const old = load<i32>(topics + (<usize>i << 2)), oldAt = <usize>old << 2;
      const row = table + <usize>load<i32>(words + (<usize>i << 2)) * bytes;
      // Reads the next word's row early, so that it is in the cache when it is needed.
      const nextRow = table + <usize>load<i32>(words + (<usize>min(i + 1, to - 1) << 2)) * bytes;
      prefetched |= load<i32>(nextRow) | load<i32>(nextRow + (bytes >>> 1));
      const factorRow = factors + <usize>old * bytes;
      if (load<i32>(stamps + oldAt) != version) {
        store<i32>(stamps + oldAt, version);
        store<f32>(stayWeights + oldAt, fillFactors(old, isLabelled, counts, fields, factorRow));
      }
      const stayMass = <f64>(load<f32>(stayWeights + oldAt) * (<f32>(load<i32>(row + oldAt) - 1) + beta));
      const moveMass = accumulateWeights(bytes, betas, row, factorRow, running);
      state += 0x9e3779b97f4a7c15;
      const x = hashToUniform(state) * (stayMass + moveMass);
      if (x < stayMass) continue;
      const topic = min(findTopic(x - stayMass, bytes, running), k - 1);
      if (topic == old) continue;
      changes++;
      version++;
      addToCounts(old, -1, counts, row, totals, inverse, vBeta);
      addToCounts(topic, 1, counts, row, totals, inverse, vBeta);
      store<i32>(topics + (<usize>i << 2), topic);
      if (isLabelled) updateResiduals(old, topic, fields);
    }
  }
  return prefetched < 0 ? -1 : changes;
}

/** Draws uniformly random initial topics for the tokens of words [low, high) in documents [first, last). */
export function medlda_open(
  first: i32, last: i32, low: i32, high: i32, stateLow: i32, stateHigh: i32, plan: usize,
): i32 {
  const fields = changetype<MedldaPlan>(plan);
  const k = <f64>fields.k, bytes = <usize>fields.rowBytes;
  const starts = fields.starts, words = fields.words;
  const topics = fields.topics, totals = fields.totals;
  let state = (<u64><u32>stateHigh << 32) | <u64><u32>stateLow, changes = 0;
  for (let d = first; d < last; d++) {
    const begin = load<i32>(starts + (<usize>d << 2)), end = load<i32>(starts + (<usize>d << 2), 4);
    const counts = fields.counts + <usize>d * bytes;
    let i = lowerBound(low, begin, end, words);
    for (const to = lowerBound(high, i, end, words); i < to; i++, changes++) {
      state += 0x9e3779b97f4a7c15;
      const topic = <i32>(hashToUniform(state) * k), at = <usize>topic << 2;
      const row = fields.table + <usize>load<i32>(words + (<usize>i << 2)) * bytes;
      store<i32>(topics + (<usize>i << 2), topic);
      store<i32>(counts + at, load<i32>(counts + at) + 1);
      store<i32>(row + at, load<i32>(row + at) + 1);
      store<i32>(totals + at, load<i32>(totals + at) + 1);
    }
  }
  return changes;
}
