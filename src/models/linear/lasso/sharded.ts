// lasso and elastic-net for wide sparse data, with the per-column vectors split across several hosts. It uses the
// solver for smooth losses (../solvers/newton/program.ts) with the squared loss. On one host, ../solvers/working-set/program.ts is faster.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Session, TrainRequest } from '../../core/model.ts';
import { losses } from '../solvers/newton/losses.ts';
import { solveNewton } from '../solvers/newton/solve.ts';
import { loadWarmStartWeights, computeLabelStdDev } from '../shared/regression.ts';
import type { LassoSolution } from './independent.ts';
import type { LassoOptions } from '../solvers/working-set/layout.ts';

/** The squared loss, expressed as Huber's loss with δ = ∞ (assembly/logistic/losses.ts). */
const squaredLoss = { code: losses.huber, shape: Infinity };

export async function solveSharded(
  session: Session,
  request: Parameters<typeof solveNewton>[1] & Pick<TrainRequest<Samples>, 'from'>,
  { from: _, ...options }: LassoOptions,
): Promise<LassoSolution> {
  const { data } = request;
  // Six digits, because the last digits depend on the number of hosts: each host rounds its own sums.
  const deviation = await computeLabelStdDev(session, data, options);
  const scale = Number((deviation ** 2 / 2).toPrecision(6));
  const solved = await solveNewton(session, request, {
    ...options,
    loss: squaredLoss,
    scale,
    // `options.passes` counts the block solves of ../solvers/working-set/program.ts. One block solve equals several passes of this solver.
    passes: 10 * options.passes,
    ...(request.from && { from: loadWarmStartWeights(session, request.from) }),
  });
  const { run, at, values, passes, converged, stalled } = solved;
  return {
    run,
    values,
    chosen: values.at(-1)!,
    intercept: session.host.arena.f32[at / 4 + data.columns]!,
    metrics: {},
    passes,
    at,
    gapScale: scale,
    converged,
    ...(stalled !== undefined && { stalled }),
  };
}
