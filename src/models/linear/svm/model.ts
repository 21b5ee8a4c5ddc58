// svm: support vector machines, any number of classes, dense and sparse. For --kernel rbf see kernel/machine.ts.
//
//   objective   `formula` below; with --loss hinge max(…) itself, not its square
//   classes     one-vs-rest: that objective summed over the classes, y = +1 for rows of the class, −1 for others;
//               couple.ts makes their scores comparable
//               crammer-singer: (1/n) Σ_i c_i max_k (z_ik + [k ≠ y_i] − z_iy) + λ/2 ‖W‖²
//   gap         (objective − dual) / objective: an upper bound on the relative distance from the optimum
//   solver      ../solvers/choose.ts
//   warm start  weights and intercepts
import { SystemError, throwConfigError } from '../../../base/errors.ts';
import { msg } from '../../../base/message.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { linearAxes } from '../axes.ts';
import { checkShape } from '../../core/warm-start/warm-start-checks.ts';
import { defineModel } from '../../core/define.ts';
import type { FitResult } from '../../core/train/fit-result.ts';
import { requireClasses, warnIfNumericLabels } from '../../core/prepare/labels.ts';
import type { Session, TrainRequest, ColumnFacts } from '../../core/model.ts';
import { dualityGapTolerance, type OptionValues } from '../../core/options/options.ts';
import { resolveClassWeights } from '../../core/prepare/class-weights.ts';
import { applyClassWeights } from '../shared/class-weights.ts';
import { addStandardization } from '../shared/standardize.ts';
import { checkSvmState } from '../stored.ts';
import { calibrate } from './calibrate.ts';
import { coupleMachines, estimateCouplingBytes, isCoupled, shouldCouple } from './couple.ts';
import { explainUncalibrated } from './calibrated.ts';
import { svmOptions } from './options.ts';
import { kernelTolerance, trainKernel, type SvmRequest } from './kernel/machine.ts';
import { resolveKernel } from './kernel/tuning.ts';
import type { Scaling } from '../../core/parallel/points.ts';
import { type WeightAddresses, computeLinearAccuracy, locateWeights } from '../shared/predict.ts';
import { explainSvm, predictSvm } from './predict.ts';
import { defaultMaxIter, defaultTol, solveMargin } from './solve.ts';
import { lockStepOnly } from '../../core/options/unused.ts';
import type { Objective } from '../solvers/choose.ts';
import { chooseLinearPartitions } from '../solvers/hosts.ts';
import { countOutputs } from '../solvers/problem.ts';
import { estimateLinearBytes } from '../solvers/solve.ts';
import { scoreStride } from './scores.ts';
import { countRowPartitions } from '../../core/parallel/partition-count.ts';
import { createPenaltyScaler, getDefaultC } from '../shared/default-penalty.ts';
import { addInversePenalty, penaltyNames, resolveC } from '../shared/inverse-penalty.ts';
import {
  estimateInterceptColumnBytes,
  hasInterceptColumn,
  interceptColumnInMemory,
} from './intercept-column.ts';
import { resolveThenTrain, type Resolver } from '../../core/settings/resolver.ts';
import type { SvmFacts } from '../shared/facts.ts';

type Request = TrainRequest<Samples, OptionValues<typeof svmOptions>>;

async function checkData(session: Session, { data, options }: Request): Promise<void> {
  const { rows } = data;
  requireClasses('svm', data);
  await warnIfNumericLabels(session, 'svm', data);
  const { calibrationFolds: folds } = options;
  if (folds === 1 || folds > rows) {
    const rule = msg`--calibration-folds must be 0, or 2 to the number of rows, ${rows}`;
    throw new SystemError('ERR_CONFIG', msg`${rule}; got ${folds}`);
  }
}

/** The default is the squared hinge where possible: it trains in a fraction of the time, and is more accurate. */
const resolveLoss = ({
  loss,
  kernel,
  multiClass,
}: Pick<Request['options'], 'loss' | 'kernel' | 'multiClass'>) =>
  loss ?? (kernel === 'linear' && multiClass !== 'crammer-singer' ? 'squared_hinge' : 'hinge');

function describeObjective(options: Request['options']): Objective {
  const kind = resolveLoss(options) === 'squared_hinge' ? 'squared-hinge' : 'hinge';
  return {
    loss: { kind: options.multiClass === 'crammer-singer' ? 'crammer-singer' : kind },
    l1Ratio: options.l1Ratio ?? 0,
  };
}

const countWeightColumns = (data: Samples, options: Request['options']): number =>
  countOutputs(data, describeObjective(options).loss).outputs;

async function train(session: Session, request: SvmRequest): Promise<FitResult<SvmFacts>> {
  await checkData(session, request);
  const { data, options, from } = request;
  const { lambda, loss, multiClass, fitIntercept, calibrationFolds: folds } = options;
  const isCrammerSinger = multiClass === 'crammer-singer';
  if (isCrammerSinger && loss === 'squared_hinge') {
    const rule = msg`--multi-class crammer-singer has no squared loss`;
    throw new SystemError('ERR_CONFIG', msg`${rule}: remove --loss squared_hinge`);
  }
  if (options.l1Ratio && loss === 'hinge')
    throwConfigError(msg`L1 regularization needs --loss squared_hinge`);
  const problem = {
    ...describeObjective(options),
    lambda,
    fitIntercept,
    interceptScaling: options.interceptScaling,
  };
  const classWeights = resolveClassWeights(options, data);
  const weighted = await applyClassWeights(session, data, classWeights);
  const {
    fit: found,
    tensors: solved,
    wrong,
  } = await solveMargin(
    session,
    { ...request, data: weighted },
    { ...problem, ...(from && { from: locateWeights(from) }) },
  );
  const facts = { intercept: fitIntercept, together: isCrammerSinger, calibrated: folds > 0 };
  const width = countWeightColumns(data, options);
  const calibration =
    folds > 0 ? await calibrate(session, request, { problem, classWeights, width }) : 0;
  const measureAccuracy = (addresses: typeof solved, errors?: number) =>
    computeLinearAccuracy(
      session,
      data,
      { ...addresses, width, hasIntercept: fitIntercept },
      errors,
    );
  const accuracy = await measureAccuracy(
    solved,
    width === 1 || isCrammerSinger ? wrong : undefined,
  );
  const tensors = { ...solved, calibration };
  const mayCouple = options.kernel === 'linear' && isCoupled({ ...data, ...facts }, multiClass);
  if (!mayCouple || !shouldCouple(1 - accuracy)) {
    const all = { ...facts, ...(mayCouple && { isUncoupled: true as const }) };
    return { ...found, facts: all, tensors, metrics: { trainAccuracy: accuracy } };
  }
  const coupled = await coupleMachines(session, request, tensors, weighted.weights);
  const metrics = { trainAccuracy: await measureAccuracy(coupled) };
  return { ...found, facts, tensors: coupled, metrics };
}

const trainLinear = addStandardization<SvmRequest['options'], SvmFacts>(train, countWeightColumns);

/** Returns the scaling of the columns for an RBF kernel; undefined for a linear machine. */
async function resolveSvm(
  session: Session,
  request: Request,
  resolver: Resolver<Pick<Request['options'], 'C' | 'gamma' | 'loss'>>,
) {
  const { data, options } = request;
  const { loss } = resolver.applyRule('svm-loss', { loss: resolveLoss(options) });
  if (options.kernel === 'linear') return void resolveC(resolver, getDefaultC(data));
  const shape = { width: countWeightColumns(data, options), hasIntercept: options.fitIntercept };
  return resolveKernel(session, request, {
    resolver,
    async measureAccuracy(own, training, rows) {
      const { tensors } = await train(own, { ...training, options: { ...training.options, loss } });
      return computeLinearAccuracy(own, rows, { ...(tensors as WeightAddresses), ...shape });
    },
  });
}

function trainSvm(session: Session, request: Request, scaling: Scaling | undefined) {
  const width = countWeightColumns(request.data, request.options);
  return addInversePenalty<Request['options'], SvmFacts>(
    scaling ? (own, inner) => trainKernel(own, inner, { scaling, width, train }) : trainLinear,
  )(session, request);
}

export const svm = defineModel<'samples', typeof svmOptions, ColumnFacts & SvmFacts>({
  name: 'svm',
  summary: 'support vector classifier',
  traits: { family: 'linear', needsCalibration: true, duration: 'short' },
  formula: [
    '(1/n) Σ_i c_i max(0, 1 − y_i z_i)² + λ/2 ‖w‖²',
    'z = w·x + b, b is not regularized; c_i: sample weight times class weight',
  ].join('\n'),
  purpose: 'column',
  everyday: ['kernel', 'standardize', 'classWeight', 'sampleWeight', 'C', 'calibrationFolds'],
  input: 'samples',
  rebalancing: 'exact',
  defaultMaxIter,
  tol: {
    ...dualityGapTolerance(defaultTol),
    defaultText: `${defaultTol}; with --kernel rbf ${kernelTolerance}`,
  },
  options: svmOptions,
  unused: ({ kernel }) => {
    const reason = kernel === 'linear' && msg`without --kernel rbf`;
    return { ...lockStepOnly, landmarks: reason, gamma: reason };
  },
  countPartitions: countRowPartitions,
  choosePartitions: (data, options, hosts) =>
    options.kernel === 'linear'
      ? chooseLinearPartitions(data, describeObjective(options), hosts)
      : undefined,
  findSingleHostOption: ({ kernel }) => (kernel === 'linear' ? undefined : msg`--kernel rbf`),
  mustNotSpill({ kernel, ...options }) {
    if (hasInterceptColumn(options)) return interceptColumnInMemory;
    return kernel === 'linear' ? undefined : msg`--kernel rbf keeps rows`;
  },
  needs: (estimate, options) =>
    estimateInterceptColumnBytes(estimate.data, options) +
    estimateLinearBytes(estimate, describeObjective(options), options) +
    (options.calibrationFolds > 0
      ? estimate.data.rows * (16 + 8 * scoreStride(countWeightColumns(estimate.data, options)))
      : 0) +
    (options.multiClass === 'coupled' ? estimateCouplingBytes(estimate.data) : 0),
  state: checkSvmState,
  refuseWarmStart: ({ kernel }) =>
    kernel === 'linear' ? undefined : msg`--kernel rbf always trains from scratch`,
  axes(from, options) {
    const { multiClass } = options;
    const { kernel = 'linear', together, classes } = from.facts;
    checkShape({ facts: { kernel } }, 'kernel', 'linear');
    // For two classes, only Crammer–Singer has weights for each class.
    if (classes.length === 2 && together !== (multiClass === 'crammer-singer')) {
      const saved = together === true ? 'crammer-singer' : 'coupled';
      checkShape({ facts: { 'multi-class': saved } }, 'multi-class', multiClass);
    }
    return linearAxes(from);
  },
  columnJudge: 'self',
  scalePenalty: createPenaltyScaler('C', (data, { kernel }) =>
    kernel === 'rbf' ? undefined : getDefaultC(data),
  ),
  perColumn: { keepsAll: ({ kernel }) => kernel !== 'linear' },
  linkedSettings: [penaltyNames],
  train: resolveThenTrain(resolveSvm, trainSvm),
  explain: explainSvm,
  noProbabilities: (facts) => explainUncalibrated({ model: 'svm', facts }),
  predict: predictSvm,
});
