// The state of a worker of the row-by-row solvers, and the context that their phases get. `startRowsWorker`
// (prepare.ts) creates the state.
import type { TypedPushContext } from '../../../core/solver/typed-program.ts';
import type { MfState } from '../context.ts';
import type { RowsOptions, RowsShape } from './layout.ts';
import type { RowsBuffers } from './buffers.ts';
import type { Scheduler } from '../../../core/parallel/phases.ts';

export type RowsState = MfState & {
  readonly shape: RowsShape;
  /** Address of the kernel's plan. */
  readonly plan: number;
  /** Address of the descriptor of the part that is open. */
  readonly line: number;
  /** Address of the scratch memory for solving rows; 0 until it is needed. */
  solveScratch: number;
};

export type RowsContext = TypedPushContext<RowsOptions, RowsState, RowsBuffers>;
export type RowsScheduler = Scheduler<RowsOptions, RowsBuffers>;
