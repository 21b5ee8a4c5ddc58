// --n-clusters auto: tries several numbers of clusters, and takes the number with the largest index of Caliński and
// Harabasz (1974):
//
//   ((T − W_k) / (k − 1)) / (W_k / (n − k))        W_k: the inertia of k clusters, T: the inertia of a single cluster
//
// This is the variance between clusters divided by the variance within them, each divided by its degrees of freedom.
// The search tries a coarse grid first, then every number around the best grid point.
import { upTo } from '../../base/lists.ts';
import type { Samples } from '../../engine/dataset/dataset.ts';
import type { Session } from '../core/model.ts';
import type { OptionSearch } from '../core/options/options.ts';
import { runTrial } from '../core/settings/trial.ts';
import type { Score } from '../core/settings/winner.ts';

export const maxAutoClusters = 30;
const coarseGrid = [2, 3, 4, 5, 6, 8, 10, 13, 17, 22, maxAutoClusters];

/** `fitInertia` trains with that many clusters, and returns the inertia. */
export async function chooseClusterCount(
  session: Session,
  data: Samples,
  fitInertia: (session: Session, nClusters: number) => Promise<number>,
): Promise<OptionSearch> {
  const { rows } = data;
  const coarse = coarseGrid.filter((nClusters) => nClusters < rows);
  const mark = session.host.arena.mark();
  const totalInertia = await fitInertia(session, 1);
  session.host.arena.release(mark);
  const { best, scored } = await runTrial<number, Score>(session, {
    name: 'cluster-count',
    *candidates(standings) {
      yield coarse;
      const index = coarseGrid.indexOf(standings.best?.candidate ?? 1);
      const [from = 2, to = maxAutoClusters] = [coarseGrid[index - 1], coarseGrid[index + 1]];
      yield upTo(Math.min(to + 1, rows)).filter((k) => k >= from && !coarseGrid.includes(k));
    },
    forkedData: data,
    async score(own, nClusters) {
      const inertia = await fitInertia(own, nClusters);
      const between = (totalInertia - inertia) / (nClusters - 1);
      return { loss: inertia > 0 ? -(between * (rows - nClusters)) / inertia : -Infinity };
    },
    checkpointKey: (index) => ({ name: `clusters ${index}`, isInSeries: true }),
  });
  const values = scored
    .map(({ candidate, score }) => ({ value: candidate, score: -score.loss }))
    .sort((a, b) => a.value - b.value);
  const bestValue = best?.candidate ?? 1;
  return { option: 'n-clusters', metric: 'Caliński–Harabasz', values, bestValue };
}
