// Rules for `cutBy`: when a step computes too little to pay for the exchange that follows it, rank 0 trains alone. Each
// rule returns 1 partition in that case, and undefined otherwise.
import type { Corpus, Samples } from '../../../engine/dataset/dataset.ts';
import { countEntries } from '../run.ts';

/** With fewer tokens, sampling a stratum takes about as long as the messages that end it. */
const minTokens = 300_000;

/** For topic models, whose blocks of words rotate. */
export const chooseCorpusPartitions = ({ tokens }: Corpus, _: unknown, hosts: number) =>
  hosts > 1 && tokens < minTokens ? 1 : undefined;

/** Sums and parameters have cells for each column. Sending a column's cells takes as long as mapping this many entries. */
const entriesPerColumn = 200;
/** With fewer columns, sums and parameters are too small to matter. */
export const minWideColumns = 10_000;
/** Mapping a smaller mini-batch takes about as long as the messages that end it. */
const minBatchEntries = 1_000_000;

/** For solvers whose steps sum a vector over all rows, such as k-means and PCA. */
export function chooseRowPartitions(
  data: Samples,
  { batchSize }: Readonly<Record<string, unknown>>,
  hosts: number,
) {
  const { rows, columns } = data;
  const isBatched = typeof batchSize === 'number' && batchSize > 0 && batchSize < rows;
  const stepEntries = countEntries(data) * (isBatched ? batchSize / rows : 1);
  const isTooWide = columns >= minWideColumns && stepEntries < entriesPerColumn * columns;
  return hosts > 1 && (isTooWide || (isBatched && stepEntries < minBatchEntries)) ? 1 : undefined;
}
