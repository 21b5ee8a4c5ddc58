// lasso and elastic-net: squared loss with an L1 penalty, or with L1 and L2, on sparse and dense data.
//
//   objective   `formula` below
//   gap         objective − dual: the objective exceeds the optimum by at most the gap; converged when it
//               is at most tolerance · ‖y − ȳ‖²/2n
//   α           without --lambda, --l1-ratio refers to labels of standard deviation 1; α is the equivalent
//               ratio for the unscaled labels
//   solver      ../solvers/working-set/program.ts; lasso is α = 1. Other losses of elastic-net: ../general/train.ts
//   warm start  the coefficients, for one λ; a path begins at its first λ, where all are 0
import { refuse, SystemError } from '../../../base/errors.ts';
import { partitionsFor, type World } from '../../../base/world.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { number, type PathPoint, type ValuesOf } from '../../core/options.ts';
import type { RunResult } from '../../../engine/supervisor/host.ts';
import { bufferOf, cellsOf, run } from '../../core/run.ts';
import { columnPartitions } from '../shared/columns.ts';
import { estimating } from '../shared/estimates.ts';
import { evaluateLine, linearNumbers, spreadOfLabels, withInterval } from '../shared/numbers.ts';
import { nothingToAudit, type Session, type TrainRequest } from '../../core/model.ts';
import type { Solved } from './independent.ts';
import {
  fact,
  factCells,
  result,
  resultCells,
  type LassoOptions,
} from '../solvers/working-set/layout.ts';
import { tensorAt } from '../../core/begin.ts';
import { checkExposure } from '../../core/number-loss.ts';
import { defineModel } from '../../core/define.ts';
import type { Learnt } from '../../core/learnt.ts';
import {
  elasticNetOptions,
  lambdaBy,
  lassoOptions,
  solverOptions,
  unusedOf,
  unusedOfNet,
  withFolds,
  type LassoValues,
} from './options.ts';
import { balancePenalties, pathBeginsAnew } from '../shared/lambdas.ts';
import { weightsInMemory } from '../../core/weighing.ts';
import { bufferBytes, type Sketched } from '../../core/needs.ts';
import { filedBytes, writtenBytes } from '../solvers/working-set/filed.ts';
import { refuseWeights } from '../shared/independent.ts';
import { lassoSolve } from '../solvers/working-set/program.ts';
import { canShardLasso, chooseLassoSolver } from '../solvers/choose.ts';
import { solveShared } from './shared.ts';
import { lossesNeed } from '../solvers/newton/solve.ts';

const defaultTolerance = 1e-6;
/** Maximum number of block solves per λ. */
const passesMax = 1000;

/** Number of partitions for the solver. On several hosts, partitions are distributed to the workers. */
function partitionsOf(world: World, { data, partitions }: Request): number {
  return partitions ?? (world.size > 1 ? partitionsFor(world) : columnPartitions(data));
}

/** Facts in model.json besides the tensors. */
export type LassoFacts = {
  readonly features: number;
  readonly base: number;
  readonly scale: number;
  readonly storage: Samples['storage'];
  readonly classes: readonly string[];
  readonly columnNames: readonly string[];
  readonly intercept: number;
  readonly lambda: number;
  readonly alpha: number;
  readonly nonzeros: number;
  /** Every λ of a path; with folds also its mean squared error and the standard error of this mean. */
  readonly path: readonly PathPoint[];
};

type Kind = 'lasso' | 'elastic-net';
type Request = TrainRequest<Samples, LassoValues>;

function checkOptions(kind: Kind, options: LassoOptions, data: Samples): void {
  if (data.rows === 0) throw new SystemError('ERR_DATA', `${kind} needs at least 1 row, got 0`);
  const { folds, path, alpha, lambda, slots } = options;
  if (folds === 1 || folds > data.rows) {
    refuse(`--folds must be 0, or 2 to the number of rows, ${data.rows}; got ${folds}`);
  }
  if (path > 0 && lambda !== undefined) {
    refuse('--lambda is one value, --path and --folds choose their own: leave one out');
  }
  if (alpha === 0 && lambda === undefined) {
    refuse('--l1-ratio 0 has no λmax, for coefficients are never all 0: give --lambda');
  }
  if (alpha === 0 && data.columns > slots) {
    const rule = `--l1-ratio 0 solves all columns together, up to --working-set ${slots}`;
    refuse(`${rule}, the data has ${data.columns}: use --l1-ratio 0.01, or a larger --working-set`);
  }
}

/** Reads the solver's results for every λ. */
function readPath(session: Session, done: RunResult, options: LassoOptions) {
  const results = cellsOf(session, done, 'results');
  const cellOf = (index: number) => results[index]!;
  const values = Array.from({ length: cellOf(result.count) }, (_, index) => {
    const of = (cell: number) => results[resultCells + index * factCells + cell]!;
    const scored = options.folds > 0 && { error: of(fact.error), standardError: of(fact.spread) };
    return {
      lambda: of(fact.lambda),
      objective: of(fact.objective),
      gap: of(fact.gap),
      nonzeros: of(fact.nonzeros),
      ...scored,
    };
  });
  return { values, cellOf };
}

/** Warns if the best λ is the last one even after the path was continued. */
function tellOfEnd(
  session: Session,
  values: readonly PathPoint[],
  { path, pathRatio }: LassoOptions,
): void {
  if (values.length <= path) return;
  const errors = values.map(({ error = Infinity }) => error);
  if (errors.indexOf(Math.min(...errors)) < errors.length - 1) return;
  // The extended path ended at pathRatio². Suggest a tenth of that.
  const next = Number((pathRatio ** 2 / 10).toPrecision(1));
  session.warn(
    `the best λ is the smallest that was tried: --path-ratio ${next} tries smaller ones`,
  );
}

/** Columns probably have different units if their standard deviations differ by more than this factor. */
const unitsApart = 100;

/** Warns that columns may have been left out only because of their units. */
function tellOfUnits(
  session: Session,
  done: RunResult,
  { data, options, nonzeros }: Request & { readonly nonzeros: number },
): void {
  const isTable = data.storage === 'f32' || data.columnNames.length > 0;
  if (options.standardize || !isTable || session.world.rank > 0) return;
  const inverse = cellsOf(session, done, 'scales').subarray(0, data.columns);
  const varying = inverse.filter((x) => x > 0).sort();
  const [least = 0] = varying;
  if ((varying.at(-1) ?? 0) <= unitsApart * least) return;
  const out = `${varying.length - nonzeros} of ${varying.length} columns are left out`;
  const why = 'columns with small values are dropped first';
  session.warn(`${out}, and ${why}: --standardize puts all on the same scale`);
}

async function solveJointly(
  session: Session,
  request: Request,
  options: LassoOptions,
): Promise<Solved> {
  const { data, seed, audit } = request;
  if (chooseLassoSolver(session, data, options) === 'newton') {
    return solveShared(session, request, options);
  }
  if (audit) session.warn(nothingToAudit);
  const partitions = partitionsOf(session.world, request);
  const done = await run(session, lassoSolve, { data, seed, audit, options, partitions });
  const { values, cellOf } = readPath(session, done, options);
  const chosen = values[cellOf(result.chosen)] ?? values[0]!;
  if (cellOf(result.columns) === 0) {
    session.warn('no column varies: all coefficients are 0');
  }
  const { nonzeros } = chosen;
  if (nonzeros < cellOf(result.columns)) tellOfUnits(session, done, { ...request, nonzeros });
  const most = options.tolerance * cellOf(result.scale);
  // Without --folds the user has not asked for a path, so the warning would not help.
  if (request.options.folds > 0) tellOfEnd(session, values, options);
  const apart = options.folds > 0 && cellOf(result.foldGap) > 1;
  if (apart) session.warn('not all folds converged: give it more --passes or a larger --tolerance');
  return {
    run: done,
    values,
    chosen,
    intercept: cellOf(result.intercept),
    metrics: {},
    passes: cellOf(result.passes),
    at: bufferOf(done, 'out'),
    gapScale: cellOf(result.scale),
    converged:
      !apart &&
      values.length >= Math.max(1, options.path) &&
      values.every((value) => value.gap <= most),
  };
}

/** α for the unit of the labels. The squared loss takes their plain standard deviation. */
async function balanced(session: Session, data: Samples, { alpha, lambda }: LassoOptions) {
  if (alpha === 1 || lambda !== undefined) return alpha;
  // Six digits, because the last digits depend on the number of hosts: each host rounds its own sums.
  const spread =
    Number((await spreadOfLabels(session, data, { intercept: true })).toPrecision(6)) || 1;
  return balancePenalties(alpha, spread);
}

/** λ is reduced if RMSE / (standard deviation of the labels) is at most this. The default λ suits a ratio near 1. */
const smallError = 0.5;
/** Another training is worthwhile if the error has fallen to this share of the previous one, or lower. */
const worthwhile = 0.8;
/** Largest number of trainings with a reduced λ. The trainings end earlier when the error hardly falls. */
const trainingsMax = 8;

/**
 * Scaled lasso (Sun and Zhang 2012): λ is proportional to the RMSE, so that a nearly exact relation is not shrunk more
 * than a noisy one. The first training uses the default λ. While the RMSE is small and still falling, the model is
 * retrained with λ scaled by the latest RMSE.
 */
async function solveByErrors(
  session: Session,
  request: Request,
  options: LassoOptions,
): Promise<Solved> {
  const { arena } = session.host;
  const { data } = request;
  const mark = arena.mark();
  let solved = await solveJointly(session, request, options);
  let before = 1;
  for (let i = 1; i < trainingsMax; i++) {
    const { at, intercept, chosen } = solved;
    const { r2 = 0 } = await evaluateLine(session, { weights: at, intercept }, data);
    // Three digits, because further digits depend on the number of hosts: each host rounds its own sums.
    const error = Number(Math.sqrt(Math.max(0, 1 - r2)).toPrecision(3));
    if (error > smallError || error > worthwhile * before || error === 0) break;
    arena.release(mark);
    // Each training starts from 0. With a warm start, on-disk and in-memory rows would give different last bits.
    const lambda = (chosen.lambda * error) / before;
    solved = await solveJointly(session, request, { ...options, lambda });
    before = error;
  }
  return solved;
}

async function train(kind: Kind, session: Session, request: Request): Promise<Learnt> {
  const { data } = request;
  const { tolerance = defaultTolerance, passes: most = passesMax } = request;
  const { from } = request;
  // Also in a warm start: with few rows the usual single λ is far worse than the one that folds choose.
  const given = withFolds(request.options, data);
  const asked = solverOptions(given, { tolerance, passes: most });
  checkOptions(kind, asked, data);
  const options = {
    ...asked,
    alpha: await balanced(session, data, asked),
    ...(from !== undefined && { from: tensorAt(from, 'weights') }),
  };
  const hasPath = request.options.path > 0 || request.options.folds > 0;
  if (from !== undefined && hasPath) session.warn(pathBeginsAnew);
  const isIndependent = given.updates === 'independent';
  if (isIndependent) refuseWeights(data);
  const solveHere = lambdaBy(given, data) === 'errors' ? solveByErrors : solveJointly;
  const solve = isIndependent ? (await import('./independent.ts')).solveByPhases : solveHere;
  const { values, chosen, at, ...solved } = await solve(session, request, options);
  const { lambda, objective, gap, nonzeros } = chosen;
  const { intercept, converged, gapScale, stalled, passes } = solved;
  const { rmse = 0 } = await evaluateLine(session, { weights: at, intercept }, data);
  return {
    run: solved.run,
    passes,
    objective,
    gap,
    tolerance,
    converged,
    gapScale,
    facts: { intercept, lambda, alpha: options.alpha, nonzeros, path: values },
    tensors: { weights: at },
    metrics: { lambda, nonzeros, trainRmse: rmse, ...solved.metrics },
    ...(stalled !== undefined && { stalled }),
    // The outcome reports the path only if the user asked for one.
    ...(values.length > 1 &&
      given === request.options && { path: { values, chosen: values.indexOf(chosen) } }),
  };
}

const oneHost = (threads: number) => [{ first: 0, last: threads }];

/** Bytes needed besides the rows. Returns 0 (no estimate) for other losses and for --updates independent. */
function needs(sketched: Sketched, given: LassoValues & { loss?: string }): number {
  const { data, threads, hosts = 1 } = sketched;
  const { loss = 'squared', updates } = given;
  if (loss !== 'squared' || updates === 'independent') return 0;
  const limits = { tolerance: defaultTolerance, passes: passesMax };
  const options = solverOptions(withFolds(given, data), limits);
  if (canShardLasso(hosts, data, options)) return lossesNeed(sketched, options);
  const partitions = columnPartitions(data);
  const buffers = bufferBytes(lassoSolve, { data, threads }, { options, partitions });
  if (data.spill !== undefined) {
    return buffers + filedBytes(data, { partitions, workers: threads, hosts: oneHost(threads) });
  }
  // Sparse columns also have a row-major copy, and the row directory is stored twice.
  const { rows, columns, storage } = data;
  const isSparse = storage === 'csr';
  const known = isSparse ? 8 * rows + 12 * columns * partitions : 0;
  // Each worker that solves a fold alone needs its own lane (set of vectors).
  // Packed columns are not counted: they use only leftover memory (../solvers/working-set/layout.ts).
  const lanes = 1 + Math.min(threads, options.folds);
  return lanes * buffers + (isSparse ? 2 : 1) * writtenBytes(data) + 32 * rows + known;
}

function mustNotSpill(given: LassoValues & { readonly loss?: string }): string | undefined {
  const { weights, interval, updates, loss = 'squared' } = given;
  if (weights !== undefined) return weightsInMemory;
  if (interval !== undefined) return '--interval keeps rows';
  if (updates === 'independent') return '--updates independent keeps rows';
  return loss === 'squared' ? undefined : `--loss ${loss} keeps rows`;
}

const shared = {
  ...linearNumbers,
  needs,
  mustNotSpill,
  writes: writtenBytes,
  formula: [
    '1/(2n) ‖y − Xβ − b‖² + λ (α ‖β‖₁ + (1 − α)/2 ‖β‖²)',
    'b is not penalized; lasso: α = 1',
  ].join('\n'),
  defaultPasses: passesMax,
  tolerance: number('stop when, for every λ, the gap is at most this times ‖y − ȳ‖² / 2n', {
    default: defaultTolerance,
    min: 0,
  }),
  unused: unusedOf,
};

export const lasso = defineModel({
  name: 'lasso',
  summary: 'a number, from few of many columns (linear regression with L1)',
  purpose: 'column',
  everyday: ['standardize', 'weights', 'interval', 'lambda', 'folds'],
  ...shared,
  options: lassoOptions,
  perColumn: {},
  train: estimating(
    withInterval((session, request: Request) => train('lasso', session, request)),
    () => 0,
  ),
});

type NetRequest = TrainRequest<Samples, ValuesOf<typeof elasticNetOptions>>;

/** Trains with the loss that the options name. */
async function trainNet(session: Session, request: NetRequest): Promise<Learnt> {
  checkExposure(request.options);
  if (request.options.loss === 'squared') return train('elastic-net', session, request);
  const { trainGeneral } = await import('../general/train.ts');
  return trainGeneral(session, request);
}

export const elasticNet = defineModel({
  name: 'elastic-net',
  summary: 'a number, from columns that go together (L1 and L2)',
  purpose: 'column',
  everyday: [
    'standardize',
    'loss',
    'exposure',
    'weights',
    'interval',
    'lambda',
    'l1Ratio',
    'folds',
  ],
  ...shared,
  options: elasticNetOptions,
  unused: unusedOfNet,
  perColumn: {},
  train: estimating(withInterval(trainNet), () => 0),
});
