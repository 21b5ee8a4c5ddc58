// The options of HDBSCAN, with the names, defaults and meaning of scikit-learn.
import {
  choice,
  flag,
  integer,
  number,
  standardizeFlag,
  withWords,
} from '../core/options/options.ts';
import { metricOption } from '../neighbours/metric.ts';

const rowCount = { max: 2 ** 30 } as const;

export const options = {
  minClusterSize: integer('fewest rows of a cluster', { default: 5, min: 2, ...rowCount }),
  minSamples: integer('neighbours of a core point, with itself; more make more rows noise', {
    min: 1,
    ...rowCount,
    defaultText: '--min-cluster-size',
  }),
  clusterSelectionMethod: choice('select the most persistent clusters, or the smallest', [
    'eom',
    'leaf',
  ]),
  clusterSelectionEpsilon: number('merge clusters that are nearer than this', {
    default: 0,
    min: 0,
    max: 1e39,
  }),
  maxClusterSize: integer('most rows of a cluster, for eom', {
    min: 1,
    ...rowCount,
    defaultText: 'no limit',
  }),
  allowSingleCluster: flag('allow a result of one cluster', false),
  alpha: number('divides distances, but not core distances', { default: 1, min: 1e-9, max: 1e9 }),
  ...metricOption,
  algorithm: withWords(choice('search for neighbours', ['exact', 'approximate']), {
    auto: 'exact',
    brute: 'exact',
    kd_tree: 'exact',
    ball_tree: 'exact',
  }),
  storeCenters: choice('centers of the clusters to save', ['none', 'centroid', 'medoid', 'both']),
  standardize: standardizeFlag('standardize numeric features to unit variance'),
};
