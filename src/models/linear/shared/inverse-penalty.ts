// scikit-learn's C, for logistic, mlr, svm and svr. It minimizes C Σ_i w_i loss_i + penalty, where the solvers minimize
// the weighted mean of the losses + λ · penalty. So λ = 1 / (C Σ_i w_i), over the rows of one fit on all hosts.
import { throwConfigError } from '../../../base/errors.ts';
import { msg } from '../../../base/message.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Train } from '../../core/train/fit-result.ts';
import { number } from '../../core/options/options.ts';
import { sumGivenWeights } from '../../core/prepare/sample-weights.ts';
import type { Resolver } from '../../core/settings/resolver.ts';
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

/** The names of the penalty, for `linkedSettings`. */
export const penaltyNames = ['C', 'lambda', 'lambdaRatio', 'path'];

/** The option that sets the penalty in place of C, if any. */
const findOtherOption = ({ lambda, lambdaRatio, path }: Partial<Options>) =>
  lambda !== undefined ? 'lambda' : lambdaRatio ? 'lambda-ratio' : path ? 'path' : undefined;

/** Gives C its default, unless the penalty is fixed under any name. */
export function resolveC(resolver: Resolver<Pick<Options, 'C'>>, defaultC: number) {
  resolver.followUnits({ C: defaultC });
  if (findOtherOption(resolver.fixed) === undefined)
    resolver.applyRule('default-c', { C: defaultC });
}

/** Converts C to λ, and λ to C. */
export const invertPenalty = (data: Samples, value: number, factor = 1): number =>
  factor / (value * sumGivenWeights(data));

/** Wraps `train`, which then gets C as `lambda`, and records C. `getFactor` is for a model whose penalty has another scale. */
export function addInversePenalty<Values extends Options, Facts>(
  train: Train<Values & { readonly lambda: number }, Facts>,
  getFactor: (data: Samples) => number = () => 1,
): Train<Values, Facts> {
  return async (session, request) => {
    const { data, options } = request;
    const other = findOtherOption(options);
    if (other && options.C !== undefined)
      throwConfigError(
        msg`--C and --${other} both set the regularization strength: remove one of them`,
      );
    const invert = (value: number) => invertPenalty(data, value, getFactor(data));
    const { lambda = options.C && Math.min(maxAllowedLambda, invert(options.C)) } = options;
    const { C = lambda && invert(lambda) } = options;
    // Only logistic, which does without it, can have no λ.
    const result = await train(session, { ...request, options: { ...options, lambda: lambda! } });
    return C ? { ...result, facts: { ...result.facts, C } } : result;
  };
}
