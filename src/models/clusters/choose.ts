// --clusters auto: tries several numbers of clusters, and takes the number with the largest index of Caliński and
// Harabasz (1974):
//
//   ((T − W_k) / (k − 1)) / (W_k / (n − k))        W_k: the inertia of k clusters, T: the inertia of a single cluster
//
// This is the variance between clusters divided by the variance within them, each divided by its degrees of freedom.
// The search tries a coarse grid first, then every number around the best grid point.
import type { Tried } from '../core/options.ts';

/** Largest number of clusters that is tried. */
export const clustersMax = 30;
const first = [2, 3, 4, 5, 6, 8, 10, 13, 17, 22, clustersMax];

/** `inertiaOf` trains with that many clusters and returns the inertia, or undefined if training was asked to end. */
export async function chooseClusters(
  rows: number,
  inertiaOf: (clusters: number) => Promise<number | undefined>,
): Promise<Tried> {
  const all = (await inertiaOf(1)) ?? 0;
  const scores = new Map<number, number>();
  const attempt = async (numbers: readonly number[]) => {
    for (const clusters of numbers) {
      if (clusters >= rows || scores.has(clusters)) continue;
      const inertia = await inertiaOf(clusters);
      if (inertia === undefined) return;
      const between = (all - inertia) / (clusters - 1);
      scores.set(clusters, inertia > 0 ? (between * (rows - clusters)) / inertia : Infinity);
    }
  };
  const best = () =>
    [...scores].reduce((most, one) => (one[1] > most[1] ? one : most), [1, -Infinity])[0];
  await attempt(first);
  const place = first.indexOf(best());
  const [from = 2, to = clustersMax] = [first[place - 1], first[place + 1]];
  await attempt(Array.from({ length: to - from + 1 }, (_, i) => from + i));
  const values = [...scores].sort(([a], [b]) => a - b).map(([value, score]) => ({ value, score }));
  return { option: 'clusters', measure: 'Caliński–Harabasz', values, chosen: best() };
}
