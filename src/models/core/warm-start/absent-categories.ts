// Finds the categories of a saved model that the batch of a warm start lacks.
import { allReduceBits, collective } from '../../../base/collective.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { CategoryColumn, CodeColumn } from '../../../engine/dataset/schema.ts';
import type { Session } from '../model.ts';
import { visitSample, type SampledRow } from '../holdout/visit-sample.ts';

type Categorical = CategoryColumn | CodeColumn;

/** The index of a row's category; NaN if it has none. */
function readCategory({ cells, from, count, columns }: SampledRow, feature: Categorical): number {
  const { kind, to, categories } = feature;
  const width = kind === 'code' ? 1 : categories.length;
  const [first, last] = columns ? [from, from + count] : [from + to, from + to + width];
  for (let at = first; at < last; at++) {
    const index = (columns ? columns[at]! : at - from) - to;
    if (index < 0 || index >= width || cells[at] === 0) continue;
    return kind === 'code' ? cells[at]! : index;
  }
  return kind === 'code' ? 0 : NaN;
}

/**
 * The categories without a row on any host, as `column=category` if the column has a name. Parts of dates, and columns
 * with more categories than the batch has rows, are left out: no batch is expected to cover them.
 */
export async function findAbsentCategories(session: Session, data: Samples): Promise<string[]> {
  const features = (data.schema?.features ?? [])
    .filter((feature) => feature.kind === 'category' || feature.kind === 'code')
    .filter(({ part, aside, categories }) => !part && !aside && categories.length <= data.rows);
  if (features.length === 0) return [];
  const unseen = features.map(({ categories }) => new Set(categories.keys()));
  await visitSample(session, data, 1, (row) => {
    unseen.forEach((set, f) => set.size > 0 && set.delete(readCategory(row, features[f]!)));
  });
  const isSeen = Uint8Array.from(
    features.flatMap(({ categories }, f) => categories.map((_, k) => Number(!unseen[f]!.has(k)))),
  );
  const { world } = session;
  await collective(world, 'categories', (comm) => allReduceBits(world, comm, isSeen));
  let at = 0;
  return features.flatMap(({ name, categories }) => {
    const absent = categories.filter(() => isSeen[at++] === 0);
    return absent.map((category) => (name === '' ? category : `${name}=${category}`));
  });
}
