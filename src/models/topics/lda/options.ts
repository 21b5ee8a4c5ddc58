// The options of lda, and the program's options that follow from them.
import type { Corpus } from '../../../engine/dataset/dataset.ts';
import {
  choice,
  dataDependent,
  integer,
  number,
  orAuto,
  type OptionValues,
} from '../../core/options/options.ts';
import type { TrainRequest } from '../../core/model.ts';
import type { Resolved } from '../../core/settings/resolver.ts';
import { pageOptions } from '../shared/report/report.ts';
import type { LdaOptions, SamplerName } from './layout.ts';
import type { LdaFacts } from './saved.ts';

export const defaultMaxIter = 100;
export const defaultBeta = 0.01;
/** Σ α if the priors are not fitted. */
export const defaultAlphaSum = 10;
/**
 * Fixed priors outweigh short texts, and overfit a small corpus. So below either number of tokens they are fitted, from
 * `fittedPriors`. On a large corpus of long texts, fitting makes the topics less coherent.
 */
export const minFixedPriorTokens = { ofText: 50, ofCorpus: 200_000 } as const;
export const fittedPriors = { alphaSum: 5, beta: 0.1, optimizeInterval: 10 } as const;
const maxTopics = 1_000_000;
/** Approximate bytes per token in a window: its position, its topic, and its share of a document. */
const windowTokenBytes = 16;
const defaultWindowMib = 64;
/**
 * Tokens per vocabulary word in a default window. Each window visits the counts of all
 * words, and several hosts pass them around. With fewer than `min` tokens, that takes longer than the sampling. A
 * window grows to `preferred` tokens as long as it has at most `maxPreferredMib`.
 */
const tokensPerWord = { min: 64, preferred: 256, maxPreferredMib: 256 } as const;
const maxWindows = 65_536;
/** With at least this many topics per document, Metropolis–Hastings is twice as fast as exact sampling. */
const minTopicsForMh = 800;

/** Options for α and β. `alphaSum`: Σ α without --doc-topic-prior. */
export const priorOptions = (alphaSum: number) => ({
  docTopicPrior: number('Dirichlet prior α of the document-topic distributions', {
    min: 1e-9,
    max: 1e6,
    defaultText: `${alphaSum} / topics`,
  }),
  topicWordPrior: number('Dirichlet prior β of the topic-word distributions', {
    default: defaultBeta,
    min: 1e-9,
    max: 1e6,
  }),
});

const priors = priorOptions(defaultAlphaSum);

export const options = {
  nComponents: orAuto(integer('number of topics', { default: 100, min: 2, max: maxTopics })),
  docTopicPrior: {
    ...priors.docTopicPrior,
    defaultText: `${defaultAlphaSum} / topics; for short or few texts, fitted from ${fittedPriors.alphaSum} / topics`,
  },
  topicWordPrior: dataDependent(
    priors.topicWordPrior,
    `${defaultBeta}; for short or few texts, fitted from ${fittedPriors.beta}`,
  ),
  parallel: choice('no effect: words are always rotated between hosts', ['rotation', 'server']),
  sampler: choice(
    'sampler; exact: collapsed Gibbs; mh: Metropolis-Hastings, for documents with many topics',
    ['auto', 'exact', 'mh'],
  ),
  optimizeInterval: integer(
    'iterations between updates of the priors α (per topic) and β; 0: keep them fixed',
    {
      defaultText: `${fittedPriors.optimizeInterval} for short or few texts, unless a prior is given; else 0`,
      min: 0,
      max: 1e9,
    },
  ),
  evaluateInterval: integer('iterations between log-likelihood evaluations', {
    default: 10,
    min: 1,
    max: 1e9,
  }),
  window: number('rotation: document batch size, summed over all hosts', {
    defaultText: `${defaultWindowMib}; more for a large vocabulary`,
    above: 0,
    max: 1e6,
    placeholder: 'MIB',
  }),
  particles: integer('particles for left-to-right perplexity (slow); 0: use document completion', {
    default: 0,
    min: 0,
    max: 10_000,
  }),
  ...pageOptions,
};

type LdaOptionValues = OptionValues<typeof options>;
/** `keepsSavedAlpha`: a warm start returns the α of its model. */
export type LdaSettings = Readonly<
  Record<'nComponents' | 'docTopicPrior' | 'topicWordPrior' | 'optimizeInterval' | 'window', number>
> & {
  /** MiB of a window in a checkpoint whose --window has grown. */
  readonly minWindow?: number;
  readonly keepsSavedAlpha?: boolean;
  /** Topic counts with at least this coherence below the best tie with it. */
  readonly coherenceTolerance?: number;
};
export type LdaRequest = TrainRequest<Corpus, Resolved<LdaOptionValues, LdaSettings>, LdaFacts>;
export type UnresolvedLdaRequest = TrainRequest<Corpus, LdaOptionValues, LdaFacts>;

/**
 * Expected number of topics in a document with n tokens, by the prior. Each of the K topics is missing with
 * probability Γ(Σα) Γ(Σα − α + n) / (Γ(Σα − α) Γ(Σα + n)), approximately (Σα / (Σα + n))^α.
 */
function expectedTopicCount(nComponents: number, alpha: number, n: number): number {
  return nComponents * (1 - (1 + n / (nComponents * alpha)) ** -alpha);
}

/** Resolves `auto`: Metropolis–Hastings if documents are expected to have many topics. */
function chooseSampler(
  name: SamplerName | 'auto',
  { nComponents, alpha }: { readonly nComponents: number; readonly alpha: number },
  { tokens, documents }: Pick<Corpus, 'tokens' | 'documents'>,
): SamplerName {
  if (name !== 'auto') return name;
  return expectedTopicCount(nComponents, alpha, tokens / documents) >= minTopicsForMh
    ? 'mh'
    : 'exact';
}

/** MiB of a window that is worth a visit of all words. */
export function chooseWindow(words: number): number {
  const { min, preferred, maxPreferredMib } = tokensPerWord;
  const tokenMib = (windowTokenBytes * words) / 2 ** 20;
  const preferredMib = Math.min(preferred * tokenMib, maxPreferredMib);
  return Math.max(defaultWindowMib, min * tokenMib, preferredMib);
}

/**
 * In each window, every part needs an index with an entry per word. A window is at least twice the size of these
 * indexes: a smaller one would save no memory.
 */
export const computeMinWindow = (words: number, partitions: number): number =>
  (2 * partitions * (words + 1) * 4) / 2 ** 20;

/** The number of windows. It affects the result, so it must not depend on the number or the memory of the hosts. */
function chooseWindowCount({ data, options: values }: LdaRequest, partitions: number): number {
  const { window, minWindow = 0 } = values;
  const bytes = Math.max(window, minWindow, computeMinWindow(data.words, partitions)) * 2 ** 20;
  const limit = Math.min(maxWindows, Math.ceil(data.documents / partitions));
  return Math.max(1, Math.min(limit, Math.ceil((data.tokens * windowTokenBytes) / bytes)));
}

export function resolveLdaOptions(request: LdaRequest, partitions: number): LdaOptions {
  const { data, maxIter = defaultMaxIter } = request;
  const { nComponents, docTopicPrior: alpha, topicWordPrior: beta, ...values } = request.options;
  return {
    nComponents,
    alpha,
    beta,
    maxIter,
    evaluateInterval: values.evaluateInterval,
    optimizeInterval: values.optimizeInterval,
    windows: chooseWindowCount(request, partitions),
    sampler: chooseSampler(values.sampler, { nComponents, alpha }, data),
  };
}
