// What editors and the API reference say about a hyperparameter, where the reworded command-line help is not enough.
// The texts are here, and not in the option tables, so that they add nothing to the bundles.
//
//     'OWNER…': { 'OPTION…': { help, note, default, ignored } }
//
// An owner is a model, the options type of a class, or `*`. `help` replaces the help, and `note` follows it. `default` is
// needed if the table states none, or if a class has its own. `ignored` is the reason why an option has no effect.
// Later entries win. The build fails on an entry that applies to nothing.

const featureCount = "a count, a fraction, `'sqrt'`, `'log2'` or `'all'`";
const tunedC = '1; on a table with few rows per column, a smaller value if that validates better';
const metrics =
  "`'accuracy'`, `'auc'`, `'average-precision'`, `'balanced-accuracy'`, `'brier'`, `'log-loss'`, `'macro-f1'`, " +
  "`'rmse'` or `'mean-absolute-error'`";
const automatic = { ignored: 'the implementation is chosen automatically' };

export const optionTexts = {
  '*': {
    classWeight: {
      help: "Weights of the classes: `'balanced'` for the inverse class frequencies, or a weight for each label, as in `{ yes: 5, no: 1 }`.",
    },
    sampleWeight: {
      help: "The column with each row's weight, or a list of these weights.",
      default: 'equal weights',
    },
    validation: {
      help: 'Path of a file with a validation set for early stopping. For rows in memory, pass `evalSet` to `fit`.',
    },
    interval: {
      help: 'For regression: also fits prediction intervals with this coverage, in percent. `predict(X, { interval: true })` returns them.',
      default: 'no intervals',
    },
    copyX: { ignored: 'the option `copy` decides whether input arrays are copied' },
    'precompute selection': { ignored: 'the solver is chosen from the shape of the data' },
    leafSize: { ignored: 'the search structure is chosen automatically' },
    'nOversamples powerIterationNormalizer iteratedPower svdSolver nIter': {
      ignored: 'there is one solver, which iterates until it reaches `tol`',
    },
  },
  auto: {
    budget: { help: "Time budget, such as `'60s'`, `'10m'` or `'2h'`.", default: "`'60s'`" },
    scoring: { help: `The metric that compares the models: ${metrics}.` },
    tol: { help: 'Convergence tolerance.' },
  },

  boosting: {
    maxIter: {
      help: 'Upper limit on the number of rounds. In the `HistGradientBoosting` classes, it is the same as `nEstimators`.',
      default: 'as many as `nEstimators` allows',
    },
    tol: { ignored: 'training ends after `nEstimators` rounds, or by early stopping' },
    earlyStopping: {
      help: 'Chooses the number of rounds on a 20% validation set first, and then fits all rows.',
      default:
        'true, except on large data or with `nEstimators`. `earlyStoppingRounds` turns it on in any case',
    },
    group: { default: "`'qid'`" },
    loss: {
      help:
        "The regression loss. `'poisson'` suits counts, `'gamma'` positive amounts, and `'tweedie'` amounts with many zeros. " +
        "`'huber'` and `'absolute_error'` are robust to outliers, and `'quantile'` predicts `quantile`. " +
        "Classifiers use `'log_loss'`. A custom objective is a function, an object, or the path or URL of a module.",
    },
    objective: {
      help: "Another way to set `loss`, by XGBoost's names: `'count:poisson'` is `loss: 'poisson'`. It also takes a custom objective.",
    },
    quantile: {
      help: 'For regression: predicts this quantile instead of the mean, or several, as in `[0.1, 0.5, 0.9]`.',
      default: "none; 0.5 with `loss: 'quantile'`",
    },
    evalMetric: {
      help: `The validation metric for early stopping: \`'loss'\`, ${metrics}; for ranking, \`'ndcg'\`. A custom metric is a function, or the path or URL of a module.`,
    },
    monotoneConstraints: {
      help: 'Features in which the prediction can only increase (1) or decrease (-1): by name, as in `{ age: 1, price: -1 }`, or as a list with 1, -1 or 0 for each column.',
    },
    interactionConstraints: {
      help: "Groups of features that can interact, by name or index, as in `[['age', 'income'], ['city', 'plan']]`. Unlisted features do not interact.",
      default: 'all features can interact',
    },
    importanceType: {
      help: "What `featureImportances` measures over the splits of a feature: their total or mean gain (`'total_gain'`, `'gain'`), their total or mean Hessians (`'total_cover'`, `'cover'`), or their number (`'weight'`).",
    },
    growPolicy: {
      help: "Which leaf is split next, up to `maxLeaves`: the best one (`'lossguide'`), or the shallowest (`'depthwise'`).",
    },
    maxFeatures: {
      help: `Features tried at each split: ${featureCount}. 1 means all.`,
      default: 'all features of the tree',
    },
    minSamplesLeaf: { default: 'no minimum besides `minChildWeight`' },
    'regAlpha gamma': { default: '0' },
    'maxBin maxBins': { ignored: 'a feature always has at most 255 bins' },
    treeMethod: { ignored: 'trees are always grown from histograms' },
    criterion: { ignored: 'splits are always chosen by the gain in the loss' },
    'enableCategorical categoricalFeatures': {
      ignored: 'categorical features are always supported',
    },
    missing: { ignored: 'NaN and `null` are always missing values' },
    numClass: { ignored: 'the classes are read from the labels' },
    useLabelEncoder: { ignored: 'labels are always encoded' },
    verbosity: { ignored: 'nothing is printed. Use `onProgress` and `onMessage`' },
  },
  'decision-tree random-forest extra-trees': {
    maxFeatures: { help: `Features tried at each split: ${featureCount}. 1 means one feature.` },
    maxLeafNodes: { default: 'no limit' },
    minSamplesSplit: { default: '2' },
    'ccpAlpha minImpurityDecrease minWeightFractionLeaf': { default: '0' },
  },
  'random-forest extra-trees': {
    maxIter: {
      help: 'Upper limit on the number of trees that one fit grows.',
      default: 'as many as `nEstimators`',
    },
    maxSamples: { note: 'It needs `bootstrap`.', default: 'as many as there are' },
    oobScore: { ignored: 'with `bootstrap`, the fitted model always has `oobScore`' },
  },
  'random-forest': {
    minSamplesLeaf: {
      default:
        '1; for regression 5 or 2, whichever validates better; more if the forest would be worse than a constant prediction',
    },
  },
  'isolation-forest': { maxIter: { ignored: 'the forest has `nEstimators` trees' } },

  'mlr logistic svm svr': {
    C: { default: tunedC },
    lambda: {
      help: 'Regularization strength per row, as an alternative to `C`: λ = 1 / (C × rows).',
      default: 'follows from `C`',
    },
  },
  'mlr logistic svm': { l1Ratio: { default: '0' } },
  logistic: {
    '*': { note: 'For two classes only.' },
    lambdaRatio: { default: 'follows from `C`' },
  },
  'svm svr': {
    interceptScaling: {
      note: '`Infinity` leaves the intercept unregularized.',
      default: '1 for a matrix, and `Infinity` for a table',
    },
  },
  'LogisticRegressionOptions LogisticRegressionCVOptions': {
    l1Ratio: {
      help: "The share of L1 in the penalty, from 0 (only L2) to 1 (only L1). L1 gives sparse weights. Not with `solver: 'sgd'`.",
    },
    method: {
      help: "The algorithm of the batch solver. `'ascent'`: dual coordinate ascent, for wide sparse data. `'descent'`: Newton's method, for other data.",
    },
    maxIter: { default: "10,000 for two classes, and 500 for more; 10 with `solver: 'sgd'`" },
    tol: { default: '1e-9; 1e-4 without a penalty' },
  },
  LinearSVCOptions: {
    loss: { default: "`'squared_hinge'`; `'hinge'` with `multiClass: 'crammer_singer'`" },
    tol: { default: '1e-9; 1e-6 with the hinge loss' },
  },
  SVCOptions: {
    kernel: { default: "`'rbf'`" },
    loss: { default: "`'hinge'`" },
    C: { default: `tuned on the data. With \`kernel: 'linear'\`: ${tunedC}` },
    calibrationFolds: { default: '0; 5 with `probability: true`' },
    tol: { default: "0.01; 1e-6 with `kernel: 'linear'`" },
    'cacheSize shrinking': { ignored: 'it tunes the solver of libsvm, which is not used' },
    breakTies: { ignored: 'the class with the highest score is always predicted' },
  },
  LinearSVROptions: {
    C: { default: '1 for a matrix; for a table, it follows the unit of the target' },
    loss: {
      help: "`'epsilon_insensitive'`: max(0, |y − z| − ε), which is robust to outliers. `'squared_epsilon_insensitive'`: its square.",
      default: "`'epsilon_insensitive'`",
    },
    tol: { default: "1e-6; 1e-9 with `loss: 'squared_epsilon_insensitive'`" },
  },
  'LinearRegressionOptions RidgeOptions RidgeCVOptions GLMOptions TweedieRegressorOptions': {
    tol: {
      help: 'Convergence tolerance: a bound on the relative distance of the objective from its optimum.',
      default: '1e-9',
    },
  },
  ElasticNetOptions: {
    maxIter: { default: '1,000; 10,000 with a loss other than the squared error' },
  },
  'GLMOptions TweedieRegressorOptions': { maxIter: { default: '10,000; 1,000 for least squares' } },
  LinearRegressionOptions: { standardize: { default: 'false' } },
  'LassoCVOptions ElasticNetCVOptions': {
    path: { help: 'The number of candidates, if `alphas` is not given.', default: '100' },
    pathRatio: { default: '0.001' },
  },

  'dnn cnn': {
    evalMetric: { help: `The validation metric for early stopping: \`'loss'\`, ${metrics}.` },
    kernels: { help: 'Path of a WebAssembly module with the kernels of custom layers.' },
    tol: { ignored: 'training ends after `maxIter` epochs, or by early stopping' },
  },
  dnn: {
    hiddenLayerSizes: {
      help: 'The number of units in each hidden layer, as in `[64, 32]`. A string is a layer description, or the path of a text file with one.',
      default: '`[128, 64]`; `[64, 8, 64]` for an autoencoder',
    },
    alpha: { default: 'none, so `weightDecay` applies' },
    earlyStopping: {
      help: 'Another way to set early stopping: `true` holds out 10% of the rows unless `validationFraction` is given, and `false` is `nIterNoChange: 0`.',
    },
    maxFun: { ignored: 'it limits L-BFGS, which is not available' },
  },
  cnn: {
    layers: {
      help: "The hidden layers, as in `'conv 16, pool, 64'` or `['conv 16', 'pool', 64]`, or the path of a text file with such a description.",
    },
    image: {
      help: "The width, height and channels of an image, as in `'32x32x3'`, if the data does not specify them.",
    },
  },
  fm: { tol: { ignored: 'training ends after `maxIter` epochs, or by early stopping' } },
  'naive-bayes': {
    alpha: { help: 'Additive smoothing of counts and categories.' },
    binarize: { help: 'For `BernoulliNB`: larger values count as 1, and others as 0.' },
    varSmoothing: {
      help: 'For `GaussianNB`: the fraction of the largest variance that is added to all variances.',
    },
    priors: {
      help: 'The prior probability of each class, in the order of `classes`, as in `[0.3, 0.7]`.',
      default: 'follows from `fitPrior`',
    },
    forceAlpha: { ignored: '`alpha` is never less than 1e-10' },
  },
  'neighbours dbscan kmeans': { algorithm: automatic },

  kmeans: {
    centers: {
      help: 'The initial centers, instead of `nClusters` and `init`: a list of rows, or the path of a table.',
      default: 'chosen by `init`',
    },
    batchSize: { default: '0; 1024 in `MiniBatchKMeans`' },
    computeLabels: { ignored: '`predict` and `fitPredict` compute the labels' },
  },
  'gaussian-mixture': {
    initParams: {
      help: "The initial means: the centers of k-means (`'kmeans'`), its seeds (`'k-means++'`), or random rows (`'random_from_data'`).",
    },
    verboseInterval: { ignored: 'nothing is printed. Use `onProgress`' },
  },
  hdbscan: {
    clusterSelectionMethod: {
      help: "Selects the most persistent clusters (`'eom'`), or the smallest (`'leaf'`).",
    },
    maxClusterSize: {
      help: "With `clusterSelectionMethod: 'eom'`: maximum number of rows in a cluster.",
    },
  },
  'truncated-svd': {
    algorithm: { ignored: 'there is one solver, which iterates until it reaches `tol`' },
  },
  nmf: {
    shuffle: { ignored: 'the order of the updates is fixed' },
    alphaH: { ignored: 'the factors have no separate penalties' },
  },
  'sparse-coding': { fitAlgorithm: automatic },
  dml: {
    similar: {
      help: 'Path of a file of similar pairs, with two 0-based row indices on each line.',
      default: 'sampled from the labels',
    },
    dissimilar: {
      help: 'Path of a file of dissimilar pairs, in the format of `similar`.',
      default: 'sampled from the labels',
    },
  },
  umap: {
    consistency: {
      help: "Consistency model of the parameter server. `'bsp'` gives bit-identical results on any machine.",
      default: "`'bsp'` with a `randomState`, and otherwise `'essp'`",
    },
    a: { help: 'The parameter a of the similarity 1 / (1 + a d^2b) of embedded rows.' },
    b: { help: 'The parameter b of the similarity 1 / (1 + a d^2b) of embedded rows.' },
    'angularRpForest forceApproximationAlgorithm lowMemory': {
      ignored: '`algorithm` selects the neighbour search',
    },
    transformSeed: { ignored: '`transform` has no seed of its own' },
  },
  mf: {
    halfLife: {
      help: 'With times: the age at which an event counts half, in days for dates and Unix times.',
    },
    solver: { default: "`'sgd'`; `'als'` with `implicit: true`" },
    lambda: {
      default:
        "the standard deviation of the ratings, times 0.02 with `solver: 'sgd'`, and times at least 0.05 with the others; 0.02 with `implicit: true`",
    },
  },
  lda: {
    parallel: { ignored: 'words are always rotated between hosts' },
    window: { help: 'Number of documents in a batch, summed over all hosts.' },
    'learningDecay learningMethod learningOffset totalSamples': {
      ignored: 'the model is trained by Gibbs sampling, not by variational Bayes',
    },
    evaluateEvery: { ignored: '`evaluateInterval` sets how often the model is evaluated' },
  },
};
