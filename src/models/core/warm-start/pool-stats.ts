// The column statistics of an updated model: those of the earlier rows and of the batch together.
import { roundToDigits } from '../../../base/decimal.ts';
import type { FeatureStats } from '../model.ts';
import type { UpdateStart } from './axes.ts';
import { findColumnMapping } from './extend-model.ts';

/** For each column of the batch, that of the saved model; −1 for a new one. */
export function listSavedColumns({
  request: { from, data },
}: Pick<UpdateStart, 'request'>): Int32Array {
  const [mapping, columns] = [
    findColumnMapping(from!, data),
    new Int32Array(data.columns).fill(-1),
  ];
  for (let j = 0; j < from!.facts.features!; j++) columns[mapping?.[j] ?? j] = j;
  return columns;
}

/** `share`: the batch's part of all rows. The ranges are the batch's: a warm start widens them itself. */
export function poolStats(
  start: Pick<UpdateStart, 'request' | 'from'>,
  batch: FeatureStats,
  share: number,
): FeatureStats {
  const [saved, columns] = [start.from.facts.seen, listSavedColumns(start)];
  if (saved === undefined) return batch;
  const read = (values: readonly number[] | undefined, j: number) => values?.[columns[j]!] ?? 0;
  const poolMeans = (before: readonly number[] | undefined, now: readonly number[], part: number) =>
    now.map((mean, j) => roundToDigits((1 - part) * read(before, j) + part * mean, 7));
  const deviations = batch.deviations.map((deviation, j) => {
    const shift = batch.means[j]! - read(saved.means, j);
    const earlier = read(saved.deviations, j) ** 2 + share * shift ** 2;
    return roundToDigits(Math.sqrt((1 - share) * earlier + share * deviation ** 2), 7);
  });
  const classes =
    saved.classes &&
    batch.classes?.map((now, k) => {
      const before = saved.classes![k];
      const all = (1 - share) * (before?.share ?? 0) + share * now.share;
      const means = poolMeans(before?.means, now.means, (share * now.share) / all || 0);
      return { share: roundToDigits(all, 7), means };
    });
  const means = poolMeans(saved.means, batch.means, share);
  return { least: batch.least, most: batch.most, means, deviations, ...(classes && { classes }) };
}
