// The squared loss by Newton's method: ridge, least squares, and an L1 penalty whose vectors are sharded over hosts.
import type { LassoOptions } from '../solvers/working-set/layout.ts';
import type { LassoSolution } from './independent.ts';
import type { LassoValues } from './options.ts';
import { type LinearSolution, solveLinear, splitWeights } from '../solvers/solve.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Session, TrainRequest } from '../../core/model.ts';
import { addStandardization } from '../shared/standardize.ts';
import { computeLabelStdDev, loadWarmStartWeights } from '../shared/regression.ts';

export async function solveByNewton(
  session: Session,
  request: TrainRequest<Samples, LassoValues>,
  { from: _, ...options }: LassoOptions,
): Promise<LassoSolution> {
  // Six digits, because the last digits depend on the number of hosts: each host rounds its own sums.
  const deviation = await computeLabelStdDev(session, request.data, options);
  const scale = Number((deviation ** 2 / 2).toPrecision(6));
  let solved!: LinearSolution;
  const train = addStandardization(
    async (inner, scaled: typeof request) => {
      const from = scaled.from && { from: loadWarmStartWeights(inner, scaled.from) };
      solved = await solveLinear(inner, scaled, {
        ...options,
        ...from,
        loss: { kind: 'squared' },
        scale,
      });
      const { fitIntercept, tol } = options;
      return {
        ...solved,
        tol,
        facts: { intercept: fitIntercept },
        tensors: splitWeights(solved.at, scaled.data),
        metrics: {},
      };
    },
    () => 1,
  );
  const scaling = { ...request.options, scalesAll: true };
  await train(session, { ...request, options: scaling });
  const intercept = session.host.arena.f32[solved.at / 4 + request.data.columns]!;
  return { ...solved, chosen: solved.values.at(-1)!, intercept, metrics: {}, gapScale: scale };
}
