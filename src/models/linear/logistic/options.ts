// The options of logistic.
import { flag, number } from '../../core/options.ts';
import { weightsOption } from '../../core/sample-weights.ts';
import { classWeightOptions } from '../shared/class-weights.ts';
import { maxAllowedLambda, pathOptions } from '../shared/lambdas.ts';
import { standardizeOption } from '../shared/standardize.ts';
import { independentOptions, scheduleOption } from '../shared/independent.ts';

export const logisticOptions = {
  lambda: number('penalty on the weights: larger values give a simpler model', {
    above: 0,
    max: maxAllowedLambda,
    defaultText: '1 / rows',
  }),
  lambdaRatio: number(
    'λ as a share of λmax, the smallest λ at which all weights are 0, instead of --lambda',
    { above: 0, max: 1e6 },
  ),
  ...pathOptions,
  l1Ratio: number(
    'mix of the penalties: 0 keeps all columns (L2), 1 drops those that do not help (L1)',
    {
      default: 0,
      min: 0,
      max: 1,
    },
  ),
  intercept: flag('add an intercept, which is not penalized', true),
  ...standardizeOption,
  ...classWeightOptions,
  ...weightsOption,
  ...scheduleOption,
  ...independentOptions,
};
