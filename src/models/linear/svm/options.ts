// The options of svm and svr.
import {
  dataDependent,
  choice,
  flag,
  integer,
  number,
  withWords,
  type OptionValues,
} from '../../core/options/options.ts';
import { intervalOption } from '../../core/options/regression-loss.ts';
import { weightsOption } from '../../core/prepare/sample-weights.ts';
import { classWeightOptions } from '../../core/prepare/class-weights.ts';
import { maxAllowedLambda } from '../shared/lambdas.ts';
import { standardizeOption } from '../shared/standardize.ts';
import { inversePenaltyOption } from '../shared/inverse-penalty.ts';

const fitIntercept = flag('fit an intercept, which is not regularized', true);
const interceptScaling = number(
  'regularize the intercept as liblinear does: as the weight of a constant feature of this value',
  { above: 0, max: 1e6 },
);
/** More folds would have too few rows each. */
const maxFolds = 100;

export const svmOptions = {
  kernel: choice('kernel; linear: one weight per feature; rbf: nonlinear decision boundaries', [
    'linear',
    'rbf',
  ]),
  ...inversePenaltyOption,
  lambda: number('regularization strength per row, instead of --C: λ = 1 / (C × rows)', {
    above: 0,
    max: maxAllowedLambda,
    defaultText:
      'as with --C 1, or more if that validates better; with --kernel rbf, tuned downward on the data',
  }),
  l1Ratio: number(
    'with the squared hinge loss: fraction of L1 regularization, which gives sparse weights',
    { min: 0, max: 1 },
  ),
  loss: dataDependent(
    choice('hinge: max(0, 1 − y z); squared_hinge: its square', ['hinge', 'squared_hinge']),
    'squared_hinge; with --kernel rbf or --multi-class crammer-singer hinge',
  ),
  multiClass: choice(
    'multiclass strategy; coupled: one-vs-rest with scores made comparable; one-vs-rest: ' +
      'raw scores; crammer-singer: one joint margin',
    ['coupled', 'one-vs-rest', 'crammer-singer'],
  ),
  landmarks: integer(
    'with --kernel rbf: number of landmark rows in the kernel approximation; more are ' +
      'slower and more accurate',
    {
      default: 500,
      min: 1,
      max: 1000,
    },
  ),
  gamma: withWords(
    number(
      'with --kernel rbf: kernel coefficient in exp(−γ ‖x − x′‖²), or scale or auto; large values overfit',
      {
        above: 0,
        max: 1e90,
        defaultText: 'tuned on the data',
      },
    ),
    { scale: 'scale', auto: 'auto' },
  ),
  fitIntercept,
  interceptScaling,
  ...standardizeOption,
  ...classWeightOptions,
  ...weightsOption,
  calibrationFolds: integer(
    'cross-validation folds for probability calibration (Platt scaling); 0: no probabilities',
    { default: 0, min: 0, max: maxFolds },
  ),
};

export const svrOptions = {
  ...inversePenaltyOption,
  lambda: number('regularization strength per row, instead of --C: λ = 1 / (C × rows)', {
    above: 0,
    max: maxAllowedLambda,
    defaultText:
      'as with --C 1, or more if that validates better; with --loss epsilon_insensitive divided by the robust deviation of the labels',
  }),
  loss: dataDependent(
    choice('max(0, |y − z| − ε), or its square', [
      'epsilon_insensitive',
      'squared_epsilon_insensitive',
    ]),
    'the square, unless --epsilon is given',
  ),
  epsilon: number('width of the ε-insensitive zone: smaller errors have no loss', {
    min: 0,
    max: 1e30,
    defaultText: '0',
  }),
  fitIntercept,
  interceptScaling,
  ...standardizeOption,
  ...weightsOption,
  ...intervalOption,
};

/** By default errors are squared, which predicts the mean. With a given ε, errors up to ε cost nothing. */
export const isSquared = ({
  loss,
  epsilon,
}: Partial<Pick<OptionValues<typeof svrOptions>, 'loss' | 'epsilon'>>): boolean =>
  loss === undefined ? epsilon === undefined : loss === 'squared_epsilon_insensitive';
