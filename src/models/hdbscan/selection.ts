// Selects clusters of the hierarchy, of which none contains another, and labels the rows. Pure.
import { noise } from '../dbscan/one-row.ts';
import type { Cluster, Hierarchy } from './hierarchy.ts';
import { computeStrength } from './one-row.ts';

export type SelectionOptions = {
  readonly clusterSelectionMethod: 'eom' | 'leaf';
  readonly clusterSelectionEpsilon: number;
  readonly maxClusterSize: number | undefined;
  readonly allowSingleCluster: boolean;
};

/** Excess of mass: marks the clusters that are at least as stable as the best selection of their descendants. */
function markStable(clusters: readonly Cluster[], options: SelectionOptions): boolean[] {
  const { maxClusterSize = Infinity, allowSingleCluster } = options;
  const below = new Float64Array(clusters.length);
  return clusters.map(({ parent, birth, size, mass, splitSize }, i) => {
    const stability = mass - size / birth;
    // The root keeps only the rows that stay to its end.
    const isAllowed =
      parent < 0 ? allowSingleCluster && splitSize <= maxClusterSize : size <= maxClusterSize;
    const isStable = isAllowed && stability >= below[i]!;
    if (parent >= 0) below[parent]! += isStable ? stability : below[i]!;
    return isStable;
  });
}

/** For each cluster, the selected one that is or contains it; else −1. */
function selectClusters(clusters: readonly Cluster[], options: SelectionOptions): Int32Array {
  const { clusterSelectionMethod, clusterSelectionEpsilon, allowSingleCluster } = options;
  const marks =
    clusterSelectionMethod === 'eom'
      ? markStable(clusters, options)
      : clusters.map(
          ({ parent, splitSize }) => (parent >= 0 || allowSingleCluster) && splitSize === 0,
        );
  const root = clusters.length - 1;
  // A cluster that is born below epsilon gives way to its parent.
  clusters.forEach(({ parent, birth }, i) => {
    const isLow = birth < clusterSelectionEpsilon;
    if (marks[i]! && isLow && (parent < root || allowSingleCluster)) marks[parent] = true;
  });
  const selected = new Int32Array(clusters.length);
  for (let i = root; i >= 0; i--) {
    const above = selected[clusters[i]!.parent] ?? -1;
    selected[i] = above < 0 && marks[i]! ? i : above;
  }
  return selected;
}

type RowResults = { readonly labels: Int32Array; readonly strengths: Float32Array };

/**
 * Writes the rows' labels and membership strengths. Clusters are numbered in the order of their first rows. Returns for
 * each the greatest height at which a row belongs to it, and the height of full membership.
 */
export function labelRows(
  { clusters, homes, exits }: Hierarchy,
  options: SelectionOptions,
  { labels, strengths }: RowResults,
): Readonly<Record<'births' | 'deaths', number[]>> {
  const selected = selectClusters(clusters, options);
  const numbers = new Int32Array(clusters.length).fill(noise);
  const [births, deaths]: [number[], number[]] = [[], []];
  const root = clusters.at(-1)!;
  const rootBirth = options.clusterSelectionEpsilon || root.death;
  for (let row = 0; row < homes.length; row++) {
    const index = selected[homes[row]!]!;
    const cluster = clusters[index];
    const birth = cluster === root ? rootBirth : cluster?.birth;
    const isMember = cluster !== undefined && exits[row]! <= birth!;
    if (isMember && numbers[index] === noise) {
      numbers[index] = births.push(birth!) - 1;
      deaths.push(cluster.death);
    }
    labels[row] = isMember ? numbers[index]! : noise;
    strengths[row] = isMember ? computeStrength(exits[row]!, cluster.death) : 0;
  }
  return { births, deaths };
}
