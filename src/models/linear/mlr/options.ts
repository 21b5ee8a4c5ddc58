// The options of mlr.
import { classMarginsOption } from '../../core/prepare/base-margin.ts';
import { classWeightOption } from '../../core/prepare/class-weights.ts';
import { withAutoDefault, choice, flag, integer, number } from '../../core/options/options.ts';
import { weightsOption } from '../../core/prepare/sample-weights.ts';
import { maxAllowedLambda } from '../shared/lambdas.ts';
import { standardizeOption } from '../shared/standardize.ts';
import { inversePenaltyOption } from '../shared/inverse-penalty.ts';

export const mlrOptions = {
  ...inversePenaltyOption,
  lambda: number('regularization strength per row, instead of --C: λ = 1 / (C × rows)', {
    min: 0,
    max: maxAllowedLambda,
    defaultText: 'as with --C 1, or more if that validates better',
  }),
  l1Ratio: number(
    'with --solver batch: fraction of L1 regularization, which gives sparse weights',
    { min: 0, max: 1 },
  ),
  solver: choice(
    'batch: deterministic, with a convergence guarantee; sgd: mini-batches on the parameter server',
    ['batch', 'sgd'],
  ),
  method: choice(
    'with --solver batch; ascent: dual coordinate ascent, for wide sparse data; descent: ' +
      "Newton's method, for other data",
    ['auto', 'ascent', 'descent'],
  ),
  fitIntercept: flag('fit an intercept per class, which is not regularized', true),
  ...standardizeOption,
  ...classWeightOption,
  ...weightsOption,
  ...classMarginsOption,
  learningRate: number('sgd: initial learning rate; decays linearly to 0', {
    above: 0,
    max: 1e38,
    defaultText: '40 / mean ‖x‖²',
  }),
  batchSize: withAutoDefault(
    integer('sgd: mini-batch size, summed over all partitions', {
      default: 128,
      min: 1,
      max: 1e9,
    }),
  ),
};
