// The library's models by name. The code of a model is loaded when the model is first used. For the command line and
// help, catalogue.ts has the descriptions of all models.
import type { Corpus, Ratings, Samples } from '../engine/dataset/dataset.ts';
import type { Model } from './core/model.ts';

/** A model for one kind of data, which its `input` names. */
export type AnyModel = Model<Samples> | Model<Ratings> | Model<Corpus>;

/**
 * All models except `auto`, which chooses among some of them. The most common ones come first, as `perpetuum models`
 * lists the models in this order.
 */
const loaders: Readonly<Record<string, () => Promise<AnyModel>>> = {
  logistic: async () => (await import('./linear/logistic/model.ts')).logistic,
  mlr: async () => (await import('./linear/mlr/model.ts')).mlr,
  lasso: async () => (await import('./linear/lasso/model.ts')).lasso,
  'elastic-net': async () => (await import('./linear/lasso/model.ts')).elasticNet,
  'random-forest': async () => (await import('./trees/forest/model.ts')).randomForest,
  boosting: async () => (await import('./trees/boosting/model.ts')).boosting,
  svm: async () => (await import('./linear/svm/model.ts')).svm,
  svr: async () => (await import('./linear/svm/svr.ts')).svr,
  neighbours: async () => (await import('./neighbours/model.ts')).neighbours,
  dnn: async () => (await import('./nets/dnn.ts')).dnn,
  kmeans: async () => (await import('./clusters/kmeans.ts')).kmeans,
  pca: async () => (await import('./factors/pca/model.ts')).pca,
  nmf: async () => (await import('./factors/nmf/model.ts')).nmf,
  'sparse-coding': async () => (await import('./factors/dictionary/model.ts')).sparseCoding,
  dml: async () => (await import('./factors/dml/model.ts')).dml,
  mf: async () => (await import('./factors/mf/model.ts')).mf,
  lda: async () => (await import('./topics/lda/model.ts')).lda,
  // It has no estimator class, so a browser never needs it.
  medlda: async () => (await import('#node-lazy/models/topics/medlda/model')).medlda,
  cnn: async () => (await import('./nets/cnn.ts')).cnn,
  fm: async () => (await import('./factors/fm/model.ts')).fm,
  'isolation-forest': async () => (await import('./isolation/model.ts')).isolationForest,
  'decision-tree': async () => (await import('./trees/forest/model.ts')).decisionTree,
  'extra-trees': async () => (await import('./trees/forest/model.ts')).extraTrees,
  'naive-bayes': async () => (await import('./bayes/model.ts')).naiveBayes,
  'gaussian-mixture': async () => (await import('./mixture/model.ts')).gaussianMixture,
  dbscan: async () => (await import('./dbscan/model.ts')).dbscan,
  hdbscan: async () => (await import('./hdbscan/model.ts')).hdbscan,
  'truncated-svd': async () => (await import('./factors/pca/model.ts')).truncatedSvd,
  'neighbour-search': async () => (await import('./neighbours/unsupervised.ts')).neighbourSearch,
  umap: async () => (await import('./umap/model.ts')).umap,
};

export async function findModel(name: string): Promise<AnyModel | undefined> {
  // An ensemble is made of trained models, so it is in no list of models to train.
  if (name === 'ensemble')
    return (await import('./ensemble/model.ts')).createEnsembleModel(findModel);
  return Object.hasOwn(loaders, name) ? loaders[name]?.() : undefined;
}

/** All models, with their code. */
export function loadModels(): Promise<readonly AnyModel[]> {
  return Promise.all(Object.values(loaders).map((load) => load()));
}
