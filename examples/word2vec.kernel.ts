// Skip-gram with negative sampling, for 09-word2vec.ts. A table row has `size` numbers, a multiple of 4, and then
// AdaGrad's sum of squared gradients: one for the whole row.

/**
 * Pairs each of the words [first, last) of a text with those in a window of random width around it. For each pair it writes
 * a word to `words`, and its context and `negative` draws from `noise` to `contexts`. Returns the number of pairs.
 */
export function drawPairs(
  length: i32,
  first: i32,
  last: i32,
  window: i32,
  negative: i32,
  noiseLength: i32,
  seed: u32,
  text: usize,
  noise: usize,
  words: usize,
  contexts: usize,
): i32 {
  let pairs = 0,
    random = <u64>seed;
  for (let i = first; i < last; i++) {
    random = advance(random);
    const width = 1 + below(random, window);
    for (let j = max(0, i - width); j < min(length, i + width + 1); j++) {
      if (j == i) continue;
      store<i32>(words + 4 * pairs++, load<i32>(text + 4 * j));
      store<i32>(contexts, load<i32>(text + 4 * i));
      for (let k = 1; k <= negative; k++) {
        random = advance(random);
        store<i32>(contexts + 4 * k, load<i32>(noise + 4 * below(random, noiseLength)));
      }
      contexts += 4 * (1 + negative);
    }
  }
  return pairs;
}

/**
 * Takes a step for each pair, in place, and returns their loss. `words` and `contexts` are the lists of `drawPairs`, with
 * addresses in place of the words. `gradient` is `size` zeros.
 */
export function trainPairs(
  pairs: i32,
  size: i32,
  negative: i32,
  rate: f32,
  words: usize,
  contexts: usize,
  gradient: usize,
): f64 {
  const bytes = 4 * size;
  let loss: f64 = 0;
  for (let pair = 0; pair < pairs; pair++) {
    const word = load<usize>(words + 4 * pair),
      norm = dot(bytes, word, word);
    let product: f64 = 1;
    for (let k = 0; k <= negative; k++, contexts += 4) {
      const context = load<usize>(contexts),
        sign: f32 = k == 0 ? -1 : 1;
      const odds = Mathf.exp(min<f32>(10, sign * dot(bytes, word, context))),
        slope = (sign * odds) / (1 + odds);
      product *= 1 + odds;
      const step = slope * adagrad(context + bytes, slope * slope * norm, rate);
      for (let f = 0; f < bytes; f += 16) {
        const u = v128.load(context + f);
        v128.store(gradient + f, addScaled(v128.load(gradient + f), slope, u));
        v128.store(context + f, addScaled(u, step, v128.load(word + f)));
      }
    }
    const step = adagrad(word + bytes, dot(bytes, gradient, gradient), rate);
    for (let f = 0; f < bytes; f += 16) {
      v128.store(word + f, addScaled(v128.load(word + f), step, v128.load(gradient + f)));
      v128.store(gradient + f, f32x4.splat(0));
    }
    loss += Math.log(product);
  }
  return loss;
}

/** Adds a squared gradient to the accumulator at `at`, and returns the negative step size. */
function adagrad(at: usize, square: f32, rate: f32): f32 {
  const total = load<f32>(at) + square;
  store<f32>(at, total);
  return -rate / sqrt<f32>(1 + total);
}

function dot(bytes: i32, a: usize, b: usize): f32 {
  let sums = f32x4.splat(0);
  for (let f = 0; f < bytes; f += 16)
    sums = f32x4.add(sums, f32x4.mul(v128.load(a + f), v128.load(b + f)));
  sums = f32x4.add(sums, v128.shuffle<f32>(sums, sums, 2, 3, 2, 3));
  return f32x4.extract_lane(sums, 0) + f32x4.extract_lane(sums, 1);
}

/** y + a x */
function addScaled(y: v128, a: f32, x: v128): v128 {
  return f32x4.add(y, f32x4.mul(f32x4.splat(a), x));
}

/** A linear congruential generator, with Knuth's constants. */
function advance(random: u64): u64 {
  return random * 6364136223846793005 + 1442695040888963407;
}

/** An integer in [0, bound), from the generator's high bits. */
function below(random: u64, bound: i32): i32 {
  return <i32>(((random >> 32) * bound) >> 32);
}
