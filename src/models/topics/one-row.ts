// Infers the topics of one document in the caller's thread. Given the same random numbers, the result matches
// shared/sampler.ts. assembly/topics/sampling.ts has the formulas.
import { createPrng } from '../../base/prng.ts';
import type { WordTopics } from './shared/trained-topics.ts';
import {
  medldaChains,
  inferenceSeed,
  ldaSweeps,
  type Sweeps,
} from './shared/inference-settings.ts';

const STATE_BITS = 64;
const [GOLDEN_GAMMA, MIX_1, MIX_2] = [
  0x9e3779b97f4a7c15n,
  0xbf58476d1ce4e5b9n,
  0x94d049bb133111ebn,
];

/** SplitMix64, the generator of the kernels: uniform in [0, 1). */
function createUniform(seed: number): () => number {
  const prng = createPrng(seed);
  let state = BigInt(prng.uint32()) | (BigInt(prng.uint32()) << 32n);
  return () => {
    state = BigInt.asUintN(STATE_BITS, state + GOLDEN_GAMMA);
    let z = BigInt.asUintN(STATE_BITS, (state ^ (state >> 30n)) * MIX_1);
    z = BigInt.asUintN(STATE_BITS, (z ^ (z >> 27n)) * MIX_2);
    return Number((z ^ (z >> 31n)) >> 11n) / 2 ** 53;
  };
}

type ChainOptions = Sweeps & { readonly seed: number };

/** Returns a function that computes the shares of all topics in a document, whose words must be in ascending order. */
function createChainSampler({
  words,
  nComponents,
  starts,
  topic,
  count,
  totals,
  alpha,
  beta,
}: WordTopics) {
  const inverse = Float64Array.from(totals, (total) => 1 / (total + words * beta));
  const background = inverse.map((value) => beta * value);
  let tail = 0;
  const tails = inverse.map((value, k) => (tail += alpha[k]! * beta * value));
  const smoothing = Array.from(alpha).reduce((sum, value) => sum + value, 0);

  return (document: readonly number[], { burnIn, samples, seed }: ChainOptions): number[] => {
    const uniform = createUniform(seed);
    const tokens = [...document];
    for (let i = tokens.length - 1; i > 0; i--) {
      const j = Math.floor(uniform() * (i + 1));
      [tokens[i], tokens[j]] = [tokens[j]!, tokens[i]!];
    }
    const z: number[] = [];
    const [counts, sums] = [new Int32Array(nComponents), new Int32Array(nComponents)];
    let backgroundMass = 0;

    /** Draws the topic of token i, given the topics of all others. */
    function draw(i: number): number {
      const masses: number[] = [];
      let mass = 0;
      for (let at = starts[tokens[i]!]!; at < starts[tokens[i]! + 1]!; at++) {
        const k = topic[at]!;
        masses.push((mass += (counts[k]! + alpha[k]!) * count[at]! * inverse[k]!));
      }
      let x = uniform() * (mass + backgroundMass + tail);
      if (x < mass) return topic[starts[tokens[i]!]! + masses.findIndex((sum) => sum > x)]!;
      x -= mass;
      if (x < backgroundMass) {
        for (const [other, k] of z.entries()) {
          if (other !== i && (x -= background[k]!) < 0) return k;
        }
        x = 0; // Only rounding leads here: then the draw is at the beginning of the tail.
      } else x -= backgroundMass;
      const index = tails.findIndex((sum) => sum > x);
      return index < 0 ? nComponents - 1 : index;
    }
    function assign(i: number): void {
      const k = draw(i);
      z[i] = k;
      counts[k]! += 1;
      backgroundMass += background[k]!;
    }

    for (let i = 0; i < tokens.length; i++) assign(i);
    for (let sweep = 0; sweep < burnIn + samples; sweep++) {
      backgroundMass = z.reduce((sum, k) => sum + background[k]!, 0);
      for (let i = 0; i < tokens.length; i++) {
        counts[z[i]!]! -= 1;
        backgroundMass = Math.max(backgroundMass - background[z[i]!]!, 0);
        assign(i);
      }
      if (sweep >= burnIn) for (const k of z) sums[k]! += 1;
    }
    return Array.from(sums, (sum, k) => (sum / samples + alpha[k]!) / (tokens.length + smoothing));
  };
}

type InferDocument = (document: readonly number[]) => number[];

export function createTopicPredictor(model: WordTopics): InferDocument {
  const infer = createChainSampler(model);
  return (document) => infer(document, { ...ldaSweeps, seed: inferenceSeed });
}

/** Returns a function for a document's class scores η_t·z̄, summed over chains. `weights`: η, classes × topics. */
export function createClassScorer(model: WordTopics, weights: Float32Array): InferDocument {
  const infer = createChainSampler(model);
  const { nComponents, alpha } = model;
  return (document) => {
    const scores = new Array<number>(weights.length / nComponents).fill(0);
    for (let chain = 0; chain < medldaChains.count; chain++) {
      const shares = infer(document, { ...medldaChains.sweeps, seed: inferenceSeed + chain });
      const denominator = document.length + nComponents * alpha[0]!;
      for (const [k, share] of shares.entries()) {
        const frequency = (share * denominator - alpha[0]!) / Math.max(1, document.length);
        for (let t = 0; t < scores.length; t++)
          scores[t]! += frequency * weights[t * nComponents + k]!;
      }
    }
    return scores;
  };
}
