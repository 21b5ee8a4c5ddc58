// scikit-learn's linear estimators and SVMs, as special cases of the models logistic, mlr, elastic-net, svm and svr.
// test/apps/api/scikit-learn.test.ts compares their coefficients with scikit-learn's.
import { throwConfigError } from '../../../base/errors.ts';
import { sumBy, upTo } from '../../../base/lists.ts';
import { isList } from '../../../data/cells/values.ts';
import {
  choice,
  flag,
  toOptionSpecs,
  type OptionTable,
} from '../../../models/core/options/options.ts';
import { elasticNet } from '../../../models/linear/lasso/model.ts';
import { logistic } from '../../../models/linear/logistic/model.ts';
import { mlr } from '../../../models/linear/mlr/model.ts';
import { createPenaltyScaler } from '../../../models/linear/shared/default-penalty.ts';
import { svm } from '../../../models/linear/svm/model.ts';
import { svr } from '../../../models/linear/svm/svr.ts';
import { defineClassifier, defineRegressor } from './estimator-factories.ts';
import type { ClassSpec } from '../options/estimator-params.ts';
import type { CommonOptions } from './estimator.ts';
import type { Learner } from './fit-rows.ts';
import {
  addDefaultAlpha,
  addDefaultC,
  addMatrixC,
  getDefaultAlpha,
  getRidgeAlpha,
  convertRidgeAlpha,
  readPower,
  resolvePenalty,
  resolvePower,
  type Penalty,
} from '../options/linear-params.ts';
import type { NaturalSettings } from '../options/option-values.ts';
import type { ThresholdOptions } from '../options/threshold.ts';
import type { FixedOptions } from '../options/fixed-options.ts';

export type { Penalty };

/** Default duality gaps. The error of the coefficients is about their square root; float32 limits a loss with a kink. */
const tolerances = { smooth: 1e-9, piecewiseLinear: 1e-6 };

// scikit-learn's solvers share one optimum, so their names have no effect.
const logisticSolvers = [
  'lbfgs',
  'liblinear',
  'newton-cg',
  'newton-cholesky',
  'sag',
  'saga',
  'batch',
  'sgd',
] as const;
const ridgeSolvers = [
  'auto',
  'cholesky',
  'lbfgs',
  'lsqr',
  'newton-cholesky',
  'sag',
  'saga',
  'sparse_cg',
  'svd',
] as const;

type ClassifierOptions<
  Model extends { readonly table: OptionTable },
  Omitted extends string,
> = CommonOptions & ThresholdOptions & Omit<NaturalSettings<Model>, Omitted>;

type WithPenalty = {
  /** The kind of regularization. Default: by `l1Ratio`, or else `'l2'`. */
  readonly penalty?: Penalty;
};
type WithDual = {
  /** Accepted and ignored: the solver is chosen from the shape of the data. */
  readonly dual?: boolean | 'auto';
};

/** Options of `LogisticRegression`. */
export type LogisticRegressionOptions = ClassifierOptions<typeof mlr, 'solver'> &
  NaturalSettings<typeof logistic> &
  WithPenalty &
  WithDual & {
    /** `'sgd'` trains by mini-batches. All other names select the same batch solver, which never regularizes the intercept. Default: `'batch'`. */
    readonly solver?: (typeof logisticSolvers)[number];
    /** Accepted and ignored: the model is multinomial if there are more than two classes. */
    readonly multiClass?: 'auto' | 'multinomial';
  };

const logisticTable: OptionTable = { ...logistic.table, ...mlr.table };

const logisticRegression: Learner = {
  ...mlr,
  table: logisticTable,
  options: toOptionSpecs(logisticTable),
  mustNotSpill: (options) => logistic.mustNotSpill?.(options),
  variants: logistic.variants,
  selectVariant: logistic.selectVariant,
};

/**
 * Logistic regression: binary for two classes, and multinomial for more. Use it for a fast classifier with probabilities
 * and readable coefficients, and for wide sparse data such as text. The default is L2 regularization with `C: 1`, which
 * is tuned on a table with few rows per column.
 *
 * Main options: `C`, `penalty`, `l1Ratio`, `classWeight`.
 *
 * Manual: Linear models, in `perpetuum/docs/reference/linear-models.md`.
 * @example const model = await new LogisticRegression({ C: 0.1 }).fit(customers, 'churned');
 */
export const LogisticRegression = defineClassifier<LogisticRegressionOptions>(logisticRegression, {
  name: 'LogisticRegression',
  otherModels: [logistic.name],
  options: { solver: choice('', logisticSolvers), multiClass: choice('', ['auto', 'multinomial']) },
  keys: ['penalty', 'dual'],
  toModelOptions: ({ solver, ...options }) => ({
    ...(solver === 'sgd' ? { solver } : { tol: tolerances.smooth }),
    ...options,
    ...resolvePenalty(options),
    deriveOptions: addDefaultC,
  }),
  // A saved default that only one of the two models has would tie a clone to that model.
  fromModelOptions: (saved, { model, facts }) => ({
    // With two classes, `lambda` has another meaning in mlr, so its clone must be tied.
    ...(model === mlr.name && facts.classes?.length === 2 && { method: 'auto' }),
    ...Object.fromEntries(
      Object.entries(saved).filter(
        ([name, value]) => name === 'standardize' || value !== logisticTable[name]?.default,
      ),
    ),
  }),
});
export type LogisticRegression = InstanceType<typeof LogisticRegression>;

const leastSquaresNames = [
  'fitIntercept',
  'standardize',
  'sampleWeight',
  'baseMargin',
  'interval',
  'nonNegative',
] as const;

/** Options of `LinearRegression`. */
export type LinearRegressionOptions = CommonOptions &
  FixedOptions<'elastic-net'> &
  Pick<NaturalSettings<typeof elasticNet>, (typeof leastSquaresNames)[number] | 'positive'>;

/** Options of `Ridge`. */
export type RidgeOptions = LinearRegressionOptions & {
  /** L2 regularization strength. Default: 1 on a matrix; on a table it follows the data. */
  readonly alpha?: number;
  /** Accepted and ignored: all of scikit-learn's solvers have the same optimum. */
  readonly solver?: (typeof ridgeSolvers)[number];
};

/** Options of `PoissonRegressor` and `GammaRegressor`. */
export type GLMOptions = RidgeOptions & Pick<NaturalSettings<typeof elasticNet>, 'exposure'>;

/** Options of `TweedieRegressor`. */
export type TweedieRegressorOptions = GLMOptions & {
  /** The variance power: 0 for least squares, or from 1 (Poisson) to 2 (gamma) with a log link. Default: 0. */
  readonly power?: number;
  /** The link function: `'identity'` with `power: 0`, and otherwise `'log'`. Another combination is an error. Default: `'auto'`. */
  readonly link?: 'auto' | 'identity' | 'log';
};

type L2Case = {
  /** Options of elastic-net that the class takes, besides those of least squares. */
  readonly takes: readonly string[];
  /** Absent if it is an option. */
  readonly power?: number;
  readonly defaults?: object;
  /** The class's `alpha` for a saved model; undefined if the class cannot have trained it. */
  readonly readAlpha?: (saved: Readonly<Record<string, unknown>>) => unknown;
};

/** A special case of elastic-net without an L1 penalty. */
function describeL2Class(
  name: string,
  { takes, power, defaults, readAlpha = ({ alpha }) => alpha }: L2Case,
): ClassSpec<TweedieRegressorOptions> {
  return {
    name,
    omits: Object.keys(elasticNet.table).filter(
      (key) => ![...leastSquaresNames, ...takes].includes(key),
    ),
    ...(takes.includes('alpha') && { options: { solver: choice('', ridgeSolvers) } }),
    keys: takes.includes('power') ? ['link'] : [],
    toModelOptions: (options) => ({
      tol: tolerances.smooth,
      deriveOptions: addDefaultAlpha,
      scalePenalty: createPenaltyScaler('alpha', getDefaultAlpha),
      ...defaults,
      ...options,
      ...resolvePower(power ?? options.power, options.link),
      l1Ratio: 0,
      fixedNames: [
        'l1Ratio',
        ...((power ?? options.power) === undefined ? [] : ['loss', 'power']),
        ...(takes.includes('alpha') ? [] : ['alpha', 'alphaRatio']),
      ],
    }),
    fromModelOptions(saved) {
      const found = { alpha: readAlpha(saved), power: readPower(saved) };
      const isComplete = saved['l1Ratio'] === 0 && !Object.values(found).includes(undefined);
      if (isComplete && found.power === (power ?? found.power)) return { ...saved, ...found };
      return throwConfigError(`the saved model is not a ${name}: use load(…, ElasticNet)`);
    },
  };
}

/**
 * Ordinary least squares. Use it for an unregularized linear fit, when there are many more rows than columns. With
 * collinear columns, it finds the solution of minimum norm.
 *
 * Main options: `fitIntercept`, `nonNegative`, `interval`.
 *
 * Manual: Linear models, in `perpetuum/docs/reference/linear-models.md`.
 * @example const model = await new LinearRegression().fit(houses, 'price');
 */
export const LinearRegression = defineRegressor<LinearRegressionOptions>(
  elasticNet,
  describeL2Class('LinearRegression', {
    takes: [],
    power: 0,
    defaults: { alpha: 0, standardize: false },
    readAlpha: ({ alpha }) => (alpha === 0 ? 0 : undefined),
  }),
);
export type LinearRegression = InstanceType<typeof LinearRegression>;

/**
 * Least squares with L2 regularization: minimizes ‖y − Xw − b‖² + alpha ‖w‖². Use it as the usual linear regressor, above
 * all with many or correlated features.
 *
 * Main options: `alpha`, `fitIntercept`, `standardize`, `interval`.
 *
 * Manual: Linear models, in `perpetuum/docs/reference/linear-models.md`.
 * @example const model = await new Ridge({ alpha: 10 }).fit(houses, 'price');
 */
export const Ridge = defineRegressor<RidgeOptions>(
  elasticNet,
  describeL2Class('Ridge', {
    takes: ['alpha'],
    defaults: {
      deriveOptions: convertRidgeAlpha,
      convertSaved: (saved: Record<string, unknown>) => ({ ...saved, alpha: saved['ridge-alpha'] }),
      scalePenalty: createPenaltyScaler('alpha', getRidgeAlpha),
    },
    power: 0,
    readAlpha: ({ ridgeAlpha }) => ridgeAlpha,
  }),
);
export type Ridge = InstanceType<typeof Ridge>;

const glmNames = ['alpha', 'exposure'];

/**
 * A generalized linear model with a Poisson distribution, a log link and L2 regularization. Use it for counts and rates,
 * such as claims per year.
 *
 * Main options: `alpha`, `exposure`, `standardize`.
 *
 * Manual: Linear models, in `perpetuum/docs/reference/linear-models.md`.
 * @example const model = await new PoissonRegressor({ alpha: 0.01 }).fit(houses, 'price');
 */
export const PoissonRegressor = defineRegressor<GLMOptions>(
  elasticNet,
  describeL2Class('PoissonRegressor', { takes: glmNames, power: 1 }),
);
export type PoissonRegressor = InstanceType<typeof PoissonRegressor>;

/**
 * A generalized linear model with a gamma distribution, a log link and L2 regularization. Use it for positive, skewed
 * amounts, such as the cost of a claim.
 *
 * Main options: `alpha`, `exposure`, `standardize`.
 *
 * Manual: Linear models, in `perpetuum/docs/reference/linear-models.md`.
 * @example const model = await new GammaRegressor({ alpha: 0.01 }).fit(houses, 'price');
 */
export const GammaRegressor = defineRegressor<GLMOptions>(
  elasticNet,
  describeL2Class('GammaRegressor', { takes: glmNames, power: 2 }),
);
export type GammaRegressor = InstanceType<typeof GammaRegressor>;

/**
 * A generalized linear model with a Tweedie distribution and L2 regularization. Use it for non-negative amounts with many
 * zeros, with a `power` between 1 and 2.
 *
 * Main options: `power`, `alpha`, `exposure`.
 *
 * Manual: Linear models, in `perpetuum/docs/reference/linear-models.md`.
 * @example const model = await new TweedieRegressor({ power: 1.5, alpha: 0.01 }).fit(houses, 'price');
 */
export const TweedieRegressor = defineRegressor<TweedieRegressorOptions>(
  elasticNet,
  describeL2Class('TweedieRegressor', { takes: [...glmNames, 'power'] }),
);
export type TweedieRegressor = InstanceType<typeof TweedieRegressor>;

/** A table keeps an unregularized intercept: its columns and targets are rarely centered. */
const liblinearDefaults = { matrixDefaults: () => ({ interceptScaling: 1 }) };

/**
 * With C = 1, a regularized intercept b leaves b more rows above the prediction than below. At half the number of rows, the
 * fit is that of the lower quartile, and loses to a constant.
 */
function chooseSvrDefaults(
  y: unknown,
  options: { readonly C?: unknown; readonly lambda?: unknown },
) {
  const labels = (isList(y) ? y : []) as ArrayLike<unknown>;
  const count = Math.min(labels.length, 1000);
  const sum = sumBy(upTo(count), (i) => Number(labels[Math.floor((i * labels.length) / count)]));
  const isFar =
    (options.C ?? options.lambda) === undefined && Math.abs(sum / count) > labels.length / 2;
  return isFar ? {} : liblinearDefaults.matrixDefaults();
}

/** An infinite scaling is no regularization. */
const resolveScaling = ({ interceptScaling }: { readonly interceptScaling?: number }) =>
  interceptScaling === Infinity && { interceptScaling: undefined };

const restoreScaling = (saved: object) => ({ interceptScaling: Infinity, ...saved });

const kernelNames = ['kernel', 'gamma', 'landmarks'] as const;

/** Options of `LinearSVC`. */
export type LinearSVCOptions = ClassifierOptions<
  typeof svm,
  (typeof kernelNames)[number] | 'multiClass'
> &
  WithPenalty &
  WithDual & {
    /** Multiclass strategy. `'ovr'`: one-vs-rest. `'crammer_singer'`: one joint margin. `'coupled'`: one-vs-rest with scores that are made comparable. Default: `'ovr'`. */
    readonly multiClass?: 'ovr' | 'crammer_singer' | 'coupled';
  };

const strategies = { ovr: 'one-vs-rest', crammer_singer: 'crammer-singer', coupled: 'coupled' };

/**
 * A linear support vector classifier. Use it for wide sparse data such as text, when you need classes rather than
 * probabilities. The defaults are the squared hinge loss, one-vs-rest and `C: 1`. On a matrix, the intercept is
 * regularized as in liblinear, unless `interceptScaling` is `Infinity`.
 *
 * Main options: `C`, `loss`, `penalty`, `classWeight`, `calibrationFolds`.
 *
 * Manual: Linear models, in `perpetuum/docs/reference/linear-models.md`.
 * @example const model = await new LinearSVC({ C: 0.1 }).fit(customers, 'churned');
 */
export const LinearSVC = defineClassifier<LinearSVCOptions>(
  { ...svm, ...liblinearDefaults },
  {
    name: 'LinearSVC',
    omits: kernelNames,
    variant: ({ options }) => options['kernel'] !== 'rbf',
    options: { multiClass: choice('', Object.keys(strategies)) },
    keys: ['penalty', 'dual'],
    toModelOptions: ({ multiClass = 'ovr', ...options }) => ({
      tol: tolerances[
        options.loss === 'hinge' || multiClass === 'crammer_singer' ? 'piecewiseLinear' : 'smooth'
      ],
      ...options,
      ...resolvePenalty(options),
      ...resolveScaling(options),
      deriveOptions: addDefaultC,
      multiClass: strategies[multiClass],
    }),
    fromModelOptions(saved) {
      const [multiClass] =
        Object.entries(strategies).find(([, name]) => name === saved['multiClass']) ?? [];
      return { ...restoreScaling(saved), multiClass };
    },
  },
);
export type LinearSVC = InstanceType<typeof LinearSVC>;

/** Options of `SVC`. */
export type SVCOptions = ClassifierOptions<typeof svm, 'l1Ratio' | 'interceptScaling'> &
  FixedOptions<'svm'> & {
    /** Enables `predictProba`, by Platt scaling on five folds. Default: false. */
    readonly probability?: boolean;
  };

/**
 * A support vector classifier with the hinge loss and, by default, an RBF kernel. Use it for smooth nonlinear boundaries
 * between classes with dense numeric features. The kernel is approximated on `landmarks` rows, and `gamma` and `C` are
 * tuned unless you set them. Several classes are trained one-vs-rest.
 *
 * Main options: `C`, `gamma`, `kernel`, `landmarks`, `probability`.
 *
 * Manual: Linear models, in `perpetuum/docs/reference/linear-models.md`.
 * @example const model = await new SVC({ C: 10 }).fit(customers, 'churned');
 */
export const SVC = defineClassifier<SVCOptions>(svm, {
  name: 'SVC',
  omits: ['l1Ratio', 'interceptScaling'],
  options: { probability: flag('', false) },
  toModelOptions(options) {
    return {
      kernel: 'rbf',
      loss: 'hinge',
      ...(options.kernel === 'linear' && { tol: tolerances.piecewiseLinear }),
      ...options,
      ...(options.probability === true && { calibrationFolds: options.calibrationFolds || 5 }),
    };
  },
});
export type SVC = InstanceType<typeof SVC>;

/** Options of `LinearSVR`. */
export type LinearSVROptions = CommonOptions & NaturalSettings<typeof svr> & WithDual;

/**
 * Linear support vector regression. Use it for a linear fit that is robust to outliers in the target. The defaults are
 * the ε-insensitive loss, `epsilon: 0` and `C: 1`; on a table, `C` follows the unit of the target. The intercept is
 * regularized as in `LinearSVC`, unless the default `C` would keep it from reaching the targets.
 *
 * Main options: `C`, `epsilon`, `loss`.
 *
 * Manual: Linear models, in `perpetuum/docs/reference/linear-models.md`.
 * @example const model = await new LinearSVR({ C: 100 }).fit(houses, 'price');
 */
export const LinearSVR = defineRegressor<LinearSVROptions>(
  { ...svr, matrixDefaults: chooseSvrDefaults },
  {
    name: 'LinearSVR',
    keys: ['dual'],
    toModelOptions: ({ loss = 'epsilon_insensitive', ...options }) => ({
      tol: tolerances[loss === 'epsilon_insensitive' ? 'piecewiseLinear' : 'smooth'],
      epsilon: 0,
      loss,
      ...options,
      ...resolveScaling(options),
      deriveOptions: addMatrixC,
    }),
    // Without a loss or an epsilon, the command line trains with the squared loss.
    fromModelOptions: (saved) => ({
      ...(saved['epsilon'] === undefined && { loss: 'squared_epsilon_insensitive' }),
      ...restoreScaling(saved),
    }),
  },
);
export type LinearSVR = InstanceType<typeof LinearSVR>;
