// Topics and clusters of a trained model, as commands and pages list them.
import type { Corpus } from '../../../engine/dataset/dataset.ts';

export type TopicRow = {
  readonly topic: number;
  /** Share of all tokens, 0 … 1. */
  readonly share: number;
  /** Words of the topic, the best first. */
  readonly words: readonly string[];
  /** The topic's share in each period; NaN for a period without documents. */
  readonly overTime?: readonly number[];
  /** Mean NPMI of its words, in [−1, 1]. */
  readonly coherence?: number;
};

/** The largest topics, and the page with all of them. */
export type TopicsSummary = {
  readonly rows: readonly TopicRow[];
  /** The topics' words are the columns of a table, such as measurements. */
  readonly ofColumns?: true;
  /** First year of the first and of the last period, if documents have dates. */
  readonly years?: readonly [number, number];
  /** The file that --page wrote. */
  readonly page?: string;
  /** Number of documents whose opening text is quoted on the page. Absent if the documents have no texts. */
  readonly quoted?: number;
  /** Mean coherence of all topics. */
  readonly coherence?: number;
};

export type TopicDetail = {
  readonly topic: number;
  /** Share of all tokens, 0 … 1. */
  readonly share: number;
  /** Best first. weight = φ_kw, lift = φ_kw / p_w, relevance = λ ln φ_kw + (1 − λ) ln (φ_kw / p_w) with λ = 0.6. */
  readonly words: readonly {
    readonly word: string;
    readonly weight: number;
    readonly lift: number;
    readonly relevance: number;
  }[];
  /** The most similar topics among the largest ones, with their Hellinger distances, 0 … 1. */
  readonly nearest: readonly { readonly topic: number; readonly distance: number }[];
  /** The documents with the largest shares of the topic. */
  readonly documents: readonly { readonly document: string; readonly share: number }[];
  readonly coherence?: number;
};

/** Selects which topics to list, and in how much detail. */
export type TopicsQuery = {
  /** Order of a topic's words; by relevance when absent. */
  readonly by?: 'relevance' | 'weight' | 'lift' | undefined;
  /** Number of topics, the largest first. */
  readonly show: number;
  /** Number of words that are listed for each topic. */
  readonly words: number;
  /** Selects a single topic. */
  readonly topic: number | undefined;
  /** True if the coherence of each topic is asked for, too. */
  readonly coherence?: boolean;
};

export type PageRequest = { readonly file: string; readonly title: string };

export type ListingRequest = {
  readonly ask: TopicsQuery;
  readonly page: PageRequest | undefined;
  /** The documents of the training, for their names and dates. */
  readonly data: Corpus | undefined;
};

export type TopicsListing = TopicsSummary & { readonly details: readonly TopicDetail[] };

/** A basis vector of a factor model: a principal direction, an NMF part or a dictionary atom. */
export type Factor = {
  readonly factor: number;
  /** Share of the variance (directions) or of the sum of all values (parts). Absent for atoms. */
  readonly share?: number;
  /** The columns with the largest weights. */
  readonly columns: readonly { readonly name: string; readonly weight: number }[];
};

export type CentreCell = {
  readonly name: string;
  /** The centre's value as the file would write it; for categories the most frequent one and its share. */
  readonly value: string;
  /** The mean or most frequent category over all rows, in the same format. */
  readonly overall: string;
  /** Distance of the centre from the mean, in standard deviations. */
  readonly zScore: number;
};

export type Cluster = {
  readonly cluster: number;
  /** Number of rows; absent if the model does not store it and no rows were given. */
  readonly rows?: number;
  /** Cells of the centre, in the order of the file's columns. */
  readonly center: readonly CentreCell[];
};
