// logistic: binary logistic regression with L1, L2 or both (elastic net), dense and sparse. For more classes, mlr is
// trained in its place (variant.ts).
//
//   objective   `formula` below
//   gap         (objective − dual) / objective: an upper bound on the relative distance from the optimum
//   solver      ../solvers/choose.ts
//   warm start  weights and intercept, for one λ; a path begins at its first λ, where weights are 0
import { linearAxes } from '../axes.ts';
import { SystemError } from '../../../base/errors.ts';
import { msg, type Message } from '../../../base/message.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { dualityGapTolerance, type OptionValues } from '../../core/options/options.ts';
import { resolveClassWeights } from '../../core/prepare/class-weights.ts';
import { applyClassWeights } from '../shared/class-weights.ts';
import { pathIgnoresWarmStart } from '../shared/lambdas.ts';
import { explainLinearClassifier } from '../shared/explain.ts';
import { addEstimates } from '../shared/estimates.ts';
import { addStandardization } from '../shared/standardize.ts';
import { unusedIfJoint, rejectSampleWeights, solveIndependent } from '../shared/independent.ts';
import { computeAccuracyWithOffsets, predictClasses } from '../shared/offsets.ts';
import { computeLinearAccuracy } from '../shared/predict.ts';
import type { Session, TrainRequest, ColumnFacts } from '../../core/model.ts';
import { tensorAddress } from '../../core/warm-start/warm-start-checks.ts';
import { requireTwoClasses } from '../../core/prepare/labels.ts';
import { defineModel } from '../../core/define.ts';
import type { FitResult } from '../../core/train/fit-result.ts';
import { mlr } from '../mlr/model.ts';
import { createVariantRule } from './variant.ts';
import { logisticOptions } from './options.ts';
import { checkLogisticState } from '../stored.ts';
import { lockStepOnly } from '../../core/options/unused.ts';
import {
  type LinearSolution,
  estimateLinearBytes,
  solveLinear,
  splitWeights,
} from '../solvers/solve.ts';
import { canShardVectors } from '../solvers/primal/solve.ts';
import { chooseLinearPartitions } from '../solvers/hosts.ts';
import { countRowPartitions } from '../../core/parallel/partition-count.ts';
import { createPenaltyScaler, getDefaultC } from '../shared/default-penalty.ts';
import { addInversePenalty, penaltyNames, resolveC } from '../shared/inverse-penalty.ts';
import { resolveThenTrain, type Resolver } from '../../core/settings/resolver.ts';
import type { ClassifierFacts } from '../shared/facts.ts';

type Values = OptionValues<typeof logisticOptions>;
type Request = TrainRequest<Samples, Values>;

const defaultTol = 1e-5;
/** Maximum iterations for one λ. */
const defaultMaxIter = 10_000;
/** The requested λ: a path, a fraction of λmax, or one value. */
const describeLambdas = ({ lambda, lambdaRatio = 0, path, pathRatio }: Values) => ({
  lambda,
  lambdaRatio,
  path,
  pathRatio,
});

function checkLambdas({ lambda, lambdaRatio, path, l1Ratio }: Values): void {
  const fail = (rule: Message): never => {
    throw new SystemError('ERR_CONFIG', msg`logistic: ${rule}`);
  };
  if (lambda !== undefined && (path > 0 || lambdaRatio !== undefined)) {
    fail(
      msg`--lambda sets a single value, but --path and --lambda-ratio choose their own: remove one of them`,
    );
  }
  if (lambda === undefined && l1Ratio === 0) {
    fail(msg`--l1-ratio 0 has no λmax, because L2 never zeroes all weights: set --lambda`);
  }
}

const loss = { kind: 'logistic' } as const;

async function solve(session: Session, request: Request): Promise<LinearSolution> {
  const { options } = request;
  const data = await applyClassWeights(
    session,
    request.data,
    resolveClassWeights(options, request.data),
  );
  return solveLinear(
    session,
    { ...request, data },
    {
      loss,
      l1Ratio: options.l1Ratio,
      ...describeLambdas(options),
      schedule: options.schedule,
      fitIntercept: options.fitIntercept,
      tol: request.tol ?? defaultTol,
      maxIter: request.maxIter ?? defaultMaxIter,
      ...warmStartOptions(request),
    },
  );
}

/** Weights of the model that training continues from. */
function warmStartOptions({ from }: Request) {
  if (from === undefined) return {};
  return {
    from: { weights: tensorAddress(from, 'weights'), intercept: tensorAddress(from, 'intercept') },
  };
}

/** Trains with --updates independent, which runs the program linear-phases. */
async function trainScheduled(
  session: Session,
  request: Request,
): Promise<FitResult<ClassifierFacts>> {
  const { data, options, tol = defaultTol } = request;
  const penalty = { l1Ratio: options.l1Ratio, ...describeLambdas(options) };
  const lossOptions = {
    loss: 'logistic',
    classWeights: resolveClassWeights(options, data),
    tol,
  } as const;
  const problem = {
    ...penalty,
    ...lossOptions,
    ...warmStartOptions(request),
    ...({ relativeTo: 'objective' } as const),
  };
  const solved = await solveIndependent(session, request, problem);
  const { found, coefficients, metrics, nIter, converged, path: values } = solved;
  const { objective, gap, diverged, nonzeros } = found;
  const facts = { intercept: options.fitIntercept };
  const tensors = splitWeights(coefficients, data);
  const trainAccuracy = await computeLinearAccuracy(session, data, {
    ...tensors,
    width: 1,
    hasIntercept: options.fitIntercept,
  });
  return {
    run: solved.run,
    facts,
    tensors,
    nIter,
    objective,
    gap: gap / objective,
    tol,
    converged,
    ...(diverged === 1 && { stalled: 'divergence' }),
    ...(values.length > 1 && { path: { values, bestIndex: values.length - 1 } }),
    metrics: {
      ...(penalty.lambda === undefined && { lambda: values.at(-1)?.lambda ?? NaN }),
      trainAccuracy,
      nonzeros,
      ...metrics,
    },
  };
}

async function train(session: Session, request: Request): Promise<FitResult<ClassifierFacts>> {
  const { data, options } = request;
  requireTwoClasses('logistic', data);
  checkLambdas(options);
  if (request.from !== undefined && options.path > 0) session.warn(pathIgnoresWarmStart);
  if (options.updates === 'independent') {
    rejectSampleWeights(data);
    return trainScheduled(session, request);
  }
  const { at, wrong, values, ...solution } = await solve(session, request);
  const tensors = splitWeights(at, data);
  const model = { ...tensors, width: 1, hasIntercept: options.fitIntercept };
  const { path, lambda } = options;
  const bestIndex = values.length - 1;
  return {
    ...solution,
    tensors,
    tol: request.tol ?? defaultTol,
    facts: { intercept: options.fitIntercept, ...(path > 1 && { path: values }) },
    ...(path > 1 && { path: { values, bestIndex } }),
    metrics: {
      ...(lambda === undefined && { lambda: values[bestIndex]?.lambda ?? NaN }),
      trainAccuracy: await (data.offsets === undefined
        ? computeLinearAccuracy(session, data, model, wrong)
        : computeAccuracyWithOffsets(session, data, model)),
      nonzeros: values[bestIndex]!.nonzeros,
    },
  };
}

/** Memory and partitions are planned before the variant is selected. */
const describeObjective = ({ classes }: Samples, l1Ratio: number) => ({
  loss: classes.length > 2 ? ({ kind: 'softmax' } as const) : loss,
  l1Ratio,
});

const binary = defineModel<'samples', typeof logisticOptions, ColumnFacts & ClassifierFacts>({
  name: 'logistic',
  summary: 'logistic regression, for any number of classes',
  traits: { family: 'linear', duration: 'short' },
  formula: [
    '(1/n) Σ_i c_i ln(1 + exp(−y_i z_i)) + λ (α ‖w‖₁ + (1 − α)/2 ‖w‖²)',
    'z = w·x + b, b is not regularized; y = −1 for the first class, 1 for the second',
    'c_i: sample weight times class weight',
    'more than two classes: mlr is trained instead, with its defaults',
  ].join('\n'),
  purpose: 'column',
  everyday: ['standardize', 'classWeight', 'sampleWeight', 'C', 'l1Ratio'],
  input: 'samples',
  rebalancing: 'exact',
  weighsWords: true,
  columnJudge: 'self',
  scalePenalty: createPenaltyScaler('C', getDefaultC),
  defaultMaxIter,
  tol: dualityGapTolerance(defaultTol),
  options: logisticOptions,
  linkedSettings: [penaltyNames],
  unused: ({ updates, path }) => ({
    ...lockStepOnly,
    ...(updates === 'joint' && unusedIfJoint),
    pathRatio: path === 0 && msg`without --path`,
  }),
  mustNotSpill({ updates }) {
    return updates === 'independent' ? msg`--updates independent keeps rows` : undefined;
  },
  needs: (estimate, options) =>
    estimateLinearBytes(estimate, describeObjective(estimate.data, options.l1Ratio), options),
  spreads: canShardVectors,
  countPartitions: countRowPartitions,
  choosePartitions: (data, { l1Ratio, updates }, hosts) =>
    updates === 'joint'
      ? chooseLinearPartitions(data, describeObjective(data, l1Ratio), hosts)
      : undefined,
  state: checkLogisticState,
  axes: linearAxes,
  perColumn: {},
  train: addEstimates(
    resolveThenTrain(
      (_, { data }: Request, resolver: Resolver<Pick<Values, 'C'>>) =>
        resolveC(resolver, getDefaultC(data)),
      addStandardization(addInversePenalty<Values, ClassifierFacts>(train), () => 1),
    ),
    ({ classes }, { classWeight, positiveWeight }) =>
      classes.length === 2 && classWeight === 'none' && positiveWeight === 1 ? 1 : undefined,
  ),
  explain: explainLinearClassifier,
  predict: predictClasses,
});

export const logistic = {
  ...binary,
  variants: [binary, mlr],
  selectVariant: createVariantRule(binary, mlr),
};
