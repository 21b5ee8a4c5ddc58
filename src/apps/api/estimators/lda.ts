// Topics of texts.
//
//     const model = await new LatentDirichletAllocation({ nComponents: 20 }).fit(['rivers and old bridges', …]);
//     model.topics[0].words;                             // of the largest topic, best first
//     const [shares] = await model.transform(['a bridge']);   // one for each topic
// oxlint-disable typescript/no-unsafe-declaration-merging -- addBaseMembers adds the merged members
import { addBaseMembers, type BaseModel } from '../fitted/fitted-model.ts';
import { assert } from '../../../base/assert.ts';
import { lda } from '../../../models/topics/lda/model.ts';
import { listSavedTopics, type TopicFacts } from '../../../models/topics/lda/saved.ts';
import type { Session, TrainedModel } from '../../../models/core/model.ts';
import { createEstimatorClass, type BuiltInEstimator } from './estimator-class.ts';
import {
  addDataSize,
  takeSession,
  resolveModelOptions,
  predictionOptions,
  type CommonOptions,
  type FitOptions,
} from './estimator.ts';
import { resolveInMemory, trainInMemory } from './fit-in-memory.ts';
import { nameOutputs } from '../fitted/fitted-params.ts';
import {
  findFitted,
  findWarmStart,
  registerFitted,
  withModelOnHost,
  type Fitted,
} from '../fitted/fitted.ts';
import {
  createKnownDocument,
  loadTexts,
  textOptionKeys,
  withTextList,
  type Documents,
  type Texts,
} from '../inputs/texts.ts';
import type { TopicScores } from '../metrics/scores.ts';
import type { TextOptions } from '../../../data/corpus/options.ts';
import { extractPreprocessing } from '../../../data/preprocessing.ts';
import type { NaturalSettings } from '../options/option-values.ts';
import { cachePerModel, countIterations } from '../fitted/attributes.ts';
import { createTensorLookup } from '../../../models/store/tensors.ts';
import type { FixedOptions } from '../options/fixed-options.ts';
import { findEarlierReading } from '#node/jobs/resolve/earlier-reading';
import { inheritOptions } from '../options/inherit.ts';
import { applyReplay } from '../options/replay.ts';
import { addSignal, type AbortOptions } from '../options/abort-options.ts';
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import { mapInSteps, cellCost } from '../../../base/steps.ts';
import { withExitStack } from '../../../base/exit-stack.ts';
import { declareCalls } from '../calls/declare-calls.ts';

/** Options of `LatentDirichletAllocation`. */
export type LatentDirichletAllocationOptions = Omit<CommonOptions, 'table' | 'tol'> &
  TextOptions &
  FixedOptions<'lda'> &
  Omit<NaturalSettings<typeof lda>, 'page' | 'title'>;

/** A topic and its most relevant words. */
export type Topic = {
  /** Index of the topic in the results of `transform`. */
  readonly topic: number;
  /** Share of all words in the texts, 0 to 1. */
  readonly share: number;
  /** Words of the topic, the best first. */
  readonly words: readonly string[];
};

const WORDS = 20;

/** Lists all topics of a model that is loaded in the session's host. */
async function listTopics(session: Session, saved: TrainedModel): Promise<readonly Topic[]> {
  const trained = saved as TrainedModel<TopicFacts>;
  const show = trained.facts.nComponents;
  const ask = { by: 'relevance' as const, show, words: WORDS, topic: undefined };
  const { rows } = await listSavedTopics(session, trained, {
    ask,
    page: undefined,
    data: undefined,
  });
  return rows;
}

const countTopicWords = cachePerModel(({ facts, tensors }: Fitted<TopicFacts>) => {
  const { nComponents, words, beta } = facts;
  const { integers } = createTensorLookup(tensors);
  const [starts, topic, count] = [
    integers('word_starts'),
    integers('word_topics'),
    integers('word_counts'),
  ];
  const rows = Array.from({ length: nComponents }, () => new Float32Array(words).fill(beta));
  for (let word = 0; word < words; word++) {
    for (let at = starts[word]!; at < starts[word + 1]!; at++)
      rows[topic[at]!]![word]! += count[at]!;
  }
  return rows;
});

async function inferTopics(session: Session, trained: TrainedModel, documents: Documents) {
  if (documents.length === 0) return [];
  const like = extractPreprocessing('corpus', trained);
  // If no text has a known word, the loader assumes a wrong corpus and throws. Here such input is valid, so
  // append a dummy text with a known word. Its result is dropped below.
  const texts = [...documents, createKnownDocument(documents, like.vocabulary)];
  const data = await loadTexts(session.host, texts, { like, signal: session.signal });
  const predictions = await lda.predict(session, trained, data, { probabilities: true });
  assert(predictions.kind === 'topics', 'the model predicts topics');
  const readShares = (document: number) => predictions.of(document).map(({ share }) => share);
  return runCooperatively(
    mapInSteps(documents.length, 4 * cellCost * Number(trained.facts['nComponents']), readShares),
    session.signal,
  );
}

/**
 * A fitted `LatentDirichletAllocation`. `topics` has the top words of each topic, and `transform` gives the topic shares
 * of documents.
 *
 * Manual: Topic models, in `perpetuum/docs/reference/topic-models.md`.
 */
export class TopicModel {
  /** All topics, the largest first. */
  readonly topics: readonly Topic[];
  readonly #fitted: Fitted<TopicFacts>;
  readonly #options: FitOptions;

  constructor(fitted: Fitted, topics: readonly Topic[], options: FitOptions) {
    this.topics = topics;
    this.#fitted = registerFitted(this, fitted) as Fitted<TopicFacts>;
    this.#options = predictionOptions(options);
  }

  /** The topic distribution of each text. Words outside the vocabulary are ignored. */
  transform(texts: Texts, options: AbortOptions = {}): Promise<number[][]> {
    return this.#withModel(texts, options, inferTopics);
  }

  /**
   * Evaluates the topics on texts. `perplexity`: how well they predict the words; lower is better. `coherence`: how
   * often the words of a topic occur in the same texts, as NPMI from −1 to 1.
   */
  score(texts: Texts, options: AbortOptions = {}): Promise<TopicScores> {
    return this.#withModel(texts, options, async (session, trained, snapshot) => {
      const like = extractPreprocessing('corpus', trained);
      const data = await loadTexts(session.host, snapshot, { like, signal: session.signal });
      return (await lda.evaluate(session, trained, data)) as TopicScores;
    });
  }

  /** The `perplexity` of `score`. It is estimated by document completion, not by scikit-learn's variational bound. */
  async perplexity(texts: Texts, options: AbortOptions = {}): Promise<number> {
    return (await this.score(texts, options)).perplexity;
  }

  #withModel<T>(
    texts: Texts,
    { signal }: AbortOptions,
    body: (session: Session, trained: TrainedModel, texts: Documents) => Promise<T>,
  ): Promise<T> {
    const call = { fitted: this.#fitted, options: addSignal(this.#options, signal) };
    return withTextList(texts, signal, (list) =>
      withModelOnHost(call, (...model) => body(...model, list)),
    );
  }

  /** For each topic, the count of each word of `vocabulary`, plus the prior. Normalize a row for its word distribution. */
  get components(): Float32Array[] {
    return countTopicWords(this.#fitted);
  }

  /** The words that the model knows. */
  get vocabulary(): readonly string[] {
    return this.#fitted.facts.vocabulary;
  }

  /** The size of the vocabulary, which is the number of columns of a matrix of counts. */
  get nFeaturesIn(): number {
    return this.vocabulary.length;
  }

  /** Names for the columns of `transform`, such as `latentdirichletallocation0`. */
  getFeatureNamesOut(): string[] {
    return nameOutputs(this, this.topics.length);
  }

  /** Number of iterations, epochs or boosting rounds of the fit. */
  get nIter(): number {
    return countIterations(this.#fitted);
  }
}

export interface TopicModel extends BaseModel {}
addBaseMembers(TopicModel);
declareCalls(TopicModel, { transform: {}, perplexity: {}, score: { groups: true, time: true } });

/** @throws ERR_CONFIG for documents that are neither strings nor word counts, ERR_DATA for texts without words */
async function fitLda(
  params: LatentDirichletAllocationOptions,
  texts: Documents,
): Promise<TopicModel> {
  const own = applyReplay(params, [lda]).params;
  const earlier = own.checkpoint && (await findEarlierReading(own.checkpoint));
  const fit = earlier && earlier.inheritsNoOptions ? own : inheritOptions(own, lda);
  const { stopWords, minDf, maxDf, minLength, phrases } = fit;
  const options = resolveModelOptions(lda, fit);
  const keepsRawWords = earlier ? earlier.keepsRawWords : undefined;
  const words = { stopWords, minDf, maxDf, minLength, phrases, keepsRawWords };
  return withExitStack(async (exits) => {
    const session = await takeSession(exits, 'fit', addDataSize(fit, texts));
    const saved = findWarmStart(fit, lda.name);
    const batch = saved && { like: extractPreprocessing('corpus', saved), extend: true };
    const data = await loadTexts(session.host, texts, {
      ...words,
      ...batch,
      signal: session.signal,
    });
    const source = { model: lda, params: fit, options, loaded: { data } };
    const { fitted, trained } = await trainInMemory(
      exits,
      await resolveInMemory(exits, session, source),
    );
    return new TopicModel(fitted, await listTopics(session, trained), fit);
  });
}

/** An estimator that finds topics in texts. */
export interface TopicEstimator<
  Params = LatentDirichletAllocationOptions,
> extends BuiltInEstimator<Params> {
  /**
   * Fits a topic model to texts, or to a dense or sparse matrix of word counts, and returns it as a new object.
   * @example const model = await new LatentDirichletAllocation({ nComponents: 20 }).fit(texts);
   * @throws ERR_CONFIG for documents that are neither strings nor word counts, ERR_DATA for texts without words
   */
  fit(texts: Texts, options?: AbortOptions): Promise<TopicModel>;
  /** Fits a topic model, and returns the topic distribution of each text. */
  fitTransform(texts: Texts, options?: AbortOptions): Promise<number[][]>;
}

/**
 * Latent Dirichlet allocation, a topic model that is trained by Gibbs sampling. Use it to find the themes in a collection
 * of documents without labels. It takes raw texts or word counts.
 *
 * Main options: `nComponents`, `maxIter`, `stopWords`, `minDf`.
 *
 * Manual: Topic models, in `perpetuum/docs/reference/topic-models.md`.
 * @example const model = await new LatentDirichletAllocation({ nComponents: 20 }).fit(texts);
 */
export const LatentDirichletAllocation = createEstimatorClass<TopicEstimator>(
  { ...lda, more: textOptionKeys },
  { name: 'LatentDirichletAllocation' },
  {
    createMembers: (params: LatentDirichletAllocationOptions) => ({
      fit: (texts: Texts) => withTextList(texts, params.signal, (list) => fitLda(params, list)),
      fitTransform: (texts: Texts) =>
        withTextList(texts, params.signal, async (data) => {
          const fitted = findFitted(await fitLda(params, data))!;
          return withModelOnHost(
            { fitted, options: addSignal(predictionOptions(params), params.signal) },
            (...model) => inferTopics(...model, data),
          );
        }),
    }),
    open: async (fitted) =>
      new TopicModel(fitted, await withModelOnHost({ fitted }, listTopics), {}),
  },
);
export type LatentDirichletAllocation = InstanceType<typeof LatentDirichletAllocation>;
