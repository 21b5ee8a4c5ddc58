// Trained topics as plain arrays: lda and medlda train them, and everything in this folder reads them: held-out
// scores, coherence, words, mixtures, the page.
//
//   starts   i32 V + 1   word w's entries are starts[w] … starts[w + 1] − 1 of:
//   topic    i32 nnz       topics that w occurs in, each once
//   count    i32 nnz       n_kw ≥ 1, occurrences of w in that topic
//   totals   i32 K         n_k = Σ_w n_kw
//
//   φ_kw = (n_kw + β) / (n_k + Vβ)          a topic's words
//   θ_dk = (n_dk + α_k) / (N_d + Σα)        a document's topics
//
// So φ is a sparse matrix plus the smoothing term β / (n_k + Vβ). A sum over topics visits only the word's entries:
// the smoothing term is the same for all words, and is summed once.
import type { Range } from '../../../base/ranges.ts';

export type DiskCounts = {
  /** Number of words or documents. */
  readonly lists: number;
  /** Offset of the first entry of each word or document in the range, followed by the end offset. */
  starts(lists: Range): Int32Array;
  entries(entries: Range): Pick<TopicCounts, 'topic' | 'count'>;
  read(lists: Range): TopicCounts;
  parts(): Iterable<TopicCounts>;
};

/** Topic counts of some words or documents. */
export type TopicCounts = {
  /** Index of the first word or document. Set if earlier ones are on other hosts, or in earlier parts of a file. */
  readonly first?: number;
  readonly starts: Int32Array;
  readonly topic: Int32Array;
  readonly count: Int32Array;
  /** Set if the counts stay in a saved model's files. The arrays above then hold only the needed counts, if any. */
  readonly filed?: DiskCounts;
};

/** Word–topic counts of V = `words` words and K = `topics` topics, sparse by word. */
export type WordTopics = TopicCounts & {
  readonly words: number;
  readonly nComponents: number;
  readonly totals: Int32Array;
  /** α of each topic, K numbers above 0. */
  readonly alpha: ArrayLike<number>;
  /** β of every word, above 0. */
  readonly beta: number;
};

/** Topic counts n_dk of the training documents, sparse by document. */
export type DocTopics = TopicCounts & { readonly documents: number };

/** The counts of a warm start's model, as addresses of i32 arrays. */
export type WarmStartTopics = {
  readonly starts: number;
  readonly topics: number;
  readonly counts: number;
  /** n_k over all words of the model. */
  readonly totals: number;
  /** Number of entries of all words. */
  readonly entries: number;
  /** True if the counts stay a prior in all passes, and are added to the result. */
  readonly isPrior: boolean;
};
