// mlr: multinomial logistic regression, L2, dense and sparse, any number of classes.
//
//   objective   `formula` below
//   gap         (objective − dual) / objective: an upper bound on the relative distance from the optimum
//   warm start  weights and intercepts; the batch solver then uses descent, because ascent starts from duals
//   solvers     batch: src/models/linear/solvers/softmax-batch/program.ts      sgd: src/models/linear/solvers/sgd/program.ts
//               two classes: ../solvers/newton/program.ts, by binary.ts
//               large sparse data on several hosts: ../solvers/consensus/program.ts
//               other wide sparse rows on several hosts: ../solvers/newton/program.ts, which shards the vectors.
//               A single host keeps the vectors whole, in f32: that takes half the time and half the memory.
import { linearAxes } from '../axes.ts';
import { SystemError } from '../../../base/errors.ts';
import { defaultPartitionCount, singleHostWorld, type World } from '../../../base/world.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { batchBytes } from '../../../engine/dataset/rows/windows.ts';
import { dualityGapTolerance, type OptionValues } from '../../core/options.ts';
import type { RunResult } from '../../../engine/supervisor/host.ts';
import { bufferAddress, run } from '../../core/run.ts';
import {
  nothingToAudit,
  type Session,
  type TrainedModel,
  type TrainRequest,
} from '../../core/model.ts';
import {
  maxCorrelatedFeatures,
  results,
  totalBytes,
  type MlrBatchOptions,
  suitsAscent,
} from '../solvers/softmax-batch/layout.ts';
import { mlrBatch } from '../solvers/softmax-batch/program.ts';
import { estimateNewtonBytes, solveNewton } from '../solvers/newton/solve.ts';
import { canShardVectors } from '../solvers/newton/layout.ts';
import {
  chooseSoftmaxSolver,
  fitsConsensus,
  hasManyWeights,
  shouldTryConsensus,
} from '../solvers/choose.ts';
import { estimateConsensusBytes, solveConsensus } from '../solvers/consensus/solve.ts';
import { chooseLogisticPartitions, preferSingleHost } from '../shared/sharding-policy.ts';
import { countTreeVectors, estimateBufferBytes } from '../../core/size-estimate.ts';
import { momentBytes } from '../../core/parallel/moments.ts';
import { countLocalRows } from '../../core/parallel/rows.ts';
import { explainLinearClassifier } from '../shared/explain.ts';
import { addEstimates } from '../shared/estimates.ts';
import { estimateStandardizeBytes } from '../shared/scaled-rows.ts';
import { addStandardization } from '../shared/standardize.ts';
import { tensorAddress, type InitialWeights } from '../../core/warm-start-checks.ts';
import { withInitialRows, type InitialRows } from '../../store/initial-rows.ts';
import { requireClasses, warnIfNumericLabels } from '../../core/labels.ts';
import { defineModel } from '../../core/define.ts';
import type { FitResult } from '../../core/fit-result.ts';
import { mlrOptions } from './options.ts';
import { predictSoftmax, evaluateSoftmax, loadSoftmax, type Softmax } from '../shared/predict.ts';
import { checkMlrState } from '../stored.ts';
import { weightOf, weightsInMemory } from '../../core/sample-weights.ts';
import { useBinarySolver, toSoftmaxWeights, toBinaryWeights } from './binary.ts';
import { planSteps } from '../solvers/sgd/step-sizes.ts';
import { canDrift, clocksPerPass, mlrSgd, type MlrSgdOptions } from '../solvers/sgd/program.ts';
import { mlrShape } from './shape.ts';

type RawRequest = TrainRequest<Samples, OptionValues<typeof mlrOptions>>;
type Values = OptionValues<typeof mlrOptions> & { readonly lambda: number };
type Request = TrainRequest<Samples, Values>;

/** Number of partitions for wide data on one host. It is small, since each partition needs a copy of the weights. */
const widePartitions = 2;
/** Largest number of replicas in dual ascent: more can use more threads, but need more passes. Measured in bench/. */
const batchReplicas = 2;

/** Extracts unpadded tensors from padded weight rows, which are packed in place. */
function packWeights({ host }: Session, data: Samples, at: number, intercept: boolean) {
  const { features, classes, rowBytes } = mlrShape(data, intercept);
  const packed = classes * 4;
  // Safe in place: the copy runs forwards, so each row is read before it is overwritten.
  host.kernels.rows_repack(features, packed, rowBytes, packed, at, at);
  return { weights: at, intercept: at + features * rowBytes };
}

type MlrSolution = {
  readonly run: RunResult;
  readonly weights: number;
  readonly passes: number;
  /** Upper bound on the objective's relative distance from the optimum. */
  readonly gap: number | null;
  /** Objective and misclassified training rows at `weights`, as the certificate computed them in f64. */
  readonly measured: { readonly objective: number; readonly wrong: number } | undefined;
  /** True if the solver ended before its passes were used up. */
  readonly stalled: boolean;
};

/** Number of partitions for the batch solver. On several hosts it must match how the rows were distributed. */
function chooseBatchPartitions(
  world: World,
  { data, partitions }: Pick<Request, 'data' | 'partitions'>,
): number {
  if (partitions !== undefined) return partitions;
  return world.size > 1 || data.columns < maxCorrelatedFeatures
    ? defaultPartitionCount(world)
    : widePartitions;
}

/**
 * Chooses the batch method. A round of the ascent visits rows of all partitions, so runs on several hosts use descent.
 * So does a run that resumes a checkpoint written by several hosts.
 */
function chooseBatchMethod(
  { world, keeping }: Session,
  { method }: Values,
): MlrBatchOptions['method'] {
  if (world.size === 1) return (keeping?.hosts ?? 1) > 1 ? 'descent' : method;
  if (method !== 'ascent') return 'descent';
  const rule = '--method ascent needs all rows on one host';
  throw new SystemError('ERR_CONFIG', `${rule}, got ${world.size} hosts: use --method descent`);
}

/** `initial`: the weights to start from, those of a warm start or of a solver that has stalled. */
type BatchRequest = Request & { readonly initial: InitialWeights | undefined };

/**
 * Trains with the solver of `logistic`. Used for two classes, and for wide sparse rows whose vectors are sharded over
 * several hosts.
 */
async function solveLogistic(session: Session, request: BatchRequest): Promise<MlrSolution> {
  const { data, options, from, tolerance = defaultTolerance, passes = batchPasses } = request;
  const { lambda, intercept } = options;
  const { initial } = request;
  const lossOptions = useBinarySolver(data)
    ? { lambda: lambda / 2, ...(from && { from: toBinaryWeights(session, from, data) }) }
    : { lambda, classes: data.classes.length, ...(initial && { from: initial }) };
  const solved = await solveNewton(session, request, {
    ...lossOptions,
    intercept,
    tolerance,
    passes,
  });
  const { run: runResult, at, gap, objective, wrong, stalled } = solved;
  return {
    run: runResult,
    weights: useBinarySolver(data) ? toSoftmaxWeights(session, data, at) : at,
    passes: solved.passes,
    gap,
    measured: { objective, wrong },
    stalled: stalled !== undefined,
  };
}

/** Runs the solver that takes over from the consensus solver, or runs in its place. */
async function solveToAnyTolerance(session: Session, request: BatchRequest): Promise<MlrSolution> {
  const { data, seed, audit, initial: from } = request;
  const { lambda, intercept } = request.options;
  const isBinary = useBinarySolver(data);
  const solver = await chooseSoftmaxSolver(session, data, { ...request.options, isBinary });
  if (solver === 'newton') return solveLogistic(session, request);
  if (audit) session.warn(nothingToAudit);
  const { tolerance = defaultTolerance, passes = batchPasses } = request;
  const lanes = request.partitions ?? batchReplicas;
  const partitions = chooseBatchPartitions(session.world, request);
  const method = from === undefined ? chooseBatchMethod(session, request.options) : 'descent';
  const options: MlrBatchOptions = {
    lambda,
    intercept,
    tolerance,
    passes,
    lanes,
    method,
    ...(from && { from }),
  };
  const runResult = await run(session, mlrBatch, { data, seed, audit, options, partitions });
  const { objective, wrong, gap, passes: used, stalled } = results.read(session, runResult);
  return {
    run: runResult,
    weights: bufferAddress(runResult, 'out'),
    passes: used,
    gap: gap / objective,
    measured: { objective, wrong },
    stalled: stalled === 1,
  };
}

async function solveBatch(session: Session, request: Request): Promise<MlrSolution> {
  const { data, from, tolerance = defaultTolerance, passes = batchPasses } = request;
  const { lambda, intercept, method } = request.options;
  if (!(lambda > 0)) {
    const rule = '--solver batch needs --lambda > 0';
    throw new SystemError(
      'ERR_CONFIG',
      `${rule}, got ${lambda}: use --solver sgd for no regularization`,
    );
  }
  const options = { loss: 'softmax', epsilon: 0, lambda, intercept, tolerance, passes } as const;
  const isEligible = method === 'auto' && !useBinarySolver(data);
  if (!isEligible || !(await shouldTryConsensus(session, data, { ...options, from }))) {
    const initial = from && {
      weights: tensorAddress(from, 'weights'),
      intercept: tensorAddress(from, 'intercept'),
    };
    return solveToAnyTolerance(session, { ...request, initial });
  }
  const { solution, handover } = await solveConsensus(session, request, options);
  if (solution !== undefined) {
    const { at: weights, objective, wrong, ...fit } = solution;
    return { ...fit, weights, measured: { objective, wrong }, stalled: false };
  }
  const rest = { ...request, passes: passes - handover.passes, initial: handover.from };
  const second = await solveToAnyTolerance(session, rest);
  return { ...second, passes: handover.passes + second.passes };
}

/** Adds up the reports of the partitions on this host; reports the mean loss once all their rows are counted. */
function createProgressAggregator(
  session: Session,
  rows: number,
  passes: number,
): Session['onEvent'] {
  const sums = new Map<number, { loss: number; rows: number }>();
  return (event, thread) => {
    if (event.kind !== 'progress') return session.onEvent(event, thread);
    const { pass = 0, loss = 0, rows: rowCount = 0 } = event.values;
    const sum = sums.get(pass) ?? { loss: 0, rows: 0 };
    sums.set(pass, sum);
    sum.loss += loss;
    sum.rows += rowCount;
    if (sum.rows < rows || rows === 0) return;
    sums.delete(pass);
    session.onProgress(event.clock, { pass, passes, loss: sum.loss / rows });
  };
}

/** Initial table rows from a trained model: one row of weights per feature, then the intercepts. */
function createInitialRows({ host }: Session, from: TrainedModel, data: Samples): InitialRows {
  const { columns, classes } = data;
  const [weights, intercept] = [tensorAddress(from, 'weights'), tensorAddress(from, 'intercept')];
  const K = classes.length;
  return {
    weights(row) {
      if (row === columns && intercept === 0) return new Float32Array(K);
      const at = (row === columns ? intercept : weights + row * K * 4) / 4;
      return host.arena.f32.subarray(at, at + K);
    },
  };
}

async function solveSgd(session: Session, request: Request): Promise<MlrSolution> {
  const { data, seed, audit, policy, passes = sgdPasses, from } = request;
  const { lambda, intercept } = request.options;
  const batchSize = Math.min(request.options.batchSize, data.rows);
  const { learningRate } = request.options;
  const steps = await planSteps(session, data, { lambda, intercept, batchSize, learningRate });
  const options: MlrSgdOptions = { lambda, intercept, batchSize, passes, ...steps };
  const partitions = request.partitions ?? defaultPartitionCount(session.world);
  const onEvent = createProgressAggregator(session, countLocalRows(data), passes);
  const objective = async (tables: RunResult['plan']['tables']) => {
    const softmax = { weights: tables[0]?.at ?? 0, intercept, classes: data.classes };
    return (await computeObjective(session, data, softmax, lambda)).objective;
  };
  const runRequest = { data, seed, audit, policy, options, partitions, onEvent, objective };
  const program =
    from === undefined ? mlrSgd : withInitialRows(mlrSgd, createInitialRows(session, from, data));
  const runResult = await run(session, program, runRequest);
  const weights = runResult.plan.tables[0]?.at ?? 0;
  return { run: runResult, weights, passes, gap: null, measured: undefined, stalled: false };
}

const defaultTolerance = 1e-4;
const batchPasses = 500;
const sgdPasses = 10;

/** The objective at given weights, in float64, and the rows that they get wrong. */
async function computeObjective(
  session: Session,
  data: Samples,
  softmax: Softmax,
  lambda: number,
): Promise<{ objective: number; wrong: number }> {
  const { loss, wrong } = await evaluateSoftmax(session, data, softmax);
  const { features, rowBytes } = mlrShape(data, softmax.intercept);
  const { kernels } = session.host;
  const squares = kernels.f32_sum_squares((features * rowBytes) / 4, softmax.weights);
  return { objective: loss / data.rows + (lambda / 2) * squares, wrong };
}

/**
 * Few rows need a stronger penalty. Tuned on half of 26 public tables by held-out accuracy and log loss, and confirmed
 * on the other half.
 */
const defaultLambda = (data: Samples) => Math.max(1e-4, 0.3 / weightOf(data));

async function train(session: Session, rawRequest: RawRequest): Promise<FitResult> {
  const { data } = rawRequest;
  const options = {
    ...rawRequest.options,
    lambda: rawRequest.options.lambda ?? defaultLambda(data),
  };
  const request: Request = { ...rawRequest, options };
  requireClasses('mlr', data);
  await warnIfNumericLabels(session, 'mlr', data);
  const { intercept, lambda } = options;
  const sgd = options.solver === 'sgd';
  const solved = sgd ? await solveSgd(session, request) : await solveBatch(session, request);
  const softmax = { weights: solved.weights, intercept, classes: data.classes };
  const measured = solved.measured ?? (await computeObjective(session, data, softmax, lambda));
  const tolerance = sgd ? null : (request.tolerance ?? defaultTolerance);
  // SGD has no certificate: it ends after its passes.
  const converged = sgd ? null : (solved.gap ?? Infinity) <= (tolerance ?? 0);
  return {
    run: solved.run,
    passes: solved.passes,
    facts: { intercept },
    tensors: packWeights(session, data, solved.weights, intercept),
    objective: measured.objective,
    gap: solved.gap,
    tolerance,
    converged,
    metrics: { trainAccuracy: 1 - measured.wrong / data.rows },
    ...(converged === false && solved.stalled && { stalled: 'rounding' }),
  };
}

export const mlr = defineModel({
  name: 'mlr',
  summary: 'multinomial logistic regression',
  formula: [
    '(1/n) Σ_i −c_i ln softmax(Wᵀx_i + b)_{y_i} + λ/2 ‖W‖²',
    'b is not regularized; c_i: sample weight times class weight',
  ].join('\n'),
  purpose: 'column',
  everyday: ['standardize', 'classWeight', 'weights', 'lambda'],
  input: 'samples',
  weighsWords: true,
  defaultPasses: `batch ${batchPasses}, sgd ${sgdPasses}`,
  tolerance: dualityGapTolerance(defaultTolerance),
  options: mlrOptions,
  unused: ({ solver }) => {
    if (solver === 'sgd') return { method: 'with --solver sgd', tolerance: 'with --solver sgd' };
    const reason = 'without --solver sgd';
    return { learningRate: reason, batchSize: reason, consistency: reason, staleness: reason };
  },
  startsAnew: ({ solver, method }) =>
    solver === 'batch' && method === 'ascent'
      ? '--method ascent starts from dual variables, which a saved model lacks: use --method descent'
      : undefined,
  cutBy(data, { solver, method, classWeight }, hosts, isWarmStart = false) {
    if (solver !== 'batch' || method !== 'auto') return undefined;
    if (useBinarySolver(data)) return chooseLogisticPartitions(data, hosts);
    // A single host is faster by its dual ascent. Without that, it still beats sharded vectors.
    const isPlain = data.weights === undefined && classWeight === 'none' && !isWarmStart;
    const hasAscent =
      isPlain && data.spill === undefined && suitsAscent(data.columns, data.classes.length);
    if (!hasAscent && data.storage !== 'csr') return undefined;
    const isFasterAlone = hasAscent || isWarmStart || !fitsConsensus(data, 'softmax', hosts);
    return hosts > 1 && hasManyWeights(data) && isFasterAlone ? 1 : preferSingleHost(data, hosts);
  },
  mustNotSpill({ solver, method, weights }) {
    if (weights !== undefined) return weightsInMemory;
    return solver === 'batch' && method === 'ascent' ? '--method ascent keeps rows' : undefined;
  },
  needs(estimate, { intercept, method, solver, batchSize, standardize }) {
    const { data, threads, hosts = 1 } = estimate;
    const scaling = momentBytes(estimate) + estimateStandardizeBytes(data, { standardize });
    if (solver === 'sgd') {
      return scaling + batchBytes(data, clocksPerPass(data.rows, batchSize));
    }
    const isLogistic = useBinarySolver(data);
    const classes = isLogistic ? {} : { classes: data.classes.length };
    const lossOptions = { alpha: 0, path: 0, intercept, ...classes };
    if (method === 'auto' && !isLogistic && fitsConsensus(data, 'softmax', hosts)) {
      return scaling + estimateConsensusBytes(estimate, 'softmax');
    }
    const isSharded = hosts > 1 && canShardVectors(data);
    if (method === 'auto' && (isLogistic || isSharded)) {
      return estimateNewtonBytes(estimate, { ...lossOptions, standardize });
    }
    const partitions = chooseBatchPartitions(singleHostWorld(threads), {
      data,
      partitions: undefined,
    });
    const setup = { options: { intercept, method }, partitions };
    const sums = countTreeVectors(estimate, partitions) * totalBytes(mlrShape(data, intercept));
    return scaling + sums + estimateBufferBytes(mlrBatch, estimate, setup);
  },
  shuffles: ({ solver }, execution) => solver === 'sgd' && canDrift(execution),
  spreads: canShardVectors,
  state: checkMlrState,
  axes: linearAxes,
  perColumn: {},
  sampleWeights: { byClass: true },
  train: addEstimates(
    addStandardization(
      train,
      ({ classes }) => classes.length,
      ({ method }) => method === 'ascent',
    ),
    ({ classes }) => (classes.length > 1 ? classes.length : undefined),
  ),
  explain: explainLinearClassifier,
  predict: (session, trained, data, options) =>
    predictSoftmax(session, data, { ...loadSoftmax(session, trained), ...options }),
});
