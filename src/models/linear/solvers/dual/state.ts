// The state of one problem between two passes, besides its weights and duals. Values are n times the objective's.
import type { TaskSteps } from '../../../core/solver/solver.ts';
import { clear } from '../../../core/solver/vectors.ts';
import { viewIntercepts, viewWeights, type Driver, type Worker } from './layout.ts';
import type { Sample } from './progress.ts';

/** What the workers need to know of a problem. */
export type Cursor = {
  readonly problem: number;
  passes: number;
  /** The kernels' threshold for skipping rows. */
  limit: number;
  /** How far steps aim beyond the kink of a loss, so that small errors of the scores add no loss. */
  inset: number;
  /** Σ β for each intercept; 0 at the optimum. */
  imbalance: readonly number[];
  /** The gap is measured after pass `nextCheck`, or once its estimate is at most `threshold`. */
  nextCheck: number;
  threshold: number;
};

/** minStep, k and μ of assembly/linear/consensus.ts. `lags`: measurements that the rows' gaps dominated. */
export type MergeState = Record<'minStep' | 'damping' | 'momentum' | 'lags' | 'lastGap', number>;

export type ProblemState = {
  readonly cursor: Cursor;
  status: 'waiting' | 'running' | 'solved' | 'abandoned';
  /** The best primal and dual values so far, and the misclassified rows at the best primal. */
  primal: number;
  dual: number;
  wrong: number;
  /** Σ of the rows' gaps during the last pass, and ‖w − u‖ after it. */
  rowGaps: number;
  distance: number;
  /** The estimated gap after the last pass, and its ratio to the true gap at the last measurement. */
  estimate: number;
  calibration: number;
  /** The gap during the last pass, relative to the objective. */
  gapMet: number;
  history: readonly Sample[];
  /** The work before the last measurement. */
  measuredAt?: number;
  merge?: MergeState;
};

/**
 * `meanNorm`: the rows' mean c ‖x‖². `condition`: see progress.ts. `boost`: B², or 0 without intercepts. `intercept`: its
 * initial value. `unevenness`: mean(c²) / mean(c)².
 */
export type Moments = Readonly<
  Record<'meanNorm' | 'condition' | 'unevenness' | 'boost' | 'intercept', number>
>;

/** `value`: the objective as far as the last pass has seen it. `visits`: the work of all passes, in rows. */
export type Advance = Pick<Cursor, 'passes' | 'limit' | 'imbalance'> &
  Readonly<Record<'rowGaps' | 'value' | 'distance' | 'visits', number>>;

/** Does the work of about one full pass: by one replica (serial.ts), or by several (replicated.ts). */
export type Schedule = (
  ctx: Driver,
  problems: readonly ProblemState[],
  moments: Moments,
) => TaskSteps<readonly Advance[]>;

/** Sets a problem's weights to those that duals of 0 imply. */
export function resetWeights(ctx: Worker, problem: number, intercept: number): void {
  viewIntercepts(ctx.shape, clear(ctx, viewWeights(ctx, problem))).fill(intercept);
}

/** True if the initial duals follow from given weights. At the kink of a loss, the weights do not determine them. */
export const derivesDuals = ({ options, shape }: Driver | Worker): boolean =>
  options.from !== undefined && shape.isSmooth;
