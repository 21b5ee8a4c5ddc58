// A per-thread sampler that infers a document's topics under a trained model, and computes two held-out scores. `open`
// shuffles the document's tokens; the other methods then sample or score them. All random numbers come from the
// generator passed to `open`, so a result depends only on the seed and the document.
//
//   document completion   θ from the first half of the tokens by Gibbs sampling (its posterior
//                         mean), Σ ln p(w | θ) over the second half, p(w | θ) = Σ_k θ_k φ_kw
//                         (Wallach et al. 2009, section 5.1; the halves: ⌊n/2⌋ and the rest)
//   left to right         ln of an unbiased estimate of p(w_1 … w_n): see topics_left_to_right
//
//   perplexity = exp(−Σ_d ln p / Σ_d tokens scored)
import { assert } from '../../../base/assert.ts';
import type { Prng } from '../../../base/prng.ts';
import { leftToRightWorkBytes } from '../../../engine/memory/bindings/topics/sampling.ts';
import { allocateZeros, type KernelMemory } from './arena-topics.ts';
import type { Sweeps } from './inference-settings.ts';
import { bindKernel } from '../../core/solver/buffers.ts';

export type SamplerSizes = {
  readonly nComponents: number;
  /** Maximum document length, in tokens. */
  readonly tokens: number;
  /** Number of particles for `leftToRight`; 0 if it is not used. */
  readonly particles: number;
};

/** Byte offsets of a document's words and of their counts: `nonzeros` × i32 each. */
export type BagOfWords = {
  readonly nonzeros: number;
  readonly index: number;
  readonly count: number;
};

/** ln p of the scored tokens, and their number. */
export type Score = { readonly logLikelihood: number; readonly tokens: number };

export type DocumentSampler = {
  /** Opens a document; returns the number of tokens whose word the model has. */
  open(bag: BagOfWords, words: number, prng: Prng): number;
  completion(sweeps: Sweeps): Score;
  leftToRight(): Score;
  /**
   * Writes topics with θ_k ≥ threshold to `out`, as {i32 topic, f32 θ} in any order, and returns their number. `out`
   * must have room for min(K, 1 / threshold) topics.
   */
  mixture(sweeps: Sweeps, threshold: number, out: number): number;
};

function allocateSampler(memory: KernelMemory, { nComponents, tokens, particles }: SamplerSizes) {
  const allocate = (bytes: number) => allocateZeros(memory, bytes);
  return {
    words: allocate(tokens * 4),
    z: allocate(tokens * 4),
    random: allocate(16),
    masses: allocate(nComponents * 8),
    counts: allocate(nComponents * 4),
    sums: allocate(nComponents * 4),
    touched: allocate(nComponents * 4),
    work: particles === 0 ? 0 : allocate(leftToRightWorkBytes(nComponents, tokens, particles)),
  };
}

/** Creates a sampler over `plan` (see ArenaTopics), with its own memory. */
export function createDocumentSampler(
  memory: KernelMemory,
  plan: number,
  sizes: SamplerSizes,
): DocumentSampler {
  const { kernels, arena } = memory;
  const { tokens: maxTokens, particles } = sizes;
  const fixed = { plan, ...allocateSampler(memory, sizes) };
  const { words, random, sums, touched, work } = fixed;
  let n = 0;
  const fold = bindKernel(memory, 'topics_fold', { fixed, varying: ['n', 'burn', 'samples'] });
  const score = bindKernel(memory, 'topics_score', {
    fixed,
    varying: ['n', 'counted', 'samples', 'count', 'words'],
  });
  const mix = bindKernel(memory, 'topics_mixture', {
    fixed,
    varying: ['n', 'samples', 'count', 'threshold', 'out'],
  });
  return {
    open({ nonzeros, index, count }, vocabulary, prng) {
      n = kernels.topics_tokens(nonzeros, vocabulary, maxTokens, index, count, words);
      assert(n >= 0, 'the sampler has room for its longest document');
      arena.i32.set([prng.uint32(), prng.uint32()], random / 4);
      kernels.topics_shuffle(n, words, random);
      return n;
    },
    completion(sweeps) {
      const observed = n >> 1;
      const touchedCount = fold(observed, sweeps.burnIn, sweeps.samples);
      const rest = words + observed * 4;
      const logLikelihood = score(n - observed, observed, sweeps.samples, touchedCount, rest);
      kernels.topics_clear(touchedCount, touched, sums);
      return { logLikelihood, tokens: n - observed };
    },
    leftToRight() {
      assert(particles > 0, 'left to right has particles');
      const logLikelihood = kernels.topics_left_to_right(plan, n, particles, words, work, random);
      return { logLikelihood, tokens: n };
    },
    mixture(sweeps, threshold, out) {
      const touchedCount = fold(n, sweeps.burnIn, sweeps.samples);
      const entries = mix(n, sweeps.samples, touchedCount, threshold, out);
      kernels.topics_clear(touchedCount, touched, sums);
      return entries;
    },
  };
}
