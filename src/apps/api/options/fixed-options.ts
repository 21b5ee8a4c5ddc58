// Parameters of scikit-learn and XGBoost that are not options here. An estimator accepts, and ignores, the values that state
// what it does anyway, or that only select an implementation. For any other value, the table has the fix.

/** `Number` stands for every number. */
type Rule = readonly [accepted: readonly unknown[], fix?: string];
type Rules = Readonly<Record<string, Rule>>;

const anyFlag = [[true, false]] as const;
const anyNumber = [[Number]] as const;
const limitBoosting = 'limit the trees with minChildWeight, gamma, maxDepth or maxLeaves';
const sampleColumns = 'use maxFeatures for each node, or colsampleBytree';
const listCategories = 'strings are categorical already; list other columns in table.categorical';
const penalizeFactors = 'use lambda, which applies to both factors';

const common = { warmStart: [[false]] } as const;

const leastSquares = {
  copyX: anyFlag,
  precompute: [[true, false, 'auto']],
  selection: [['cyclic', 'random']],
} as const;

const tree = {
  monotonicCst: [[null], 'gradient boosting has monotoneConstraints'],
} as const;

const searchTrees = { leafSize: anyNumber, metricParams: [[null]] } as const;

const neighbours = {
  algorithm: [['auto', 'ball_tree', 'kd_tree', 'brute']],
  ...searchTrees,
} as const;

const randomizedSvd = {
  nOversamples: anyNumber,
  powerIterationNormalizer: [['auto', 'QR', 'LU', 'none']],
} as const;

const rulesByModel = {
  'decision-tree': tree,
  'random-forest': { ...tree, oobScore: anyFlag },
  'extra-trees': { ...tree, oobScore: anyFlag },
  boosting: {
    baseScore: [
      [null],
      'the initial score is estimated from the labels, unless a custom objective has an initialScore',
    ],
    booster: [['gbtree']],
    categoricalFeatures: [[null, 'from_dtype'], listCategories],
    ccpAlpha: [[0], limitBoosting],
    colsampleBylevel: [[1], sampleColumns],
    criterion: [['friedman_mse', 'squared_error']],
    device: [['cpu']],
    enableCategorical: anyFlag,
    maxBin: [[255, 256]],
    maxBins: [[255]],
    minImpurityDecrease: [[0], limitBoosting],
    minSamplesSplit: [[2], limitBoosting],
    minWeightFractionLeaf: [[0], limitBoosting],
    missing: [[NaN, null], 'replace that value by NaN, or list it in table.missingValues'],
    numClass: anyNumber,
    samplingMethod: [['uniform']],
    scoring: [['loss'], 'use evalMetric'],
    init: [[null], 'the initial score is estimated from the labels'],
    numParallelTree: [[1]],
    treeMethod: [['auto', 'hist', 'approx', 'exact']],
    useLabelEncoder: anyFlag,
    verbosity: anyNumber,
  },
  neighbours,
  dnn: {
    beta1: [[0.9]],
    beta2: [[0.999]],
    epsilon: [[1e-8]],
    maxFun: anyNumber,
    powerT: [[0.5]],
    shuffle: [[true]],
  },
  'neighbour-search': searchTrees,
  dbscan: neighbours,
  hdbscan: { leafSize: anyNumber, metricParams: [[null]] },
  umap: {
    angularRpForest: anyFlag,
    densmap: [[false]],
    forceApproximationAlgorithm: anyFlag,
    lowMemory: anyFlag,
    metricKwds: [[null]],
    outputMetric: [['euclidean']],
    transformSeed: anyNumber,
    unique: [[false], 'copies of a row get the same place anyway'],
  },
  'naive-bayes': { forceAlpha: anyFlag },
  'gaussian-mixture': {
    meansInit: [[null], 'use nInit, or warmStart'],
    precisionsInit: [[null], 'use nInit, or warmStart'],
    verboseInterval: anyNumber,
    weightsInit: [[null], 'use nInit, or warmStart'],
  },
  'truncated-svd': {
    ...randomizedSvd,
    algorithm: [['arpack', 'randomized']],
    nIter: anyNumber,
  },
  lasso: leastSquares,
  'elastic-net': leastSquares,
  svm: {
    breakTies: anyFlag,
    cacheSize: anyNumber,
    coef0: [[0], 'the kernels are linear and rbf'],
    decisionFunctionShape: [['ovr']],
    degree: [[3], 'the kernels are linear and rbf'],
    maxIter: [[-1]],
    shrinking: anyFlag,
  },
  kmeans: { algorithm: [['lloyd', 'elkan', 'auto']], computeLabels: anyFlag, copyX: anyFlag },
  pca: {
    iteratedPower: [['auto', Number]],
    ...randomizedSvd,
    svdSolver: [['auto', 'full', 'covariance_eigh', 'arpack', 'randomized']],
  },
  nmf: { alphaH: [[0, 'same'], penalizeFactors], alphaW: [[0], penalizeFactors], shuffle: anyFlag },
  'sparse-coding': {
    fitAlgorithm: [['lars', 'cd']],
    positiveCode: [[false], 'use nonNegative'],
    positiveDict: [[false], 'use nonNegative'],
  },
  lda: {
    learningDecay: anyNumber,
    learningMethod: [['batch', 'online']],
    learningOffset: anyNumber,
    evaluateEvery: anyNumber,
    totalSamples: anyNumber,
  },
} as const satisfies Record<string, Rules>;

type Accepted<Value> = Value extends NumberConstructor ? number : Value;
/** Leaves out names that are real options elsewhere, so that a list of different estimators still has a common type. */
type ToOptions<Table> = {
  readonly [Name in Exclude<keyof Table, 'maxIter' | 'maxLeafNodes'>]?: Table[Name] extends Rule
    ? Accepted<Table[Name][0][number]>
    : never;
};

/** Parameters of scikit-learn and XGBoost that a model accepts, and that have no effect. */
export type FixedOptions<Model extends keyof typeof rulesByModel> = ToOptions<
  (typeof rulesByModel)[Model]
>;

/** The rules of a model, by parameter. */
export const listFixedOptions = (model: string): ReadonlyMap<string, Rule> =>
  new Map(Object.entries<Rule>({ ...common, ...(rulesByModel as Record<string, Rules>)[model] }));

export const isAccepted = ([accepted]: Rule, value: unknown): boolean =>
  value === undefined ||
  accepted.includes(value) ||
  (typeof value === 'number' && accepted.includes(Number));

export const describeFix = ([, fix]: Rule): string => (fix ? `remove it; ${fix}` : 'remove it');

/** What a value must be, and the fix for another one. */
export function describeRule(rule: Rule): string {
  const values = rule[0].map((each) => (each === Number ? 'a number' : String(each)));
  return `must be ${values.join(' or ')} (${describeFix(rule)})`;
}
