// logistic: binary logistic regression with L1, L2 or both (elastic net), dense and sparse.
//
//   objective   `formula` below
//   gap         (objective − dual) / objective: an upper bound on the relative distance from the optimum
//   solver      src/models/linear/solvers/newton/program.ts
//   warm start  weights and intercept, for one λ; a path begins at its first λ, where weights are 0
import { linearAxes } from '../axes.ts';
import { SystemError } from '../../../base/errors.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { dualityGapTolerance, type OptionValues } from '../../core/options.ts';
import { resolveClassWeights } from '../shared/class-weights.ts';
import { pathIgnoresWarmStart, type LambdaOptions } from '../shared/lambdas.ts';
import { explainLinearClassifier } from '../shared/explain.ts';
import { addEstimates } from '../shared/estimates.ts';
import { addStandardization } from '../shared/standardize.ts';
import { unusedIfJoint, rejectSampleWeights, solveIndependent } from '../shared/independent.ts';
import { loadSoftmax, layOutWeights, predictSoftmax, evaluateSoftmax } from '../shared/predict.ts';
import type { Session, TrainRequest } from '../../core/model.ts';
import { estimateNewtonBytes, solveNewton, type NewtonSolution } from '../solvers/newton/solve.ts';
import { canShardVectors } from '../solvers/newton/layout.ts';
import { chooseLogisticPartitions } from '../shared/sharding-policy.ts';
import { tensorAddress } from '../../core/warm-start-checks.ts';
import { requireTwoClasses } from '../../core/labels.ts';
import { columnMetadata, defineModel } from '../../core/define.ts';
import type { FitResult } from '../../core/fit-result.ts';
import { logisticOptions } from './options.ts';
import { checkLogisticState } from '../stored.ts';
import { lockStepOnly } from '../../core/unused.ts';
import { weightOf, weightsInMemory } from '../../core/sample-weights.ts';

type Values = OptionValues<typeof logisticOptions>;
type Request = TrainRequest<Samples, Values>;

const defaultTolerance = 1e-5;
/** Maximum passes for one λ. Coordinate descent over the columns counts as passes too. */
const defaultPasses = 10_000;
/** The requested λ: a path, a fraction of λmax, or one value. The default 1/n is C = 1 in scikit-learn and liblinear. */
function resolveLambdas(options: Values, data: Samples): LambdaOptions {
  const { lambda = 1 / weightOf(data), lambdaRatio, path, pathRatio } = options;
  const isSingle = path === 0 && lambdaRatio === undefined;
  return {
    lambda: isSingle ? lambda : undefined,
    lambdaRatio: lambdaRatio ?? 0,
    path,
    pathRatio,
  };
}

function checkLambdas(options: Values, data: Samples): void {
  const fail = (rule: string): never => {
    throw new SystemError('ERR_CONFIG', `logistic: ${rule}`);
  };
  const { lambda } = resolveLambdas(options, data);
  if (options.lambda !== undefined && lambda === undefined) {
    fail(
      '--lambda sets a single value, but --path and --lambda-ratio choose their own: remove one of them',
    );
  }
  if (lambda === undefined && options.l1Ratio === 0) {
    fail('--l1-ratio 0 has no λmax, because L2 never zeroes all weights: set --lambda');
  }
}

function solve(session: Session, request: Request): Promise<NewtonSolution> {
  const { data, options } = request;
  return solveNewton(session, request, {
    alpha: options.l1Ratio,
    ...resolveLambdas(options, data),
    schedule: options.schedule,
    intercept: options.intercept,
    classWeights: resolveClassWeights(options, 2),
    tolerance: request.tolerance ?? defaultTolerance,
    passes: request.passes ?? defaultPasses,
    ...warmStartOptions(request),
  });
}

/** Weights of the model that training continues from. */
function warmStartOptions({ from }: Request) {
  if (from === undefined) return {};
  return {
    from: { weights: tensorAddress(from, 'weights'), intercept: tensorAddress(from, 'intercept') },
  };
}

/** The weights start at `at`, and the intercept follows them. */
function locateTensors(at: number, { columns }: Samples) {
  return { weights: at, intercept: at + columns * 4 };
}

/** Trains with --updates independent, which runs the program linear-phases. */
async function trainScheduled(session: Session, request: Request): Promise<FitResult> {
  const { data, options, tolerance = defaultTolerance } = request;
  const penalty = { alpha: options.l1Ratio, ...resolveLambdas(options, data) };
  const lossOptions = {
    loss: 'logistic',
    classWeights: resolveClassWeights(options, 2),
    tolerance,
  } as const;
  const problem = {
    ...penalty,
    ...lossOptions,
    ...warmStartOptions(request),
    ...({ relativeTo: 'objective' } as const),
  };
  const solved = await solveIndependent(session, request, problem);
  const { found, coefficients, metrics, passes, converged, path: values } = solved;
  const { objective, gap, diverged, nonzeros } = found;
  const facts = { intercept: options.intercept };
  const tensors = locateTensors(coefficients, data);
  const softmax = layOutWeights(
    session,
    { ...tensors, width: 1 },
    { ...columnMetadata(data), ...facts },
  );
  const { wrong } = await evaluateSoftmax(session, data, softmax);
  return {
    run: solved.run,
    facts,
    tensors,
    passes,
    objective,
    gap: gap / objective,
    tolerance,
    converged,
    ...(diverged === 1 && { stalled: 'divergence' }),
    ...(values.length > 1 && { path: { values, chosen: values.length - 1 } }),
    metrics: {
      ...(penalty.lambda === undefined && { lambda: values.at(-1)?.lambda ?? NaN }),
      trainAccuracy: 1 - wrong / data.rows,
      nonzeros,
      ...metrics,
    },
  };
}

async function train(session: Session, request: Request): Promise<FitResult> {
  const { data, options } = request;
  requireTwoClasses('logistic', session, data);
  checkLambdas(options, data);
  if (request.from !== undefined && options.path > 0) session.warn(pathIgnoresWarmStart);
  if (options.updates === 'independent') {
    rejectSampleWeights(data);
    return trainScheduled(session, request);
  }
  const { at, wrong, nonzeros, values, ...solution } = await solve(session, request);
  const { path, lambda } = resolveLambdas(options, data);
  const chosen = values.length - 1;
  return {
    ...solution,
    tensors: locateTensors(at, data),
    facts: { intercept: options.intercept, ...(path > 1 && { path: values }) },
    ...(path > 1 && { path: { values, chosen } }),
    metrics: {
      ...(lambda === undefined && { lambda: values[chosen]?.lambda ?? NaN }),
      trainAccuracy: 1 - wrong / data.rows,
      nonzeros,
    },
  };
}

export const logistic = defineModel({
  name: 'logistic',
  summary: 'logistic regression (binary classification)',
  formula: [
    '(1/n) Σ_i c_i ln(1 + exp(−y_i z_i)) + λ (α ‖w‖₁ + (1 − α)/2 ‖w‖²)',
    'z = w·x + b, b is not regularized; y = −1 for the first class, 1 for the second',
    'c_i: sample weight times class weight',
  ].join('\n'),
  purpose: 'column',
  everyday: ['standardize', 'classWeight', 'weights', 'lambda', 'l1Ratio'],
  input: 'samples',
  weighsWords: true,
  defaultPasses,
  tolerance: dualityGapTolerance(defaultTolerance),
  options: logisticOptions,
  unused: ({ updates, path }) => ({
    ...lockStepOnly,
    ...(updates === 'joint' && unusedIfJoint),
    pathRatio: path === 0 && 'without --path',
  }),
  mustNotSpill({ updates, weights }) {
    if (weights !== undefined) return weightsInMemory;
    return updates === 'independent' ? '--updates independent keeps rows' : undefined;
  },
  needs: (estimate, { l1Ratio: alpha, path, intercept, standardize }) =>
    estimateNewtonBytes(estimate, { alpha, path, intercept, standardize }),
  spreads: canShardVectors,
  cutBy: (data, { l1Ratio, updates }, hosts) =>
    updates === 'joint' ? chooseLogisticPartitions(data, hosts, l1Ratio) : undefined,
  state: checkLogisticState,
  axes: linearAxes,
  perColumn: {},
  train: addEstimates(
    addStandardization(
      train,
      () => 1,
      ({ l1Ratio, updates }) => l1Ratio > 0 && updates === 'joint',
    ),
    ({ classes }, { classWeight, positiveWeight }) =>
      classes.length === 2 && classWeight === 'none' && positiveWeight === 1 ? 1 : undefined,
  ),
  explain: explainLinearClassifier,
  predict: (session, trained, data, options) =>
    predictSoftmax(session, data, { ...loadSoftmax(session, trained), ...options }),
});
