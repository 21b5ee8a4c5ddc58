// lasso and elastic-net: squared loss with an L1 penalty, or with L1 and L2, on sparse and dense data.
//
//   objective   `formula` below
//   gap         objective − dual: the objective exceeds the optimum by at most the gap; converged when it
//               is at most tolerance · ‖y − ȳ‖²/2n
//   α           without --alpha, --l1-ratio refers to labels of standard deviation 1; α is the equivalent
//               ratio for the unscaled labels
//   solver      ../solvers/working-set/program.ts; lasso is α = 1. Other losses of elastic-net: ../general/train.ts
//   warm start  the coefficients, for one λ; a path begins at its first λ, where all are 0
import { minBy } from '../../../base/lists.ts';
import type { LinkedHosts } from '../../../base/link.ts';
import { throwConfigError, SystemError } from '../../../base/errors.ts';
import { msg, type Message } from '../../../base/message.ts';
import { defaultPartitionCount, type World } from '../../../base/world.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import {
  addAlphas,
  number,
  type PathPoint,
  type OptionValues,
} from '../../core/options/options.ts';
import { preferSingleHost } from '../../core/parallel/single-host.ts';
import { sumGivenWeights } from '../../core/prepare/sample-weights.ts';
import { countEntries, run } from '../../core/train/run.ts';
import { chooseColumnPartitions } from '../shared/columns.ts';
import { createPenaltyScaler } from '../shared/default-penalty.ts';
import { addEstimates } from '../shared/estimates.ts';
import {
  evaluateRegression,
  linearRegressionBase,
  computeLabelStdDev,
  addIntervalSupport,
} from '../shared/regression.ts';
import {
  nothingToAudit,
  type Session,
  type TrainRequest,
  type ColumnFacts,
} from '../../core/model.ts';
import type { LassoSolution } from './independent.ts';
import {
  lambdaCell,
  lambdaCells,
  result,
  resultCells,
  type LassoOptions,
} from '../solvers/working-set/layout.ts';
import { tensorAddress } from '../../core/warm-start/warm-start-checks.ts';
import { checkExposure } from '../../core/options/regression-loss.ts';
import { defineModel } from '../../core/define.ts';
import type { FitResult } from '../../core/train/fit-result.ts';
import {
  elasticNetOptions,
  chooseLambdaMethod,
  lassoOptions,
  toLassoSolverOptions,
  listUnusedLassoOptions,
  listUnusedElasticNetOptions,
  applyDefaultFolds,
  defaultLambdaRatio,
  lambdaNames,
  type LambdaSettings,
  type LassoValues,
} from './options.ts';
import { resolveThenTrain, type Resolver } from '../../core/settings/resolver.ts';
import { balancePenalties, listLambdas, pathIgnoresWarmStart } from '../shared/lambdas.ts';
import { estimateBufferBytes, type SizeEstimate } from '../../core/train/size-estimate.ts';
import {
  estimateDiskColumnBytes,
  estimateColumnFileBytes,
} from '../solvers/working-set/disk-columns.ts';
import { rejectSampleWeights } from '../shared/independent.ts';
import { workingSetProgram } from '../solvers/working-set/program.ts';
import { planFolds } from '../../core/holdout/inner-splits.ts';
import { chooseMethod } from '../solvers/choose.ts';
import { estimateLinearBytes } from '../solvers/solve.ts';
import { countRowPartitions } from '../../core/parallel/partition-count.ts';
import type { RegressionFacts } from '../shared/facts.ts';

const defaultTol = 1e-6;
/** Maximum number of block solves per λ. */
const defaultMaxIter = 1000;

/** Number of partitions for the solver. On several hosts, partitions are distributed to the workers. */
function choosePartitionCount(world: World, { data, partitions }: Request): number {
  return (
    partitions ?? (world.size > 1 ? defaultPartitionCount(world) : chooseColumnPartitions(data))
  );
}

type Request = TrainRequest<Samples, LassoValues>;

function checkOptions(options: LassoOptions, { data, options: given }: Request): void {
  const kind = given.l1Ratio === undefined ? 'lasso' : 'elastic-net';
  if (data.rows === 0) throw new SystemError('ERR_DATA', `${kind} needs at least 1 row, got 0`);
  const { folds, path, l1Ratio, lambda } = options;
  if (folds === 1 || folds > data.rows) {
    throwConfigError(msg`--cv must be 0, or 2 to the number of rows, ${data.rows}; got ${folds}`);
  }
  if (path > 0 && lambda !== undefined) {
    throwConfigError(
      msg`--alpha sets a single value, but --path and --cv choose their own: remove one of them`,
    );
  }
  if (l1Ratio === 0 && lambda === undefined) {
    throwConfigError(
      msg`--l1-ratio 0 has no λmax, because L2 never zeroes all coefficients: set --alpha`,
    );
  }
  if (options.nonNegative && given.updates === 'independent')
    throwConfigError(msg`--non-negative needs --updates joint`);
  if (lambda === 0 && given.updates === 'independent')
    throwConfigError(msg`--updates independent needs --alpha > 0: use --updates joint`);
}

/** Constraints exist only in the working-set solver, and so do folds, scaled columns and other schedules of an L1 penalty. */
function usesNewton(data: Samples, options: LassoOptions, hosts: number): boolean {
  if (options.nonNegative || options.pathLength !== undefined) return false;
  const { lambda, folds, standardize, schedule } = options;
  const l1Ratio = lambda === 0 ? 0 : options.l1Ratio;
  const isPlain = l1Ratio === 0 || (folds === 0 && !standardize && schedule === 'dynamic');
  return isPlain && chooseMethod(data, { loss: { kind: 'squared' }, l1Ratio }, hosts) === 'primal';
}

/** Reads the solver's results for every λ. */
function readPath(results: Float64Array, options: LassoOptions) {
  const readCell = (index: number) => results[index]!;
  const values = Array.from({ length: readCell(result.count) }, (_, index) => {
    const readField = (cell: number) => results[resultCells + index * lambdaCells + cell]!;
    const scored = options.folds > 0 && {
      error: readField(lambdaCell.error),
      standardError: readField(lambdaCell.standardError),
    };
    return {
      lambda: readField(lambdaCell.lambda),
      objective: readField(lambdaCell.objective),
      gap: readField(lambdaCell.gap),
      nonzeros: readField(lambdaCell.nonzeros),
      ...scored,
    };
  });
  return { values, readCell };
}

/** Warns if the best λ is the last one even after the path was continued. */
function warnIfBestIsLast(
  session: Session,
  values: readonly PathPoint[],
  { path, pathRatio }: LassoOptions,
): void {
  if (values.length <= path) return;
  const errors = values.map(({ error = Infinity }) => error);
  if (errors.indexOf(minBy(errors)) < errors.length - 1) return;
  // The extended path ended at pathRatio². Suggest a tenth of that.
  const next = Number((pathRatio ** 2 / 10).toPrecision(1));
  session.warn(msg`the best λ is the smallest on the path: extend it with --path-ratio ${next}`);
}

/** Columns probably have different units if their standard deviations differ by more than this factor. */
const maxScaleRatio = 100;

/** Warns that columns may have been left out only because of their units. */
function warnAboutUnits(
  session: Session,
  inverse: Float64Array,
  { data, options, nonzeros }: Request & { readonly nonzeros: number },
): void {
  const isTable = data.storage === 'f32' || data.columnNames.length > 0;
  if (options.standardize || !isTable || session.world.rank > 0) return;
  const varying = inverse.filter((x) => x > 0).sort();
  const [minInverse = 0] = varying;
  if ((varying.at(-1) ?? 0) <= maxScaleRatio * minInverse) return;
  const dropped = `${varying.length - nonzeros} of ${varying.length} coefficients are zero`;
  const reason = 'small-scale features are dropped first';
  session.warn(msg`${dropped}, and ${reason}: --standardize puts all on the same scale`);
}

async function solveJointly(
  session: Session,
  request: Request,
  options: LassoOptions,
): Promise<LassoSolution> {
  const { data, randomState, audit } = request;
  const { checkpointer, world } = session;
  const resumesNewton =
    checkpointer?.next !== undefined && checkpointer.next.program !== workingSetProgram.name;
  if (resumesNewton || usesNewton(data, options, checkpointer?.hosts ?? world.size))
    return (await import('./newton.ts')).solveByNewton(session, request, options);
  if (audit) session.warn(nothingToAudit);
  const partitions = choosePartitionCount(session.world, request);
  const runResult = await run(session, workingSetProgram, {
    data,
    randomState,
    audit,
    options,
    partitions,
  });
  const { values, readCell } = readPath(runResult.buffers.results, options);
  const chosen = values[readCell(result.chosen)] ?? values[0]!;
  if (readCell(result.columns) === 0) {
    session.warn('all features are constant: all coefficients are 0');
  }
  const { nonzeros } = chosen;
  if (nonzeros < readCell(result.columns) && !options.nonNegative)
    warnAboutUnits(session, runResult.buffers.scales, { ...request, nonzeros });
  const maxGap = options.tol * readCell(result.scale);
  // Without --cv the user has not asked for a path, so the warning would not help.
  if (request.options.cv > 0 && options.folds > 0) warnIfBestIsLast(session, values, options);
  const hasUnconvergedFold = options.folds > 0 && readCell(result.foldGap) > 1;
  if (hasUnconvergedFold) session.warn(msg`not all folds converged: increase --max-iter or --tol`);
  return {
    run: runResult,
    values,
    chosen,
    intercept: readCell(result.intercept),
    metrics: {},
    nIter: readCell(result.passes),
    at: runResult.buffers.out.byteOffset,
    gapScale: readCell(result.scale),
    converged:
      !hasUnconvergedFold &&
      values.length >= Math.max(1, options.pathLength ?? options.path) &&
      values.every((value) => value.gap <= maxGap),
  };
}

/** Adjusts α to the scale of the labels. The squared loss uses their plain standard deviation. */
async function balanceL1Ratio(session: Session, data: Samples, { l1Ratio, lambda }: LassoOptions) {
  if (l1Ratio === 1 || lambda !== undefined) return l1Ratio;
  // Six digits, because the last digits depend on the number of hosts: each host rounds its own sums.
  const stdDev =
    Number((await computeLabelStdDev(session, data, { fitIntercept: true })).toPrecision(6)) || 1;
  return balancePenalties(l1Ratio, stdDev);
}

/** λ is reduced if RMSE / (standard deviation of the labels) is at most this. The default λ suits a ratio near 1. */
const maxRelativeError = 0.5;
/** Another training is worthwhile if the error has fallen to this fraction of the previous one, or lower. */
const retrainErrorRatio = 0.8;
/** Largest number of trainings with a reduced λ. The trainings end earlier when the error hardly falls. */
const maxRefits = 8;

/**
 * Scaled lasso (Sun and Zhang 2012): λ is proportional to the RMSE, so that a nearly exact relation is not shrunk more
 * than a noisy one. The first training uses the default λ. While the RMSE is small and still falling, the model is
 * retrained with λ scaled by the latest RMSE.
 */
async function solveScaledLasso(session: Session, request: Request): Promise<Solved> {
  const { arena } = session.host;
  const initial = await prepareSolver(session, request, request.options);
  const mark = arena.mark();
  let solved = await solve(session, request, initial);
  let previousError = 1;
  for (let i = 1; i < maxRefits; i++) {
    const { at: weights, intercept } = solved;
    const { r2 = 0 } = await evaluateRegression(session, { weights, intercept }, request.data);
    // Three digits, because further digits depend on the number of hosts: each host rounds its own sums.
    const error = Number(Math.sqrt(Math.max(0, 1 - r2)).toPrecision(3));
    if (error > maxRelativeError || error > retrainErrorRatio * previousError || error === 0) break;
    arena.release(mark);
    // Each training starts afresh. From the last one, on-disk and in-memory rows would give different last bits.
    const lambdaRatio = Number((defaultLambdaRatio * error).toPrecision(3));
    solved = await solve(session, request, { ...initial, lambdaRatio });
    previousError = error;
  }
  return solved;
}

async function prepareSolver(session: Session, request: Request, values: LassoValues) {
  const { data, from, randomState, tol = defaultTol, maxIter = defaultMaxIter } = request;
  const options = toLassoSolverOptions(values, { tol, maxIter });
  checkOptions(options, request);
  const folds = await planFolds(session, data, { count: options.folds, randomState });
  if (from !== undefined && asksForPath(request)) session.warn(pathIgnoresWarmStart);
  return {
    ...options,
    folds: folds.count,
    foldTable: folds.table,
    l1Ratio: await balanceL1Ratio(session, data, options),
    ...(from !== undefined && { from: tensorAddress(from, 'weights') }),
  };
}

const asksForPath = ({ options }: Request) => options.path > 0 || options.cv > 0;

type Solved = LassoSolution & { readonly options: LassoOptions };

async function solve(session: Session, request: Request, options: LassoOptions): Promise<Solved> {
  if (request.options.updates === 'joint')
    return { ...(await solveJointly(session, request, options)), options };
  rejectSampleWeights(request.data);
  const { solveScheduled } = await import('./independent.ts');
  return { ...(await solveScheduled(session, request, options)), options };
}

/**
 * Chooses λ, and returns the solution for it if that was needed. The folds are solved in the solver's own run, where
 * they share the columns, and each λ starts from the one before it.
 */
async function resolveLambda(
  session: Session,
  request: Request,
  resolver: Resolver<LambdaSettings>,
) {
  const { data, options } = request;
  resolver.followUnits({ ridgeAlpha: data.weights?.unit ?? 1 });
  if (resolver.fixed.bestAlphaRatio !== undefined) return undefined;
  // Also in a warm start: with few rows the usual single λ is far worse than the one that folds choose.
  const values = applyDefaultFolds(options, data);
  let solved: Solved | undefined;
  if (values.cv > 0) {
    const startMs = performance.now();
    solved = await solve(session, request, await prepareSolver(session, request, values));
    const ratios = listLambdas(solved.options, 1, solved.values.length);
    const bestAlphaRatio = ratios[solved.values.indexOf(solved.chosen)]!;
    resolver.acceptTrial('lambda-path', { bestAlphaRatio });
    const seconds = (performance.now() - startMs) / 1000;
    session.onTrial?.({ name: 'lambda-path', candidates: ratios.length, seconds });
  } else if (options.alpha === undefined && options.path === 0) {
    if (chooseLambdaMethod(options, data) === 'errors')
      solved = await solveScaledLasso(session, request);
    const alphaRatio = solved?.options.lambdaRatio ?? defaultLambdaRatio;
    resolver.applyRule('scaled-lasso', { alphaRatio });
  }
  return solved;
}

async function train(
  session: Session,
  request: Request,
  shared: Solved | undefined,
): Promise<FitResult<RegressionFacts>> {
  const [{ data }, { ridgeAlpha }] = [request, request.options];
  // The class Ridge weighs its alpha against the sum of the errors, not their mean.
  const ridge = ridgeAlpha !== undefined && { alpha: ridgeAlpha / sumGivenWeights(data) };
  const { values, chosen, at, options, ...solved } =
    shared ??
    (await solve(
      session,
      request,
      await prepareSolver(session, request, { ...request.options, ...ridge }),
    ));
  const { lambda, objective, gap, nonzeros } = chosen;
  const { intercept, converged, gapScale, stalled, nIter } = solved;
  const { rmse = 0 } = await evaluateRegression(session, { weights: at, intercept }, data);
  return {
    run: solved.run,
    nIter,
    objective,
    gap,
    tol: options.tol,
    converged,
    gapScale,
    facts: { intercept, lambda, l1Ratio: options.l1Ratio, nonzeros, path: values },
    tensors: { weights: at },
    metrics: { alpha: lambda, nonzeros, trainRmse: rmse, ...solved.metrics },
    ...(stalled !== undefined && { stalled }),
    ...(values.length > 1 &&
      asksForPath(request) && {
        path: { values: addAlphas(values), bestIndex: values.indexOf(chosen) },
      }),
  };
}

const trainSquaredLoss = resolveThenTrain(resolveLambda, train);

const singleHostRanges = (threads: number) => [{ first: 0, last: threads }];

/** Bytes needed besides the rows. Returns 0 (no estimate) for --updates independent. */
function estimateBytes(estimate: SizeEstimate, values: LassoValues & { loss?: string }): number {
  const { data, threads, hosts = 1 } = estimate;
  const { loss = 'squared_error', updates } = values;
  if (updates === 'independent') return 0;
  const limits = { tol: defaultTol, maxIter: defaultMaxIter };
  const options = toLassoSolverOptions(applyDefaultFolds(values, data), limits);
  // Huber's loss takes the memory of a deviance.
  if (loss !== 'squared_error' || usesNewton(data, options, hosts))
    return estimateLinearBytes(
      estimate,
      {
        loss: { kind: loss === 'squared_error' ? 'squared' : 'deviance' },
        l1Ratio: options.l1Ratio,
      },
      options,
    );
  const partitions = chooseColumnPartitions(data);
  const buffers = estimateBufferBytes(
    workingSetProgram,
    { data, threads },
    { options, partitions },
  );
  if (data.spill !== undefined) {
    return (
      buffers +
      estimateDiskColumnBytes(data, {
        partitions,
        workers: threads,
        hosts: singleHostRanges(threads),
      })
    );
  }
  // Sparse columns also have a row-major copy, and the row directory is stored twice.
  const { rows, columns, storage } = data;
  const isSparse = storage === 'csr';
  const sparseIndexBytes = isSparse ? 8 * rows + 12 * columns * partitions : 0;
  // Each worker that solves a fold on its own needs its own workspace.
  const workspaces = 1 + Math.min(threads, options.folds);
  return (
    workspaces * buffers + (isSparse ? 2 : 1) * estimateColumnFileBytes(data) + sparseIndexBytes
  );
}

/** The option, if any, that trains on copies of some rows. */
function findSplittingOption(
  values: LassoValues & { readonly loss?: string },
): Message | undefined {
  const { cv, interval, loss = 'squared_error' } = values;
  if (interval !== undefined) return msg`--interval`;
  return loss === 'squared_error' || cv === 0 ? undefined : msg`--cv with --loss ${loss}`;
}

function mustNotSpill(values: LassoValues & { readonly loss?: string }): Message | undefined {
  const isIndependent = values.updates === 'independent';
  const option = isIndependent ? msg`--updates independent` : findSplittingOption(values);
  return option && msg`${option} keeps rows`;
}

/** For `choosePartitions`. A step sums the gradient of all columns, then takes many short iterations on the working set. */
function choosePartitions(
  data: Samples,
  values: LassoValues & { readonly loss?: string },
  hosts: LinkedHosts,
): number | undefined {
  const { path, cv, updates, loss = 'squared_error' } = applyDefaultFolds(values, data);
  if (hosts.size === 1 || updates !== 'joint' || loss !== 'squared_error') return undefined;
  return preferSingleHost(data, hosts, {
    steps: 10 * Math.max(1, path) * (1 + cv),
    computeNs: 4 * countEntries(data),
    roundTrips: 30,
    linkTrips: 6,
    bytes: 8 * data.columns,
  });
}

const commonDefinition = {
  ...linearRegressionBase,
  linkedSettings: [lambdaNames],
  needs: estimateBytes,
  mustNotSpill,
  findSingleHostOption: findSplittingOption,
  countPartitions: countRowPartitions,
  choosePartitions,
  rebalancing: 'rounded' as const,
  columnJudge: 'self' as const,
  hasRelativePenalty: true,
  writes: (data: Samples, { loss = 'squared_error' }: LassoValues & { readonly loss?: string }) =>
    loss === 'squared_error' ? estimateColumnFileBytes(data) : 0,
  formula: [
    '1/(2n) ‖y − Xβ − b‖² + λ (ρ ‖β‖₁ + (1 − ρ)/2 ‖β‖²)',
    'λ: --alpha; ρ: the L1 ratio, 1 for lasso; b is not regularized',
  ].join('\n'),
  defaultMaxIter,
  tol: number('stop when, for every λ, the gap is at most this times ‖y − ȳ‖² / 2n', {
    default: defaultTol,
    min: 0,
  }),
  unused: listUnusedLassoOptions,
};

export const lasso = defineModel<'samples', typeof lassoOptions, ColumnFacts & RegressionFacts>({
  name: 'lasso',
  summary: 'linear regression with L1 regularization',
  traits: { family: 'linear', duration: 'short' },
  purpose: 'column',
  everyday: ['standardize', 'sampleWeight', 'interval', 'alpha', 'cv'],
  ...commonDefinition,
  options: lassoOptions,
  perColumn: {},
  train: addEstimates(addIntervalSupport<Request['options']>(trainSquaredLoss), () => 0),
});

type ElasticNetRequest = TrainRequest<Samples, OptionValues<typeof elasticNetOptions>>;

/** Trains with the loss that the options name. */
async function trainElasticNet(
  session: Session,
  request: ElasticNetRequest,
): Promise<FitResult<RegressionFacts>> {
  checkExposure(request.options);
  if (request.options.loss === 'squared_error') return trainSquaredLoss(session, request);
  const { trainGeneralLoss } = await import('../general/train.ts');
  return trainGeneralLoss(session, request);
}

export const elasticNet = defineModel<
  'samples',
  typeof elasticNetOptions,
  ColumnFacts & RegressionFacts
>({
  name: 'elastic-net',
  summary: 'linear regression and GLMs with L1 and L2 regularization',
  traits: { family: 'linear', duration: 'short' },
  otherNames: ['ridge'],
  purpose: 'column',
  everyday: [
    'standardize',
    'loss',
    'exposure',
    'sampleWeight',
    'interval',
    'alpha',
    'l1Ratio',
    'cv',
  ],
  ...commonDefinition,
  options: elasticNetOptions,
  unused: listUnusedElasticNetOptions,
  // The squared loss has its own folds.
  scalePenalty: createPenaltyScaler('alpha-ratio', (_, { loss = 'squared_error' }) =>
    loss === 'squared_error' ? undefined : defaultLambdaRatio,
  ),
  perColumn: {},
  train: addEstimates(addIntervalSupport(trainElasticNet), () => 0),
});
