// Learns several targets with a model that predicts one: trains a model for each target, one after the other.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { withTarget } from '../../../engine/dataset/targets.ts';
import { averageMetrics } from '../../metrics/compare.ts';
import { selectTargetSettings } from '../settings/settings.ts';
import { keepOnly } from './keep-tensors.ts';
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

/** Trains one model per target. */
export async function fitEachTarget(
  session: Session,
  request: Parameters<Definition['train']>[1],
  { name: model, state, train }: Definition,
): Promise<FitResult> {
  const { data } = request;
  const { arena } = session.host;
  const all: TargetResult[] = [];
  for (const target of data.targets ?? []) {
    const mark = arena.mark();
    const targetData = withTarget(data, target);
    const replayed = selectTargetSettings(request.replayed, target.name);
    const targetRequest = { ...request, data: targetData, test: undefined, replayed };
    const fitResult = await train(session, targetRequest);
    if ('quantiles' in fitResult.facts)
      throwConfigError('several quantiles need a single target: fit a model for each target');
    const {
      facts: extraFacts,
      objective,
      metrics = {},
    } = fitResult.evaluate ? await fitResult.evaluate() : fitResult;
    const facts = { ...columnMetadata(targetData), ...fitResult.facts, ...extraFacts };
    const tensors = listFittedTensors(state, facts, fitResult.tensors);
    const trained = { model, facts, tensors: keepOnly(arena, mark, tensors) };
    all.push({ ...fitResult, model: { name: target.name, trained }, objective, metrics });
  }
  return mergeResults(data, all);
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
