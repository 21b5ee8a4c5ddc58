// What svm and svr pass to the solvers.
import { type Problem, type SolverRequest, countOutputs } from '../solvers/problem.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Session, TrainRequest } from '../../core/model.ts';
import { solveLinear, splitWeights } from '../solvers/solve.ts';
import { solveWithInterceptColumn } from './intercept-column.ts';

/** A tighter tolerance changes held-out scores by only about 0.1 %, measured on a9a and on generated data. */
export const defaultTol = 1e-3;
export const defaultMaxIter = 1000;

export type MarginProblem = Omit<Problem, 'tol' | 'maxIter'> & {
  /** The fraction of L1 in the penalty. */
  readonly l1Ratio?: number;
  readonly interceptScaling?: number | undefined;
};

export async function solveMargin(
  session: Session,
  request: SolverRequest & Pick<TrainRequest<Samples>, 'maxIter' | 'tol'>,
  { interceptScaling: scaling, ...margin }: MarginProblem,
) {
  const { data, tol = defaultTol, maxIter = defaultMaxIter } = request;
  const problem = { ...margin, tol, maxIter };
  const solve = (rows: Samples, posed: Problem) =>
    solveLinear(session, { ...request, data: rows }, posed);
  const {
    at,
    wrong,
    values: _,
    ...fit
  } = await (scaling !== undefined && problem.fitIntercept
    ? solveWithInterceptColumn(session.host.arena, { data, problem, scaling }, solve)
    : solve(data, problem));
  return {
    fit: { ...fit, tol },
    wrong,
    tensors: splitWeights(at, data, countOutputs(data, problem.loss).outputs),
  };
}
