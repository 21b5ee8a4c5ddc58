// The options of logistic.
import { flag, number } from '../../core/options/options.ts';
import { classMarginsOption } from '../../core/prepare/base-margin.ts';
import { weightsOption } from '../../core/prepare/sample-weights.ts';
import { classWeightOptions } from '../../core/prepare/class-weights.ts';
import { maxAllowedLambda, pathOptions } from '../shared/lambdas.ts';
import { standardizeOption } from '../shared/standardize.ts';
import { independentOptions, scheduleOption } from '../shared/independent.ts';
import { inversePenaltyOption } from '../shared/inverse-penalty.ts';

export const logisticOptions = {
  ...inversePenaltyOption,
  lambda: number('regularization strength per row, instead of --C: λ = 1 / (C × rows)', {
    above: 0,
    max: maxAllowedLambda,
    defaultText: 'as with --C 1, or more if that validates better',
  }),
  lambdaRatio: number(
    'λ as a fraction of λmax, the smallest λ at which all weights are 0, instead of --lambda',
    { above: 0, max: 1e6 },
  ),
  ...pathOptions,
  l1Ratio: number('elastic-net mixing: 0 is L2, 1 is L1, which gives sparse weights', {
    default: 0,
    min: 0,
    max: 1,
  }),
  fitIntercept: flag('fit an intercept, which is not regularized', true),
  ...standardizeOption,
  ...classWeightOptions,
  ...weightsOption,
  ...classMarginsOption,
  ...scheduleOption,
  ...independentOptions,
};
