// The problem that the solvers of linear models share, and their common result.
//
//   min_W,b  (1/n) Σ_i c_i loss(y_i, Wᵀx_i + b) + λ (α ‖W‖₁ + (1 − α)/2 ‖W‖²)
//
// The costs c are the data set's row weights, which include class weights. A row that a fold holds out has cost 0.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { FitResult } from '../../core/train/fit-result.ts';
import type { TrainRequest } from '../../core/model.ts';
import type { InitialWeights } from '../../core/warm-start/warm-start-checks.ts';

/** With more than two classes, `hinge` and `squared-hinge` are one-vs-rest: a separate problem for each class. */
export type LossKind =
  | 'logistic'
  | 'softmax'
  | 'hinge'
  | 'squared-hinge'
  | 'crammer-singer'
  | 'epsilon-insensitive'
  | 'squared-epsilon-insensitive'
  | 'squared'
  | 'huber'
  | 'deviance';

/** `parameter`: ε, Huber's δ, or the Tweedie power; default 0. */
export type Loss = { readonly kind: LossKind; readonly parameter?: number };

/** A problem with an L2 penalty. */
export type Problem = {
  readonly loss: Loss;
  readonly lambda: number;
  readonly fitIntercept: boolean;
  /** A solver has converged when its duality gap is at most this fraction of the objective. */
  readonly tol: number;
  /** Maximum number of iterations, including `passesDone`. */
  readonly maxIter: number;
  /** Iterations that an earlier method has used. */
  readonly passesDone?: number;
  /** Initial weights, f32, laid out as in `Solution`. The address of the intercepts is 0 if there are none. */
  readonly from?: InitialWeights;
  /**
   * Address of the rows' multipliers, which one method leaves for the next: for each row of this host, an f64 for each
   * output. At the optimum they are the derivatives of the rows' weighted losses. Zeros stand for none.
   */
  readonly multipliers?: number | undefined;
};

export type SolverRequest = Pick<
  TrainRequest<Samples>,
  'data' | 'randomState' | 'audit' | 'partitions'
>;

export type Solution = Pick<FitResult, 'run' | 'nIter' | 'stalled'> & {
  /** Address of the f32 weights, on every host: a row of `outputs` for each column, then a row of intercepts. */
  readonly at: number;
  /** The objective at those weights, summed over the one-vs-rest classes. */
  readonly objective: number;
  /** An upper bound on (objective − optimum) / objective. */
  readonly gap: number;
  readonly converged: boolean;
  /** Number of misclassified rows, for a classifier that is a single problem and has no row of cost 0. */
  readonly wrong: number;
};

/** `outputs` weights per column belong to `problems` independent problems of `classes` outputs each. */
export function countOutputs(data: Pick<Samples, 'classes'>, { kind }: Loss) {
  const { length } = data.classes;
  const classes = kind === 'softmax' || kind === 'crammer-singer' ? length : 1;
  const problems = (kind === 'hinge' || kind === 'squared-hinge') && length > 2 ? length : 1;
  return { classes, problems, outputs: classes * problems };
}

export const isPiecewiseLinear = ({ kind }: Loss): boolean =>
  kind === 'hinge' || kind === 'epsilon-insensitive' || kind === 'crammer-singer';

export const isQuadratic = ({ kind, parameter = 0 }: Loss): boolean =>
  kind === 'squared' || (kind === 'squared-epsilon-insensitive' && parameter === 0);

/** True if the loss is 0 on a whole interval of scores. */
export const hasMargin = (loss: Loss): boolean =>
  isPiecewiseLinear(loss) || (loss.kind.startsWith('squared-') && !isQuadratic(loss));
