// The state of the primal solver. All its objectives and gaps are sums over the n rows, not means.
import type { Range } from '../../../../base/ranges.ts';
import type { Driver, PathResult } from './layout.ts';
import { LossSums as SumsStruct } from '../../../../engine/memory/bindings/primal/losses.ts';

/** What a checkpoint holds besides the saved vectors and the multipliers. */
export type State = {
  lambdas: readonly number[];
  found: readonly PathResult[];
  exhausted: number;
  /** Newton iterations and Hessian-vector products so far. */
  passes: number;
  products: number;
  /** Features that a static, cyclic or random schedule has drawn. */
  drawn: number;
  /** What an earlier method has left: its iterations, its lower bounds, and whether `model` has its weights. */
  readonly start: {
    readonly passes: number;
    readonly bounds: readonly number[];
    readonly hasWeights: boolean;
  };
  progress: Progress;
};

export type Precision = 'f32' | 'f64';

/** The state of the current λ, or one-vs-rest class. */
export type Progress = {
  iterations: number;
  /** The last step's length, and the decrease of the objective by it. */
  step: number;
  decrease: number;
  /** The objective before the first step. */
  initial?: number;
  /** The smallest gap so far, and the number of iterations since then that did not lower the objective either. */
  bestGap: number;
  idle: number;
  /** How often rounding the weights to f32 has pushed the gap above the tolerance. */
  retries: number;
  /** ‖g‖ before the last step, and as the quadratic model predicted it after. */
  gradientNorm: number;
  predictedNorm: number;
  /** The forcing term of the last direction. */
  accuracy?: number;
  /** See assembly/primal/losses.ts. */
  sigma: number;
  slack: number;
  /** The factor by which slack and target exceed what the tolerance allows, because rounding would cost more. */
  widening?: number;
  /** The typical error of a score at the start, and σ in its natural unit; 0 while the loss is not smoothed. */
  unit: number;
  sharpness: number;
  /** Iterations since the multipliers were updated. */
  inner: number;
  /** Levenberg–Marquardt damping of directions under the L1 penalty. */
  damping: number;
  preconditioner: 'none' | 'diagonal' | 'factor';
  /** Of the Hessian's products: f32 until it slows convergence. Gradients and gaps are always f64. */
  precision: Precision;
  /** Lower limit of the diagonal preconditioner. */
  floor: number;
  /** Rows with less curvature than this may be sampled. */
  spacing?: number;
  /** σ and the spacing at the anchor. */
  anchorSigma: number;
  anchorSpacing?: number;
  /** Products that the last direction took, and those that a new factor is expected to save. */
  lastProducts: number;
  credit: number;
};

export const createProgress = (iterations: number): Progress => ({
  iterations,
  step: 1,
  decrease: Number.MAX_VALUE,
  bestGap: Number.MAX_VALUE,
  idle: 0,
  retries: 0,
  gradientNorm: 0,
  predictedNorm: 0,
  sigma: 1,
  slack: 0,
  unit: 1,
  sharpness: 0,
  inner: 0,
  damping: 0.1,
  preconditioner: 'none',
  precision: 'f32',
  floor: 0,
  anchorSigma: 1,
  lastProducts: 0,
  credit: 0,
});

export const lossSumNames = Object.keys(SumsStruct.fields) as (keyof typeof SumsStruct.fields)[];
export type LossSums = Readonly<Record<(typeof lossSumNames)[number], number>>;

/** `value` is what Newton's method minimizes. It equals the `objective`, unless the loss is smoothed. */
export type Point = LossSums & Readonly<Record<'value' | 'objective', number>>;

/** Columns in which every row has exactly one entry, of this value. */
export type Field = Range & { readonly value: number };

export type Run = {
  readonly ctx: Driver;
  readonly state: State;
  readonly fields: readonly Field[];
  /** The last evaluation of the weights. */
  point: Point;
  /** Multiplies the features of a whole vector by the inverse of the factorized Hessian. */
  solveFactor?: (x: Float64Array) => void;
  /** The same for the preconditioner of low-rank.ts, where it replaces the diagonal; and whether its L is computed. */
  solveLowRank?: ((x: Float64Array) => void) | undefined;
  hasLowRank?: boolean;
};

/** Index of the current one-vs-rest class; 0 for a single problem. */
export const getProblem = ({ ctx, state }: Run): number =>
  ctx.shape.problems > 1 ? state.found.length : 0;

export function getPenalty({ ctx, state }: Run): Readonly<Record<'l1' | 'l2', number>> {
  const strength = ctx.shape.rows * (state.lambdas[state.found.length] ?? 0);
  return { l1: strength * ctx.options.l1Ratio, l2: strength * (1 - ctx.options.l1Ratio) };
}

export const isSmoothed = ({ state }: Run): boolean => state.progress.sharpness > 0;
