// The labels of a clustering that leaves out noise: DBSCAN and HDBSCAN.
import type { ClassPredictions } from '../core/predict/predictions.ts';
import { noise } from './one-row.ts';

export const countNoise = (labels: Int32Array): number =>
  labels.reduce((n, label) => n + Number(label === noise), 0);

/** The clusters are the classes, followed by noise. */
export const toClusterPredictions = (labels: Int32Array, nClusters: number): ClassPredictions => ({
  kind: 'classes',
  classes: [...Array.from({ length: nClusters }, (_, k) => `${k}`), `${noise}`],
  best: labels.map((k) => (k === noise ? nClusters : k)),
});
