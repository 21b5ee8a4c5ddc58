// The names that readers know for the benchmarks' models, lists and shapes of data.

const modelNames = {
  boosting: 'gradient boosting',
  dbscan: 'DBSCAN',
  'decision-tree': 'decision tree',
  dnn: 'neural network',
  'elastic-net': 'elastic net',
  'extra-trees': 'extra trees',
  fm: 'factorization machine',
  'gaussian-mixture': 'Gaussian mixture',
  kmeans: 'k-means',
  lda: 'topic model (LDA)',
  logistic: 'logistic regression',
  mf: 'matrix factorization',
  'mf-als': 'recommender (ALS)',
  'mf-sgd': 'recommender (SGD)',
  mlr: 'softmax regression',
  'naive-bayes': 'naive Bayes',
  'neighbour-search': 'neighbor search',
  neighbours: 'k-nearest neighbors',
  nmf: 'NMF',
  pca: 'PCA',
  'random-forest': 'random forest',
  svm: 'linear SVM',
  svr: 'linear SVR',
  'truncated-svd': 'truncated SVD',
};

export const getModelName = (model) => modelNames[model] ?? model;

/** By the value of the sweep's `--list`. */
export const listNames = {
  first: 'core models',
  second: 'recommenders, topic models and neural networks',
  third: 'other scikit-learn models',
  long: 'core models on ten times the data',
  small: 'core models on small tables',
};

const shapeNames = {
  embeddings: 'embeddings',
  medium: 'tables of medium width',
  'one-hot': 'one-hot features',
  sparse: 'sparse features',
};

export const getShapeName = (shape) => shapeNames[shape] ?? `${shape} tables`;
