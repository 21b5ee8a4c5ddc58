// Infers the topics of one document in the caller's thread. Given the same random numbers, the result matches
// shared/sampler.ts. assembly/topics/sampling.ts has the formulas.
import { createPrng } from '../../base/prng.ts';
import type { WordTopics } from './shared/trained-topics.ts';
import { chains, seed, sweeps, type Sweeps } from './shared/unseen.ts';

const CUT = 64;
const [STEP, FIRST, SECOND] = [0x9e3779b97f4a7c15n, 0xbf58476d1ce4e5b9n, 0x94d049bb133111ebn];

/** SplitMix64, the generator of the kernels: uniform in [0, 1). */
function uniformFrom(seed: number): () => number {
  const prng = createPrng(seed);
  let state = BigInt(prng.uint32()) | (BigInt(prng.uint32()) << 32n);
  return () => {
    state = BigInt.asUintN(CUT, state + STEP);
    let z = BigInt.asUintN(CUT, (state ^ (state >> 30n)) * FIRST);
    z = BigInt.asUintN(CUT, (z ^ (z >> 27n)) * SECOND);
    return Number((z ^ (z >> 31n)) >> 11n) / 2 ** 53;
  };
}

type Chain = Sweeps & { readonly seed: number };

/** Returns a function that computes the shares of all topics in a document, whose words must be in ascending order. */
function openChains({ words, topics, starts, topic, count, totals, alpha, beta }: WordTopics) {
  const inverse = Float64Array.from(totals, (total) => 1 / (total + words * beta));
  const background = inverse.map((own) => beta * own);
  let tail = 0;
  const tails = inverse.map((own, k) => (tail += alpha[k]! * beta * own));
  const smoothing = Array.from(alpha).reduce((sum, own) => sum + own, 0);

  return (document: readonly number[], { burn, samples, seed }: Chain): number[] => {
    const uniform = uniformFrom(seed);
    const own = [...document];
    for (let i = own.length - 1; i > 0; i--) {
      const j = Math.floor(uniform() * (i + 1));
      [own[i], own[j]] = [own[j]!, own[i]!];
    }
    const z: number[] = [];
    const [counts, sums] = [new Int32Array(topics), new Int32Array(topics)];
    let rest = 0;

    /** Draws the topic of token i, given the topics of all others. */
    function draw(i: number): number {
      const masses: number[] = [];
      let mass = 0;
      for (let at = starts[own[i]!]!; at < starts[own[i]! + 1]!; at++) {
        const k = topic[at]!;
        masses.push((mass += (counts[k]! + alpha[k]!) * count[at]! * inverse[k]!));
      }
      let x = uniform() * (mass + rest + tail);
      if (x < mass) return topic[starts[own[i]!]! + masses.findIndex((sum) => sum > x)]!;
      x -= mass;
      if (x < rest) {
        for (const [other, k] of z.entries()) {
          if (other !== i && (x -= background[k]!) < 0) return k;
        }
        x = 0; // Only rounding leads here: then the draw is at the beginning of the tail.
      } else x -= rest;
      const found = tails.findIndex((sum) => sum > x);
      return found < 0 ? topics - 1 : found;
    }
    function put(i: number): void {
      const k = draw(i);
      z[i] = k;
      counts[k]! += 1;
      rest += background[k]!;
    }

    for (let i = 0; i < own.length; i++) put(i);
    for (let sweep = 0; sweep < burn + samples; sweep++) {
      rest = z.reduce((sum, k) => sum + background[k]!, 0);
      for (let i = 0; i < own.length; i++) {
        counts[z[i]!]! -= 1;
        rest = Math.max(rest - background[z[i]!]!, 0);
        put(i);
      }
      if (sweep >= burn) for (const k of z) sums[k]! += 1;
    }
    return Array.from(sums, (sum, k) => (sum / samples + alpha[k]!) / (own.length + smoothing));
  };
}

type Read = (document: readonly number[]) => number[];

export function openTopics(model: WordTopics): Read {
  const read = openChains(model);
  return (document) => read(document, { ...sweeps, seed });
}

/** Returns a function for a document's class scores η_t·z̄, summed over chains. `weights`: η, classes × topics. */
export function openClasses(model: WordTopics, weights: Float32Array): Read {
  const read = openChains(model);
  const { topics, alpha } = model;
  return (document) => {
    const scores = new Array<number>(weights.length / topics).fill(0);
    for (let chain = 0; chain < chains.count; chain++) {
      const shares = read(document, { ...chains.sweeps, seed: seed + chain });
      const all = document.length + topics * alpha[0]!;
      for (const [k, share] of shares.entries()) {
        const own = (share * all - alpha[0]!) / Math.max(1, document.length);
        for (let t = 0; t < scores.length; t++) scores[t]! += own * weights[t * topics + k]!;
      }
    }
    return scores;
  };
}
