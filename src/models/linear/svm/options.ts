// The options of svm and svr.
import { dataDependent, choice, flag, integer, number } from '../../core/options.ts';
import { intervalOption } from '../../core/regression-loss.ts';
import { weightsOption } from '../../core/sample-weights.ts';
import { classWeightOptions } from '../shared/class-weights.ts';
import { maxAllowedLambda } from '../shared/lambdas.ts';
import { standardizeOption } from '../shared/standardize.ts';

const intercept = flag('add an intercept, which is not penalized', true);
/** More folds would have too few rows each. */
const maxFolds = 100;

export const svmOptions = {
  kernel: choice('linear: a weight for each column; rbf: boundaries of any shape', [
    'linear',
    'rbf',
  ]),
  lambda: number('penalty on the weights: larger values give a simpler model', {
    above: 0,
    max: maxAllowedLambda,
    defaultText: '1 / rows; with --kernel rbf less where that suits the rows',
  }),
  loss: dataDependent(
    choice('hinge: max(0, 1 − y z); squared: its square', ['hinge', 'squared']),
    'squared; with --kernel rbf or --multi-class crammer-singer hinge',
  ),
  multiClass: choice(
    'more than two classes; coupled: a machine for each, whose scores are then made comparable; one-vs-rest: without that; crammer-singer: one margin for all',
    ['coupled', 'one-vs-rest', 'crammer-singer'],
  ),
  landmarks: integer(
    'with --kernel rbf: rows that all others are compared with; more are slower and more exact',
    {
      default: 500,
      min: 1,
      max: 1000,
    },
  ),
  gamma: number(
    'with --kernel rbf: how fast similarity falls with the squared distance; large values follow single rows',
    {
      above: 0,
      max: 1e30,
      defaultText: 'what suits the rows best',
    },
  ),
  intercept,
  ...standardizeOption,
  ...classWeightOptions,
  ...weightsOption,
  calibrationFolds: integer(
    'folds of the cross-validation that calibrates probabilities (Platt scaling); 0: no probabilities',
    { default: 0, min: 0, max: maxFolds },
  ),
};

export const svrOptions = {
  lambda: number('penalty on the weights: larger values give a simpler model', {
    above: 0,
    max: maxAllowedLambda,
    defaultText: '1 / rows; with the hinge loss also divided by the robust deviation of the labels',
  }),
  loss: dataDependent(
    choice('hinge: max(0, |y − z| − ε); squared: its square', ['hinge', 'squared']),
    'squared, or hinge with --epsilon',
  ),
  epsilon: number('errors up to this size cost nothing', {
    min: 0,
    max: 1e30,
    defaultText: '0; with --loss hinge a tenth of the robust deviation of the labels',
  }),
  intercept,
  ...standardizeOption,
  ...weightsOption,
  ...intervalOption,
};
