// How the lasso's schedule moves to a new point: it sends the changes of β to the workers, which update their residuals
// and multiply them with the columns. The sums of these products give the gradient.
import { call } from '../../../core/parallel/call.ts';
import {
  cell,
  columnVectors,
  locateColumnSums,
  survivorList,
  sumCell,
  type Survivors,
  type Workspace,
} from './layout.ts';
import type { Phases, Solver } from './solver-state.ts';

/** `count` variables at `list` (i32), and their next values at `next` (f64). */
type NextValues = { readonly count: number; readonly list: number; readonly next: number };

/** The number of coefficients whose changes the workers have to apply, and the shift of all residuals. */
export type Changes = { readonly changes: number; readonly shift: number };

/** Sets the coefficients, and shares their changes. `outList`: see the kernel. */
function shareChanges(workspace: Workspace, values: NextValues, outList: number): Changes {
  const changes = call(workspace, 'lasso_changes', {
    ...columnVectors(workspace),
    ...values,
    outList,
    outValues: workspace.at('changes'),
    sums: workspace.at('scalars'),
  });
  workspace.share('changes', 0, changes * 8);
  return { changes, shift: workspace.arena.f64[workspace.at('scalars') / 8] ?? 0 };
}

/** Sets the coefficients, and lists those that changed for the next `updateGradient`. */
export function recordChanges(workspace: Workspace, values: NextValues): Changes {
  const recorded = shareChanges(workspace, values, workspace.at('changed'));
  workspace.share('changed', 0, recorded.changes * 4);
  return recorded;
}

function computeCorrelations({ workspace, n }: Solver, survivors: Survivors): void {
  call(workspace, 'lasso_fold', {
    ...columnVectors(workspace),
    ...survivorList(workspace, survivors),
    ...locateColumnSums(workspace),
    residualSum: sumCell(workspace, cell.residual),
    n,
  });
}

/** Applies the changes of β to the residuals, and computes the gradient c of the survivors. */
export function* updateGradient(
  solver: Solver,
  { changes, shift, survivors }: Changes & { readonly survivors: Survivors },
): Phases<void> {
  yield { kind: 'gradient', changes, shift, survivors };
  computeCorrelations(solver, survivors);
}

/** Moves the `count` active variables to the values at `next`, and computes their gradient c. */
export function* moveActiveVariables(solver: Solver, count: number, next: number): Phases<void> {
  const { workspace } = solver;
  const { shift } = shareChanges(workspace, { count, list: workspace.at('survivors'), next }, 0);
  yield { kind: 'move', count, shift };
  computeCorrelations(solver, count);
}
