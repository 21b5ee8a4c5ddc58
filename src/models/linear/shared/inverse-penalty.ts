// scikit-learn's C, for logistic, mlr, svm and svr. It minimizes C Σ_i w_i loss_i + penalty, where the solvers minimize
// the weighted mean of the losses + λ · penalty. So λ = 1 / (C Σ_i w_i), over the rows of one fit on all hosts.
import { throwConfigError } from '../../../base/errors.ts';
import { msg } from '../../../base/message.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Train } from '../../core/train/fit-result.ts';
import { number } from '../../core/options/options.ts';
import { sumGivenWeights } from '../../core/prepare/sample-weights.ts';
import { maxAllowedLambda } from './lambdas.ts';

export const inversePenaltyOption = {
  C: number(
    'inverse regularization strength, as in scikit-learn: smaller values give a simpler model',
    {
      above: 0,
      max: 1e30,
    },
  ),
};

type Options = Readonly<Record<'C' | 'lambda', number | undefined>> & {
  readonly lambdaRatio?: number | undefined;
  readonly path?: number;
};

/**
 * Wraps `train`, which then gets C as `lambda`. If the user or a trial has set `lambda`, the model records its C.
 * `getFactor` is for a model whose penalty has another scale.
 */
export function addInversePenalty<Values extends Options, Facts>(
  train: Train<Values, Facts>,
  getFactor: (data: Samples) => number = () => 1,
): Train<Values, Facts> {
  return async (session, request) => {
    const { data, options } = request;
    const { C, lambdaRatio, path } = options;
    const invert = (value: number) => getFactor(data) / (value * sumGivenWeights(data));
    if (C === undefined) {
      const [result, { lambda }] = [await train(session, request), options];
      return lambda ? { ...result, facts: { ...result.facts, C: invert(lambda) } } : result;
    }
    const other =
      options.lambda !== undefined ? 'lambda' : lambdaRatio ? 'lambda-ratio' : path && 'path';
    if (other)
      throwConfigError(
        msg`--C and --${other} both set the regularization strength: remove one of them`,
      );
    const lambda = Math.min(maxAllowedLambda, invert(C));
    return train(session, { ...request, options: { ...options, lambda } });
  };
}
