// Options of lasso and elastic-net, and their translation for the solver.
import {
  dataDependent,
  flag,
  integer,
  number,
  withAliases,
  type OptionValues,
} from '../../core/options/options.ts';
import { perRun } from '../../core/options/per-run.ts';
import { lockStepOnly, type Unused } from '../../core/options/unused.ts';
import { intervalOption } from '../../core/options/regression-loss.ts';
import { baseMarginOption } from '../../core/prepare/base-margin.ts';
import { weightsOption } from '../../core/prepare/sample-weights.ts';
import { generalLossOptions, listUnusedLossOptions } from '../general/losses.ts';
import { maxAllowedLambda, pathOptions } from '../shared/lambdas.ts';
import { standardizeOption } from '../shared/standardize.ts';
import { independentOptions, unusedIfJoint, scheduleOption } from '../shared/independent.ts';
import type { LassoOptions } from '../solvers/working-set/layout.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { msg } from '../../../base/message.ts';

/** λ as a fraction of λmax, if no option sets λ. */
export const defaultLambdaRatio = 0.01;

/** With fewer rows per column than this, the training error is too optimistic for choosing λ. */
export const minRowsPerColumn = 10;
const defaultFolds = 5;
/** Largest number of cells in a table that is cross-validated by default, which takes some seconds. */
export const maxAutoCvCells = 1e7;

export const lassoOptions = {
  alpha: number('regularization strength λ: larger values select fewer features; 0: none', {
    min: 0,
    max: maxAllowedLambda,
    defaultText: 'by --alpha-ratio',
  }),
  alphaRatio: number('λ as a fraction of λmax, the smallest λ at which all coefficients are 0', {
    defaultText: `${defaultLambdaRatio}; less if the residuals are small, or with another loss if there are many rows`,
    above: 0,
    max: 1e6,
  }),
  ...pathOptions,
  cv: perRun(
    integer(
      'cross-validation folds for tuning --alpha; 0: 5 for small data without a given λ, else none',
      {
        default: 0,
        min: 0,
        max: 100,
      },
    ),
  ),
  oneStandardError: perRun(
    flag('with --cv: choose the largest λ within one standard error of the best', false),
  ),
  fitIntercept: flag('fit an intercept, which is not regularized', true),
  nonNegative: withAliases(
    dataDependent(flag('constrain the coefficients to be at least 0', false), 'no'),
    { positive: { isLibraryOnly: true } },
  ),
  ...standardizeOption,
  ...weightsOption,
  ...baseMarginOption,
  ...intervalOption,
  ...scheduleOption,
  workingSet: integer('maximum number of variables solved jointly; each pair takes 4 bytes', {
    default: 4096,
    min: 8,
    max: 16384,
  }),
  ...independentOptions,
};

export const elasticNetOptions = {
  l1Ratio: number('elastic-net mixing: 0 is ridge (L2), 1 is lasso (L1)', {
    default: 0.5,
    min: 0,
    max: 1,
  }),
  ...generalLossOptions,
  ...lassoOptions,
};

type ElasticNetValues = OptionValues<typeof elasticNetOptions>;
/** `bestAlphaRatio`: the point of the path that cross-validation has chosen. With it, no folds are trained. */
export type LambdaSettings = {
  readonly alphaRatio: number | undefined;
  readonly bestAlphaRatio?: number;
  readonly ridgeAlpha?: number;
};
export type LassoValues = OptionValues<typeof lassoOptions> &
  LambdaSettings & { readonly l1Ratio?: number };

/** The settings that decide λ. */
export const lambdaNames = [
  'alpha',
  'alphaRatio',
  'bestAlphaRatio',
  'ridgeAlpha',
  'path',
  'pathRatio',
  'cv',
  'oneStandardError',
];

/**
 * Returns how λ is chosen. With many rows per column, the training error decides. Otherwise cross-validation
 * decides, unless it would take too long: then λ is the default fraction of λmax.
 */
export function chooseLambdaMethod(
  { alpha, alphaRatio, path, cv, l1Ratio, updates }: LassoValues,
  {
    rows,
    columns: used,
    allColumns: columns = used,
  }: Pick<Samples, 'rows' | 'columns' | 'allColumns'>,
): 'options' | 'errors' | 'folds' {
  if (alpha !== undefined || alphaRatio !== undefined || path > 0 || cv > 0) return 'options';
  if (updates !== 'joint') return 'options';
  if (rows >= minRowsPerColumn * columns) return 'errors';
  const isQuick = rows >= 2 * defaultFolds && rows * columns <= maxAutoCvCells;
  return isQuick && l1Ratio !== 0 ? 'folds' : 'options';
}

/** Returns the options, with folds if cross-validation chooses λ. */
export const applyDefaultFolds = <Values extends LassoValues>(
  options: Values,
  data: Samples,
): Values =>
  chooseLambdaMethod(options, data) === 'folds' ? { ...options, cv: defaultFolds } : options;

/** Default number of λ values that cross-validation compares. */
const defaultCvPathLength = 100;

/** Translates the options of the model into the solver's. */
export function toLassoSolverOptions(
  options: LassoValues,
  { tol, maxIter }: { tol: number; maxIter: number },
): LassoOptions {
  const { alpha, l1Ratio = 1, bestAlphaRatio: best, path, pathRatio, cv } = options;
  const { alphaRatio = defaultLambdaRatio } = options;
  const values = path === 0 && (cv > 0 || best) ? defaultCvPathLength : path;
  // The solution depends in its last bits on the values before it, so the path is walked again.
  const steps = best && Math.round(((values - 1 || 1) * Math.log(best)) / Math.log(pathRatio));
  return {
    ...options,
    // The solvers use glmnet's symbols: λ is the strength, and α the L1 fraction.
    lambda: alpha,
    // Without a penalty, scaling changes only the measure of convergence.
    ...(options.nonNegative && alpha === 0 && { standardize: true }),
    l1Ratio,
    lambdaRatio: alphaRatio,
    path: values,
    ...(best && { pathLength: 1 + (steps || 0) }),
    folds: best ? 0 : cv,
    fitIntercept: options.fitIntercept,
    slots: options.workingSet,
    tol,
    maxIter,
  };
}

export function listUnusedLassoOptions({
  alpha,
  path,
  cv,
  updates,
}: LassoValues): Unused<keyof LassoValues> {
  const hasPath = path > 0 || cv > 0;
  const reason = alpha === undefined ? msg`with --path or --cv` : msg`with --alpha`;
  return {
    ...lockStepOnly,
    ...(updates === 'joint' ? unusedIfJoint : { workingSet: msg`with --updates independent` }),
    alphaRatio: (hasPath || alpha !== undefined) && reason,
    pathRatio: !hasPath && msg`without --path or --cv`,
    oneStandardError: cv === 0 && msg`without --cv`,
  };
}

export function listUnusedElasticNetOptions(
  options: ElasticNetValues,
): Unused<keyof ElasticNetValues> {
  const { loss } = options;
  return {
    ...listUnusedLassoOptions(options),
    ...(loss !== 'squared_error' && { workingSet: msg`with --loss ${loss}` }),
    ...listUnusedLossOptions(options),
  };
}
