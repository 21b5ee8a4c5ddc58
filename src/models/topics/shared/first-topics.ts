// Warm start: maps a trained model's word counts to the vocabulary of the new data. The first pass draws the tokens'
// initial topics from these counts (assembly/lda/begin.ts). Words that the model does not know get their topics from
// the rest of the document.
import type { Corpus } from '../../../data/dataset.ts';
import { checkShape, knownWords, tensorAt } from '../../contract/begin.ts';
import type { Session, TrainedModel } from '../../contract/model.ts';

/** Addresses of i32 arrays. The entries of word w are starts[w] … starts[w + 1] − 1. */
export type FirstTopics = {
  readonly starts: number;
  readonly topics: number;
  readonly counts: number;
  /** n_k over all words of the model. */
  readonly totals: number;
  /** Number of entries of all words. */
  readonly entries: number;
};

/** @throws ERR_CONFIG if the model has a different number of topics */
export function firstTopicsOf(
  { host }: Session,
  from: TrainedModel,
  { data, topics: wanted }: { readonly data: Corpus; readonly topics: number },
): FirstTopics {
  checkShape(from, 'topics', wanted);
  const { arena } = host;
  const { i32 } = arena;
  const [wordStarts, wordTopics, wordCounts] = ['starts', 'topics', 'counts'].map(
    (name) => tensorAt(from, `word_${name}`) / 4,
  ) as [number, number, number];
  const rangeOf = (word: number) =>
    word < 0
      ? ([0, 0] as const)
      : ([i32[wordStarts + word]!, i32[wordStarts + word + 1]!] as const);
  const known = knownWords(from, data);
  const starts = arena.allocate((data.words + 1) * 4);
  let entries = 0;
  known.forEach((word, own) => {
    i32[starts / 4 + own] = entries;
    const [first, last] = rangeOf(word);
    entries += last - first;
  });
  i32[starts / 4 + data.words] = entries;
  const [topics, counts] = [arena.allocate(entries * 4 + 16), arena.allocate(entries * 4 + 16)];
  known.forEach((word, own) => {
    const [first, last] = rangeOf(word);
    const to = i32[starts / 4 + own]!;
    i32.copyWithin(topics / 4 + to, wordTopics + first, wordTopics + last);
    i32.copyWithin(counts / 4 + to, wordCounts + first, wordCounts + last);
  });
  return { starts, topics, counts, totals: tensorAt(from, 'topic_totals'), entries };
}
