// Topics of texts.
//
//     const model = await new Lda({ topics: 20 }).fit(['rivers and old bridges', …]);
//     model.topics[0].words;                             // of the largest topic, best first
//     const [shares] = await model.transform(['a bridge']);   // one for each topic
import { assert } from '../../base/assert.ts';
import { configError } from '../../base/errors.ts';
import { loadCorpus, type LoadedCorpus } from '../../data/load-corpus.ts';
import type { Metrics, Settings } from '../../models/core/options.ts';
import { lda } from '../../models/topics/lda/model.ts';
import { savedTopics } from '../../models/topics/lda/saved.ts';
import type { Session, TrainedModel } from '../../models/core/model.ts';
import type { JobHost } from '../../engine/supervisor/host.ts';
import { classOf } from './class-of.ts';
import { onThreads, optionsOf, predictionOptions, type FitOptions } from './estimator.ts';
import {
  findWarmStart,
  keepFitted,
  onModel,
  saveFitted,
  requestFrom,
  takeOut,
  type Fitted,
  type FitSummary,
} from './fitted.ts';
import { readTable, writeTable } from './table-text.ts';
import type { TextOptions } from '../../data/corpus/options.ts';
import { extractPreprocessing } from '../../data/preprocessing.ts';

export type LdaFitOptions = Omit<FitOptions, 'table' | 'tolerance'> &
  TextOptions &
  Omit<Settings<typeof lda>, 'page' | 'title'>;

export type Topic = {
  /** Index of the topic in the results of `transform`. */
  readonly topic: number;
  /** Share of all words in the texts, 0 to 1. */
  readonly share: number;
  /** Words of the topic, the best first. */
  readonly words: readonly string[];
};

const WORDS = 20;

function check(texts: readonly string[]): void {
  const odd = Array.isArray(texts) ? texts.findIndex((text) => typeof text !== 'string') : 0;
  if (odd >= 0) throw configError(`texts[${odd}] must be a text`, texts[odd]);
}

/** Copies texts into a host as one document each, also empty ones. */
export async function placeTexts(
  host: JobHost,
  texts: readonly string[],
  options: Parameters<typeof loadCorpus>[1],
): Promise<LoadedCorpus> {
  const { text } = await writeTable({ rows: texts.map((text) => ({ text })) });
  const asked = { format: 'csv' as const, delimiter: ',', header: true, textColumn: 'text' };
  return readTable(host, text, (path, given, reader) =>
    loadCorpus([path], { ...options, ...asked, ...given }, reader),
  );
}

/** Lists all topics of a model that is loaded in the session's host. */
async function topicsOf(session: Session, trained: TrainedModel): Promise<readonly Topic[]> {
  const show = trained.facts['topics'] as number;
  const ask = { by: 'relevance' as const, show, words: WORDS, topic: undefined };
  const { rows } = await savedTopics(session, trained, { ask, page: undefined, data: undefined });
  return rows;
}

/** Fitted topics. It is plain data. */
export class LdaModel {
  readonly summary: FitSummary;
  /** All topics, the largest first. */
  readonly topics: readonly Topic[];
  readonly #fitted: Fitted;
  readonly #options: FitOptions;

  constructor(fitted: Fitted, topics: readonly Topic[], options: FitOptions) {
    this.summary = fitted.summary;
    this.topics = topics;
    this.#fitted = keepFitted(this, fitted);
    this.#options = predictionOptions(options);
  }

  /** The shares of all topics in each text; they sum to 1. Unknown words do not count. */
  async transform(texts: readonly string[]): Promise<number[][]> {
    check(texts);
    if (texts.length === 0) return [];
    return this.#on(texts, async (session, trained, own) => {
      const like = extractPreprocessing('corpus', trained);
      // If no text has a known word, the loader assumes a wrong corpus and throws. Here such input is valid, so
      // append a dummy text with a known word. Its result is dropped below.
      const texts = [...own, like.vocabulary[0] ?? ''];
      const data = await placeTexts(session.host, texts, { like, signal: session.signal });
      const found = await lda.predict(session, trained, data, { probabilities: true });
      assert(found.kind === 'topics', 'the model predicts topics');
      return own.map((_, document) => found.of(document).map(({ share }) => share));
    });
  }

  /**
   * Evaluates the topics on texts. `perplexity`: how well they predict the words; lower is better. `coherence`: how
   * often the words of a topic occur in the same texts, as NPMI from −1 to 1.
   */
  async score(texts: readonly string[]): Promise<Metrics> {
    check(texts);
    return this.#on(texts, async (session, trained, own) => {
      const like = extractPreprocessing('corpus', trained);
      const data = await placeTexts(session.host, own, { like, signal: session.signal });
      return lda.evaluate(session, trained, data);
    });
  }

  #on<T>(
    data: readonly string[],
    body: (session: Session, trained: TrainedModel, texts: readonly string[]) => Promise<T>,
  ): Promise<T> {
    return onModel({ fitted: this.#fitted, options: this.#options, data }, body);
  }

  /** Saves the model like `perpetuum train --out`; `load` and the command line read it. */
  save(directory: string): Promise<void> {
    return saveFitted(directory, this.#fitted);
  }
}

/** @throws ERR_CONFIG for values that are not strings, ERR_DATA for texts without words */
async function fitLda(fit: LdaFitOptions, texts: readonly string[]): Promise<LdaModel> {
  check(texts);
  const { stopWords, minDocuments, maxShare, minLength, phrases } = fit;
  const options = optionsOf(lda, fit);
  const words = { stopWords, minDocuments, maxShare, minLength, phrases };
  return onThreads('fit', fit, texts, async (host, session, own) => {
    const saved = findWarmStart(fit, lda.name);
    const batch = saved && { like: extractPreprocessing('corpus', saved), extend: true };
    const data = await placeTexts(host, own, { ...words, ...batch, signal: session.signal });
    const outcome = await lda.train(session, { ...requestFrom(host, fit), data, options });
    const topics = await topicsOf(session, outcome.trained);
    return new LdaModel(takeOut(host, outcome, { fit, options }), topics, fit);
  });
}

/** Latent Dirichlet allocation: see docs/reference/topics.md. */
export const Lda = classOf(
  { ...lda, more: ['stopWords', 'minDocuments', 'maxShare', 'minLength', 'phrases'] },
  (params: LdaFitOptions) => ({ fit: (texts: readonly string[]) => fitLda(params, texts) }),
  { open: async (fitted) => new LdaModel(fitted, await onModel({ fitted }, topicsOf), {}) },
);
export type Lda = InstanceType<typeof Lda>;
