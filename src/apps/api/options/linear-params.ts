// Translates scikit-learn's hyperparameters of linear models to the options of the models that linear-models.ts trains.
import { configError, throwConfigError } from '../../../base/errors.ts';
import type { ClassRules } from '../../../jobs/resolve/data-defaults-types.ts';
import type { ModelOptions } from '../../../models/core/options/options.ts';
import { sumGivenWeights } from '../../../models/core/prepare/sample-weights.ts';
import { getDefaultC, getDefaultLambda } from '../../../models/linear/shared/default-penalty.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { warn } from '../calls/warnings.ts';

/** The kind of regularization. `null` and `'none'` turn it off. */
export type Penalty = 'l1' | 'l2' | 'elasticnet' | 'none' | null;

type PenaltyOptions = {
  readonly penalty?: Penalty;
  readonly l1Ratio?: number;
  readonly C?: number;
  readonly tol?: number;
};

/** Stands for no regularization, and keeps the optimum finite if the classes are separable. */
const unregularizedC = 1e12;
/** With so weak a penalty, the duality gap overstates the error by far. */
const unregularizedTol = 1e-4;

/** `penalty` as `l1Ratio` and `C`. @throws ERR_CONFIG */
export function resolvePenalty({
  penalty,
  l1Ratio,
  C,
  tol = unregularizedTol,
}: PenaltyOptions): Omit<PenaltyOptions, 'penalty'> & Pick<ClassRules, 'isUnregularized'> {
  const isOff = penalty === null || penalty === 'none';
  if (isOff && (C ?? Infinity) < unregularizedC) warn('penalty: null ignores C', 'UNUSED_OPTION');
  if (isOff || C === Infinity) return { C: unregularizedC, l1Ratio: 0, tol, isUnregularized: true };
  if (penalty === 'elasticnet' && l1Ratio === undefined)
    throwConfigError("penalty: 'elasticnet' needs l1Ratio, such as 0.5");
  if (penalty === undefined || penalty === 'elasticnet') return {};
  if (penalty !== 'l1' && penalty !== 'l2')
    throw configError("penalty must be 'l1', 'l2', 'elasticnet' or null", penalty);
  const implied = Number(penalty === 'l1');
  if ((l1Ratio ?? implied) === implied) return { l1Ratio: implied };
  return throwConfigError(
    `penalty: '${penalty}' contradicts l1Ratio: ${l1Ratio}: use penalty: 'elasticnet'`,
  );
}

/** On a matrix, scikit-learn's default. On a table, that of the command line, which does not depend on the unit of the weights. */
const chooseDefaultC = (data: Samples): number =>
  data.schema === undefined ? 1 : getDefaultC(data);

export const getRidgeAlpha = (data: Samples): number => 1 / chooseDefaultC(data);

/** Adds the default C, unless an option or a trial has set the regularization strength. */
export const addDefaultC = (data: Samples, options: ModelOptions): ModelOptions =>
  (options['lambda'] ?? options['lambda-ratio']) !== undefined || Number(options['path']) > 0
    ? options
    : { C: chooseDefaultC(data), ...options };

/** On a table, `LinearSVR` has the default of svr, which follows the unit of the target. */
export const addMatrixC = (data: Samples, options: ModelOptions): ModelOptions =>
  data.schema === undefined ? addDefaultC(data, options) : options;

/** For standardized columns: Ridge's default, times the curvature of the deviance, which depends on the unit of the target. */
export function getDefaultAlpha(data: Samples, options: ModelOptions): number {
  const power = Number(readPower(options));
  return getDefaultLambda(data) * (power === 0 ? 1 : (data.labelScale ?? 1) ** (2 - power));
}

/** On a matrix, scikit-learn's default. Unlike a given alpha, the default leaves a table standardized. */
export const addDefaultAlpha = (data: Samples, options: ModelOptions): ModelOptions => ({
  alpha: options['alpha'] ?? (data.schema === undefined ? 1 : getDefaultAlpha(data, options)),
});

/** Ridge's alpha is relative to the sum of the squared errors, and that of elastic-net to their mean. */
export const convertRidgeAlpha = (
  data: Samples,
  { alpha = getRidgeAlpha(data) }: ModelOptions,
): ModelOptions => ({
  alpha: Number(alpha) / sumGivenWeights(data),
  'ridge-alpha': alpha,
});

/** The loss for a Tweedie power. @throws ERR_CONFIG */
export function resolvePower(power = 0, link = 'auto') {
  const own = power === 0 ? 'identity' : 'log';
  if (link !== 'auto' && link !== own)
    throw configError(`with power: ${power}, link must be '${own}'`, link);
  const loss = ['squared_error', 'poisson', 'gamma'][power];
  if (loss !== undefined) return { loss, power: undefined };
  if (power > 1 && power < 2) return { loss: 'tweedie', power };
  throw configError('power must be 0, or from 1 to 2', power);
}

/** The inverse of `resolvePower`; undefined for other losses. */
export const readPower = ({ loss, power }: Readonly<Record<string, unknown>>): unknown =>
  ({ squared_error: 0, poisson: 1, gamma: 2, tweedie: power })[String(loss)];
