// --n-clusters auto: tries several numbers of clusters, and takes the number with the largest index of Caliński and
// Harabasz (1974):
//
//   ((T − W_k) / (k − 1)) / (W_k / (n − k))        W_k: the inertia of k clusters, T: the inertia of a single cluster
//
// This is the variance between clusters divided by the variance within them, each divided by its degrees of freedom.
// The search tries a coarse grid first, then every number around the best grid point.
import type { OptionSearch } from '../core/options/options.ts';

export const maxAutoClusters = 30;
const coarseGrid = [2, 3, 4, 5, 6, 8, 10, 13, 17, 22, maxAutoClusters];

/** `fitInertia` trains with that many clusters and returns the inertia, or undefined if training was stopped. */
export async function chooseClusterCount(
  rows: number,
  fitInertia: (clusters: number) => Promise<number | undefined>,
): Promise<OptionSearch> {
  const totalInertia = (await fitInertia(1)) ?? 0;
  const scores = new Map<number, number>();
  const scoreCandidates = async (candidates: readonly number[]) => {
    for (const clusters of candidates) {
      if (clusters >= rows || scores.has(clusters)) continue;
      const inertia = await fitInertia(clusters);
      if (inertia === undefined) return;
      const between = (totalInertia - inertia) / (clusters - 1);
      scores.set(clusters, inertia > 0 ? (between * (rows - clusters)) / inertia : Infinity);
    }
  };
  const findBest = () =>
    [...scores].reduce((top, entry) => (entry[1] > top[1] ? entry : top), [1, -Infinity])[0];
  await scoreCandidates(coarseGrid);
  const gridIndex = coarseGrid.indexOf(findBest());
  const [from = 2, to = maxAutoClusters] = [coarseGrid[gridIndex - 1], coarseGrid[gridIndex + 1]];
  await scoreCandidates(Array.from({ length: to - from + 1 }, (_, i) => from + i));
  const values = [...scores].sort(([a], [b]) => a - b).map(([value, score]) => ({ value, score }));
  return { option: 'n-clusters', metric: 'Caliński–Harabasz', values, bestValue: findBest() };
}
