// How the lasso's schedule moves to a new point: it sends the changes of β to the workers, which update their residuals
// and multiply them with the columns. The sums of these products give the gradient.
import { callKernel } from '../../../core/solver/buffers.ts';
import type { TaskSteps } from '../../../core/solver/solver.ts';
import {
  cell,
  columnVectors,
  sumCell,
  survivorVectors,
  type Driver,
  type Survivors,
} from './layout.ts';
import { sumActiveGradient, sumGradient, type Changes } from './residuals.ts';
import type { SolverState } from './solver-state.ts';

/** The first `count` variables of `list`, and their next values. */
type NextValues = {
  readonly count: number;
  readonly list: Int32Array;
  readonly next: Float64Array;
};

/** Sets the coefficients, and lists those that changed for the next gradient. Without `outList`, all count as changed. */
export function recordChanges(
  ctx: Driver,
  values: NextValues,
  outList: Int32Array | null = ctx.buffers.changed,
): Changes {
  const { changes: outValues, scalars: sums } = ctx.buffers;
  const changes = callKernel(
    ctx,
    'lasso_changes',
    { ...values, outList, outValues, sums },
    columnVectors(ctx),
  );
  return { changes, shift: sums[0]! };
}

function computeCorrelations({ ctx, n }: SolverState, survivors: Survivors): void {
  const sums = {
    parts: 1,
    partBytes: 0,
    part: ctx.buffers.totals,
    residualSum: sumCell(ctx, cell.residual),
    n,
  };
  callKernel(ctx, 'lasso_fold', sums, survivorVectors(ctx, survivors));
}

/** Applies the changes of β to the residuals, and computes the gradient c of the survivors. */
export function* updateGradient(
  solver: SolverState,
  { changes, shift, survivors }: Changes & { readonly survivors: Survivors },
): TaskSteps<void> {
  yield* sumGradient(solver.ctx, { changes, shift, survivors });
  computeCorrelations(solver, survivors);
}

/** Moves the active variables to `next`, and computes their gradient c. `isNew`: the active set has changed. */
export function* moveActiveVariables(
  solver: SolverState,
  next: Float64Array,
  isNew: boolean,
): TaskSteps<void> {
  const { ctx } = solver;
  const changes = recordChanges(
    ctx,
    { count: next.length, list: ctx.buffers.survivors, next },
    null,
  );
  yield* sumActiveGradient(ctx, { ...changes, isNew });
  computeCorrelations(solver, next.length);
}
