// The traits of the models, by name. The build writes this file from the models' definitions.
import type { Traits } from './traits.ts';

export const traits: Readonly<Record<string, Traits>> = {
  auto: { duration: 'long' },
  logistic: { duration: 'short' },
  mlr: { stepUnit: 'epoch', duration: 'short' },
  lasso: { duration: 'short' },
  'elastic-net': { duration: 'short' },
  'random-forest': { stepUnit: 'tree' },
  boosting: { stepUnit: 'round' },
  svm: { duration: 'short' },
  svr: { duration: 'short' },
  neighbours: { containsRows: true, isBlackBox: true },
  dnn: { stepUnit: 'epoch', duration: 'long', isDense: true, isBlackBox: true },
  kmeans: { duration: 'short' },
  pca: { duration: 'short' },
  mf: { stepUnit: 'epoch' },
  lda: { duration: 'long' },
  medlda: { duration: 'long' },
  cnn: { stepUnit: 'epoch', duration: 'long', isDense: true, reusesParameters: true },
  fm: { stepUnit: 'epoch', isBlackBox: true },
  'isolation-forest': { stepUnit: 'tree', duration: 'short' },
};
