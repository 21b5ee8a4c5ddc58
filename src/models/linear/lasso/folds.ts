// Cross-validation. While the path of a fold is solved, the fold's rows have weight 0; their squared errors are the
// fold's score. All folds share the data's columns, but each fold has its own solver vectors.
import type { Range } from '../../../base/ranges.ts';
import { isBetter } from '../../core/settings/winner.ts';
import { viewRecord } from '../../core/solver/buffers.ts';
import { defineState, type TaskSteps } from '../../core/solver/solver.ts';
import { writeColumnAddresses } from '../shared/gram.ts';
import {
  foldCells,
  lambdaCell,
  lassoSolver,
  result,
  viewLambdaRecord,
  type Driver,
  type Worker,
} from '../solvers/working-set/layout.ts';
import { locateAddresses, readPartitionColumns } from '../solvers/working-set/partitions.ts';
import { solveLambda, startSolver } from '../solvers/working-set/solver.ts';

const viewFoldRecord = ({ buffers, shape }: Driver, fold: number, index: number) =>
  viewRecord(buffers.foldErrors, fold * shape.lambdas + index, foldCells);

/** Solves a fold's path from λ index `from` on, and writes the errors. */
function* solveFoldPath(ctx: Driver, fold: number, from: number): TaskSteps<void> {
  const solver = yield* startSolver(ctx, fold);
  const target = ctx.options.tol * solver.scale;
  for (let index = from; index < ctx.buffers.results[result.count]!; index++) {
    const lambda = viewLambdaRecord(ctx, index)[lambdaCell.lambda]!;
    const { held, gap } = yield* solveLambda(solver, lambda, target);
    const record = [held, ctx.shape.rows - solver.n, gap / Math.max(target, Number.MIN_VALUE)];
    viewFoldRecord(ctx, fold, index).set(record);
  }
}

const getPrivateSolver = defineState((worker: Worker) => {
  const fork = lassoSolver.fork(worker, ['labels', 'results', 'foldErrors']);
  for (let p = 0; p < worker.partitions; p++) {
    writeColumnAddresses(
      worker.arena,
      readPartitionColumns(worker, p),
      locateAddresses(fork.ctx, p),
    );
  }
  return fork;
});

function* solveFoldPaths(ctx: Driver, { first, last }: Range, from: number): TaskSteps<void> {
  for (let fold = first; fold < last; fold++) yield* solveFoldPath(ctx, fold, from);
}

/** `from`: set in the first turn. Returns true once this worker's folds are solved. */
const advanceFolds = lassoSolver.parallelFor(
  'folds',
  (worker, folds, { from, ending }: { readonly from?: number; readonly ending: boolean }) => {
    const { ctx, advance } = getPrivateSolver(worker);
    const start = from === undefined ? undefined : solveFoldPaths(ctx, folds, from);
    return advance({ start, ending });
  },
);

/** Every worker solves its own folds, in turns that are short enough for a stop request. */
function* solveFolds(ctx: Driver, folds: number, from: number): TaskSteps<void> {
  let done = yield* advanceFolds(ctx, folds, { from, ending: ctx.ending });
  while (done.includes(false)) done = yield* advanceFolds(ctx, folds, { ending: ctx.ending });
}

/** A worker can solve a fold alone if all rows are in its memory. Otherwise folds use the driver's buffers in turn. */
export const hasParallelFolds = ({ hosts, data }: Driver) =>
  hosts.length === 1 && data.spill === undefined;

/** Solves and scores every fold's path from λ index `from` on. */
export function* crossValidate(ctx: Driver, from: number): TaskSteps<void> {
  const { folds } = ctx.options;
  if (hasParallelFolds(ctx)) yield* solveFolds(ctx, folds, from);
  else for (let fold = 0; fold < folds; fold++) yield* solveFoldPath(ctx, fold, from);
  scoreFolds(ctx);
}

/** Writes the mean squared error over the folds, and its standard error, to the record of every λ. */
function scoreFolds(ctx: Driver): void {
  const { folds } = ctx.options;
  const { results } = ctx.buffers;
  let maxGapRatio = 0;
  for (let index = 0; index < results[result.count]!; index++) {
    const errors = Array.from({ length: folds }, (_, fold) => {
      const [squares = 0, rows = 0, gapRatio = 0] = viewFoldRecord(ctx, fold, index);
      maxGapRatio = Math.max(maxGapRatio, gapRatio);
      return squares / Math.max(1, rows);
    });
    const mean = errors.reduce((sum, error) => sum + error, 0) / folds;
    const variance = errors.reduce((sum, error) => sum + (error - mean) ** 2, 0) / (folds - 1);
    const record = viewLambdaRecord(ctx, index);
    record[lambdaCell.error] = mean;
    record[lambdaCell.standardError] = Math.sqrt(variance / folds);
  }
  results[result.foldGap] = maxGapRatio;
}

/** Indexes of the λ with the least error, and of the largest λ within one standard error of it. */
export function findBestLambdas(ctx: Driver): { best: number; within: number } {
  const count = ctx.buffers.results[result.count]!;
  const records = Array.from({ length: count }, (_, index) => viewLambdaRecord(ctx, index));
  const errors = records.map((record) => record[lambdaCell.error]!);
  const best = errors.reduce(
    (at, loss, i) => (isBetter({ loss }, { loss: errors[at]! }) ? i : at),
    0,
  );
  const maxError = errors[best]! + records[best]![lambdaCell.standardError]!;
  return { best, within: errors.findIndex((error) => error <= maxError) };
}
