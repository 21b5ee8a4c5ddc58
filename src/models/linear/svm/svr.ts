// svr: linear regression that ignores small errors, dense and sparse.
//
//   objective   `formula` below; with --loss epsilon_insensitive max(…) itself, not its square
//   gap         (objective − dual) / objective: an upper bound on the relative distance from the optimum
//   solver      ../solvers/choose.ts
//   warm start  weights and intercepts
import { SystemError } from '../../../base/errors.ts';
import { msg } from '../../../base/message.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { defineModel } from '../../core/define.ts';
import type { FitResult } from '../../core/train/fit-result.ts';
import type { Session, TrainRequest, ColumnFacts } from '../../core/model.ts';
import {
  dualityGapTolerance,
  resolveOptions,
  type OptionValues,
} from '../../core/options/options.ts';
import {
  evaluateRegression,
  loadWarmStartWeights,
  linearRegressionBase,
  addIntervalSupport,
  storeInterceptAsMetadata,
} from '../shared/regression.ts';
import { addStandardization } from '../shared/standardize.ts';
import { isSquared, svrOptions } from './options.ts';
import { defaultMaxIter, defaultTol, solveMargin } from './solve.ts';
import { lockStepOnly } from '../../core/options/unused.ts';
import { estimateDeviation } from '../../core/prepare/label-deviation.ts';
import { computeInlierFraction } from '../shared/outlier-tolerance.ts';
import type { Loss } from '../solvers/problem.ts';
import { chooseLinearPartitions } from '../solvers/hosts.ts';
import { estimateLinearBytes } from '../solvers/solve.ts';
import { countRowPartitions } from '../../core/parallel/partition-count.ts';
import { createPenaltyScaler, getDefaultC } from '../shared/default-penalty.ts';
import { addInversePenalty, penaltyNames, resolveC } from '../shared/inverse-penalty.ts';
import {
  estimateInterceptColumnBytes,
  hasInterceptColumn,
  interceptColumnInMemory,
} from './intercept-column.ts';
import { resolveThenTrain, type Resolver } from '../../core/settings/resolver.ts';
import type { RegressionFacts, UnsavedRegressionFacts } from '../shared/facts.ts';

type Values = OptionValues<typeof svrOptions>;
type Chosen = Pick<Values, 'C' | 'loss'>;
type Request = TrainRequest<Samples, Values & { readonly lambda: number }>;

const describeLoss = (options: Values): Loss => ({
  kind: isSquared(options) ? 'squared-epsilon-insensitive' : 'epsilon-insensitive',
  parameter: options.epsilon ?? 0,
});

/** The default of the hinge loss follows the labels' scale, so that the model does not depend on their unit. */
const findDefaultC = (data: Samples, options: Parameters<typeof isSquared>[0]) =>
  getDefaultC(data) * (isSquared(options) ? 1 : estimateDeviation(data));

function resolveSvr(
  _: Session,
  { data }: TrainRequest<Samples, Values>,
  resolver: Resolver<Chosen>,
) {
  const loss = isSquared(resolver.fixed) ? 'squared_epsilon_insensitive' : 'epsilon_insensitive';
  resolver.applyRule('svr-loss', { loss });
  resolveC(resolver, findDefaultC(data, resolver.fixed));
}

async function solve(
  session: Session,
  request: Request,
): Promise<FitResult<UnsavedRegressionFacts>> {
  const { data, options, from } = request;
  const { lambda, epsilon = 0 } = options;
  const { tol = defaultTol } = request;
  const gapScale = isSquared(options) ? 1 : await computeInlierFraction(session, data);
  const { fit: found, tensors } = await solveMargin(
    session,
    { ...request, tol: tol * gapScale },
    {
      loss: describeLoss(options),
      lambda,
      fitIntercept: options.fitIntercept,
      interceptScaling: options.interceptScaling,
      ...(from && { from: loadWarmStartWeights(session, from) }),
    },
  );

  const intercept = session.host.arena.f32[tensors.intercept / 4]!;
  // Compute the RMSE here: with --standardize, the weights match the scaled `data` only until they are converted back.
  const { rmse = 0 } = await evaluateRegression(session, { ...tensors, intercept }, data);
  const metrics = { trainRmse: rmse };
  const facts = { intercept: options.fitIntercept, lambda, epsilon, path: [] };
  return { ...found, tol, ...(gapScale < 1 && { gapScale }), facts, tensors, metrics };
}

const standardized = storeInterceptAsMetadata(addStandardization(solve, () => 1));

function train(session: Session, request: Request): Promise<FitResult<RegressionFacts>> {
  if (request.data.rows > 0) return standardized(session, request);
  throw new SystemError('ERR_DATA', 'svr needs at least 1 row, got 0');
}

export const svr = defineModel<'samples', typeof svrOptions, ColumnFacts & RegressionFacts>({
  ...linearRegressionBase,
  name: 'svr',
  summary: 'support vector regression',
  traits: { family: 'linear', isRobust: true, duration: 'short' },
  rebalancing: 'exact',
  formula: [
    '(1/n) Σ_i c_i max(0, |y_i − z_i| − ε)² + λ/2 ‖w‖²',
    'z = w·x + b, b is not regularized; c_i: sample weight',
  ].join('\n'),
  purpose: 'column',
  everyday: ['standardize', 'sampleWeight', 'interval', 'C', 'epsilon'],
  defaultMaxIter,
  tol: dualityGapTolerance(defaultTol),
  options: svrOptions,
  unused: () => lockStepOnly,
  countPartitions: countRowPartitions,
  choosePartitions: (data, options, hosts) =>
    chooseLinearPartitions(data, { loss: describeLoss(options), l1Ratio: 0 }, hosts),
  findSingleHostOption: ({ interval }) => (interval === undefined ? undefined : msg`--interval`),
  mustNotSpill({ interval, ...options }) {
    if (hasInterceptColumn(options)) return interceptColumnInMemory;
    return interval === undefined ? undefined : msg`--interval keeps rows`;
  },
  needs: (estimate, options) =>
    estimateInterceptColumnBytes(estimate.data, options) +
    estimateLinearBytes(estimate, { loss: describeLoss(options), l1Ratio: 0 }, options),
  perColumn: {},
  columnJudge: 'self',
  predictsMedian: (options) => !isSquared(resolveOptions(svrOptions, options)),
  linkedSettings: [penaltyNames],
  scalePenalty: createPenaltyScaler('C', (data, options) =>
    findDefaultC(data, resolveOptions(svrOptions, options)),
  ),
  train: addIntervalSupport(
    resolveThenTrain(resolveSvr, addInversePenalty<Values, RegressionFacts>(train)),
  ),
});
