// Methods of fitted models. Their time depends on the model, which is ten times as large as usual: a usual one has 100
// trees, 100 features or hidden units, 10 components, or 10,000 points.
import type { Library } from '../quality/library.ts';
import { createList, createTable, scale, uniform, withInputs } from './call.ts';

const threads = 1;
/** The time of a call does not depend on convergence. */
const brief = { threads, maxIter: 2 };
const nEstimators = scale(1000, 3);
const nComponents = scale(100, 3);

const onTable = withInputs('2,000 × 20', () => createTable(2000, 20));
const onLongTable = withInputs('100,000 × 20', () => createTable(100_000, 20));
const onWideTable = withInputs('1,000 features', () => createTable(1000, 1000));
const onEmbeddings = withInputs('384 features', () => createTable(1000, 384));
const onMixture = withInputs('30 components, 50 features', () => createTable(5000, 50));
const onCounts = withInputs('1,000 features', () => {
  const X = createList(500, () => createList(1000, () => Math.floor(-Math.log(uniform()))));
  return { X, y: X.map((_, i) => i % 10) };
});
const onPoints = (rows: number, columns: number) =>
  withInputs(`${rows.toLocaleString('en-US')} × ${columns}`, () => {
    const X = createList(rows, () => new Float32Array(scale(columns)).map(uniform));
    return { X, y: X.map((_, i) => i % 10) };
  });

/** `model`: an expression that fits the peer's model. */
const callPeer = (model: string, call: string) => ({
  setup: `model = ${model}`,
  statement: `model.${call}`,
});

type Table = ReturnType<typeof createTable>;

/** Fits a model, and times `call` on it. */
const timeModel =
  <Inputs extends { X: readonly ArrayLike<number>[] }, Model>(
    fit: (library: Library, inputs: Inputs) => Promise<Model>,
    call: (model: Model, row: ArrayLike<number>, library: Library) => unknown,
  ) =>
  async (library: Library, inputs: Inputs) => {
    const model = await fit(library, inputs);
    return () => call(model, inputs.X[0]!, library);
  };

type Row = ArrayLike<number>;
const predictOne = (model: { predictOne(row: Row): unknown }, row: Row) => model.predictOne(row);
const predictProbaOne = (model: { predictProbaOne(row: Row): unknown }, row: Row) =>
  model.predictProbaOne(row);
const transformOne = (model: { transformOne(row: Row): unknown }, row: Row) =>
  model.transformOne(row);
const scoreSampleOne = (model: { scoreSampleOne(row: Row): unknown }, row: Row) =>
  model.scoreSampleOne(row);

const fitForest = (P: Library, { X, y }: Table) =>
  new P.RandomForestClassifier({ threads, nEstimators }).fit(X, y);
const peerForest = 'ensemble.RandomForestClassifier(1000, max_features=1).fit(X, y)';
const boosting = { threads, nEstimators, maxDepth: 6, learningRate: 0.01, earlyStoppingRounds: 0 };
const fitTree = (P: Library, { X, y }: Table) =>
  new P.DecisionTreeClassifier({ threads }).fit(X, y);
const peerTree = 'tree.DecisionTreeClassifier().fit(X, y)';
const fitIsolation = (P: Library, { X }: Table) =>
  new P.IsolationForest({ threads, nEstimators }).fit(X);
const peerIsolation = 'ensemble.IsolationForest(n_estimators=1000).fit(X)';

const treeCalls = [
  onTable(
    ['ClassificationModel.predictProbaOne', 'forest of 1,000 trees'],
    timeModel(fitForest, predictProbaOne),
    callPeer(peerForest, 'predict_proba(row)'),
  ),
  onTable(
    ['ClassificationModel.featureImportances', 'forest of 1,000 trees'],
    timeModel(fitForest, (model) => model.featureImportances),
    callPeer(peerForest, 'feature_importances_'),
  ),
  onTable(
    ['ClassificationModel.predictOne', '1,000 boosting rounds, beside XGBoost'],
    timeModel((P, { X, y }) => new P.GradientBoostingClassifier(boosting).fit(X, y), predictOne),
    callPeer(
      'xgboost.XGBClassifier(n_estimators=1000, learning_rate=0.01, n_jobs=1).fit(X, y).get_booster()',
      'inplace_predict(row)',
    ),
  ),
  onTable(
    ['RegressionModel.predictOne', '1,000 boosting rounds, beside LightGBM'],
    timeModel(
      (P, { X, target }) => new P.GradientBoostingRegressor(boosting).fit(X, target),
      predictOne,
    ),
    callPeer(
      'lightgbm.LGBMRegressor(n_estimators=1000, learning_rate=0.01, max_depth=6, n_jobs=1, verbose=-1).fit(X, target).booster_',
      'predict(row)',
    ),
  ),
  onLongTable(
    'exportText',
    timeModel(fitTree, (model, _, P) => P.exportText(model)),
    { setup: `model = ${peerTree}`, statement: 'tree.export_text(model)' },
  ),
  onLongTable(
    'TreeMembers.getDepth',
    timeModel(fitTree, (model) => model.getDepth()),
    callPeer(peerTree, 'get_depth()'),
  ),
  onLongTable(
    'TreeMembers.getNLeaves',
    timeModel(fitTree, (model) => model.getNLeaves()),
    callPeer(peerTree, 'get_n_leaves()'),
  ),
  onTable(
    ['IsolationForestModel.predictOne', '1,000 trees'],
    timeModel(fitIsolation, predictOne),
    callPeer(peerIsolation, 'predict(row)'),
  ),
  onTable(
    ['IsolationForestModel.scoreSampleOne', '1,000 trees'],
    timeModel(fitIsolation, scoreSampleOne),
    callPeer(peerIsolation, 'score_samples(row)'),
  ),
];

const hiddenLayerSizes = [scale(1000, 4)];
const toObject = (row: Row) => Object.fromEntries(Array.from(row, (x, j) => [`x${j}`, x]));
const fitObjects = (P: Library, { X, target }: Table) =>
  new P.Ridge({ threads }).fit(X.map(toObject), target);
const fitPipeline = (P: Library, { X, y }: Table) =>
  P.makePipeline(new P.StandardScaler(), new P.LogisticRegression(brief)).fit(X, y);
const peerPipeline =
  'pipeline.make_pipeline(preprocessing.StandardScaler(), linear_model.LogisticRegression(max_iter=2)).fit(X, y)';
const peerTargets = callPeer('linear_model.Ridge().fit(X, np.c_[target, y])', 'predict(row)');

const supervisedCalls = [
  onWideTable(
    ['ClassificationModel.predictProbaOne', 'logistic regression, 10 classes'],
    timeModel(
      (P, { X, clusters }) => new P.LogisticRegression(brief).fit(X, clusters),
      predictProbaOne,
    ),
    callPeer('linear_model.LogisticRegression(max_iter=2).fit(X, clusters)', 'predict_proba(row)'),
  ),
  onWideTable(
    ['RegressionModel.predictOne', 'ridge regression of an object'],
    async (P, inputs) => {
      const [model, row] = [await fitObjects(P, inputs), toObject(inputs.X[0]!)];
      return () => model.predictOne(row);
    },
    {
      setup:
        "table = pd.DataFrame(X).add_prefix('x'); model = linear_model.Ridge().fit(table, target); row = table[:1]",
      statement: 'model.predict(row)',
    },
  ),
  onWideTable('outOfRangeFeatures', async (P, inputs) => {
    const [model, row] = [await fitObjects(P, inputs), toObject(inputs.X[0]!)];
    return () => P.outOfRangeFeatures(model, row);
  }),
  onWideTable(
    'jsonSchemaOf',
    timeModel(fitObjects, (model, _, P) => P.jsonSchemaOf(model)),
  ),
  withInputs('10,000 × 100', () => createTable(10_000, 100))(
    ['ClassificationModel.predictOne', 'Gaussian SVM'],
    timeModel((P, { X, y }) => new P.SVC({ threads }).fit(X, y), predictOne),
    callPeer('svm.SVC().fit(X, y)', 'predict(row)'),
  ),
  onWideTable(
    ['ClassificationModel.predictOne', 'Gaussian naive Bayes, 10 classes'],
    timeModel((P, { X, clusters }) => new P.GaussianNB({ threads }).fit(X, clusters), predictOne),
    callPeer('naive_bayes.GaussianNB().fit(X, clusters)', 'predict(row)'),
  ),
  onCounts(
    ['ClassificationModel.predictOne', 'multinomial naive Bayes, 10 classes'],
    timeModel((P, { X, y }) => new P.MultinomialNB({ threads }).fit(X, y), predictOne),
    callPeer('naive_bayes.MultinomialNB().fit(X, y)', 'predict(row)'),
  ),
  onEmbeddings(
    ['ClassificationModel.predictOne', 'perceptron of 1,000 units'],
    timeModel(
      (P, { X, y }) => new P.MLPClassifier({ ...brief, hiddenLayerSizes }).fit(X, y),
      predictOne,
    ),
    callPeer('neural_network.MLPClassifier([1000], max_iter=2).fit(X, y)', 'predict(row)'),
  ),
  onEmbeddings(
    ['AutoencoderModel.transformOne', '1,000 units'],
    timeModel(
      (P, { X }) =>
        new P.Autoencoder({ ...brief, hiddenLayerSizes: [...hiddenLayerSizes, 8] }).fit(X),
      transformOne,
    ),
    callPeer(
      'neural_network.MLPRegressor(hidden_layer_sizes=[1000], max_iter=2).fit(X, X[:, :8])',
      'predict(row)',
    ),
  ),
  onWideTable(
    ['ClassificationModel.predictOne', 'factorization machine'],
    timeModel((P, { X, y }) => new P.FMClassifier(brief).fit(X, y), predictOne),
  ),
  onWideTable(
    'PipelineModel.predictOne',
    timeModel(fitPipeline, predictOne),
    callPeer(peerPipeline, 'predict(row)'),
  ),
  onWideTable(
    'PipelineModel.predictProbaOne',
    timeModel(fitPipeline, predictProbaOne),
    callPeer(peerPipeline, 'predict_proba(row)'),
  ),
  onWideTable(
    'MultiOutputModel.predictOne',
    timeModel(
      (P, { X, y, target }) =>
        new P.Ridge({ threads }).fit(
          X,
          y.map((k, i) => [target[i]!, k]),
        ),
      predictOne,
    ),
    peerTargets,
  ),
  onWideTable(
    'TargetsModel.predictOne',
    timeModel(
      (P, { X, y, target }) => new P.Ridge({ threads }).fitTargets(X, { target, y }),
      predictOne,
    ),
    peerTargets,
  ),
];

const neighbourCalls = [
  ...(
    [
      [384, 'cosine'],
      [384, 'euclidean'],
      [20, 'manhattan'],
      [3, 'euclidean'],
    ] as const
  ).map(([columns, metric]) =>
    onPoints(100_000, columns)(
      ['NearestNeighborsModel.kneighborsOne', metric],
      timeModel(
        (P, { X }) => new P.NearestNeighbors({ threads, metric }).fit(X),
        (model, row) => model.kneighborsOne(row),
      ),
      callPeer(`neighbors.NearestNeighbors(metric='${metric}').fit(X)`, 'kneighbors(row)'),
    ),
  ),
  onPoints(100_000, 3)(
    'NearestNeighborsModel.radiusNeighborsOne',
    timeModel(
      (P, { X }) => new P.NearestNeighbors({ threads }).fit(X),
      (model, row) => model.radiusNeighborsOne(row, 0.03),
    ),
    callPeer('neighbors.NearestNeighbors(radius=0.03).fit(X)', 'radius_neighbors(row)'),
  ),
  onPoints(100_000, 20)(
    ['ClassificationModel.predictOne', 'nearest neighbours'],
    timeModel(
      (P, { X, y }) => new P.KNeighborsClassifier({ threads, nNeighbors: 5 }).fit(X, y),
      predictOne,
    ),
    callPeer('neighbors.KNeighborsClassifier().fit(X, y)', 'predict(row)'),
  ),
  onPoints(100_000, 3)(
    'DBSCANModel.predictOne',
    timeModel((P, { X }) => new P.DBSCAN({ threads, eps: 0.03 }).fit(X), predictOne),
    callPeer('neighbors.NearestNeighbors(n_neighbors=1).fit(X)', 'kneighbors(row)'),
  ),
  onPoints(100_000, 3)(
    'HDBSCANModel.predictOne',
    timeModel((P, { X }) => new P.HDBSCAN({ threads }).fit(X), predictOne),
    callPeer('neighbors.NearestNeighbors(n_neighbors=10).fit(X)', 'kneighbors(row)'),
  ),
  onPoints(20_000, 20)(
    'UMAPModel.transformOne',
    timeModel(
      (P, { X }) => new P.UMAP({ threads, nEpochs: 1, init: 'random' }).fit(X),
      (model, row) => model.transformOne(Array.from(row, (x) => x + 0.01)),
    ),
    callPeer('neighbors.NearestNeighbors(n_neighbors=15).fit(X)', 'kneighbors(row)'),
  ),
  onPoints(20_000, 3)(
    'HDBSCANModel.dbscanClustering',
    timeModel(
      (P, { X }) => new P.HDBSCAN({ threads }).fit(X),
      (model) => model.dbscanClustering(0.05),
    ),
    callPeer('cluster.HDBSCAN(copy=True).fit(X)', 'dbscan_clustering(0.05)'),
  ),
];

const fitPca = (P: Library, { X }: Table) => new P.PCA({ threads, nComponents }).fit(X);
const peerPca = 'decomposition.PCA(100).fit(X)';
const fitMixture = (P: Library, { X }: Table) =>
  new P.GaussianMixture({ ...brief, nComponents: scale(30, 2) }).fit(X);
const peerMixture = 'mixture.GaussianMixture(30, max_iter=2).fit(X)';

const unsupervisedCalls = [
  onEmbeddings(
    ['KMeansModel.predictOne', '100 clusters'],
    timeModel((P, { X }) => new P.KMeans({ ...brief, nClusters: nComponents }).fit(X), predictOne),
    callPeer('cluster.KMeans(100, max_iter=2).fit(X)', 'predict(row)'),
  ),
  onEmbeddings(
    ['FactorModel.transformOne', 'PCA of 100 components'],
    timeModel(fitPca, transformOne),
    callPeer(peerPca, 'transform(row)'),
  ),
  onEmbeddings(
    ['FactorModel.getCovariance', '100 components'],
    timeModel(fitPca, (model) => model.getCovariance()),
    callPeer(peerPca, 'get_covariance()'),
  ),
  onEmbeddings(
    ['FactorModel.getPrecision', '100 components'],
    timeModel(fitPca, (model) => model.getPrecision()),
    callPeer(peerPca, 'get_precision()'),
  ),
  onCounts(
    ['FactorModel.transformOne', 'NMF of 100 components'],
    timeModel((P, { X }) => new P.NMF({ ...brief, maxIter: 20, nComponents }).fit(X), transformOne),
    callPeer(
      'decomposition.NMF(100, max_iter=20).fit(X).set_params(max_iter=200)',
      'transform(row)',
    ),
  ),
  onEmbeddings(
    ['FactorModel.transformOne', 'dictionary of 100 atoms'],
    timeModel(
      (P, { X }) => new P.DictionaryLearning({ ...brief, nComponents }).fit(X),
      transformOne,
    ),
    callPeer(
      "decomposition.MiniBatchDictionaryLearning(100, max_iter=1, fit_algorithm='cd', transform_algorithm='lasso_cd').fit(X)",
      'transform(row)',
    ),
  ),
  onMixture(
    'GaussianMixtureModel.predictOne',
    timeModel(fitMixture, predictOne),
    callPeer(peerMixture, 'predict(row)'),
  ),
  onMixture(
    'GaussianMixtureModel.predictProbaOne',
    timeModel(fitMixture, predictProbaOne),
    callPeer(peerMixture, 'predict_proba(row)'),
  ),
  onMixture(
    'GaussianMixtureModel.scoreSampleOne',
    timeModel(fitMixture, scoreSampleOne),
    callPeer(peerMixture, 'score_samples(row)'),
  ),
  onMixture(
    ['GaussianMixtureModel.sample', '10,000 rows'],
    timeModel(fitMixture, (model) => model.sample(scale(10_000))),
    callPeer(peerMixture, 'sample(10000)'),
  ),
  onWideTable(
    'ScalerModel.transformOne',
    timeModel((P, { X }) => new P.StandardScaler().fit(X), transformOne),
    callPeer('preprocessing.StandardScaler().fit(X)', 'transform(row)'),
  ),
  withInputs('100 features', () => createTable(100, 100))(
    'PolynomialFeaturesModel.transformOne',
    timeModel((P, { X }) => new P.PolynomialFeatures().fit(X), transformOne),
    callPeer('preprocessing.PolynomialFeatures().fit(X)', 'transform(row)'),
  ),
];

export const modelCalls = [
  ...treeCalls,
  ...supervisedCalls,
  ...neighbourCalls,
  ...unsupervisedCalls,
];
