// The whole job: the λ values, cross-validation, the path, and its results. The cross-validation is one pass, and
// each λ is another. `listCheckpointParts` has the state that a pass leaves to the next one.
import { SystemError } from '../../../../base/errors.ts';
import type { Progress } from '../../../../engine/program/events.ts';
import type { Passes } from '../../../../engine/program/passes.ts';
import type { Parts } from '../../../../engine/program/pass-state.ts';
import type { ScheduleSteps } from '../../../core/parallel/phases.ts';
import { call } from '../../../core/parallel/call.ts';
import { listLambdas } from '../../shared/lambdas.ts';
import { findBestLambdas, solveFoldPath, scoreFolds } from '../../lasso/folds.ts';
import {
  bufferName,
  columnVectors,
  lambdaCell,
  viewLambdaRecord,
  maxLambdaCount,
  workspaceSizes,
  result,
  resultCells,
  resultsBytes,
  type Workspace,
} from './layout.ts';
import { computeMaxSlope, solveLambda, snapshotSolver, startSolver } from './solver.ts';
import { recordChanges, updateGradient } from './gradient.ts';
import type { Phases, Solver, SolverSnapshot } from './solver-state.ts';
import type { LassoWork } from './work.ts';

type WorkSteps<T> = ScheduleSteps<LassoWork, void, T>;

/** State between two passes. */
type State = {
  /** Index of the next λ; −1 before the cross-validation. */
  next: number;
  /** Index of the λ whose coefficients become the model. */
  chosen: number;
  /** Number of blocks solved so far, for all λ. */
  blocks: number;
  /** `partial`: only in states of earlier releases, whose working set could hold a part of the support. */
  solver: SolverSnapshot & { readonly partial?: boolean };
};

/** The memory and callbacks that the caller supplies for a job. */
export type Job = {
  readonly workspace: Workspace;
  /** The workspace with masked rows, for folds; it has the same memory. */
  readonly masked: Workspace;
  readonly foldErrors: number;
  readonly results: number;
  readonly out: number;
  run<T>(phases: Phases<T>, masked: boolean): WorkSteps<T>;
  walk(passes: Passes<LassoWork, void, State>): WorkSteps<State>;
  share(name: 'results' | 'out', from: number, bytes: number): void;
  report(values: Progress): void;
  /** Builds work items in which each fold is solved by a single worker. Undefined if no worker has all rows. */
  readonly distributeFolds: ((folds: number, from: number) => readonly LassoWork[]) | undefined;
};

export function* solveAll(job: Job): WorkSteps<void> {
  const { workspace, results } = job;
  const { f64 } = workspace.arena;
  const solver = yield* job.run(startSolver(workspace, { fold: -1, open: true }), false);
  checkFinite(solver);
  // If no column varies, every λ has the same solution.
  const lambdaMax = computeMaxSlope(solver) / workspace.options.alpha || 1;
  const { chosen, blocks } = yield* job.walk({
    begin: () => begin(job, solver, lambdaMax),
    restored: (state) => void (state.solver.sweeping ||= state.solver.partial === true),
    *pass(state) {
      Object.assign(solver, state.solver);
      let isLast = false;
      if (state.next < 0) yield* chooseLambda(job, solver, { state, lambdaMax });
      else isLast = yield* solveNext(job, solver, state);
      state.solver = snapshotSolver(solver);
      return isLast;
    },
    keeps: () => listCheckpointParts(workspace, solver),
    gather: () => job.run(gather(), false),
  });
  f64[results / 8 + result.chosen] = chosen;
  f64[results / 8 + result.passes] = blocks;
  f64[results / 8 + result.updates] = solver.updates;
  job.share('results', 0, resultsBytes(workspace.options));
}

/** Writes the λ values to `results`; returns their number. */
function setLambdas(job: Job, lambdas: Float64Array): number {
  const { f64 } = job.workspace.arena;
  f64[job.results / 8 + result.count] = lambdas.length;
  lambdas.forEach((lambda, index) => {
    viewLambdaRecord(job.workspace, job.results, index).fill(0)[lambdaCell.lambda] = lambda;
  });
  return lambdas.length;
}

/** Starts from the coefficients of a trained model instead of 0. `weights`: address of an f32 for each column. */
function* loadWarmStart(solver: Solver, weights: number): Phases<void> {
  const { workspace } = solver;
  const { f32, f64, i32 } = workspace.arena;
  const [list, next] = [workspace.at('violators'), workspace.at('priorities')];
  let count = 0;
  for (let j = 0; j < workspace.shape.columns; j++) {
    const beta = f32[weights / 4 + j]!;
    // The coefficient of a constant column stays 0.
    if (beta === 0 || f64[workspace.at('penaltyFactors') / 8 + j] === 0) continue;
    i32[list / 4 + count] = j;
    f64[next / 8 + count] = beta / f64[workspace.at('scales') / 8 + j]!;
    count += 1;
  }
  const step = recordChanges(workspace, { count, list, next });
  yield* updateGradient(solver, { ...step, survivors: 'all' });
}

function* begin(job: Job, solver: Solver, lambdaMax: number): WorkSteps<State> {
  const { workspace, results } = job;
  const { from, path, folds } = workspace.options;
  const { f64 } = workspace.arena;
  f64.fill(0, results / 8, results / 8 + resultCells);
  f64[results / 8 + result.scale] = solver.scale;
  f64[results / 8 + result.columns] = solver.varyingColumns;
  const count = setLambdas(job, listLambdas(workspace.options, lambdaMax));
  // A path starts from 0, so only a single λ starts from given coefficients.
  if (from !== undefined && path === 0) yield* job.run(loadWarmStart(solver, from), false);
  const next = folds > 0 ? -1 : 0;
  return { next, chosen: count - 1, blocks: 0, solver: snapshotSolver(solver) };
}

/** Chooses λ by cross-validation. */
function* chooseLambda(
  job: Job,
  solver: Solver,
  { state, lambdaMax }: { readonly state: State; readonly lambdaMax: number },
): WorkSteps<void> {
  const { workspace, results } = job;
  const { options } = workspace;
  yield* crossValidate(job, 0);
  // If the smallest λ wins, extend the path: an even smaller λ may be better.
  if (findBestLambdas(workspace, results).best === state.chosen && !workspace.ending()) {
    setLambdas(job, listLambdas(options, lambdaMax, maxLambdaCount(options)));
    yield* crossValidate(job, state.chosen + 1);
  }
  const { best, within } = findBestLambdas(workspace, results);
  state.chosen = options.oneStandardError ? within : best;
  state.next = 0;
  if (job.distributeFolds !== undefined) return;
  // Folds that ran on all workers have overwritten the solver's vectors.
  const fullData = { fold: -1, open: false };
  Object.assign(solver, yield* job.run(startSolver(workspace, fullData), false));
}

/**
 * Solves every fold's path from λ index `from` on: each path on its own worker, or one path after the other on all
 * workers.
 */
function* crossValidate(job: Job, from: number): WorkSteps<void> {
  const { workspace, masked, foldErrors: errors, results } = job;
  const { folds } = workspace.options;
  if (job.distributeFolds !== undefined) yield job.distributeFolds(folds, from);
  else {
    for (let fold = 0; fold < folds; fold++) {
      yield* job.run(solveFoldPath(masked, fold, { errors, results, from }), true);
    }
  }
  scoreFolds(workspace, { errors, results });
}

/** Solves the next λ. Returns true if it was the last one. */
function* solveNext(job: Job, solver: Solver, state: State): WorkSteps<boolean> {
  const { workspace, results } = job;
  const { f64 } = workspace.arena;
  const values = f64[results / 8 + result.count]!;
  const index = state.next;
  const record = viewLambdaRecord(workspace, results, index);
  const lambda = record[lambdaCell.lambda]!;
  // A path is reported once for each λ; a single λ is reported after each block.
  const onProgress: Parameters<typeof solveLambda>[3] = ({
    passes: pass,
    objective,
    gap,
    nonzeros,
  }) => job.report({ pass, objective, gap, nonzeros });
  const target = workspace.options.tolerance * solver.scale;
  const blocks = solveLambda(solver, lambda, target, values === 1 ? onProgress : undefined);
  const { passes, objective, gap, nonzeros } = yield* job.run(blocks, false);
  if (!Number.isFinite(objective)) throw divergenceError(objective);
  record[lambdaCell.objective] = objective;
  record[lambdaCell.gap] = gap;
  record[lambdaCell.nonzeros] = nonzeros;
  job.report({ value: index + 1, values, lambda, objective, gap, nonzeros });
  const isLast = index + 1 === values || workspace.ending();
  if (isLast) {
    state.chosen = Math.min(state.chosen, index);
    f64[results / 8 + result.count] = index + 1;
  }
  if (index === state.chosen) writeOut(job, solver);
  state.blocks += passes;
  state.next += 1;
  return isLast;
}

function* gather(): Phases<void> {
  yield { kind: 'gather' };
}

const checkpointVectors = [
  'coefficients',
  'correlations',
  'residuals',
  'sums',
  'slotOf',
  'slotList',
  'slotMeans',
  'slotScales',
] as const;

/** State that the next λ needs. */
function listCheckpointParts({ shape, options }: Workspace, { used }: SolverSnapshot): Parts {
  const sizes = workspaceSizes(shape);
  return {
    ...Object.fromEntries(checkpointVectors.map((name) => [bufferName(name), sizes[name]])),
    gram: used * shape.slots * 4,
    results: resultsBytes(options),
    out: shape.columns * 4,
  };
}

/** Writes the coefficients β in f32, and their intercept. */
function writeOut(job: Job, { workspace, labelMean }: Solver): void {
  const { columns } = workspace.shape;
  const { f32, f64 } = workspace.arena;
  const moved = call(workspace, 'lasso_export', {
    ...columnVectors(workspace),
    columns,
    out: job.out,
  });
  const bad = workspace.kernels.f32_finite(columns, job.out);
  if (bad >= 0) throw divergenceError(f32[job.out / 4 + bad] ?? NaN);
  f64[job.results / 8 + result.intercept] = workspace.options.intercept ? labelMean - moved : 0;
  job.share('out', 0, columns * 4);
}

function checkFinite(solver: Solver): void {
  if (Number.isFinite(solver.scale)) return;
  throw new SystemError(
    'ERR_NOT_FINITE',
    `the sum of squared labels is ${solver.scale}: labels must be finite`,
  );
}

function divergenceError(value: number): SystemError {
  const rule = `the solution must be finite, got ${value}`;
  return new SystemError('ERR_NOT_FINITE', `${rule}: scale the columns, or use a larger --lambda`);
}
