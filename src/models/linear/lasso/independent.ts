// lasso and elastic-net with --updates independent: reads the results of the program linear-phases.
import { assert } from '../../../base/assert.ts';
import { SystemError } from '../../../base/errors.ts';
import { msg } from '../../../base/message.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Metrics, PathPoint, StallReason } from '../../core/options/options.ts';
import type { RunResult } from '../../../engine/supervisor/host.ts';
import { solveIndependent } from '../shared/independent.ts';
import type { Session, TrainRequest } from '../../core/model.ts';
import type { LassoOptions } from '../solvers/working-set/layout.ts';
import type { LassoValues } from './options.ts';

/** Results that the model needs from a solver. */
export type LassoSolution = {
  readonly run: RunResult;
  readonly values: readonly PathPoint[];
  readonly chosen: PathPoint;
  readonly intercept: number;
  readonly nIter: number;
  /** True if the solver converged at every λ. */
  readonly converged: boolean;
  /** The tolerance on the gap is relative to this value. */
  readonly gapScale: number;
  readonly stalled?: StallReason;
  /** Byte offset of the coefficients, f32. */
  readonly at: number;
  readonly metrics: Metrics;
};

export async function solveScheduled(
  session: Session,
  request: TrainRequest<Samples, LassoValues>,
  options: LassoOptions,
): Promise<LassoSolution> {
  const { l1Ratio, lambda, lambdaRatio, path: values, pathRatio, folds, tol } = options;
  if (folds > 0 || options.pathLength !== undefined) {
    const rule = msg`--updates independent does not support cross-validation, because all folds would share one schedule`;
    throw new SystemError('ERR_CONFIG', msg`${rule}: remove --cv, or use --updates joint`);
  }
  const problem = { loss: 'square', l1Ratio, lambda, lambdaRatio, tol } as const;
  const solved = await solveIndependent(session, request, {
    ...(options.from !== undefined && { from: { weights: options.from, intercept: 0 } }),
    ...problem,
    path: values,
    pathRatio,
    classWeights: [1, 1],
    relativeTo: 'start',
  });
  const { run, found, path, metrics, intercept, nIter, converged, coefficients: at } = solved;
  const chosen = path.at(-1);
  assert(chosen !== undefined, 'there is a λ');
  return {
    run,
    values: path,
    chosen,
    intercept,
    nIter,
    converged,
    at,
    metrics,
    gapScale: found.start,
    ...(found.diverged === 1 && { stalled: 'divergence' }),
  };
}
