// The JSON data embedded in the page. Numbers are stored as lists of integers, which keeps 100 topics below 200 kB
// (not counting excerpts). Topics are sorted by size, and are referred to by their index in that order.
export type PageTopic = {
  /** Number of the topic in the model, as `predict` writes it. */
  readonly id: number;
  /** n_k, tokens of the topic. */
  readonly total: number;
  /** Pairs of an index in `words` and n_kw, for all words that are among the best for any λ. */
  readonly words: readonly number[];
  /** Pairs of an index in `documents` and θ in thousandths, the largest first. */
  readonly documents: readonly number[];
  /** The most similar topics, the nearest first. */
  readonly near: readonly number[];
  /** Centre and radius of the topic's circle, in thousandths of the map's width. */
  readonly at: readonly [number, number, number];
  /** Mean θ in each period, in hundred-thousandths. */
  readonly time: readonly number[];
};

export type PageData = {
  readonly title: string;
  /** Number of documents in the whole corpus. */
  readonly documentCount: number;
  readonly tokens: number;
  readonly vocabulary: number;
  /** Number of topics in the model; the page shows the largest. */
  readonly topicCount: number;
  readonly beta: number;
  /**
   * For each word: its text, n_w, and a pair for each of its main topics. A pair is the topic's index and the
   * percentage of the word's occurrences that belong to the topic.
   */
  readonly words: readonly (readonly [string, number, ...number[]])[];
  /** For each document its name, its year or 0, and its first characters if known. */
  readonly documents: readonly (readonly [name: string, year: number, excerpt?: string])[];
  readonly topics: readonly PageTopic[];
  /** First year, length of a period in years, and the number of documents in each period (empty without dates). */
  readonly periods: {
    readonly first: number;
    readonly years: number;
    readonly documents: readonly number[];
  };
};

/** Height of the map, in thousandths of its width. */
export const mapHeight = 620;
