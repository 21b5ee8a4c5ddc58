// mlr: multinomial logistic regression, L2 or elastic net, dense and sparse, any number of classes.
//
//   objective   `formula` below
//   gap         (objective − dual) / objective: an upper bound on the relative distance from the optimum
//   warm start  weights and intercepts
//   solvers     batch: ../solvers/choose.ts, for two classes by binary.ts      sgd: ../solvers/sgd/program.ts
import { linearAxes } from '../axes.ts';
import { SystemError, throwConfigError } from '../../../base/errors.ts';
import { msg } from '../../../base/message.ts';
import { defaultPartitionCount } from '../../../base/world.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { batchBytes } from '../../../engine/dataset/rows/windows.ts';
import { dualityGapTolerance, type OptionValues } from '../../core/options/options.ts';
import type { RunResult } from '../../../engine/supervisor/host.ts';
import { run } from '../../core/train/run.ts';
import type { Session, TrainedModel, TrainRequest, ColumnFacts } from '../../core/model.ts';
import { momentBytes } from '../../core/parallel/moments.ts';
import { countLocalRows } from '../../core/parallel/rows.ts';
import { explainLinearClassifier } from '../shared/explain.ts';
import { addEstimates } from '../shared/estimates.ts';
import { estimateStandardizeBytes } from '../shared/scaled-rows.ts';
import { addStandardization } from '../shared/standardize.ts';
import { tensorAddress, type InitialWeights } from '../../core/warm-start/warm-start-checks.ts';
import { withInitialRows, type InitialRows } from '../../store/initial-rows.ts';
import { requireClasses, warnIfNumericLabels } from '../../core/prepare/labels.ts';
import { defineModel } from '../../core/define.ts';
import type { FitResult } from '../../core/train/fit-result.ts';
import { mlrOptions } from './options.ts';
import {
  evaluateSoftmax,
  type Softmax,
  computeLinearAccuracy,
  locateWeights,
} from '../shared/predict.ts';
import { computeAccuracyWithOffsets, predictClasses } from '../shared/offsets.ts';
import { checkMlrState } from '../stored.ts';
import { toSoftmaxWeights, toBinaryWeights } from './binary.ts';
import {
  getDefaultRate,
  measureColumns,
  planSteps,
  type ColumnNorms,
} from '../solvers/sgd/step-sizes.ts';
import {
  canDrift,
  hasDelayedSteps,
  clocksPerPass,
  mlrSgd,
  type MlrSgdOptions,
} from '../solvers/sgd/program.ts';
import { mlrShape } from './shape.ts';
import type { Objective } from '../solvers/choose.ts';
import { canShardVectors } from '../solvers/primal/solve.ts';
import { chooseLinearPartitions } from '../solvers/hosts.ts';
import { estimateLinearBytes, solveLinear, splitWeights } from '../solvers/solve.ts';
import { countRowPartitions } from '../../core/parallel/partition-count.ts';
import { createPenaltyScaler, getDefaultC } from '../shared/default-penalty.ts';
import { addInversePenalty, penaltyNames, resolveC } from '../shared/inverse-penalty.ts';
import { resolveThenTrain, type Resolved, type Resolver } from '../../core/settings/resolver.ts';
import type { ClassifierFacts } from '../shared/facts.ts';

type RawRequest = TrainRequest<Samples, OptionValues<typeof mlrOptions>>;
type Values = OptionValues<typeof mlrOptions> & { readonly lambda: number };
type Request = TrainRequest<Samples, Values>;

/** Extracts unpadded tensors from padded weight rows, which are packed in place. */
function packWeights({ host }: Session, data: Samples, at: number, fitIntercept: boolean) {
  const { features, classes, rowBytes } = mlrShape(data, fitIntercept);
  const packed = classes * 4;
  // Safe in place: the copy runs forwards, so each row is read before it is overwritten.
  host.kernels.rows_repack(features, packed, rowBytes, packed, at, at);
  return { weights: at, intercept: at + features * rowBytes };
}

const methods = { auto: undefined, ascent: 'dual', descent: 'primal' } as const;

const describeObjective = (
  { classes }: Samples,
  { method, l1Ratio = 0 }: Pick<Values, 'method' | 'l1Ratio'>,
): Objective => ({
  loss: {
    kind: classes.length === 2 && (method === 'auto' || l1Ratio > 0) ? 'logistic' : 'softmax',
  },
  l1Ratio,
});

async function trainBatch(session: Session, request: Request): Promise<FitResult<ClassifierFacts>> {
  const { data, from, tol = defaultTol, maxIter = batchPasses } = request;
  const { lambda, fitIntercept, method } = request.options;
  if (!(lambda > 0)) {
    const rule = msg`--solver batch needs --lambda > 0`;
    throw new SystemError(
      'ERR_CONFIG',
      msg`${rule}, got ${lambda}: use --solver sgd for no regularization`,
    );
  }
  const { loss, l1Ratio } = describeObjective(data, request.options);
  const isBinary = loss.kind === 'logistic';
  const {
    at,
    wrong,
    values: _,
    ...fit
  } = await solveLinear(session, request, {
    loss,
    l1Ratio,
    fitIntercept,
    tol,
    maxIter,
    lambda: isBinary ? lambda / 2 : lambda,
    method: methods[method],
    ...(from && { from: isBinary ? toBinaryWeights(session, from, data) : locateWeights(from) }),
  });
  const width = data.classes.length;
  const tensors = splitWeights(isBinary ? toSoftmaxWeights(session, data, at) : at, data, width);
  const model = { ...tensors, width, hasIntercept: fitIntercept };
  const trainAccuracy = await (data.offsets === undefined
    ? computeLinearAccuracy(session, data, model, wrong)
    : computeAccuracyWithOffsets(session, data, model));
  return { ...fit, tol, facts: { intercept: fitIntercept }, tensors, metrics: { trainAccuracy } };
}

/** Adds up the reports of the partitions on this host; reports the mean loss once all their rows are counted. */
function createProgressAggregator(
  session: Session,
  rows: number,
  maxIter: number,
): Session['onEvent'] {
  const sums = new Map<number, { loss: number; rows: number }>();
  return (event, thread) => {
    if (event.kind !== 'progress') return session.onEvent(event, thread);
    const { iteration = 0, loss = 0, rows: rowCount = 0 } = event.values;
    const sum = sums.get(iteration) ?? { loss: 0, rows: 0 };
    sums.set(iteration, sum);
    sum.loss += loss;
    sum.rows += rowCount;
    if (sum.rows < rows || rows === 0) return;
    sums.delete(iteration);
    session.onProgress(event.clock, { iteration, maxIter, loss: sum.loss / rows });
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

type StepSettings = { readonly learningRate: number; readonly limitsDecay: boolean };

/** The step follows the columns as the solver sees them. */
async function resolveSteps(session: Session, { data }: Request, resolver: Resolver<StepSettings>) {
  const columns = await measureColumns(session, data);
  resolver.followUnits({ learningRate: getDefaultRate(columns) });
  resolver.applyRule('sgd-step', {
    // Too large a rate of the user's should diverge visibly, not give poor weights.
    limitsDecay: !resolver.fixed.learningRate,
    learningRate: getDefaultRate(columns),
  });
  return columns;
}

async function trainSgd(
  session: Session,
  request: TrainRequest<Samples, Resolved<Values, StepSettings>>,
  columns: ColumnNorms,
): Promise<FitResult<ClassifierFacts>> {
  const { data, randomState, audit, policy, maxIter = sgdPasses, from } = request;
  const { lambda, fitIntercept: intercept } = request.options;
  const batchSize = Math.min(request.options.batchSize, data.rows);
  const isDelayed = hasDelayedSteps({ hosts: session.world.size, policy });
  const stepOptions = { ...request.options, ...columns, intercept, batchSize, isDelayed };
  const steps = await planSteps(session, data, stepOptions);
  const options: MlrSgdOptions = { lambda, intercept, batchSize, maxIter, ...steps };
  const partitions = request.partitions ?? defaultPartitionCount(session.world);
  const onEvent = createProgressAggregator(session, countLocalRows(data), maxIter);
  const objective = async (tables: RunResult['plan']['tables']) => {
    const softmax = { weights: tables[0]?.at ?? 0, intercept, classes: data.classes };
    return (await computeObjective(session, data, softmax, lambda)).objective;
  };
  const runRequest = { data, randomState, audit, policy, options, partitions, onEvent, objective };
  const program =
    from === undefined ? mlrSgd : withInitialRows(mlrSgd, createInitialRows(session, from, data));
  const runResult = await run(session, program, runRequest);
  const weights = runResult.plan.tables[0]?.at ?? 0;
  const measured = await computeObjective(
    session,
    data,
    { weights, intercept, classes: data.classes },
    lambda,
  );
  return {
    run: runResult,
    nIter: maxIter,
    facts: { intercept },
    tensors: packWeights(session, data, weights, intercept),
    objective: measured.objective,
    // SGD has no certificate: it ends after its passes.
    gap: null,
    tol: null,
    converged: null,
    metrics: { trainAccuracy: (data.rows - measured.wrong) / data.rows },
  };
}

const defaultTol = 1e-4;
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

/** For two classes, C is that of the binary model: see binary.ts. */
const getPenaltyFactor = ({ classes }: Samples) => (classes.length === 2 ? 2 : 1);

async function train(session: Session, request: Request): Promise<FitResult<ClassifierFacts>> {
  const { data, options } = request;
  if (options.l1Ratio && (options.solver === 'sgd' || options.method === 'ascent'))
    throwConfigError(
      msg`L1 regularization needs Newton's method: remove --solver sgd and --method ascent`,
    );
  if (data.offsets !== undefined && (options.solver === 'sgd' || options.method === 'ascent'))
    throwConfigError(
      msg`--base-margin needs Newton's method: remove --solver sgd and --method ascent`,
    );
  requireClasses('mlr', data);
  await warnIfNumericLabels(session, 'mlr', data);
  const solve = options.solver === 'sgd' ? resolveThenTrain(resolveSteps, trainSgd) : trainBatch;
  return solve(session, request);
}

const trainStandardized = addStandardization(
  addInversePenalty<RawRequest['options'], ClassifierFacts>(train, getPenaltyFactor),
  ({ classes }) => classes.length,
  ({ method }) => method === 'ascent',
);

type Chosen = { readonly C: number | undefined; readonly centersIntercepts: boolean };

/** Adding a number to all intercepts changes no probability. With --C they sum to 0, as in scikit-learn. */
function resolvePenalty(_: Session, request: RawRequest, resolver: Resolver<Chosen>) {
  resolver.applyRule('softmax-intercepts', { centersIntercepts: resolver.fixed.C !== undefined });
  resolveC(resolver, getDefaultC(request.data));
}

async function trainCentred(
  session: Session,
  request: TrainRequest<Samples, Resolved<RawRequest['options'], Chosen>>,
): Promise<FitResult<ClassifierFacts>> {
  const result = await trainStandardized(session, request);
  const { data, options } = request;
  if (!options.centersIntercepts || !options.fitIntercept) return result;
  const at = (result.tensors as InitialWeights).intercept / 4;
  const intercepts = session.host.arena.f32.subarray(at, at + data.classes.length);
  const mean = intercepts.reduce((sum, value) => sum + value) / intercepts.length;
  intercepts.set(intercepts.map((value) => value - mean));
  return result;
}

export const mlr = defineModel<'samples', typeof mlrOptions, ColumnFacts & ClassifierFacts>({
  name: 'mlr',
  summary: 'multinomial logistic regression',
  traits: { family: 'linear', stepUnit: 'epoch', duration: 'short' },
  otherNames: ['softmax'],
  formula: [
    '(1/n) Σ_i −c_i ln softmax(Wᵀx_i + b)_{y_i} + λ/2 ‖W‖²',
    'b is not regularized; c_i: sample weight times class weight',
  ].join('\n'),
  purpose: 'column',
  everyday: ['standardize', 'classWeight', 'sampleWeight', 'C'],
  input: 'samples',
  rebalancing: 'exact',
  weighsWords: true,
  columnJudge: 'self',
  scalePenalty: createPenaltyScaler('C', getDefaultC),
  defaultMaxIter: `batch ${batchPasses}, sgd ${sgdPasses}`,
  tol: dualityGapTolerance(defaultTol),
  options: mlrOptions,
  linkedSettings: [penaltyNames],
  unused: ({ solver }) => {
    if (solver === 'sgd') return { method: msg`with --solver sgd`, tol: msg`with --solver sgd` };
    const reason = msg`without --solver sgd`;
    return { learningRate: reason, batchSize: reason, consistency: reason, staleness: reason };
  },
  countPartitions: (size, { solver }) => (solver === 'sgd' ? undefined : countRowPartitions(size)),
  choosePartitions: (data, { solver, method, l1Ratio }, hosts) =>
    solver === 'batch' && method === 'auto'
      ? chooseLinearPartitions(data, describeObjective(data, { method, l1Ratio }), hosts)
      : undefined,
  mustNotSpill: () => undefined,
  needs(estimate, options) {
    const { data } = estimate;
    if (options.solver === 'batch')
      return estimateLinearBytes(estimate, describeObjective(data, options), options);
    const scaling = momentBytes(estimate) + estimateStandardizeBytes(data, options);
    return scaling + batchBytes(data, clocksPerPass(data.rows, options.batchSize));
  },
  shuffles: ({ solver }, execution) => solver === 'sgd' && canDrift(execution),
  spreads: canShardVectors,
  state: checkMlrState,
  axes: linearAxes,
  perColumn: {},
  sampleWeights: { byClass: true },
  train: addEstimates(resolveThenTrain(resolvePenalty, trainCentred), ({ classes }) =>
    classes.length > 1 ? classes.length : undefined,
  ),
  explain: explainLinearClassifier,
  predict: predictClasses,
});
