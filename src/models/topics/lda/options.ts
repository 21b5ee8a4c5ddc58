// The options of lda, and the program's options that follow from them.
import type { Corpus } from '../../../engine/dataset/dataset.ts';
import { choice, integer, number, orAuto, type ValuesOf } from '../../core/options.ts';
import type { TrainRequest } from '../../core/model.ts';
import { pageOptions } from '../shared/report/report.ts';
import type { LdaOptions, SamplerName } from './layout.ts';

export const defaultPasses = 100;
export const defaultBeta = 0.01;
/** Σ α without --alpha. */
const defaultAlphaSum = 10;
const topicsMax = 1_000_000;
/** Approximate bytes per token in a window: its position, its topic, and its share of a document. */
const windowTokenBytes = 16;
const usualWindow = 64;
/**
 * Minimum tokens per vocabulary word in a window, unless --window is below its default. Each window visits the counts
 * of all words, and several hosts pass them around. With fewer tokens, that takes longer than the sampling.
 */
const wordTokens = 64;
const windowsMax = 65_536;
/** With at least this many topics per document, Metropolis–Hastings is twice as fast as exact sampling. */
const proposedTopicsMin = 800;

/** Options for α and β. `alphaSum`: Σ α without --alpha. */
export const priorOptions = (alphaSum: number) => ({
  alpha: number('prior weight α of each topic in a document', {
    min: 1e-9,
    max: 1e6,
    defaultText: `${alphaSum} / topics`,
  }),
  beta: number('prior weight β of each word in a topic', {
    default: defaultBeta,
    min: 1e-9,
    max: 1e6,
  }),
});

export const options = {
  topics: orAuto(integer('number of topics', { default: 100, min: 2, max: topicsMax })),
  ...priorOptions(defaultAlphaSum),
  parallel: choice('has no effect: words always go round from host to host', [
    'rotation',
    'server',
  ]),
  sampler: choice(
    'how topics are drawn; exact: by all topics of a document; mh: by proposals (Metropolis-Hastings), for documents of many topics',
    ['auto', 'exact', 'mh'],
  ),
  optimizeInterval: integer(
    'passes between two fits of alpha (of each topic) and beta; 0: never fit them',
    { default: 0, min: 0, max: 1e9 },
  ),
  evaluateInterval: integer('passes from one log-likelihood to the next', {
    default: 10,
    min: 1,
    max: 1e9,
  }),
  window: number('rotation: size of the batches in which documents are sampled, over all hosts', {
    default: usualWindow,
    above: 0,
    max: 1e6,
    placeholder: 'MIB',
  }),
  particles: integer(
    'perplexity left to right with so many particles (slow); 0: by document completion',
    { default: 0, min: 0, max: 10_000 },
  ),
  ...pageOptions,
};

type Given = ValuesOf<typeof options>;
/** Options with a known number of topics. */
type Values = Omit<Given, 'topics'> & { readonly topics: number };
export type LdaRequest = TrainRequest<Corpus, Values>;
export type GivenRequest = TrainRequest<Corpus, Given>;

/**
 * Expected number of topics in a document with n tokens, by the prior. Each of the K topics is missing with
 * probability Γ(Σα) Γ(Σα − α + n) / (Γ(Σα − α) Γ(Σα + n)), approximately (Σα / (Σα + n))^α.
 */
function topicsExpected(topics: number, alpha: number, n: number): number {
  return topics * (1 - (1 + n / (topics * alpha)) ** -alpha);
}

/** Resolves `auto`: Metropolis–Hastings if documents are expected to have many topics. */
function samplerFor(
  name: SamplerName | 'auto',
  { topics, alpha }: { readonly topics: number; readonly alpha: number },
  { tokens, documents }: Pick<Corpus, 'tokens' | 'documents'>,
): SamplerName {
  if (name !== 'auto') return name;
  return topicsExpected(topics, alpha, tokens / documents) >= proposedTopicsMin ? 'mh' : 'exact';
}

/**
 * The number of windows. It affects the result, so it must not depend on the number or the memory of the hosts.
 * In each window, every part needs an index with an entry per word. A window is at least twice the size of these
 * indexes: a smaller one would save no memory.
 */
function windowsOf({ data, options: given }: LdaRequest, partitions: number): number {
  const least = 2 * partitions * (data.words + 1) * 4;
  const worth = given.window < usualWindow ? 0 : wordTokens * windowTokenBytes * data.words;
  const bytes = Math.max(given.window * 2 ** 20, least, worth);
  const most = Math.min(windowsMax, Math.ceil(data.documents / partitions));
  return Math.max(1, Math.min(most, Math.ceil((data.tokens * windowTokenBytes) / bytes)));
}

export function programOptions(request: LdaRequest, partitions: number): LdaOptions {
  const { data, passes = defaultPasses } = request;
  const { topics, alpha = defaultAlphaSum / topics, beta, ...given } = request.options;
  return {
    topics,
    alpha,
    beta,
    passes,
    evaluateInterval: given.evaluateInterval,
    optimizeInterval: given.optimizeInterval,
    windows: windowsOf(request, partitions),
    sampler: samplerFor(given.sampler, { topics, alpha }, data),
  };
}
