// svm: support vector machines, any number of classes, dense and sparse. For --kernel rbf see kernel/machine.ts.
//
//   objective   `formula` below; with --loss hinge max(…) itself, not its square
//   classes     one-vs-rest: that objective summed over the classes, y = +1 for rows of the class, −1 for others;
//               couple.ts makes their scores comparable
//               crammer-singer: (1/n) Σ_i c_i max_k (z_ik + [k ≠ y_i] − z_iy) + λ/2 ‖W‖²
//   gap         (objective − dual) / objective: an upper bound on the relative distance from the optimum
//   solver      ../solvers/dual-svm/program.ts; squares.ts for the squared loss on wide sparse rows on several hosts
//   warm start  weights and intercepts: kept until better ones are found; squares.ts starts from them
import { SystemError } from '../../../base/errors.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { linearAxes } from '../axes.ts';
import { checkShape, tensorAt } from '../../core/begin.ts';
import { oneHostFor } from '../shared/several-hosts.ts';
import { defineModel } from '../../core/define.ts';
import type { Learnt } from '../../core/learnt.ts';
import { requireClasses, warnOfNumbers } from '../../core/labels.ts';
import type { Session, TrainRequest } from '../../core/model.ts';
import { largestGap, type ValuesOf } from '../../core/options.ts';
import { weightsFrom } from '../shared/class-weights.ts';
import { scaledBytes } from '../shared/scaled-rows.ts';
import { standardizing } from '../shared/standardize.ts';
import { svmState } from '../stored.ts';
import { calibrate } from './calibrate.ts';
import { couple, coupleBytes, isWorthMap } from './couple.ts';
import { uncalibrated } from './calibrated.ts';
import { svmOptions } from './options.ts';
import { kernelTolerance, trainKernel } from './kernel/machine.ts';
import type { Places } from '../mlr/predict.ts';
import { accuracyAt, explainSvm, predictSvm } from './predict.ts';
import { defaultPasses, defaultTolerance, marginNeeds, solveMargin } from './solve.ts';
import { lockStepOnly } from '../../core/unused.ts';
import { weightOf, weightsInMemory } from '../../core/weighing.ts';

type Request = TrainRequest<Samples, ValuesOf<typeof svmOptions>>;

async function checkData(session: Session, { data, options }: Request): Promise<void> {
  const { rows } = data;
  requireClasses('svm', data);
  await warnOfNumbers(session, 'svm', data);
  const { calibrationFolds: folds } = options;
  if (folds === 1 || folds > rows) {
    const rule = `--calibration-folds must be 0, or 2 to the number of rows, ${rows}`;
    throw new SystemError('ERR_CONFIG', `${rule}; got ${folds}`);
  }
}

/** Number of weight columns: one per class. Two classes need only one, except with Crammer–Singer. */
const widthOf = ({ classes }: Samples, { multiClass }: Request['options']): number =>
  classes.length === 2 && multiClass !== 'crammer-singer' ? 1 : classes.length;

/** The default is the squared hinge where possible: it trains in a fraction of the time, and is more accurate. */
const lossOf = ({
  loss,
  kernel,
  multiClass,
}: Pick<Request['options'], 'loss' | 'kernel' | 'multiClass'>) =>
  loss ?? (kernel === 'linear' && multiClass !== 'crammer-singer' ? 'squared' : 'hinge');

async function train(session: Session, request: Request): Promise<Learnt> {
  await checkData(session, request);
  const { data, options, from } = request;
  const { lambda = 1 / weightOf(data), multiClass, intercept, calibrationFolds: folds } = options;
  const loss = lossOf(options);
  const together = multiClass === 'crammer-singer';
  if (together && loss === 'squared') {
    const rule = '--multi-class crammer-singer has no squared loss';
    throw new SystemError('ERR_CONFIG', `${rule}: leave --loss squared out`);
  }
  const own = {
    ...({ task: together ? 'together' : 'rest', squared: loss === 'squared', epsilon: 0 } as const),
    lambda,
    intercept,
    classWeights: weightsFrom(options, data.classes.length),
  };
  const { found, out, wrong, costs } = await solveMargin(session, request, {
    ...own,
    ...(from && {
      from: { weights: tensorAt(from, 'weights'), intercept: tensorAt(from, 'intercept') },
    }),
  });
  const facts = { intercept, together, calibrated: folds > 0 };
  const width = widthOf(data, options);
  const calibration = folds > 0 ? await calibrate(session, request, { own, width }) : 0;
  const places = { weights: out, intercept: out + data.columns * width * 4 };
  const accuracyOf = (own: typeof places) =>
    accuracyAt(session, data, { ...own, width, hasIntercept: intercept });
  // The solver's error count gives the accuracy only for a single problem on unweighted rows.
  const isKnown = (width === 1 || together) && data.weights === undefined;
  const right = isKnown ? 1 - wrong / data.rows : await accuracyOf(places);
  const tensors = { ...places, calibration };
  const mayCouple = multiClass === 'coupled' && options.kernel === 'linear' && intercept;
  if (!mayCouple || !isWorthMap(data, 1 - right)) {
    return { ...found, facts, tensors, metrics: { trainAccuracy: right } };
  }
  const isWeighed = data.weights !== undefined || options.classWeight === 'balanced';
  const coupled = await couple(session, request, tensors, isWeighed ? costs : 0);
  const metrics = { trainAccuracy: await accuracyOf(coupled) };
  return { ...found, facts, tensors: coupled, metrics };
}

const trainLinear = standardizing(train, widthOf);

/** Trains a linear or an RBF machine, as `--kernel` says. */
function trainAny(session: Session, request: Request): Promise<Learnt> {
  const { data, options } = request;
  if (options.kernel === 'linear') return trainLinear(session, request);
  const width = widthOf(data, options);
  return trainKernel(session, request, {
    width,
    train,
    score: (own, { tensors }, rows) =>
      accuracyAt(own, rows, { ...(tensors as Places), width, hasIntercept: options.intercept }),
  });
}

export const svm = defineModel({
  name: 'svm',
  summary: 'one of several classes (support vector machine)',
  formula: [
    '(1/n) Σ_i c_i max(0, 1 − y_i z_i)² + λ/2 ‖w‖²',
    'z = w·x + b, b is not penalized; c_i: weight of the row, times that of its class',
  ].join('\n'),
  purpose: 'column',
  everyday: ['kernel', 'standardize', 'classWeight', 'weights', 'lambda', 'calibrationFolds'],
  input: 'samples',
  defaultPasses,
  tolerance: {
    ...largestGap(defaultTolerance),
    defaultText: `${defaultTolerance}; with --kernel rbf ${kernelTolerance}`,
  },
  options: svmOptions,
  unused: ({ kernel }) => {
    const alone = kernel === 'linear' && 'without --kernel rbf';
    return { ...lockStepOnly, landmarks: alone, gamma: alone };
  },
  cutBy: (data, options, hosts) =>
    options.kernel === 'linear'
      ? oneHostFor(data, hosts, lossOf(options) === 'squared')
      : undefined,
  mustNotSpill({ kernel, weights }) {
    if (weights !== undefined) return weightsInMemory;
    return kernel === 'linear' ? undefined : '--kernel rbf keeps rows';
  },
  needs: (sketched, options) =>
    scaledBytes(sketched.data, options) +
    marginNeeds(sketched, {
      task: options.multiClass === 'crammer-singer' ? 'together' : 'rest',
      squared: lossOf(options) === 'squared',
      folds: options.calibrationFolds,
    }) +
    (options.multiClass === 'coupled' ? coupleBytes(sketched.data) : 0),
  state: svmState,
  startsAnew: ({ kernel }) => (kernel === 'linear' ? undefined : '--kernel rbf begins anew'),
  axes(from, { multiClass }) {
    const { kernel = 'linear', together, classes } = from.facts;
    checkShape({ facts: { kernel } }, 'kernel', 'linear');
    // For two classes, only Crammer–Singer has weights for each class.
    if ((classes as string[]).length === 2 && together !== (multiClass === 'crammer-singer')) {
      const saved = together === true ? 'crammer-singer' : 'coupled';
      checkShape({ facts: { 'multi-class': saved } }, 'multi-class', multiClass);
    }
    return linearAxes(from);
  },
  perColumn: { keepsAll: ({ kernel }) => kernel !== 'linear' },
  train: trainAny,
  explain: explainSvm,
  noProbabilities: uncalibrated,
  predict: predictSvm,
});
