// The values of λ that a linear model with an L1 penalty is solved for.
import { integer, number } from '../../core/options/options.ts';
import { perRun } from '../../core/options/per-run.ts';

/** Maximum λ: with a larger one, λ times a square can overflow float32. */
export const maxAllowedLambda = 1e15;
/** Maximum number of λ values in a path: the results hold a row for each. */
const maxPathLength = 1000;

export type LambdaOptions = {
  readonly lambda: number | undefined;
  /** λ as a fraction of λmax, where `lambda` is not given. */
  readonly lambdaRatio: number;
  /** Number of λ values, from λmax down; 0 for a single λ. */
  readonly path: number;
  readonly pathRatio: number;
};

export const pathOptions = {
  path: perRun(
    integer('number of λ values on the regularization path, from λmax down; 0: a single λ', {
      default: 0,
      min: 0,
      max: maxPathLength,
    }),
  ),
  pathRatio: perRun(
    number('smallest λ of the path, as a fraction of λmax', {
      default: 0.01,
      above: 0,
      max: 1,
    }),
  ),
};

/** Message that explains why a λ path ignores a warm-start model. */
export const pathIgnoresWarmStart =
  "a regularization path starts at λmax, where all weights are 0, so the saved model's " +
  'weights are ignored';

/**
 * The λ values, largest first. λmax is the smallest λ at which all coefficients are 0. `length` is the number of
 * values; it may exceed `path`, to extend the path past its end.
 */
export function listLambdas(
  options: LambdaOptions,
  lambdaMax: number,
  length = options.path,
): Float64Array {
  const { lambda, lambdaRatio, path, pathRatio } = options;
  if (path === 0) return Float64Array.of(lambda ?? lambdaMax * lambdaRatio);
  const last = Math.max(1, path - 1);
  return Float64Array.from({ length }, (_, i) => lambdaMax * pathRatio ** (i / last));
}

/**
 * Adjusts α to the standard deviation of the labels. λ and β both grow with it. The gradients of the loss and of the L1
 * penalty then grow linearly, but the L2 gradient λβ grows quadratically and would shrink a model of prices to near 0.
 */
export const balancePenalties = (l1Ratio: number, deviation: number): number =>
  l1Ratio / (l1Ratio + (1 - l1Ratio) / deviation);
