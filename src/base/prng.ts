// Seeded randomness as a value: xoshiro128** (Blackman & Vigna 2018). The same seed gives the same run.

/** Position in a stream of random numbers. */
export type PrngState = readonly [a: number, b: number, c: number, d: number];

/** A seeded generator of random numbers. */
export type Prng = {
  /** The position, for `resumePrng`. */
  state(): PrngState;
  /** Uniform in [0, 2^32), an integer. */
  uint32(): number;
  /** Uniform in [0, 1) with 32 random bits. */
  uniform(): number;
  /** Uniform integer in [0, bound), without modulo bias. */
  below(bound: number): number;
};

/** SplitMix32 spreads a seed and a stream number over the state, so streams are unrelated. */
function splitMix(seed: number): () => number {
  let state = seed >>> 0;
  return () => {
    state = (state + 0x9e3779b9) >>> 0;
    let z = state;
    z = Math.imul(z ^ (z >>> 16), 0x21f0aaad);
    z = Math.imul(z ^ (z >>> 15), 0x735a2d97);
    return (z ^ (z >>> 15)) >>> 0;
  };
}

/** `stream` separates independent consumers of one seed: worker index, pass, purpose. */
export function createPrng(seed: number, stream = 0): Prng {
  const mix = splitMix(splitMix(seed)() ^ Math.imul(stream + 1, 0x85ebca6b));
  return resumePrng([mix(), mix(), mix(), mix() | 1]);
}

/** Continues a stream at a position that `state()` returned. */
export function resumePrng(state: PrngState): Prng {
  // Signed 32-bit integers are stored without an allocation.
  let a = state[0] | 0;
  let b = state[1] | 0;
  let c = state[2] | 0;
  let d = state[3] | 0;
  const uint32 = () => {
    const scrambled = Math.imul(b, 5);
    const result = Math.imul((scrambled << 7) | (scrambled >>> 25), 9) >>> 0;
    const t = b << 9;
    c ^= a;
    d ^= b;
    b ^= c;
    a ^= d;
    c ^= t;
    d = (d << 11) | (d >>> 21);
    return result;
  };
  return {
    state: () => [a, b, c, d],
    uint32,
    uniform: () => uint32() / 4294967296,
    below(bound) {
      let draw = uint32();
      // The first test nearly always saves the slow remainder of the second.
      while (draw >= 2 ** 32 - bound && draw >= 2 ** 32 - (2 ** 32 % bound)) draw = uint32();
      return draw % bound;
    },
  };
}

/** The image of `state` under a linear map over GF(2). `images`: those of the 128 states with a single bit. */
function mapState(images: readonly PrngState[], state: PrngState): PrngState {
  let [a, b, c, d] = [0, 0, 0, 0];
  images.forEach((image, bit) => {
    if (((state[bit >> 5]! >>> (bit & 31)) & 1) === 0) return;
    a ^= image[0];
    b ^= image[1];
    c ^= image[2];
    d ^= image[3];
  });
  return [a, b, c, d];
}

/** The stream of `prng` without its next `draws` numbers. A step is linear, so repeated squaring gives its powers. */
export function skipDraws(prng: Prng, draws: number): Prng {
  if (draws === 0) return prng;
  let images = Array.from({ length: 128 }, (_, bit) => {
    const word = (index: number) => (bit >> 5 === index ? 1 << (bit & 31) : 0);
    const unit = resumePrng([word(0), word(1), word(2), word(3)]);
    unit.uint32();
    return unit.state();
  });
  let state = prng.state();
  for (let rest = draws; rest > 0; rest = Math.floor(rest / 2)) {
    if (rest % 2 === 1) state = mapState(images, state);
    images = images.map((image, _, all) => mapState(all, image));
  }
  return resumePrng(state);
}

/** Draws an index with a probability proportional to its weight; weights are at least 0. */
export function drawIndex(prng: Prng, weights: Float64Array): number {
  let rest = prng.uniform() * weights.reduce((sum, weight) => sum + weight, 0);
  return Math.max(
    0,
    weights.findIndex((weight) => (rest -= weight) < 0),
  );
}

/** A standard normal number, by Box and Muller's method. */
export const drawNormal = (prng: Prng): number =>
  Math.sqrt(-2 * Math.log(1 - prng.uniform())) * Math.cos(2 * Math.PI * prng.uniform());

/** Shuffles in place, and returns the list. */
export function shuffle<List extends number[] | Int32Array>(prng: Prng, items: List): List {
  for (let i = items.length - 1; i > 0; i--) {
    const j = prng.below(i + 1);
    const item = items[i]!;
    items[i] = items[j]!;
    items[j] = item;
  }
  return items;
}
