// Finds a target that lies so far from all others that it decides a squared error, as a typing error may.
import { collective } from '../../base/collective.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import type { Session } from '../../models/core/model.ts';
import { readTrueLabels } from '../../models/core/prepare/read-labels.ts';
import type { Report } from '../../models/metrics/report.ts';

/** The most extreme numeric target of the training rows and the test rows, if there is one. All hosts must call this. */
export async function findExtremeTarget(
  { host, world }: Session,
  data: Samples,
  report: Report | undefined,
): Promise<number | undefined> {
  if (data.labels !== 'number') return undefined;
  const labels = readTrueLabels(host.arena, data);
  let [min, max] = [Infinity, -Infinity];
  for (let row = 0; row < labels.length; row++) {
    if (labels[row]! < min) min = labels[row]!;
    if (labels[row]! > max) max = labels[row]!;
  }
  const own = labels.length > 0 ? [min, max] : [];
  const ends = await collective(world, 'targets', (comm) => comm.allGather(own));
  if (report?.kind !== 'numbers' || report.isDate || report.deciles.length < 10) return undefined;
  const [lowest, highest] = [report.deciles[0]!, report.deciles[9]!];
  const [middle, spread] = [(lowest.to + highest.from) / 2, highest.from - lowest.to];
  const measure = (value: number) => Math.abs(value - middle);
  const extreme = [lowest.from, highest.to, ...ends.flat()].reduce((a, b) =>
    measure(b) > measure(a) ? b : a,
  );
  // Its square then exceeds those of all rows together, were each at the first or the ninth decile.
  return spread > 0 && measure(extreme) ** 2 > data.rows * (spread / 2) ** 2 ? extreme : undefined;
}
