// Topics of one document under a trained model: φ is fixed, and the topics z of the document's tokens are drawn. A
// draw has the form of SparseLDA (Yao, Mimno and McCallum 2009). n_dk are the document's counts without the token
// that is drawn:
//
//   p(z = k) ∝ (n_dk + α_k) (n_kw + β) / (n_k + Vβ)
//            =  (n_dk + α_k) n_kw / (n_k + Vβ)      over the entries of word w
//             + n_dk β / (n_k + Vβ)                 over the document's own tokens
//             + α_k β / (n_k + Vβ)                  over all k: the tail, summed once for the model
//
// So the cost of a draw depends on the word's entries and on the document's tokens. K only matters for a binary
// search.
//
//   words   i32 n, the document's tokens      z  i32 n, their topics
//   counts  i32 K, all 0 between documents    masses  f64, one per entry of the longest word row
//   random  u64 state of the generator
import { log64 } from '../math';
import { uniform } from '../random';
import { getTopicStats, TopicsPlan, TopicStats } from './plan';

/** Fills `stats` and the sums in `plan`. The other fields of `plan` must be set before. alpha: K f64, totals: K i32. */
export function topics_facts(plan: usize, alpha: usize, totals: usize): void {
  const fields = changetype<TopicsPlan>(plan);
  const K = fields.k, beta = fields.beta;
  const smoothing = <f64>fields.words * beta;
  const stats = fields.stats;
  let sum: f64 = 0, tail: f64 = 0, maxAlpha: f64 = 0;
  for (let k = 0; k < K; k++) {
    const a = load<f64>(alpha + (<usize>k << 3));
    const inverse = 1 / (<f64>load<i32>(totals + (<usize>k << 2)) + smoothing);
    sum += a;
    maxAlpha = max(maxAlpha, a);
    tail += a * beta * inverse;
    const topicStats = getTopicStats(stats, <usize>k);
    topicStats.alpha = a;
    topicStats.inverse = inverse;
    topicStats.tail = tail;
  }
  fields.alphaSum = sum;
  fields.tail = tail;
  fields.maxAlpha = maxAlpha;
}

/** Shuffles n words; all orders are equally likely (Fisher and Yates, from the end). */
export function topics_shuffle(n: i32, words: usize, random: usize): void {
  for (let i = n - 1; i > 0; i--) {
    const a = words + (<usize>i << 2), b = words + (<usize>(uniform(random) * <f64>(i + 1)) << 2);
    const word = load<i32>(a);
    store<i32>(a, load<i32>(b));
    store<i32>(b, word);
  }
}

/** β / (n_k + Vβ) of topic k. */
// @ts-ignore: decorator
@inline
function background(stats: usize, beta: f64, k: i32): f64 {
  return beta * getTopicStats(stats, <usize>k).inverse;
}

/** Index of the first value above x among `count` ascending f64, `step` bytes apart; count − 1 if no value is. */
// @ts-ignore: decorator
@inline
function upperBound(count: i32, at: usize, step: usize, x: f64): i32 {
  let low = 0, high = count - 1;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (load<f64>(at + <usize>middle * step) > x) high = middle;
    else low = middle + 1;
  }
  return low;
}

/** Writes the prefix sums of (n_dk + α_k) n_kw / (n_k + Vβ) over word w's entries to `masses`. Returns the total. */
// @ts-ignore: decorator
@inline
function accumulateWordMass(plan: TopicsPlan, w: i32, counts: usize, masses: usize): f64 {
  const starts = plan.starts + (<usize>w << 2), stats = plan.stats;
  let topic = plan.topic + (<usize>load<i32>(starts) << 2);
  let count = plan.count + (<usize>load<i32>(starts) << 2);
  const end = plan.topic + (<usize>load<i32>(starts, 4) << 2);
  let sum: f64 = 0;
  while (topic < end) {
    const k = <usize>load<i32>(topic), topicStats = getTopicStats(stats, k);
    const n = <f64>load<i32>(counts + (k << 2)) + topicStats.alpha;
    sum += n * <f64>load<i32>(count) * topicStats.inverse;
    store<f64>(masses, sum);
    topic += 4;
    count += 4;
    masses += 8;
  }
  return sum;
}

/**
 * Maps x in [0, q + rest + tail) to a topic; q, rest and tail are the three sums of p(z = k). `masses` has the prefix
 * sums of word w. `z` has the topics of m tokens, and token `skipped` is skipped.
 */
// @ts-ignore: decorator
@inline
function findTopic(
  plan: TopicsPlan, w: i32, m: i32, skipped: i32, z: usize, masses: usize, q: f64, rest: f64, x: f64,
): i32 {
  const stats = plan.stats, beta = plan.beta;
  if (x < q) {
    const starts = plan.starts + (<usize>w << 2), first = load<i32>(starts);
    const position = upperBound(load<i32>(starts, 4) - first, masses, 8, x);
    return load<i32>(plan.topic + (<usize>(first + position) << 2));
  }
  x -= q;
  if (x < rest) {
    for (let i = 0; i < m; i++) {
      if (i == skipped) continue;
      const k = load<i32>(z + (<usize>i << 2));
      x -= background(stats, beta, k);
      if (x < 0) return k;
    }
    x = 0; // Rounding error: fall back to the start of the tail.
  } else x -= rest;
  return upperBound(plan.k, stats + offsetof<TopicStats>('tail'), offsetof<TopicStats>(), x);
}

// @ts-ignore: decorator
@inline
function addCount(counts: usize, k: i32, delta: i32): void {
  const at = counts + (<usize>k << 2);
  store<i32>(at, load<i32>(at) + delta);
}

/** One Gibbs sweep: redraws the topics of tokens 0 … m − 1 in order. Returns Σ n_dk β / (n_k + Vβ). */
function sweep(
  plan: TopicsPlan, m: i32, words: usize, z: usize, counts: usize, masses: usize, random: usize,
): f64 {
  const stats = plan.stats, beta = plan.beta, tail = plan.tail;
  let rest: f64 = 0;
  for (let i = 0; i < m; i++) rest += background(stats, beta, load<i32>(z + (<usize>i << 2)));
  for (let i = 0; i < m; i++) {
    const at = <usize>i << 2, old = load<i32>(z + at), w = load<i32>(words + at);
    addCount(counts, old, -1);
    rest = max(rest - background(stats, beta, old), 0);
    const q = accumulateWordMass(plan, w, counts, masses);
    const x = uniform(random) * (q + rest + tail);
    const k = findTopic(plan, w, m, i, z, masses, q, rest, x);
    store<i32>(z + at, k);
    addCount(counts, k, 1);
    rest += background(stats, beta, k);
  }
  return rest;
}

/**
 * Gibbs sampling of a document's n tokens. Each token is first drawn given the tokens before it. Then come `burn`
 * burn-in sweeps, and `samples` sweeps whose counts are added up in `sums` (K i32, all 0 on entry). `touched` gets the
 * topics with a nonzero sum, and needs room for min(K, n·samples). Returns their count.
 * The posterior mean is θ_k = (sums_k / samples + α_k) / (n + Σα).
 */
export function topics_fold(
  plan: usize, n: i32, burn: i32, samples: i32, words: usize, z: usize, counts: usize, sums: usize,
  touched: usize, masses: usize, random: usize,
): i32 {
  const fields = changetype<TopicsPlan>(plan);
  assert(samples > 0);
  const stats = fields.stats, beta = fields.beta, tail = fields.tail;
  let rest: f64 = 0;
  for (let i = 0; i < n; i++) {
    const at = <usize>i << 2, w = load<i32>(words + at);
    const q = accumulateWordMass(fields, w, counts, masses);
    const x = uniform(random) * (q + rest + tail);
    const k = findTopic(fields, w, i, -1, z, masses, q, rest, x);
    store<i32>(z + at, k);
    addCount(counts, k, 1);
    rest += background(stats, beta, k);
  }
  let topicCount = 0;
  for (let s = 0; s < burn + samples; s++) {
    sweep(fields, n, words, z, counts, masses, random);
    if (s < burn) continue;
    for (let i = 0; i < n; i++) {
      const k = load<i32>(z + (<usize>i << 2)), sum = sums + (<usize>k << 2);
      if (load<i32>(sum) == 0) {
        store<i32>(touched + (<usize>topicCount << 2), k);
        topicCount++;
      }
      store<i32>(sum, load<i32>(sum) + 1);
    }
  }
  for (let i = 0; i < n; i++) store<i32>(counts + (<usize>load<i32>(z + (<usize>i << 2)) << 2), 0);
  return topicCount;
}

/** Sets the sums of `count` listed topics back to 0. */
export function topics_clear(count: i32, touched: usize, sums: usize): void {
  for (let i = 0; i < count; i++) {
    store<i32>(sums + (<usize>load<i32>(touched + (<usize>i << 2)) << 2), 0);
  }
}

/**
 * Returns Σ ln p(w | θ) over n words. θ is the posterior mean from the sums of `topics_fold`, for a document of
 * `counted` tokens. p(w | θ) = Σ_k θ_k φ_kw is computed from the word's entries and the β part of all topics.
 */
export function topics_score(
  plan: usize, n: i32, counted: i32, samples: i32, count: i32, words: usize, touched: usize, sums: usize,
): f64 {
  const fields = changetype<TopicsPlan>(plan);
  const stats = fields.stats, beta = fields.beta;
  const share = 1 / <f64>samples, norm = 1 / (<f64>counted + fields.alphaSum);
  let base = fields.tail;
  for (let i = 0; i < count; i++) {
    const k = load<i32>(touched + (<usize>i << 2));
    base += share * <f64>load<i32>(sums + (<usize>k << 2)) * background(stats, beta, k);
  }
  let total: f64 = 0;
  for (let j = 0; j < n; j++) {
    const starts = fields.starts + (<usize>load<i32>(words + (<usize>j << 2)) << 2);
    const last = load<i32>(starts, 4);
    let p = base;
    for (let i = load<i32>(starts); i < last; i++) {
      const k = <usize>load<i32>(fields.topic + (<usize>i << 2)), topicStats = getTopicStats(stats, k);
      const m = share * <f64>load<i32>(sums + (k << 2)) + topicStats.alpha;
      p += m * <f64>load<i32>(fields.count + (<usize>i << 2)) * topicStats.inverse;
    }
    total += log64(p * norm);
  }
  return total;
}

/**
 * Computes θ of a document of n tokens from the sums of `topics_fold`. Writes the topics with θ_k ≥ threshold to
 * `out`, as {i32 topic, f32 θ} in no particular order, and returns their number. A topic that was never drawn has
 * θ_k = α_k / (n + Σα). `out` needs room for min(K, 1 / threshold) topics.
 */
export function topics_mixture(
  plan: usize, n: i32, samples: i32, count: i32, threshold: f64, touched: usize, sums: usize,
  out: usize,
): i32 {
  const fields = changetype<TopicsPlan>(plan);
  const stats = fields.stats, norm = 1 / (<f64>n + fields.alphaSum);
  const share = 1 / <f64>samples;
  const includesAll = fields.maxAlpha * norm >= threshold;
  const candidates = includesAll ? fields.k : count;
  let topicCount = 0;
  for (let i = 0; i < candidates; i++) {
    const k = includesAll ? i : load<i32>(touched + (<usize>i << 2));
    const m = share * <f64>load<i32>(sums + (<usize>k << 2)) + getTopicStats(stats, <usize>k).alpha;
    if (m * norm < threshold) continue;
    const at = out + (<usize>topicCount << 3);
    store<i32>(at, k);
    store<f32>(at, <f32>(m * norm), 4);
    topicCount++;
  }
  return topicCount;
}

/** Overwrites each particle that has no offspring with a copy of one that has several. */
function resample(
  plan: TopicsPlan, m: i32, particles: i32, offspring: usize, counts: usize, z: usize, stride: usize,
): void {
  const countBytes = <usize>plan.k << 2;
  let parent = 0;
  for (let r = 0; r < particles; r++) {
    if (load<i32>(offspring + (<usize>r << 2)) != 0) continue;
    while (load<i32>(offspring + (<usize>parent << 2)) < 2) parent++;
    addCount(offspring, parent, -1);
    const particleCounts = counts + <usize>r * countBytes, from = z + <usize>parent * stride;
    const to = z + <usize>r * stride;
    for (let i: usize = 0; i < <usize>m << 2; i += 4) store<i32>(particleCounts + (<usize>load<i32>(to + i) << 2), 0);
    for (let i: usize = 0; i < <usize>m << 2; i += 4) {
      const k = load<i32>(from + i);
      store<i32>(to + i, k);
      addCount(particleCounts, k, 1);
    }
  }
}

/**
 * Returns the logarithm of an unbiased estimate of a document's probability p(w_1 … w_n | φ, α), from left to right
 * (Wallach, Murray, Salakhutdinov and Mimno 2009; Buntine 2009). Before word i, each particle draws new topics for
 * the words before it. Then p_i = Σ_k φ_k,w_i (n_dk + α_k) / (i − 1 + Σα), and z_i is drawn.
 *
 * Those papers take the product of the particles' means, or the mean of their products. Here particles have weights
 * W, and are resampled (systematically) when Σ W² > 2 / particles. The redrawn topics leave the posterior
 * distribution invariant. So the estimate is unbiased, as in any sequential Monte Carlo method (Del Moral
 * 2004), but without the high variance that a product has over a long document. It costs particles · n² / 2 draws.
 *
 *   work   f64 masses K · weights R    i32 offspring R · counts R × K (0 before and after) · z R × n
 */
export function topics_left_to_right(
  plan: usize, n: i32, particles: i32, words: usize, work: usize, random: usize,
): f64 {
  const fields = changetype<TopicsPlan>(plan);
  const K = fields.k, tail = fields.tail, alpha = fields.alphaSum;
  const weights = work + (<usize>K << 3);
  const offspring = weights + (<usize>particles << 3), counts = offspring + (<usize>particles << 2);
  const countBytes = <usize>K << 2, stride = <usize>n << 2;
  const z = counts + <usize>particles * countBytes, uniformWeight = 1 / <f64>particles;
  for (let r = 0; r < particles; r++) store<f64>(weights + (<usize>r << 3), uniformWeight);
  let total: f64 = 0;
  for (let i = 0; i < n; i++) {
    const w = load<i32>(words + (<usize>i << 2)), norm = 1 / (<f64>i + alpha);
    let sum: f64 = 0;
    for (let r = 0; r < particles; r++) {
      const particleCounts = counts + <usize>r * countBytes, topics = z + <usize>r * stride;
      const rest = sweep(fields, i, words, topics, particleCounts, work, random);
      const q = accumulateWordMass(fields, w, particleCounts, work), mass = q + rest + tail;
      const k = findTopic(fields, w, i, -1, topics, work, q, rest, uniform(random) * mass);
      store<i32>(topics + (<usize>i << 2), k);
      addCount(particleCounts, k, 1);
      const weight = load<f64>(weights + (<usize>r << 3)) * mass * norm;
      store<f64>(weights + (<usize>r << 3), weight);
      sum += weight;
    }
    total += log64(sum);
    let squares: f64 = 0;
    for (let r = 0; r < particles; r++) {
      const weight = load<f64>(weights + (<usize>r << 3)) / sum;
      store<f64>(weights + (<usize>r << 3), weight);
      squares += weight * weight;
    }
    if (squares * <f64>particles <= 2) continue;
    const offset = uniform(random);
    let next = 0, reached: f64 = 0;
    for (let r = 0; r < particles; r++) {
      reached += load<f64>(weights + (<usize>r << 3));
      let children = 0;
      for (; next < particles; next++) {
        if (r < particles - 1 && (offset + <f64>next) * uniformWeight >= reached) break;
        children++;
      }
      store<i32>(offspring + (<usize>r << 2), children);
      store<f64>(weights + (<usize>r << 3), uniformWeight);
    }
    resample(fields, i + 1, particles, offspring, counts, z, stride);
  }
  for (let r = 0; r < particles; r++) {
    const particleCounts = counts + <usize>r * countBytes, topics = z + <usize>r * stride;
    for (let i: usize = 0; i < stride; i += 4) store<i32>(particleCounts + (<usize>load<i32>(topics + i) << 2), 0);
  }
  return total;
}

/** Work memory of topics_left_to_right, for documents of up to n tokens. */
@binding
function leftToRightWorkBytes(k: i32, n: i32, particles: i32): i32 {
  return 8 * k + 12 * particles + 4 * particles * (k + n);
}
