// elastic-net with losses other than the squared one: generalized linear models of counts and amounts, and the Huber
// loss for numbers with outliers.
//
//   objective   (1/n) Σ_i c_i f(y_i, z_i) + λ (α ‖β‖₁ + (1−α)/2 ‖β‖²)        z = x·β + b, b is not penalized
//
//   poisson, gamma, tweedie   f is half the unit deviance of y from the mean: exp(z), or e exp(z) with --exposure e
//   huber                     f is (y − z)²/2 up to |y − z| = δ, and its tangent beyond
//
// Newton's method minimizes these losses (assembly/primal/losses.ts). The duality gap is relative
// to the objective.
import { throwConfigError } from '../../../base/errors.ts';
import { msg } from '../../../base/message.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { FitResult } from '../../core/train/fit-result.ts';
import type { Session, TrainRequest } from '../../core/model.ts';
import { checkTargets } from '../../core/options/regression-loss.ts';
import { addAlphas, type OptionValues } from '../../core/options/options.ts';
import { resolveThenTrain, type Resolver } from '../../core/settings/resolver.ts';
import { muteSession } from '../../core/holdout/fold-model.ts';
import { estimateResidualDeviation, searchDelta } from '../../core/prepare/huber-delta.ts';
import { weightOf } from '../../core/prepare/sample-weights.ts';
import {
  defaultLambdaRatio,
  type elasticNetOptions,
  type LambdaSettings,
} from '../lasso/options.ts';
import { safeRowsPerColumn } from '../shared/default-penalty.ts';
import { encodeLoss, resolveLoss } from './losses.ts';
import { balancePenalties, pathIgnoresWarmStart } from '../shared/lambdas.ts';
import {
  loadWarmStartWeights,
  predictRegression,
  storeInterceptAsMetadata,
} from '../shared/regression.ts';
import { addStandardization } from '../shared/standardize.ts';
import { estimateDeviation } from '../../core/prepare/label-deviation.ts';
import { computeInlierFraction } from '../shared/outlier-tolerance.ts';
import { solveLinear, splitWeights } from '../solvers/solve.ts';
import type { RegressionFacts, UnsavedRegressionFacts } from '../shared/facts.ts';
import { getReplayed } from '../../core/settings/settings.ts';

type Values = OptionValues<typeof elasticNetOptions> & LambdaSettings;
type Request = TrainRequest<Samples, Values>;

const defaultTol = 1e-6;
const preliminaryTolerance = 1e-4;
const defaultMaxIter = 10_000;

/** @throws ERR_CONFIG for options that only the squared loss has */
function checkOptions({ loss, cv, updates, alpha, l1Ratio, path, nonNegative }: Values): void {
  if (nonNegative) throwConfigError(msg`--non-negative is for --loss squared_error, got ${loss}`);
  if (updates === 'independent')
    throwConfigError(msg`--updates independent is for --loss squared_error, got ${loss}`);
  if ((path > 0 || cv > 0) && alpha !== undefined) {
    throwConfigError(msg`--alpha sets a single value, but --path and --cv choose their own`);
  }
  if (l1Ratio === 0 && alpha === undefined) {
    throwConfigError(
      msg`--l1-ratio 0 has no λmax, because L2 never zeroes all coefficients: set --alpha`,
    );
  }
}

/** From this many rows on, the default ratio falls with their number, like the default of an L2 penalty. */
const fullRatioRows = 1000;

/** A wide table keeps the full ratio: it needs the penalty. */
function getDefaultRatio(data: Samples): number {
  const rows = weightOf(data);
  const isWide = rows < safeRowsPerColumn * data.columns;
  return defaultLambdaRatio * (isWide ? 1 : Math.min(1, fullRatioRows / rows));
}

async function solve(
  session: Session,
  request: Request,
): Promise<FitResult<UnsavedRegressionFacts>> {
  const { data, options, from, tol = defaultTol, maxIter = defaultMaxIter } = request;
  const { l1Ratio, alphaRatio = 0, fitIntercept } = options;
  const loss = resolveLoss(request);
  // With a log link, the coefficients do not grow with the labels.
  const isBalanced =
    loss.kind === 'huber' &&
    options.alpha === undefined &&
    getReplayed(request, 'balancesPenalties') !== false;
  const ratio = isBalanced ? balancePenalties(l1Ratio, estimateDeviation(data)) : l1Ratio;
  const gapScale = loss.kind === 'huber' ? await computeInlierFraction(session, data) : 1;
  const solved = await solveLinear(session, request, {
    ...options,
    loss: encodeLoss(loss),
    lambda: options.alpha,
    l1Ratio: ratio,
    lambdaRatio: alphaRatio,
    fitIntercept,
    tol: tol * gapScale,
    maxIter,
    ...(from && { from: loadWarmStartWeights(session, from) }),
  });
  const { at, values, wrong: _, ...solution } = solved;
  const chosen = values.at(-1)!;
  const { nonzeros } = chosen;
  return {
    ...solution,
    tol,
    ...(gapScale < 1 && { gapScale }),
    facts: {
      intercept: fitIntercept,
      lambda: chosen.lambda,
      l1Ratio: ratio,
      nonzeros,
      path: values,
      loss,
    },
    tensors: splitWeights(at, data),
    metrics: { alpha: chosen.lambda, nonzeros },
    ...(values.length > 1 && { path: { values: addAlphas(values), bestIndex: values.length - 1 } }),
  };
}

const trainOnce = storeInterceptAsMetadata(addStandardization(solve, () => 1));

/** Huber's δ, from preliminary fits with a single λ. */
function chooseDelta(session: Session, request: Request): Promise<number> {
  const [{ data, options }, { arena }] = [request, session.host];
  const isSearched = options.cv > 0 || options.path > 0;
  const alphaRatio = (!isSearched && options.alphaRatio) || getDefaultRatio(data);
  const muted = muteSession(session);
  return searchDelta(data.labelScale!, async (delta) => {
    const mark = arena.mark();
    const single = { ...options, delta, alphaRatio, path: 0 };
    const tol = preliminaryTolerance;
    const { facts, tensors } = await trainOnce(muted, { ...request, options: single, tol });
    const { weights = 0 } = tensors as Readonly<Record<string, number>>;
    const trained = {
      model: '',
      facts,
      tensors: [{ name: 'weights', shape: [data.columns], at: weights }],
    };
    const { values } = await predictRegression(muted, trained, data);
    const deviation = await estimateResidualDeviation(muted, data, values);
    arena.release(mark);
    // Each coefficient can take one residual to 0.
    const rows = weightOf(data);
    return deviation / Math.max(0, 1 - (Number(facts.nonzeros) + 1) / rows);
  });
}

/** Returns the score of the chosen λ, if folds have chosen it. */
async function resolveLambda(
  session: Session,
  given: Request,
  resolver: Resolver<LambdaSettings & Pick<Values, 'delta'>>,
) {
  const { data, options, from } = given;
  checkOptions(options);
  checkTargets(session.host.arena, data, options);
  if (from !== undefined && options.path > 0) session.warn(pathIgnoresWarmStart);
  const [{ labelScale = 1 }, power] = [
    data,
    { poisson: 1, gamma: 2, tweedie: options.power }[String(options.loss)],
  ];
  const units = power ? { alpha: labelScale ** (2 - power) } : { delta: labelScale };
  if (resolver.followUnits(units) && options.cv > 0) resolver.reopen();
  const huber =
    options.loss === 'huber' &&
    resolver.applyRule('huber-delta', {
      delta: options.delta ?? (await chooseDelta(session, given)),
    });
  const request = { ...given, options: { ...options, ...huber } };
  const loss = resolveLoss(request);
  if (resolver.fixed.bestAlphaRatio !== undefined || options.alpha !== undefined) return undefined;
  if (options.cv === 0) {
    if (options.path === 0)
      resolver.applyRule('glm-penalty', { alphaRatio: getDefaultRatio(data) });
    return undefined;
  }
  const { crossValidate } = await import('./cross-validate.ts');
  const { ratio, ...score } = await crossValidate(session, request, { loss, train: trainOnce });
  resolver.acceptTrial('lambda-path', { bestAlphaRatio: ratio });
  return score;
}

/** Trains with a loss other than the squared one. */
export const trainGeneralLoss = resolveThenTrain(
  resolveLambda,
  async (session, request, score): Promise<FitResult<RegressionFacts>> => {
    const { options } = request;
    const best = options.bestAlphaRatio && { alphaRatio: options.bestAlphaRatio, path: 0 };
    const result = await trainOnce(session, { ...request, options: { ...options, ...best } });
    const path = result.facts.path.map((point) => ({ ...point, ...score }));
    return { ...result, facts: { ...result.facts, path } };
  },
);
