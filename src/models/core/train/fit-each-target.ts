// Learns several targets with a model that predicts one: trains a model for each target.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { withTarget } from '../../../engine/dataset/targets.ts';
import type { Arena } from '../../../engine/memory/arena.ts';
import { averageMetrics } from '../../metrics/compare.ts';
import { selectTargetSettings } from '../settings/settings.ts';
import { createForkMapper } from './forks.ts';
import { takeTensors } from './keep-tensors.ts';
import { columnMetadata } from '../define.ts';
import { listFittedTensors, type FitResult } from './fit-result.ts';
import type { Session, Tensor } from '../model.ts';
import type { Definition } from '../model/definition.ts';
import type { Metrics } from '../options/options.ts';
import { mergeTargets, type TargetModel } from '../save/targets.ts';
import { throwConfigError } from '../../../base/errors.ts';

type TargetResult = Pick<FitResult, 'run' | 'nIter' | 'converged' | 'settings'> & {
  readonly model: TargetModel<Tensor>;
  readonly objective: number;
  readonly metrics: Metrics;
};

type Request = Parameters<Definition['train']>[1];

/** Leaves the session's memory as it was. Returns a function that puts the model into an arena. */
async function fitTarget(
  session: Session,
  request: Request,
  definition: Definition,
  index: number,
) {
  const [{ arena }, { name: model, state, train }] = [session.host, definition];
  const [mark, target] = [arena.mark(), request.data.targets![index]!];
  const targetData = withTarget(request.data, target);
  const replayed = selectTargetSettings(request.replayed, target.name);
  const fitResult = await train(session, {
    ...request,
    data: targetData,
    test: undefined,
    replayed,
  });
  if ('quantiles' in fitResult.facts)
    throwConfigError('several quantiles need a single target: fit a model for each target');
  const {
    facts: extraFacts,
    objective,
    metrics = {},
  } = fitResult.evaluate ? await fitResult.evaluate() : fitResult;
  const facts = { ...columnMetadata(targetData), ...fitResult.facts, ...extraFacts };
  const putTensors = takeTensors(arena, mark, listFittedTensors(state, facts, fitResult.tensors));
  return (into: Arena): TargetResult => {
    const trained = { model, facts, tensors: putTensors(into) };
    return { ...fitResult, model: { name: target.name, trained }, objective, metrics };
  };
}

/** Trains one model per target. */
export async function fitEachTarget(
  session: Session,
  request: Request,
  definition: Definition,
): Promise<FitResult> {
  const { data } = request;
  const fitted = await createForkMapper(session, { data })(data.targets!.length, (own, index) =>
    fitTarget(own, request, definition, index),
  );
  return mergeResults(
    data,
    fitted.map((place) => place(session.host.arena)),
  );
}

/** Joins the results of several targets: objectives are added, metrics are averaged. */
function mergeResults(data: Samples, all: readonly TargetResult[]): FitResult {
  const { run } = all.at(-1)!;
  const total = (select: (result: TargetResult) => number) =>
    all.reduce((sum, result) => sum + select(result), 0);
  const convergence = all.map(({ converged = null }) => converged);
  const chosen = all.map(({ model, settings }) => [model.name, settings?.options ?? {}] as const);
  return {
    settings: { options: {}, targets: Object.fromEntries(chosen) },
    run: { ...run, clocks: total((result) => result.run.clocks) },
    ...combineModels(
      data,
      all.map(({ model }) => model),
    ),
    nIter: total((result) => result.nIter),
    converged: convergence.includes(null) ? null : convergence.every(Boolean),
    objective: total((result) => result.objective),
    metrics: averageMetrics(all.map(({ metrics }) => metrics)),
  };
}

/** Combines the per-target models into one model, whose schema covers all targets. */
function combineModels(
  { schema }: Samples,
  models: readonly TargetModel<Tensor>[],
): Pick<FitResult, 'facts'> & { readonly tensors: readonly Tensor[] } {
  const { facts, tensors } = mergeTargets(models);
  if (schema === undefined) return { facts, tensors };
  // The schema in a model's facts may have more detail about the columns than the data's schema.
  const modelSchema = models[0]!.trained.facts.schema;
  const { features } = modelSchema ?? schema;
  return { facts: { ...facts, schema: { ...schema, features } }, tensors };
}
