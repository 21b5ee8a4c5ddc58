// Trainings whose optimum is known. All policies use the same step sizes and passes, chosen to suit bsp.
import { splitArgs, type ReportSettings } from '../figure.ts';
import { findTrainResult, type Results, type Run } from '../run.ts';

export type Training = {
  readonly name: string;
  /** The model, its data, and the options of every run. */
  job(settings: ReportSettings): readonly string[];
  /** Options of the runs that are compared. */
  readonly steps: readonly string[];
  /** Options of a run that finds the least objective. */
  readonly optimumOptions: readonly string[];
  /** Approximate time of a simulated run on one core, in seconds. */
  readonly cost: number;
};

/** For convex objectives, a tight duality gap certifies the optimum. */
const certified = splitArgs('--tol 1e-7');

export const income: Training = {
  name: 'logistic regression, incomes',
  job: ({ data }) => ['mlr', data('a9a.gz'), '--lambda', '0.01'],
  steps: splitArgs('--solver sgd --batch-size 1024 --max-iter 12 --learning-rate 2 --partitions 4'),
  optimumOptions: certified,
  cost: 1.2,
};
const diamonds: Training = {
  name: 'softmax regression, diamonds',
  job: ({ data }) => ['mlr', data('diamonds.csv'), '--label', 'cut', '--lambda', '0.01'],
  steps: splitArgs('--solver sgd --batch-size 512 --max-iter 24 --partitions 4'),
  optimumOptions: certified,
  cost: 0.5,
};
const digits: Training = {
  name: 'softmax regression, digits',
  job: ({ data }) => ['mlr', data('digits.csv.gz'), '--lambda', '1'],
  steps: splitArgs(
    '--solver sgd --batch-size 256 --max-iter 30 --learning-rate 0.02 --partitions 4',
  ),
  optimumOptions: certified,
  cost: 0.7,
};
/** Not convex, but without local optima: the optimum is given by the top singular vectors. */
const factors: Training = {
  name: 'matrix factorization, digits',
  job: ({ data, program }) => [
    program('10-factorization.js'),
    data('digits.csv.gz'),
    ...splitArgs('--drop 64 --n-components 4'),
  ],
  steps: splitArgs('--max-iter 20 --partitions 4'),
  optimumOptions: splitArgs('--max-iter 200 --partitions 4 --consistency bsp'),
  cost: 5,
};

/** Trainings that are compared; a quick report has time for two. */
export const listTrainings = ({ quick }: ReportSettings): readonly Training[] =>
  quick ? [income, digits] : [income, diamonds, digits, factors];

/** A run that finds the least objective. */
export const optimumRun = (
  settings: ReportSettings,
  { name, job, optimumOptions }: Training,
): Run => ({
  args: ['train', ...job(settings), ...optimumOptions],
  label: `the optimum of ${name}`,
  cost: 1,
});

/** Distance from the optimum that counts as reached, as a share of the objective. */
const nearShare = 1e-3;

export function readOptimum(settings: ReportSettings, results: Results, training: Training) {
  const optimum = findTrainResult(results.of(optimumRun(settings, training))).objective;
  return { least: optimum, near: (1 + nearShare) * optimum };
}
