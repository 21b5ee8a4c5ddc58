// The estimator classes that took the option names from before version 1.0. The card of a model that one of them has fitted
// names the class, and has its options as they were typed.
import { renamedInputOptions, upgradeKeys } from './flags.ts';
import { upgradeParams } from './options.ts';

/** Stored name → model, and the class with the same defaults. Logistic, Mlr, Svm and Svr have none, and load by their saved options. */
const storedClasses = new Map<string, readonly [model: string, standard?: string]>([
  ['Auto', ['auto', 'AutoClassifier']],
  ['AutoRegressor', ['auto']],
  ['Autoencoder', ['dnn']],
  ['Boosting', ['boosting', 'GradientBoostingClassifier']],
  ['BoostingRanker', ['boosting', 'GradientBoostingRanker']],
  ['BoostingRegressor', ['boosting', 'GradientBoostingRegressor']],
  ['Cnn', ['cnn', 'CNNClassifier']],
  ['CnnRegressor', ['cnn', 'CNNRegressor']],
  ['Dml', ['dml', 'MetricLearning']],
  ['Dnn', ['dnn', 'MLPClassifier']],
  ['DnnRegressor', ['dnn', 'MLPRegressor']],
  ['ElasticNet', ['elastic-net']],
  ['Fm', ['fm', 'FMClassifier']],
  ['FmRegressor', ['fm', 'FMRegressor']],
  ['Kmeans', ['kmeans', 'KMeans']],
  ['Lasso', ['lasso']],
  ['Lda', ['lda', 'LatentDirichletAllocation']],
  ['Mf', ['mf', 'MatrixFactorization']],
  ['Neighbours', ['neighbours', 'KNeighborsClassifier']],
  ['NeighboursRegressor', ['neighbours', 'KNeighborsRegressor']],
  ['Nmf', ['nmf', 'NMF']],
  ['Pca', ['pca', 'PCA']],
  ['RandomForest', ['random-forest', 'RandomForestClassifier']],
  ['RandomForestRegressor', ['random-forest']],
  ['SparseCoding', ['sparse-coding', 'DictionaryLearning']],
]);

type GivenParams = { readonly estimator: string; readonly params: object };

/** A stored class and its options, by their standard names. Applying it again changes nothing. */
export function upgradeGivenParams({ estimator, params }: GivenParams): GivenParams {
  const [model, standard = estimator] = storedClasses.get(estimator) ?? [];
  const upgraded = model === undefined ? params : upgradeParams(model, params);
  return { estimator: standard, params: upgradeKeys(upgraded, renamedInputOptions) };
}
