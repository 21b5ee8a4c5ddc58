// Stopping rule of the robust losses, hinge and Huber. Their solvers stop at a gap relative to the objective. One wild
// label can make up nearly all of the objective, and any weights would then be within the tolerance.
import { collective } from '../../../base/collective.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { readBlockLabels } from '../../../data/exact-labels.ts';
import type { Session } from '../../core/model.ts';
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import { forEachInSteps } from '../../../base/steps.ts';

/** The distance of a label from the median counts as ordinary up to this many scales. */
export const ORDINARY_SCALES = 30;
/** A smaller fraction would ask for a gap that float64 sums cannot resolve. */
const MIN_FRACTION = 2 ** -30;

/**
 * The ordinary labels' fraction of all distances from the median, by which the tolerance is multiplied. It is rounded up
 * to a power of 2, so it is 1 without wild labels, and does not depend on the order in which hosts add.
 */
export async function computeInlierFraction(session: Session, data: Samples): Promise<number> {
  const { arena } = session.host;
  const { labelMedian = 0, labelScale = 1, weights } = data;
  const sums = { ordinary: 0, all: 0 };
  let row = 0;
  for (const block of data.blocks) {
    const labels = readBlockLabels(arena, data, block);
    const adding = forEachInSteps(labels.length, 4, (i) => {
      const weight = weights === undefined ? 1 : arena.f64[weights.at / 8 + row++]!;
      const distance = Math.abs(labels[i]! - labelMedian);
      sums.ordinary += weight * Math.min(distance, ORDINARY_SCALES * labelScale);
      sums.all += weight * distance;
    });
    await runCooperatively(adding, undefined);
  }
  const hosts = await collective(session.world, 'outliers', (comm) => comm.allGather(sums));
  const sum = (name: 'ordinary' | 'all') => hosts.reduce((total, host) => total + host[name], 0);
  return Math.max(MIN_FRACTION, 2 ** Math.ceil(Math.log2(sum('ordinary') / sum('all'))) || 1);
}
