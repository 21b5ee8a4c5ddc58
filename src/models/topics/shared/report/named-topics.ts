// Trained topics with the names of their words and documents.
import type { Corpus } from '../../../../engine/dataset/dataset.ts';
import type { DocTopics } from '../trained-topics.ts';
import type { ArenaTopics } from '../arena-topics.ts';

export type NamedTopics = {
  readonly placed: ArenaTopics;
  readonly documents: DocTopics;
  /** The training corpus; names and dates of documents on other hosts may be missing. */
  readonly data: Pick<Corpus, 'first' | 'base' | 'vocabulary' | 'names' | 'dates'>;
};

/** Dates of all documents, NaN for a missing one; empty if no document has a date. */
export function listDocumentDates({ data, documents }: NamedTopics): Float64Array {
  const { dates, first } = data;
  if (dates === undefined) return new Float64Array();
  return Float64Array.from({ length: documents.documents }, (_, d) => dates[d - first] ?? NaN);
}

export const formatWord = ({ data }: Pick<NamedTopics, 'data'>, word: number): string =>
  data.vocabulary[word] ?? `word ${word + data.base}`;

export const formatDocumentName = ({ data }: Pick<NamedTopics, 'data'>, document: number): string =>
  data.names[document - data.first] ?? `document ${document + 1}`;

/** The largest topic comes first. */
export function sortTopicsBySize({ placed }: Pick<NamedTopics, 'placed'>): readonly number[] {
  const { totals, nComponents } = placed.model;
  const order = Array.from({ length: nComponents }, (_, k) => k);
  return order.sort((a, b) => totals[b]! - totals[a]! || a - b);
}
