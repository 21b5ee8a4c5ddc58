// The options of mlr.
import { choice, flag, integer, number } from '../../core/options.ts';
import { classWeightOption, weightsOption } from '../../core/sample-weights.ts';
import { maxAllowedLambda } from '../shared/lambdas.ts';
import { standardizeOption } from '../shared/standardize.ts';

export const mlrOptions = {
  lambda: number('penalty on the weights: larger values give a simpler model', {
    min: 0,
    max: maxAllowedLambda,
    defaultText: '0.3 / rows, at least 0.0001',
  }),
  solver: choice(
    'batch: deterministic, ends with a certified gap; sgd: mini-batches on the parameter server',
    ['batch', 'sgd'],
  ),
  method: choice(
    'with --solver batch; ascent: dual coordinate ascent, for wide data with short rows; descent: preconditioned L-BFGS, for the rest',
    ['auto', 'ascent', 'descent'],
  ),
  intercept: flag('add an intercept for every class, which is not penalized', true),
  ...standardizeOption,
  ...classWeightOption,
  ...weightsOption,
  learningRate: number('sgd: first step size, which falls linearly to 0', {
    above: 0,
    max: 1e38,
    defaultText: '40 / mean ‖x‖²',
  }),
  batchSize: integer('sgd: rows per clock, over all partitions', {
    default: 128,
    min: 1,
    max: 1e9,
  }),
};
