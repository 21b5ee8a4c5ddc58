// Estimates the size of a corpus from a sample of all hosts, for the `preview` of its load (load/size-preview.ts).
import { sumBy } from '../../base/lists.ts';
import { sampleJointly } from '../load/chunk-sample.ts';
import type { FilePlan } from '../load/parse-tasks.ts';
import { gatherShards, type Session } from '../load/session.ts';
import type { CorpusOptions } from './options.ts';

/** `documents`: their number, if the rows of the files are entries. All hosts must call this. */
export async function previewCorpus(
  session: Session,
  plans: readonly FilePlan[],
  { preview }: CorpusOptions,
  documents?: number,
): Promise<void> {
  if (preview === undefined) return;
  const mark = session.arena.mark();
  const sample = await sampleJointly(session, plans, { keepsBlocks: true });
  const counts = await session.steps(
    (sample?.blocks ?? []).map(({ nonzeros: n, value: x }) => ({ op: 'i32_total', n, x })),
  );
  session.arena.release(mark);
  if (sample === undefined) return;
  const { rows, nonzeros, factor, extent } = sample;
  const tokens = Math.ceil(factor * sumBy(await gatherShards(session, sumBy(counts))));
  // Only word counts have ids, which may be far apart.
  const words = Math.max(nonzeros, extent.highest, extent.highestItem);
  await preview([{ kind: 'corpus', documents: documents ?? rows, words, tokens, nonzeros }]);
}
