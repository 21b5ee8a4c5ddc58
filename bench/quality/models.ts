// The models that are drawn, each with its peer in families/tables.py, its loss, and options that mean the same to both.
import { quantileLevel, type losses } from './losses.ts';
import { chooseEps, type Problem } from './points.ts';
import type { TableRequest } from './table.ts';

export type Options = Readonly<Record<string, unknown>>;

/** `peer`: the peer's options, if they differ from ours. */
export type Choice = { readonly ours: Options; readonly peer?: Options };

export type ModelSpec = TableRequest & {
  /** A class, or in lower case a model of `train`, which reads files. */
  readonly name: string;
  readonly peer: string;
  readonly loss: keyof typeof losses;
  /** Options that select the loss or bound the time. With only these, a job counts as one with defaults. */
  readonly fixed?: Choice;
  /** Options that a user would choose for the table. They count as fixed, and the peer gets them too. */
  readonly deriveOptions?: (problem: Problem) => Options;
  readonly choices: readonly Choice[];
  /** The rows of a warm start: the new ones, or all for a convex model, which would forget the others. */
  readonly updatesOn?: 'new' | 'all';
  readonly hasShap?: true;
  /** It drops text and tags, with a note that names the option which keeps them. The job passes that option. */
  readonly isToldColumns?: true;
  /** Negative numbers become 0, and the unit matters. */
  readonly takesCounts?: true;
  readonly isForest?: boolean;
};

const same = (ours: Options): Choice => ({ ours });
const interval: Choice = { ours: { interval: 80 }, peer: {} };

const linear = { maxRows: 50_000, updatesOn: 'all', choices: [] } as const;
const regression = { ...linear, target: 'numbers', loss: 'squared', hasShap: true } as const;
const logLink = { ...linear, target: 'positive', hasShap: true } as const;
const logistic = { ...linear, target: 'classes', loss: 'log', peer: 'LogisticRegression' } as const;
const inversePenalties = [0.1, 10].map((C) => ({ ours: { C, standardize: true }, peer: { C } }));

const linearModels: readonly ModelSpec[] = [
  { ...logistic, name: 'LogisticRegression', hasShap: true, choices: inversePenalties },
  { ...logistic, name: 'logistic', hasShap: true, isBinary: true },
  { ...logistic, name: 'mlr' },
  { ...regression, name: 'LinearRegression', peer: 'LinearRegression', choices: [interval] },
  { ...regression, name: 'Ridge', peer: 'Ridge', choices: [interval] },
  { ...regression, name: 'lasso', peer: 'LassoCV', choices: [interval] },
  { ...regression, name: 'ElasticNet', peer: 'ElasticNetCV', choices: [interval] },
  {
    ...regression,
    name: 'ElasticNet',
    peer: 'HuberRegressor',
    loss: 'absolute',
    fixed: { ours: { loss: 'huber' }, peer: {} },
  },
  { ...logLink, name: 'PoissonRegressor', peer: 'PoissonRegressor', loss: 'poisson' },
  { ...logLink, name: 'GammaRegressor', peer: 'GammaRegressor', loss: 'gamma' },
  {
    ...logLink,
    name: 'TweedieRegressor',
    peer: 'TweedieRegressor',
    loss: 'tweedie',
    fixed: same({ power: 1.5 }),
  },
  {
    ...linear,
    name: 'LinearSVC',
    peer: 'LinearSVC',
    target: 'classes',
    loss: 'error',
    choices: inversePenalties,
  },
  { ...regression, name: 'LinearSVR', peer: 'LinearSVR', loss: 'absolute' },
  {
    name: 'SVC',
    isToldColumns: true,
    peer: 'SVC',
    target: 'classes',
    loss: 'error',
    maxRows: 3000,
    choices: inversePenalties,
  },
];

const boosting = {
  isToldColumns: true,
  maxRows: 50_000,
  updatesOn: 'new',
  choices: [
    same({ nEstimators: 100 }),
    same({ maxDepth: 3 }),
    same({ learningRate: 0.3 }),
    same({ colsampleBytree: 0.5 }),
  ],
} as const;
const boostedRegression = {
  ...boosting,
  name: 'GradientBoostingRegressor',
  peer: 'LGBMRegressor',
} as const;
const logLinks = ['poisson', 'gamma', 'tweedie'] as const;

const forest = {
  isToldColumns: true,
  maxRows: 10_000,
  updatesOn: 'new',
  isForest: true,
  hasShap: true,
  choices: [same({ maxDepth: 6 }), same({ minSamplesLeaf: 10 }), same({ maxFeatures: 'sqrt' })],
} as const;

const treeModels: readonly ModelSpec[] = [
  ...['GradientBoostingClassifier', 'boosting'].map((name) => {
    return {
      ...boosting,
      name,
      peer: 'LGBMClassifier',
      target: 'classes',
      loss: 'log',
      hasShap: true,
    } as const;
  }),
  {
    ...boostedRegression,
    target: 'numbers',
    loss: 'squared',
    hasShap: true,
    choices: [...boosting.choices, interval],
  },
  { ...boostedRegression, target: 'positive', loss: 'squared', hasShap: true },
  {
    ...boostedRegression,
    peer: 'GradientBoostingRegressor',
    target: 'numbers',
    loss: 'absolute',
    hasShap: true,
    fixed: same({ loss: 'huber' }),
    choices: boosting.choices.slice(0, 3),
    maxRows: 5000,
  },
  {
    ...boostedRegression,
    target: 'numbers',
    loss: 'pinball',
    hasShap: true,
    fixed: {
      ours: { loss: 'quantile', quantile: quantileLevel },
      peer: { objective: 'quantile', alpha: quantileLevel },
    },
  },
  ...logLinks.map((loss) => {
    const fixed = { ours: { loss }, peer: { objective: loss } };
    return { ...boostedRegression, target: 'positive', loss, hasShap: true, fixed } as const;
  }),
  {
    ...forest,
    name: 'RandomForestClassifier',
    peer: 'RandomForestClassifier',
    target: 'classes',
    loss: 'brier',
  },
  {
    ...forest,
    name: 'RandomForestRegressor',
    peer: 'RandomForestRegressor',
    target: 'numbers',
    loss: 'squared',
    choices: [...forest.choices, interval],
  },
];

type Family = Pick<
  ModelSpec,
  'choices' | 'maxRows' | 'updatesOn' | 'fixed' | 'isToldColumns' | 'isForest'
>;

/** A family's classifier and regressor. `peer`: the prefix of the peers' names. */
function listBoth(
  prefix: string,
  peer: string,
  family: Family,
  loss: 'log' | 'brier' = 'log',
): ModelSpec[] {
  return [
    { ...family, name: `${prefix}Classifier`, peer: `${peer}Classifier`, target: 'classes', loss },
    {
      ...family,
      name: `${prefix}Regressor`,
      peer: `${peer}Regressor`,
      target: 'numbers',
      loss: 'squared',
    },
  ];
}

const small = { maxRows: 3000, updatesOn: 'new', isToldColumns: true } as const;
const networkChoices = [same({ hiddenLayerSizes: [32] }), same({ activation: 'tanh' })];
const neighbourChoices = [same({ nNeighbors: 15 }), same({ weights: 'distance' })];

const bayes = {
  target: 'classes',
  loss: 'error',
  maxRows: 50_000,
  updatesOn: 'new',
  isToldColumns: true,
} as const;
const countChoices = [same({ alpha: 0.1 }), same({ fitPrior: false })];

const bayesModels: readonly ModelSpec[] = [
  { ...bayes, name: 'GaussianNB', peer: 'GaussianNB', choices: [same({ varSmoothing: 1e-3 })] },
  {
    ...bayes,
    name: 'MultinomialNB',
    peer: 'MultinomialNB',
    takesCounts: true,
    choices: countChoices,
  },
  {
    ...bayes,
    name: 'BernoulliNB',
    peer: 'BernoulliNB',
    choices: [...countChoices, same({ binarize: 0.5 })],
  },
];

/** As in points.ts. By default, pixels are not standardized, nor is any table with a given `eps`. */
const standardized: Choice = { ours: { standardize: true }, peer: {} };
const manhattan = same({ metric: 'manhattan' });

const unsupervisedModels: readonly ModelSpec[] = [
  {
    name: 'KMeans',
    peer: 'KMeans',
    target: 'none',
    loss: 'inertia',
    fixed: { ours: { standardize: false }, peer: {} },
    choices: [same({ nClusters: 3 }), same({ nInit: 3 })],
    maxRows: 50_000,
  },
  {
    name: 'GaussianMixture',
    peer: 'GaussianMixture',
    target: 'none',
    loss: 'density',
    // Each component gets ten rows per feature, or else no full covariance.
    deriveOptions: ({ table: { train, columns }, options }) => ({
      nComponents: 3,
      covarianceType:
        train.length < 30 * columns.length ? 'diag' : (options['covarianceType'] ?? 'full'),
    }),
    choices: [same({ covarianceType: 'tied' }), same({ nInit: 3 }), same({ regCovar: 1e-3 })],
    maxRows: 10_000,
  },
  {
    name: 'TruncatedSVD',
    peer: 'TruncatedSVD',
    target: 'none',
    loss: 'reconstruction',
    deriveOptions: ({ table }) => ({
      nComponents: Math.min(20, Math.ceil(table.columns.length / 2)),
    }),
    choices: [],
    maxRows: 50_000,
  },
  {
    name: 'NearestNeighbors',
    peer: 'NearestNeighbors',
    target: 'none',
    loss: 'missedNeighbours',
    fixed: standardized,
    choices: [same({ nNeighbors: 15 }), manhattan],
    maxRows: 1000,
  },
  {
    name: 'DBSCAN',
    peer: 'DBSCAN',
    target: 'none',
    loss: 'wrongCluster',
    fixed: standardized,
    deriveOptions: (problem) => ({ eps: chooseEps(problem) }),
    choices: [same({ minSamples: 10 }), manhattan],
    maxRows: 1000,
  },
];

const firstModels: readonly ModelSpec[] = [
  ...linearModels,
  ...treeModels,
  ...listBoth('MLP', 'MLP', { ...small, choices: networkChoices }),
  ...listBoth('KNeighbors', 'KNeighbors', { ...small, choices: neighbourChoices }, 'brier'),
  // A factorization machine contains a linear model, and `auto` tries one.
  ...listBoth('FM', 'Linear', {
    maxRows: 50_000,
    updatesOn: 'new',
    choices: [{ ours: { nComponents: 4 }, peer: {} }],
  }),
  ...listBoth('Auto', 'Linear', {
    maxRows: 2000,
    choices: [],
    fixed: { ours: { budget: '2s' }, peer: {} },
  }),
  ...listBoth('ExtraTrees', 'ExtraTrees', { ...forest, isForest: false }, 'brier'),
  // A tree of unlimited depth loses to a constant on any noisy table.
  ...listBoth(
    'DecisionTree',
    'DecisionTree',
    {
      isToldColumns: true,
      maxRows: 50_000,
      fixed: same({ minSamplesLeaf: 20, maxDepth: 5 }),
      choices: [same({ maxLeafNodes: 8 })],
    },
    'brier',
  ),
  ...bayesModels,
  ...unsupervisedModels,
];

const secondModels: readonly ModelSpec[] = [
  {
    name: 'HDBSCAN',
    peer: 'HDBSCAN',
    target: 'none',
    loss: 'wrongCompanions',
    fixed: standardized,
    choices: [
      same({ minClusterSize: 10 }),
      same({ minSamples: 2 }),
      same({ clusterSelectionMethod: 'leaf' }),
      manhattan,
    ],
    maxRows: 1000,
  },
];

const vectorModels: readonly ModelSpec[] = [
  {
    name: 'NearestNeighbors',
    peer: 'NearestNeighbors',
    target: 'none',
    loss: 'missedNeighbours',
    fixed: { ours: { standardize: true, algorithm: 'approximate' }, peer: {} },
    choices: [same({ nNeighbors: 15 }), manhattan, { ours: { m: 8 }, peer: {} }],
    maxRows: 1000,
  },
];

const thirdModels: readonly ModelSpec[] = [
  {
    name: 'UMAP',
    peer: 'UMAP',
    target: 'none',
    loss: 'missedOnMap',
    fixed: { ours: { standardize: true, nNeighbors: 15 }, peer: {} },
    choices: [
      same({ nNeighbors: 30 }),
      same({ nComponents: 5 }),
      same({ minDist: 0.5 }),
      same({ init: 'random' }),
      manhattan,
    ],
    maxRows: 1000,
  },
];

/** A seed draws among the models of one list, so a new list leaves the jobs of the others as they are. */
export const modelLists: Readonly<Record<string, readonly ModelSpec[]>> = {
  first: firstModels,
  vectors: vectorModels,
  second: secondModels,
  third: thirdModels,
};
