// logistic: binary logistic regression with L1, L2 or both (elastic net), dense and sparse.
//
//   objective   `formula` below
//   gap         (objective − dual) / objective: an upper bound on the relative distance from the optimum
//   solver      src/models/linear/solvers/newton/program.ts
//   warm start  weights and intercept, for one λ; a path begins at its first λ, where weights are 0
import { linearAxes } from '../axes.ts';
import { SystemError } from '../../../base/errors.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { largestGap, type ValuesOf } from '../../core/options.ts';
import { weightsFrom } from '../shared/class-weights.ts';
import { pathBeginsAnew, type Lambdas } from '../shared/lambdas.ts';
import { explainClass } from '../shared/explain.ts';
import { estimating } from '../shared/estimates.ts';
import { standardizing } from '../shared/standardize.ts';
import { unusedIfJoint, refuseWeights, solveIndependent } from '../shared/independent.ts';
import { placeSoftmax, placeWeights, predictWith, evaluateAt } from '../mlr/predict.ts';
import type { Session, TrainRequest } from '../../core/model.ts';
import { lossesNeed, solveLosses, type Solved } from '../solvers/newton/solve.ts';
import { canSpread, fewLanes } from '../solvers/newton/layout.ts';
import { tensorAt } from '../../core/begin.ts';
import { requireTwoClasses } from '../../core/labels.ts';
import { columnFacts, defineModel } from '../../core/define.ts';
import type { Learnt } from '../../core/learnt.ts';
import { logisticOptions } from './options.ts';
import { logisticState } from '../stored.ts';
import { lockStepOnly } from '../../core/unused.ts';
import { weightOf, weightsInMemory } from '../../core/weighing.ts';

type Values = ValuesOf<typeof logisticOptions>;
type Request = TrainRequest<Samples, Values>;

const defaultTolerance = 1e-5;
/** Maximum passes for one λ. Coordinate descent over the columns counts as passes too. */
const defaultPasses = 10_000;
/** The requested λ: a path, a share of λmax, or one value. The default 1/n is C = 1 in scikit-learn and liblinear. */
function lambdasFrom(options: Values, data: Samples): Lambdas {
  const { lambda = 1 / weightOf(data), lambdaRatio, path, pathRatio } = options;
  const one = path === 0 && lambdaRatio === undefined;
  return {
    lambda: one ? lambda : undefined,
    lambdaRatio: lambdaRatio ?? 0,
    path,
    pathRatio,
  };
}

function checkLambdas(options: Values, data: Samples): void {
  const wrong = (rule: string): never => {
    throw new SystemError('ERR_CONFIG', `logistic: ${rule}`);
  };
  const { lambda } = lambdasFrom(options, data);
  if (options.lambda !== undefined && lambda === undefined) {
    wrong('--lambda is one value, --path and --lambda-ratio choose their own: leave one out');
  }
  if (lambda === undefined && options.l1Ratio === 0) {
    wrong('--l1-ratio 0 has no λmax, for weights are never all 0: give --lambda');
  }
}

function solve(session: Session, request: Request): Promise<Solved> {
  const { data, options: given } = request;
  return solveLosses(session, request, {
    alpha: given.l1Ratio,
    ...lambdasFrom(given, data),
    schedule: given.schedule,
    intercept: given.intercept,
    classWeights: weightsFrom(given, 2),
    tolerance: request.tolerance ?? defaultTolerance,
    passes: request.passes ?? defaultPasses,
    ...firstWeights(request),
  });
}

/** Weights of the model that training continues from. */
function firstWeights({ from }: Request) {
  if (from === undefined) return {};
  return { from: { weights: tensorAt(from, 'weights'), intercept: tensorAt(from, 'intercept') } };
}

/** The weights start at `at`, and the intercept follows them. */
function tensorsAt(at: number, { columns }: Samples) {
  return { weights: at, intercept: at + columns * 4 };
}

/** Trains with --updates independent, which runs the program linear-phases. */
async function trainByPhases(session: Session, request: Request): Promise<Learnt> {
  const { data, options, tolerance = defaultTolerance } = request;
  const penalty = { alpha: options.l1Ratio, ...lambdasFrom(options, data) };
  const own = { loss: 'logistic', classWeights: weightsFrom(options, 2), tolerance } as const;
  const given = {
    ...penalty,
    ...own,
    ...firstWeights(request),
    ...({ relativeTo: 'objective' } as const),
  };
  const solved = await solveIndependent(session, request, given);
  const { found, coefficients, metrics, passes, converged, path: values } = solved;
  const { objective, gap, diverged, nonzeros } = found;
  const facts = { intercept: options.intercept };
  const tensors = tensorsAt(coefficients, data);
  const softmax = placeWeights(
    session,
    { ...tensors, width: 1 },
    { ...columnFacts(data), ...facts },
  );
  const { wrong } = await evaluateAt(session, data, softmax);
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

async function train(session: Session, request: Request): Promise<Learnt> {
  const { data, options } = request;
  requireTwoClasses('logistic', session, data);
  checkLambdas(options, data);
  if (request.from !== undefined && options.path > 0) session.warn(pathBeginsAnew);
  if (options.updates === 'independent') {
    refuseWeights(data);
    return trainByPhases(session, request);
  }
  const { at, wrong, nonzeros, values, ...found } = await solve(session, request);
  const { path, lambda } = lambdasFrom(options, data);
  const chosen = values.length - 1;
  return {
    ...found,
    tensors: tensorsAt(at, data),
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
  summary: 'a yes-or-no question (logistic regression)',
  formula: [
    '(1/n) Σ_i c_i ln(1 + exp(−y_i z_i)) + λ (α ‖w‖₁ + (1 − α)/2 ‖w‖²)',
    'z = w·x + b, b is not penalized; y = −1 for the first class, 1 for the second',
    'c_i: weight of the row, times that of its class',
  ].join('\n'),
  purpose: 'column',
  everyday: ['standardize', 'classWeight', 'weights', 'lambda', 'l1Ratio'],
  input: 'samples',
  weighsWords: true,
  defaultPasses,
  tolerance: largestGap(defaultTolerance),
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
  needs: (sketched, { l1Ratio: alpha, path, intercept, standardize }) =>
    lossesNeed(sketched, { alpha, path, intercept, standardize }),
  spreads: canSpread,
  cutBy: (data, { l1Ratio, updates }) =>
    l1Ratio === 0 && updates === 'joint' ? fewLanes(data) : undefined,
  state: logisticState,
  axes: linearAxes,
  perColumn: {},
  train: estimating(
    standardizing(
      train,
      () => 1,
      ({ l1Ratio, updates }) => l1Ratio > 0 && updates === 'joint',
    ),
    ({ classes }, { classWeight, positiveWeight }) =>
      classes.length === 2 && classWeight === 'none' && positiveWeight === 1 ? 1 : undefined,
  ),
  explain: explainClass,
  predict: (session, trained, data, options) =>
    predictWith(session, data, { ...placeSoftmax(session, trained), ...options }),
});
