// The options of `perpetuum map` that UMAP and HDBSCAN declare, with the defaults that suit a map of embeddings.
import { dataDependent, type OptionValues } from '../core/options/options.ts';
import { options as hdbscan } from '../hdbscan/options.ts';
import { options as umap } from '../umap/options.ts';

const { defaultText: _, ...metric } = umap.metric;

export const mapOptions = {
  metric: { ...metric, default: 'cosine' },
  nNeighbors: umap.nNeighbors,
  // Compact groups leave gaps, which HDBSCAN needs.
  minDist: { ...umap.minDist, default: 0 },
  algorithm: umap.algorithm,
  minClusterSize: dataDependent(hdbscan.minClusterSize, 'the square root of the rows'),
  minSamples: dataDependent(hdbscan.minSamples, '10, or the minimum cluster size if less'),
  maxClusterSize: dataDependent(hdbscan.maxClusterSize, 'half of the rows, if that adds clusters'),
  clusterSelectionMethod: hdbscan.clusterSelectionMethod,
} as const;

/** The values that the user has set. */
export type MapSettings = Partial<Omit<OptionValues<typeof mapOptions>, 'metric' | 'minDist'>> &
  Partial<Pick<OptionValues<typeof umap>, 'metric' | 'minDist'>>;
