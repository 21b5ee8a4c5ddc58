// The options of UMAP, with the names, defaults and meaning of umap-learn.
import {
  standardizeFlag,
  choice,
  integer,
  number,
  type OptionValues,
} from '../core/options/options.ts';
import { metricOption } from '../neighbours/metric.ts';

const fitted = 'fitted to the minimum distance and the spread';

export const options = {
  nNeighbors: integer('neighbours of a row, with itself; more keep more of the global structure', {
    default: 15,
    min: 2,
    max: 1000,
  }),
  nComponents: integer('dimensions of the embedding', { default: 2, min: 1, max: 100 }),
  ...metricOption,
  minDist: number('distance below which embedded rows count as equally close', {
    default: 0.1,
    min: 0,
    max: 100,
  }),
  spread: number('scale of the distances in the embedding', { default: 1, min: 0.01, max: 100 }),
  learningRate: number('initial step size, which falls linearly to 0', {
    default: 1,
    above: 0,
    max: 1000,
  }),
  init: choice('initial embedding', ['spectral', 'pca', 'random']),
  negativeSampleRate: integer('random rows that repel a row, for each step along an edge', {
    default: 5,
    min: 0,
    max: 100,
  }),
  repulsionStrength: number('weight of the negative samples', { default: 1, min: 0, max: 1e6 }),
  setOpMixRatio: number('1 links rows if either is a neighbour of the other, 0 only if both are', {
    default: 1,
    min: 0,
    max: 1,
  }),
  localConnectivity: number('nearest neighbours that get the full weight', {
    default: 1,
    min: 0,
    max: 1000,
  }),
  a: number('a in the similarity 1 / (1 + a d^2b) of embedded rows', {
    min: 1e-9,
    max: 1e9,
    defaultText: fitted,
  }),
  b: number('b in that similarity', { min: 0.01, max: 10, defaultText: fitted }),
  algorithm: choice('neighbour search', ['approximate', 'exact']),
  standardize: standardizeFlag('standardize numeric features to unit variance'),
};
export type UmapOptions = OptionValues<typeof options>;

/** As in umap-learn, 500 up to 10,000 rows and 200 for many; but without a jump in between. */
export const chooseEpochs = (rows: number): number =>
  Math.min(500, Math.max(200, Math.round(5e6 / rows)));
