// What svm and svr pass to the solvers.
import { type Problem, type SolverRequest, countOutputs } from '../solvers/problem.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Session, TrainRequest } from '../../core/model.ts';
import { solveLinear, splitWeights } from '../solvers/solve.ts';

/** A tighter tolerance changes held-out scores by only about 0.1 %, measured on a9a and on generated data. */
export const defaultTolerance = 1e-3;
export const defaultPasses = 1000;

export type MarginProblem = Omit<Problem, 'tolerance' | 'passes'>;

export async function solveMargin(
  session: Session,
  request: SolverRequest & Pick<TrainRequest<Samples>, 'passes' | 'tolerance'>,
  problem: MarginProblem,
) {
  const { data, tolerance = defaultTolerance, passes = defaultPasses } = request;
  const {
    at,
    wrong,
    values: _,
    ...fit
  } = await solveLinear(session, request, { ...problem, tolerance, passes });
  return {
    fit: { ...fit, tolerance },
    wrong,
    tensors: splitWeights(at, data, countOutputs(data, problem.loss).outputs),
  };
}
