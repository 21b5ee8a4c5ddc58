// The whole job: the λ values, cross-validation, the path, and its results. The cross-validation is one pass, and
// each λ is another. `keptParts` has the state that a pass leaves to the next one.
import { SystemError } from '../../../../base/errors.ts';
import type { Progress } from '../../../../engine/program/events.ts';
import type { Passes } from '../../../../engine/program/passes.ts';
import type { Parts } from '../../../../engine/program/pass-state.ts';
import type { Stepping } from '../../../core/parallel/phases.ts';
import { call } from '../../../core/parallel/call.ts';
import { lambdasOf } from '../../shared/lambdas.ts';
import { bestLambdas, foldPath, scoreFolds } from '../../lasso/folds.ts';
import {
  bufferName,
  columnVectors,
  fact,
  factsOf,
  lambdasMax,
  laneSizes,
  result,
  resultCells,
  resultsBytes,
  type Lane,
} from './layout.ts';
import { gradient, largestSlope, solveAt, standingOf, startSolver, takeChanges } from './solver.ts';
import type { Phases, Solver, Standing } from './solver-state.ts';
import type { LassoWork } from './work.ts';

type Works<T> = Stepping<LassoWork, void, T>;

/** State between two passes. */
type State = {
  /** Index of the next λ; −1 before the cross-validation. */
  next: number;
  /** Index of the λ whose coefficients become the model. */
  chosen: number;
  /** Number of blocks solved so far, for all λ. */
  blocks: number;
  solver: Standing;
};

/** The memory and callbacks that the caller supplies for a job. */
export type Job = {
  readonly lane: Lane;
  /** The lane with masked rows, for folds; it has the same memory. */
  readonly masked: Lane;
  readonly foldErrors: number;
  readonly results: number;
  readonly out: number;
  run<T>(phases: Phases<T>, masked: boolean): Works<T>;
  walk(passes: Passes<LassoWork, void, State>): Works<State>;
  share(name: 'results' | 'out', from: number, bytes: number): void;
  report(values: Progress): void;
  /** Builds work items in which each fold is solved by a single worker. Undefined if no worker has all rows. */
  readonly spreadFolds: ((folds: number, from: number) => readonly LassoWork[]) | undefined;
};

export function* solveAll(job: Job): Works<void> {
  const { lane, results } = job;
  const { f64 } = lane.arena;
  const solver = yield* job.run(startSolver(lane, { fold: -1, open: true }), false);
  checkFinite(solver);
  // If no column varies, every λ has the same solution.
  const most = largestSlope(solver) / lane.options.alpha || 1;
  const { chosen, blocks } = yield* job.walk({
    begin: () => begin(job, solver, most),
    *pass(state) {
      Object.assign(solver, state.solver);
      let isLast = false;
      if (state.next < 0) yield* chooseLambda(job, solver, { state, most });
      else isLast = yield* solveNext(job, solver, state);
      state.solver = standingOf(solver);
      return isLast;
    },
    keeps: () => keptParts(lane, solver),
    gather: () => job.run(gather(), false),
  });
  f64[results / 8 + result.chosen] = chosen;
  f64[results / 8 + result.passes] = blocks;
  f64[results / 8 + result.updates] = solver.updates;
  job.share('results', 0, resultsBytes(lane.options));
}

/** Writes the λ values to `results`; returns their number. */
function setLambdas(job: Job, lambdas: Float64Array): number {
  const { f64 } = job.lane.arena;
  f64[job.results / 8 + result.count] = lambdas.length;
  lambdas.forEach((lambda, index) => {
    factsOf(job.lane, job.results, index).fill(0)[fact.lambda] = lambda;
  });
  return lambdas.length;
}

/** Starts from the coefficients of a trained model instead of 0. `weights`: address of an f32 for each column. */
function* beginAt(solver: Solver, weights: number): Phases<void> {
  const { lane } = solver;
  const { f32, f64, i32 } = lane.arena;
  const [list, next] = [lane.at('violators'), lane.at('priorities')];
  let count = 0;
  for (let j = 0; j < lane.shape.columns; j++) {
    const beta = f32[weights / 4 + j]!;
    // The coefficient of a constant column stays 0.
    if (beta === 0 || f64[lane.at('penaltyFactors') / 8 + j] === 0) continue;
    i32[list / 4 + count] = j;
    f64[next / 8 + count] = beta / f64[lane.at('scales') / 8 + j]!;
    count += 1;
  }
  const step = takeChanges(lane, { count, list, next });
  yield* gradient(solver, { ...step, survivors: 'all' });
}

/** `most`: λmax. */
function* begin(job: Job, solver: Solver, most: number): Works<State> {
  const { lane, results } = job;
  const { from, path, folds } = lane.options;
  const { f64 } = lane.arena;
  f64.fill(0, results / 8, results / 8 + resultCells);
  f64[results / 8 + result.scale] = solver.scale;
  f64[results / 8 + result.columns] = solver.varying;
  const count = setLambdas(job, lambdasOf(lane.options, most));
  // A path starts from 0, so only a single λ starts from given coefficients.
  if (from !== undefined && path === 0) yield* job.run(beginAt(solver, from), false);
  const next = folds > 0 ? -1 : 0;
  return { next, chosen: count - 1, blocks: 0, solver: standingOf(solver) };
}

/** Chooses λ by cross-validation. */
function* chooseLambda(
  job: Job,
  solver: Solver,
  { state, most }: { readonly state: State; readonly most: number },
): Works<void> {
  const { lane, results } = job;
  const { options } = lane;
  yield* crossValidate(job, 0);
  // If the smallest λ wins, extend the path: an even smaller λ may be better.
  if (bestLambdas(lane, results).best === state.chosen && !lane.ending()) {
    setLambdas(job, lambdasOf(options, most, lambdasMax(options)));
    yield* crossValidate(job, state.chosen + 1);
  }
  const { best, within } = bestLambdas(lane, results);
  state.chosen = options.oneStandardError ? within : best;
  state.next = 0;
  if (job.spreadFolds !== undefined) return;
  // Folds that ran on all workers have overwritten the solver's vectors.
  const whole = { fold: -1, open: false };
  Object.assign(solver, yield* job.run(startSolver(lane, whole), false));
}

/**
 * Solves every fold's path from λ index `from` on: each path on its own worker, or one path after the other on all
 * workers.
 */
function* crossValidate(job: Job, from: number): Works<void> {
  const { lane, masked, foldErrors: errors, results } = job;
  const { folds } = lane.options;
  if (job.spreadFolds !== undefined) yield job.spreadFolds(folds, from);
  else {
    for (let fold = 0; fold < folds; fold++) {
      yield* job.run(foldPath(masked, fold, { errors, results, from }), true);
    }
  }
  scoreFolds(lane, { errors, results });
}

/** Solves the next λ. Returns true if it was the last one. */
function* solveNext(job: Job, solver: Solver, state: State): Works<boolean> {
  const { lane, results } = job;
  const { f64 } = lane.arena;
  const values = f64[results / 8 + result.count]!;
  const index = state.next;
  const facts = factsOf(lane, results, index);
  const lambda = facts[fact.lambda]!;
  // A path is reported once for each λ; a single λ is reported after each block.
  const tell: Parameters<typeof solveAt>[3] = ({ passes: pass, objective, gap, nonzeros }) =>
    job.report({ pass, objective, gap, nonzeros });
  const target = lane.options.tolerance * solver.scale;
  const blocks = solveAt(solver, lambda, target, values === 1 ? tell : undefined);
  const { passes, objective, gap, nonzeros } = yield* job.run(blocks, false);
  if (!Number.isFinite(objective)) throw diverged(objective);
  facts[fact.objective] = objective;
  facts[fact.gap] = gap;
  facts[fact.nonzeros] = nonzeros;
  job.report({ value: index + 1, values, lambda, objective, gap, nonzeros });
  const isLast = index + 1 === values || lane.ending();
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

const keptVectors = [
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
function keptParts({ shape, options }: Lane, { used }: Standing): Parts {
  const sizes = laneSizes(shape);
  return {
    ...Object.fromEntries(keptVectors.map((name) => [bufferName(name), sizes[name]])),
    gram: used * shape.slots * 4,
    results: resultsBytes(options),
    out: shape.columns * 4,
  };
}

/** Writes the coefficients β in f32, and their intercept. */
function writeOut(job: Job, { lane, labelMean }: Solver): void {
  const { columns } = lane.shape;
  const { f32, f64 } = lane.arena;
  const moved = call(lane, 'lasso_export', { ...columnVectors(lane), columns, out: job.out });
  const bad = lane.kernels.f32_finite(columns, job.out);
  if (bad >= 0) throw diverged(f32[job.out / 4 + bad] ?? NaN);
  f64[job.results / 8 + result.intercept] = lane.options.intercept ? labelMean - moved : 0;
  job.share('out', 0, columns * 4);
}

function checkFinite(solver: Solver): void {
  if (Number.isFinite(solver.scale)) return;
  throw new SystemError(
    'ERR_NOT_FINITE',
    `the labels' squares add up to ${solver.scale}: labels must be finite numbers`,
  );
}

function diverged(found: number): SystemError {
  const rule = `the solution must be finite, got ${found}`;
  return new SystemError('ERR_NOT_FINITE', `${rule}: scale the columns, or use a larger --lambda`);
}
