// svr: linear regression that ignores small errors, dense and sparse.
//
//   objective   `formula` below; with --loss hinge max(…) itself, not its square
//   gap         (objective − dual) / objective: an upper bound on the relative distance from the optimum
//   solver      ../solvers/dual-svm/program.ts; squares.ts for the squared loss on wide sparse rows on several hosts
//   warm start  weights and intercept: kept as the best so far until better ones are found
import { SystemError } from '../../../base/errors.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { defineModel } from '../../core/define.ts';
import type { Learnt } from '../../core/learnt.ts';
import type { Session, TrainRequest } from '../../core/model.ts';
import { largestGap, type ValuesOf } from '../../core/options.ts';
import {
  evaluateLine,
  firstLine,
  linearNumbers,
  spreadOfLabels,
  withInterval,
  withNumber,
} from '../shared/numbers.ts';
import { oneHostFor } from '../shared/several-hosts.ts';
import { scaledBytes } from '../shared/scaled-rows.ts';
import { standardizing } from '../shared/standardize.ts';
import { svrOptions } from './options.ts';
import { defaultPasses, defaultTolerance, marginNeeds, solveMargin } from './solve.ts';
import { lockStepOnly } from '../../core/unused.ts';
import { weightOf, weightsInMemory } from '../../core/weighing.ts';
import { estimateDeviation } from '../../../data/label-scaling.ts';
import { computeOrdinaryShare } from '../shared/outlier-tolerance.ts';

type Request = TrainRequest<Samples, ValuesOf<typeof svrOptions>>;

/** Default ε of the hinge loss as a share of the labels' robust deviation. */
const epsilonShare = 0.1;

/** By default errors are squared, which predicts the mean. With a given ε, errors up to ε cost nothing. */
const isSquared = ({ loss, epsilon }: Pick<Request['options'], 'loss' | 'epsilon'>): boolean =>
  (loss ?? (epsilon === undefined ? 'squared' : 'hinge')) === 'squared';

/** λ and ε. Their defaults follow the labels' scale, so that the model does not depend on the labels' unit. */
async function scaleOf(session: Session, { data, options }: Request) {
  const { lambda, epsilon } = options;
  if (isSquared(options)) {
    return { lambda: lambda ?? 1 / weightOf(data), epsilon: epsilon ?? 0 };
  }
  if (lambda !== undefined && epsilon !== undefined) return { lambda, epsilon };
  const spread =
    session.keeping?.hasRawLabels === true
      ? (await spreadOfLabels(session, data, { intercept: true })) || 1
      : estimateDeviation(data);
  return {
    lambda: lambda ?? 1 / (weightOf(data) * spread),
    epsilon: epsilon ?? epsilonShare * spread,
  };
}

async function solve(session: Session, request: Request): Promise<Learnt> {
  const { data, options, from } = request;
  const { lambda, epsilon } = await scaleOf(session, request);
  const { tolerance = defaultTolerance } = request;
  const gapScale = isSquared(options) ? 1 : await computeOrdinaryShare(session, data);
  const { found, out } = await solveMargin(
    session,
    { ...request, tolerance: tolerance * gapScale },
    {
      ...({ task: 'numbers', squared: isSquared(options) } as const),
      lambda,
      epsilon,
      intercept: options.intercept,
      classWeights: [1, 1],
      ...(from && { from: firstLine(session, from) }),
    },
  );
  const tensors = { weights: out, intercept: out + data.columns * 4 };
  const intercept = session.host.arena.f32[tensors.intercept / 4]!;
  // Compute the RMSE here: with --standardize, the weights match the scaled `data` only until they are converted back.
  const { rmse = 0 } = await evaluateLine(session, { weights: out, intercept }, data);
  const metrics = { trainRmse: rmse };
  const facts = { intercept: options.intercept, lambda, epsilon, path: [] };
  return { ...found, tolerance, ...(gapScale < 1 && { gapScale }), facts, tensors, metrics };
}

const standardized = withNumber(standardizing(solve, () => 1));

function train(session: Session, request: Request): Promise<Learnt> {
  if (request.data.rows > 0) return standardized(session, request);
  throw new SystemError('ERR_DATA', 'svr needs at least 1 row, got 0');
}

export const svr = defineModel({
  ...linearNumbers,
  name: 'svr',
  summary: 'a number; can ignore small errors (support vector regression)',
  formula: [
    '(1/n) Σ_i c_i max(0, |y_i − z_i| − ε)² + λ/2 ‖w‖²',
    'z = w·x + b, b is not penalized; c_i: weight of the row',
  ].join('\n'),
  purpose: 'column',
  everyday: ['standardize', 'weights', 'interval', 'lambda', 'epsilon'],
  defaultPasses,
  tolerance: largestGap(defaultTolerance),
  options: svrOptions,
  unused: () => lockStepOnly,
  cutBy: (data, options, hosts) => oneHostFor(data, hosts, isSquared(options)),
  mustNotSpill({ weights, interval }) {
    if (weights !== undefined) return weightsInMemory;
    return interval === undefined ? undefined : '--interval keeps rows';
  },
  needs: (sketched, options) =>
    scaledBytes(sketched.data, options) +
    marginNeeds(sketched, { task: 'numbers', squared: isSquared(options) }),
  perColumn: {},
  train: withInterval(train),
});
