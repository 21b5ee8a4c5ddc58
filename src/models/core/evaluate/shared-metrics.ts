// Gives a model of samples the metrics of evaluate.ts, which are computed from its predictions. `defineModel` wraps
// every such model in this, so that `evaluate` and the test data of a training have no metrics of their own.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { evaluateModel } from './evaluate.ts';
import type { Model } from '../model.ts';
import { withGivenPartitions } from '../parallel/partition-count.ts';

/** `evaluate` of a model that has no metrics but the shared ones. */
export const noMetrics = () => Promise.resolve({});

export function withSharedMetrics<M extends Model<Samples>>(model: M): M {
  const evaluate: Model<Samples>['evaluate'] = async (session, trained, data) =>
    (await evaluateModel(session, model, trained, data)).metrics;
  const train: Model<Samples>['train'] = async (session, request) => {
    const outcome = await model.train(session, { ...request, test: undefined });
    if (request.test === undefined) return outcome;
    await session.arrived?.(outcome.trained);
    const tested = await evaluate(
      withGivenPartitions(session, request),
      outcome.trained,
      request.test,
    );
    return { ...outcome, metrics: { ...outcome.metrics, ...tested } };
  };
  return { ...model, evaluate, train };
}
