// The whole job: the λ values, cross-validation, the path, and its results. The cross-validation is one pass, and
// each λ is another. `listCheckpointParts` has the state that a pass leaves to the next one.
import { SystemError } from '../../../../base/errors.ts';
import { msg } from '../../../../base/message.ts';
import type { Parts } from '../../../../engine/program/pass-state.ts';
import { walkPasses } from '../../../../engine/program/passes.ts';
import { callKernel } from '../../../core/solver/buffers.ts';
import type { TaskSteps, TaskCall } from '../../../core/solver/solver.ts';
import { crossValidate, findBestLambdas, hasParallelFolds } from '../../lasso/folds.ts';
import { listLambdas } from '../../shared/lambdas.ts';
import { recordChanges, updateGradient } from './gradient.ts';
import {
  columnVectors,
  lambdaCell,
  result,
  resultCells,
  viewLambdaRecord,
  type Driver,
  type LassoOptions,
} from './layout.ts';
import { buildPartitions, describeResiduals } from './partitions.ts';
import { computeMaxSlope, snapshotSolver, solveLambda, startSolver } from './solver.ts';
import type { SolverSnapshot, SolverState } from './solver-state.ts';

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

/** A path starts from 0, so only a single λ starts from given coefficients. */
const findWarmStart = ({ from, path }: LassoOptions) => (path === 0 ? from : undefined);

export function* solveAll(ctx: Driver): TaskSteps<void> {
  const { results } = ctx.buffers;
  yield* buildPartitions(ctx);
  // A warm start needs the gradient at 0 only to derive λ from it.
  const skipsGradient =
    findWarmStart(ctx.options) !== undefined && ctx.options.lambda !== undefined;
  const solver = yield* startSolver(ctx, -1, skipsGradient ? 0 : 'all');
  checkFinite(solver);
  // If no column varies, every λ has the same solution.
  const lambdaMax = (skipsGradient ? 0 : computeMaxSlope(solver)) / ctx.options.l1Ratio || 1;
  const { chosen, blocks } = yield* walkPasses<LassoOptions, TaskCall, unknown, State>(ctx, {
    begin: () => begin(solver, lambdaMax),
    restored: (state) => void (state.solver.sweeping ||= state.solver.partial === true),
    *pass(state) {
      Object.assign(solver, state.solver);
      let isLast = false;
      if (state.next < 0) yield* chooseLambda(solver, { state, lambdaMax });
      else isLast = yield* solveNext(solver, state);
      state.solver = snapshotSolver(solver);
      return isLast;
    },
    checkpoint: () => listCheckpointParts(ctx, solver),
    sharded: describeResiduals(ctx),
  });
  results[result.chosen] = chosen;
  results[result.passes] = blocks;
  results[result.updates] = solver.updates;
}

/** Writes the λ values to `results`; returns their number. */
function setLambdas(ctx: Driver, lambdas: Float64Array): number {
  ctx.buffers.results[result.count] = lambdas.length;
  lambdas.forEach((lambda, index) => {
    viewLambdaRecord(ctx, index).fill(0)[lambdaCell.lambda] = lambda;
  });
  return lambdas.length;
}

/** Starts from the coefficients of a trained model instead of 0. `weights`: address of an f32 for each column. */
function* loadWarmStart(solver: SolverState, weights: number): TaskSteps<void> {
  const { ctx } = solver;
  const { f32 } = ctx.arena;
  const [list, next] = [ctx.buffers.violators, ctx.buffers.priorities];
  let count = 0;
  for (let j = 0; j < ctx.shape.columns; j++) {
    const beta = f32[weights / 4 + j]!;
    const isFeasible = beta > 0 || (beta < 0 && !ctx.options.nonNegative);
    // The coefficient of a constant column stays 0.
    if (!isFeasible || ctx.buffers.penaltyFactors[j] === 0) continue;
    list[count] = j;
    next[count] = beta / ctx.buffers.scales[j]!;
    count += 1;
  }
  const step = recordChanges(ctx, { count, list, next });
  yield* updateGradient(solver, { ...step, survivors: 'all' });
}

function* begin(solver: SolverState, lambdaMax: number): TaskSteps<State> {
  const { ctx } = solver;
  const { results } = ctx.buffers;
  const { folds } = ctx.options;
  results.fill(0, 0, resultCells);
  results[result.scale] = solver.scale;
  results[result.columns] = solver.varyingColumns;
  const count = setLambdas(ctx, listLambdas(ctx.options, lambdaMax, ctx.options.pathLength));
  const from = findWarmStart(ctx.options);
  if (from !== undefined) yield* loadWarmStart(solver, from);
  const next = folds > 0 ? -1 : 0;
  return { next, chosen: count - 1, blocks: 0, solver: snapshotSolver(solver) };
}

/** Chooses λ by cross-validation. */
function* chooseLambda(
  solver: SolverState,
  { state, lambdaMax }: { readonly state: State; readonly lambdaMax: number },
): TaskSteps<void> {
  const { ctx } = solver;
  const { options } = ctx;
  yield* crossValidate(ctx, 0);
  // If the smallest λ wins, extend the path: an even smaller λ may be better.
  if (findBestLambdas(ctx).best === state.chosen && !ctx.ending) {
    setLambdas(ctx, listLambdas(options, lambdaMax, ctx.shape.lambdas));
    yield* crossValidate(ctx, state.chosen + 1);
  }
  const { best, within } = findBestLambdas(ctx);
  state.chosen = options.oneStandardError ? within : best;
  state.next = 0;
  // Folds that ran on all workers have overwritten the solver's vectors.
  if (!hasParallelFolds(ctx)) Object.assign(solver, yield* startSolver(ctx, -1));
}

/** Solves the next λ. Returns true if it was the last one. */
function* solveNext(solver: SolverState, state: State): TaskSteps<boolean> {
  const { ctx } = solver;
  const { results } = ctx.buffers;
  const values = results[result.count]!;
  const index = state.next;
  const record = viewLambdaRecord(ctx, index);
  const lambda = record[lambdaCell.lambda]!;
  // A path is reported once for each λ; a single λ is reported after each block.
  const onProgress: Parameters<typeof solveLambda>[3] = ({
    passes: iteration,
    objective,
    gap,
    nonzeros,
  }) => ctx.report({ iteration, objective, gap, nonzeros });
  const target = ctx.options.tol * solver.scale;
  const blocks = solveLambda(solver, lambda, target, values === 1 ? onProgress : undefined);
  const { passes, objective, gap, nonzeros } = yield* blocks;
  if (!Number.isFinite(objective)) throw divergenceError(objective);
  record[lambdaCell.objective] = objective;
  record[lambdaCell.gap] = gap;
  record[lambdaCell.nonzeros] = nonzeros;
  ctx.report({ pathStep: index + 1, pathLength: values, alpha: lambda, objective, gap, nonzeros });
  const isLast = index + 1 === values || ctx.ending;
  if (isLast) {
    state.chosen = Math.min(state.chosen, index);
    results[result.count] = index + 1;
  }
  if (index === state.chosen) writeOut(solver);
  state.blocks += passes;
  state.next += 1;
  return isLast;
}

const checkpointBuffers = [
  'u',
  'c',
  'sums',
  'slotOf',
  'slotList',
  'slotMeans',
  'slotScales',
  'results',
] as const;

/** State that the next λ needs, besides the residuals. */
const listCheckpointParts = ({ shape, buffers }: Driver, { used }: SolverSnapshot): Parts => ({
  ...Object.fromEntries(checkpointBuffers.map((name) => [name, buffers[name].byteLength])),
  gram: used * shape.slots * 4,
  out: shape.columns * 4,
});

/** Writes the coefficients β in f32, and their intercept. */
function writeOut({ ctx, labelMean }: SolverState): void {
  const { columns } = ctx.shape;
  const { out, results } = ctx.buffers;
  const moved = callKernel(ctx, 'lasso_export', { columns, out }, columnVectors(ctx));
  const bad = ctx.kernels.f32_finite(columns, out.byteOffset);
  if (bad >= 0) throw divergenceError(out[bad]!);
  results[result.intercept] = ctx.options.fitIntercept ? labelMean - moved : 0;
}

function checkFinite(solver: SolverState): void {
  if (Number.isFinite(solver.scale)) return;
  throw new SystemError(
    'ERR_NOT_FINITE',
    `the sum of squared labels is ${solver.scale}: labels must be finite`,
  );
}

function divergenceError(value: number): SystemError {
  const rule = `the solution must be finite, got ${value}`;
  return new SystemError(
    'ERR_NOT_FINITE',
    msg`${rule}: scale the columns, or use a larger --alpha`,
  );
}
