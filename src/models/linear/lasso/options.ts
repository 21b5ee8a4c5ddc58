// Options of lasso and elastic-net, and their translation for the solver.
import { flag, integer, number, type ValuesOf } from '../../core/options.ts';
import { lockStepOnly, type Unused } from '../../core/unused.ts';
import { intervalOption } from '../../core/number-loss.ts';
import { weightsOption } from '../../core/weighing.ts';
import { generalOptions, unusedOfLoss } from '../general/losses.ts';
import { lambdaMax, pathOptions } from '../shared/lambdas.ts';
import { standardizeOption } from '../shared/standardize.ts';
import { independentOptions, unusedIfJoint, scheduleOption } from '../shared/independent.ts';
import type { LassoOptions } from '../solvers/working-set/layout.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';

/** λ as a share of λmax, if no option sets λ. */
export const usualRatio = 0.01;

/** With fewer rows per column than this, the training error is too optimistic for choosing λ. */
const fewRows = 10;
const usualFolds = 5;
/** Largest number of cells in a table that is cross-validated by default, which takes some seconds. */
const quickCells = 1e7;

export const lassoOptions = {
  lambda: number('penalty on the coefficients: larger values keep fewer columns', {
    above: 0,
    max: lambdaMax,
    defaultText: 'by --lambda-ratio',
  }),
  lambdaRatio: number('λ as a share of λmax, the smallest λ at which all coefficients are 0', {
    defaultText: `${usualRatio}; less where the errors are small`,
    above: 0,
    max: 1e6,
  }),
  ...pathOptions,
  folds: integer(
    'folds of the cross-validation that chooses --lambda; 0: 5 with few rows and no given λ, else none',
    {
      default: 0,
      min: 0,
      max: 100,
    },
  ),
  oneStandardError: flag(
    'with --folds: the largest λ within one standard error of the best',
    false,
  ),
  intercept: flag('add an intercept, which is not penalized', true),
  ...standardizeOption,
  ...weightsOption,
  ...intervalOption,
  ...scheduleOption,
  workingSet: integer('largest number of variables solved together; each pair takes 4 bytes', {
    default: 4096,
    min: 8,
    max: 16384,
  }),
  ...independentOptions,
};

export const elasticNetOptions = {
  l1Ratio: number(
    'mix of the penalties: 0 keeps all columns (L2), 1 drops those that do not help (L1)',
    {
      default: 0.5,
      min: 0,
      max: 1,
    },
  ),
  ...generalOptions,
  ...lassoOptions,
};

type ElasticNetValues = ValuesOf<typeof elasticNetOptions>;
export type LassoValues = ValuesOf<typeof lassoOptions> & { readonly l1Ratio?: number };

/**
 * Returns how λ is chosen. With many rows per column, the training error decides. Otherwise cross-validation
 * decides, unless it would take too long: then λ is the default share of λmax.
 */
export function lambdaBy(
  { lambda, lambdaRatio, path, folds, l1Ratio, updates }: LassoValues,
  {
    rows,
    columns: used,
    allColumns: columns = used,
  }: Pick<Samples, 'rows' | 'columns' | 'allColumns'>,
): 'options' | 'errors' | 'folds' {
  if (lambda !== undefined || lambdaRatio !== undefined || path > 0 || folds > 0) return 'options';
  if (rows >= fewRows * columns) return 'errors';
  const isQuick = rows >= 2 * usualFolds && rows * columns <= quickCells;
  return isQuick && l1Ratio !== 0 && updates === 'joint' ? 'folds' : 'options';
}

/** Returns the options, with folds if cross-validation chooses λ. */
export const withFolds = <Values extends LassoValues>(given: Values, data: Samples): Values =>
  lambdaBy(given, data) === 'folds' ? { ...given, folds: usualFolds } : given;

/** Default number of λ values that cross-validation compares. */
const foldsPath = 100;

/** Translates the options of the model into the solver's. */
export function solverOptions(
  given: LassoValues,
  { tolerance, passes }: { tolerance: number; passes: number },
): LassoOptions {
  const { l1Ratio: alpha = 1, lambdaRatio = usualRatio, path, workingSet: slots } = given;
  const values = given.folds > 0 && path === 0 ? foldsPath : path;
  return { ...given, alpha, lambdaRatio, path: values, slots, tolerance, passes };
}

export function unusedOf({ lambda, path, folds, updates }: LassoValues): Unused<keyof LassoValues> {
  const hasPath = path > 0 || folds > 0;
  const instead = lambda === undefined ? 'with --path or --folds' : 'with --lambda';
  return {
    ...lockStepOnly,
    ...(updates === 'joint' ? unusedIfJoint : { workingSet: 'with --updates independent' }),
    lambdaRatio: (hasPath || lambda !== undefined) && instead,
    pathRatio: !hasPath && 'without --path or --folds',
    oneStandardError: folds === 0 && 'without --folds',
  };
}

export function unusedOfNet(given: ElasticNetValues): Unused<keyof ElasticNetValues> {
  const { loss } = given;
  return {
    ...unusedOf(given),
    ...(loss !== 'squared' && { workingSet: `with --loss ${loss}` }),
    ...unusedOfLoss(given),
  };
}
