// State of the solver between two passes, as plain data. The persistent vectors (layout.ts) are saved with it. The
// rows' scores, curvatures and gradients are recomputed from `w` and `before`.
import type { PathPoint } from '../../../core/options.ts';
import type { Scheduler, ClassCosts, Field, Vectors } from './layout.ts';
import { getShape } from './layout.ts';

/** Solution for one λ, or of one machine. */
export type Solution = Pick<PathPoint, 'lambda' | 'objective' | 'gap' | 'nonzeros'>;

/** Progress of a dual ascent (ascent.ts). */
export type Ascent = {
  pass: number;
  /** Approximate gap of the last pass; undefined before the first. */
  met: number | undefined;
  /** An L2 penalty pulls the intercept towards `centre`; `pull` moves the centre. A softmax has one value per class. */
  centre: number | readonly number[];
  pull: number | readonly number[];
};

export type State = {
  /** Undefined while Newton's method runs. */
  ascent: Ascent | undefined;
  lambdas: Float64Array;
  /** Solutions so far: one per finished λ, or one per finished machine (all machines have the same λ). */
  found: readonly Solution[];
  /** Number of λ that used up their passes. */
  exhausted: number;
  /** `passes`: total passes over the data. `begun`: that count when the current λ began. */
  passes: number;
  begun: number;
  /** Relative decrease of the objective in the last step. */
  fall: number;
  /** How often, at this λ, the gap met the tolerance but missed it once the weights were rounded to f32. */
  coarse: number;
  /** Preconditioner of the conjugate gradients, and the number of products that the last direction took. */
  moments: 'none' | 'diagonal' | 'centred' | 'all';
  products: number;
  /** Relative gap before the last conjugate-gradient direction, and the count of slow steps. Absent at first. */
  near?: { readonly gap: number; readonly slow: number };
  /** Number of features drawn so far by a static, cyclic or random schedule. */
  offered: number;
};

/** The solver at its current point w. All step functions share this object. */
export type Solver = ClassCosts & {
  readonly ctx: Scheduler;
  readonly v: Vectors;
  /** Logarithms of the weights of a softmax's classes. */
  readonly logs: readonly number[];
  readonly fields: readonly Field[];
  /** ‖w‖₁ and ‖w‖² where the rows were last evaluated; 0 for a norm without a penalty. */
  readonly norms: { sizes: number; l2Squared: number };
  readonly state: State;
};

/** Index of the one-vs-rest classifier that is being trained. */
export const currentMachine = ({ ctx, state }: Solver): number =>
  ctx.options.machines === undefined ? 0 : state.found.length;

/** n λα and n λ(1 − α) for the current λ. */
export function getPenalties({ ctx, state }: Solver): { readonly l1: number; readonly l2: number } {
  const { alpha } = ctx.options;
  const scaled = getShape(ctx).n * state.lambdas[state.found.length]!;
  return { l1: scaled * alpha, l2: scaled * (1 - alpha) };
}
