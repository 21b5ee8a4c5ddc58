// The state of the lasso's solver (solver.ts), which its working set (working-set.ts) reads and updates.
import type { VariableSelector } from '../../lasso/variable-selector.ts';
import type { Driver } from './layout.ts';

/** State that the next λ needs, besides the buffers. */
export type SolverSnapshot = {
  /** Number of slots in use. */
  used: number;
  /** True once quasi-Newton steps have replaced blocks. Checkpoints store it under this name. */
  sweeping: boolean;
  updates: number;
};

export type SolverState = SolverSnapshot & {
  readonly ctx: Driver;
  /** Number of slots that all hosts know. */
  sent: number;
  /** Chooses the variables that join the working set for the current λ. */
  selector: VariableSelector;
  /** Number of rows that are not held out. `scale`: ‖y‖²/2n, where y is centred if there is an intercept. */
  readonly n: number;
  readonly scale: number;
  readonly labelMean: number;
  readonly varyingColumns: number;
};

export type Penalty = { readonly l1: number; readonly l2: number };
