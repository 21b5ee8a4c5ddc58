// The options of scikit-learn's multilayer perceptrons that the networks here have in another form.
import { configError } from '../../../base/errors.ts';
import { choice, flag, number } from '../../../models/core/options/options.ts';
import { sumGivenWeights } from '../../../models/core/prepare/sample-weights.ts';
import type { ClassSpec } from './estimator-params.ts';
import type { ClassFitOptions } from '../estimators/fit-rows.ts';

export type PerceptronOptions = {
  /** L2 penalty as in scikit-learn: `weightDecay` is `alpha` divided by the weight of a batch, of 200 rows unless `batchSize` is set. */
  readonly alpha?: number;
  /** The same as `learningRate`. */
  readonly learningRateInit?: number;
  /** Selects the `optimizer`; `'sgd'` has momentum. Default: `'adam'`. */
  readonly solver?: 'adam' | 'sgd';
  /** `true` holds out `validationFraction` of the rows, by default 0.1; `false` runs every epoch on all rows. */
  readonly earlyStopping?: boolean;
};

type Options = PerceptronOptions & { readonly batchSize?: number } & Readonly<
    Record<string, unknown>
  >;

const counterparts = {
  alpha: 'weightDecay',
  learningRateInit: 'learningRate',
  solver: 'optimizer',
};

function toModelOptions(options: Options): ClassFitOptions {
  const { alpha, learningRateInit, solver, earlyStopping, batchSize = 200 } = options;
  const isConstant = options['learningRate'] === 'constant';
  if (typeof options['learningRate'] === 'string' && !isConstant) {
    const rule =
      'learningRate must be a number; schedule selects a constant, linear or cosine rate';
    throw configError(rule, options['learningRate']);
  }
  return {
    ...(earlyStopping === true && !options['validation'] && { validationFraction: 0.1 }),
    ...options,
    ...(isConstant && { schedule: 'constant', learningRate: undefined }),
    ...(earlyStopping === false && { nIterNoChange: 0 }),
    ...(learningRateInit !== undefined && { learningRate: learningRateInit }),
    ...(solver && { optimizer: solver === 'sgd' ? 'momentum' : solver }),
    ...(alpha !== undefined && {
      deriveOptions: (data) => {
        const total = sumGivenWeights(data);
        return { 'weight-decay': alpha / (total * Math.min(1, batchSize / data.rows)) };
      },
    }),
  };
}

export const perceptronSpec: Omit<ClassSpec<object>, 'name'> = {
  options: {
    alpha: number('L2 penalty', { min: 0 }),
    learningRateInit: number('learning rate', { above: 0 }),
    solver: choice('optimizer', ['adam', 'sgd']),
    earlyStopping: flag('stop by a validation set', false),
  },
  counterparts,
  toModelOptions: (options) => toModelOptions(options as Options),
};
