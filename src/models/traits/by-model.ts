// The traits of the models, by name. The build writes this file from the models' definitions.
import type { Traits } from './traits.ts';

// oxfmt-ignore
export const traits: Readonly<Record<string, Traits>> = {
  auto: { duration: 'long' },
  logistic: { family: 'linear', duration: 'short' },
  mlr: { family: 'linear', stepUnit: 'epoch', duration: 'short' },
  lasso: { family: 'linear', duration: 'short' },
  'elastic-net': { family: 'linear', duration: 'short' },
  'random-forest': { family: 'forest', stepUnit: 'tree' },
  boosting: { family: 'boosting', stepUnit: 'round' },
  svm: { family: 'linear', needsCalibration: true, duration: 'short' },
  svr: { family: 'linear', isRobust: true, duration: 'short' },
  neighbours: { containsRows: true, isBlackBox: true },
  dnn: { family: 'network', stepUnit: 'epoch', duration: 'long', isBlackBox: true },
  kmeans: { family: 'centers', duration: 'short' },
  pca: { duration: 'short' },
  mf: { stepUnit: 'epoch' },
  lda: { duration: 'long' },
  medlda: { duration: 'long' },
  cnn: { family: 'network', stepUnit: 'epoch', duration: 'long', reusesParameters: true },
  fm: { family: 'factorization', stepUnit: 'epoch', isBlackBox: true },
  'isolation-forest': { stepUnit: 'tree', duration: 'short' },
  'decision-tree': { family: 'tree', stepUnit: 'tree', duration: 'short' },
  'extra-trees': { family: 'forest', stepUnit: 'tree' },
  'naive-bayes': { family: 'bayes', duration: 'short', isBlackBox: true },
  dbscan: { containsRows: true },
  hdbscan: { containsRows: true },
  'truncated-svd': { duration: 'short' },
  'neighbour-search': { containsRows: true, duration: 'short', hasNoObjective: true },
  umap: { stepUnit: 'epoch', containsRows: true, hasNoObjective: true },
};
