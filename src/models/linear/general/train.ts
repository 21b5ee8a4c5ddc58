// elastic-net with losses other than the squared one: generalized linear models of counts and amounts, and the Huber
// loss for numbers with outliers.
//
//   objective   (1/n) Σ_i c_i f(y_i, z_i) + λ (α ‖β‖₁ + (1−α)/2 ‖β‖²)        z = x·β + b, b is not penalized
//
//   poisson, gamma, tweedie   f is half the unit deviance of y from the mean: exp(z), or e exp(z) with --exposure e
//   huber                     f is (y − z)²/2 up to |y − z| = δ, and its tangent beyond
//
// The solver of logistic regression minimizes these losses (assembly/logistic/losses.ts). The duality gap is relative
// to the objective.
import { refuse } from '../../../base/errors.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { NumberLoss } from '../../metrics/losses.ts';
import type { Learnt } from '../../core/learnt.ts';
import type { Session, TrainRequest } from '../../core/model.ts';
import { checkTargets } from '../../core/number-loss.ts';
import type { ValuesOf } from '../../core/options.ts';
import type { elasticNetOptions } from '../lasso/options.ts';
import { solveLosses } from '../solvers/newton/solve.ts';
import { usualRatio } from '../lasso/options.ts';
import { codeOf, lossOf } from './losses.ts';
import { balancePenalties, pathBeginsAnew } from '../shared/lambdas.ts';
import { firstLine, withNumber } from '../shared/numbers.ts';
import { standardizing } from '../shared/standardize.ts';
import { estimateDeviation } from '../../../data/label-scaling.ts';
import { computeOrdinaryShare } from '../shared/outlier-tolerance.ts';

type Values = ValuesOf<typeof elasticNetOptions>;
type Request = TrainRequest<Samples, Values>;

const defaultTolerance = 1e-6;
const passesMax = 10_000;

/** @throws ERR_CONFIG for options that only the squared loss has */
function checkOptions({ loss, folds, updates, lambda, l1Ratio, path }: Values): void {
  if (updates === 'independent') refuse(`--updates independent is for --loss squared, got ${loss}`);
  if ((path > 0 || folds > 0) && lambda !== undefined) {
    refuse('--lambda is one value, --path and --folds choose their own');
  }
  if (l1Ratio === 0 && lambda === undefined) {
    refuse('--l1-ratio 0 has no λmax, for coefficients are never all 0: give --lambda');
  }
}

async function solve(session: Session, request: Request, loss: NumberLoss): Promise<Learnt> {
  const { data, options, from, tolerance = defaultTolerance, passes = passesMax } = request;
  const { l1Ratio, lambdaRatio = usualRatio, intercept } = options;
  // With a log link, the coefficients do not grow with the labels.
  const isBalanced =
    loss.kind === 'huber' && options.lambda === undefined && session.keeping?.hasRawLabels !== true;
  const alpha = isBalanced ? balancePenalties(l1Ratio, estimateDeviation(data)) : l1Ratio;
  const gapScale = loss.kind === 'huber' ? await computeOrdinaryShare(session, data) : 1;
  const solved = await solveLosses(session, request, {
    ...options,
    loss: codeOf(loss),
    alpha,
    lambdaRatio,
    tolerance: tolerance * gapScale,
    passes,
    ...(from && { from: firstLine(session, from) }),
  });
  const { at, values, nonzeros, wrong: _, ...found } = solved;
  const chosen = values.at(-1)!;
  return {
    ...found,
    tolerance,
    ...(gapScale < 1 && { gapScale }),
    facts: { intercept, lambda: chosen.lambda, alpha, nonzeros, path: values, loss },
    tensors: { weights: at, intercept: at + data.columns * 4 },
    metrics: { lambda: chosen.lambda, nonzeros },
    ...(values.length > 1 && { path: { values, chosen: values.length - 1 } }),
  };
}

/** Trains with a loss other than the squared one. */
export async function trainGeneral(session: Session, request: Request): Promise<Learnt> {
  const { data, options, from } = request;
  checkOptions(options);
  checkTargets(session.host.arena, data, options.loss);
  if (from !== undefined && options.path > 0) session.warn(pathBeginsAnew);
  const loss = lossOf(request);
  const train = standardizing(
    (own, asked: Request) => solve(own, asked, loss),
    () => 1,
    ({ l1Ratio }) => l1Ratio > 0,
  );
  const own = withNumber(train);
  if (options.folds === 0) return own(session, request);
  return (await import('./folds.ts')).trainByFolds(session, request, { loss, train: own });
}
