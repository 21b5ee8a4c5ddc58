// Opens the custom objective and metric of a training, and answers the workers' calls of inline ones.
import { collective } from '../../../base/collective.ts';
import { configError, throwConfigError } from '../../../base/errors.ts';
import { msg } from '../../../base/message.ts';
import { inlineCodeText, type UserCode } from '../../../base/option-text.ts';
import type { Steps } from '../../../base/steps.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Session, TrainRequest } from '../../core/model.ts';
import type { TreesMetadata } from '../stored.ts';
import { applyMetric, type MetricCall } from './custom-metric.ts';
import { computeDerivatives, type ObjectiveCall } from './custom-gradients.ts';
import type { Loss } from './loss.ts';
import type { Options } from './options.ts';
import { toMetric, toObjective, type Objective } from './user-code.ts';
import { countOutputs, type BoostOptions, type CustomStop } from './worker-group.ts';

type Opened = {
  readonly code: unknown;
  readonly url?: string;
  readonly kernels?: string | undefined;
};

/** @throws ERR_CONFIG, on all hosts */
async function openCode(
  { world }: Session,
  { code }: UserCode,
  name: 'objective' | 'metric',
): Promise<Opened> {
  if (code === inlineCodeText) {
    const option = name === 'metric' ? msg`--eval-metric` : msg`--objective`;
    throwConfigError(msg`a model does not store its custom ${name}: pass it again as ${option}`);
  }
  if (typeof code !== 'string') {
    if (world.size === 1) return { code };
    throwConfigError(`a custom ${name} on several hosts must be in a module: pass its path`);
  }
  const { loadModule } = await import('#node-lazy/models/custom/load-module');
  const { url, loaded, userKernels } = await collective(world, name, () =>
    loadModule(code, `a module that exports ${name}`),
  );
  if (name in loaded) return { code: loaded[name], url, kernels: userKernels };
  return throwConfigError(
    `${code} must export ${name}, it exports ${Object.keys(loaded).join(', ') || 'nothing'}`,
  );
}

/** The links of each task by their public names, the default first. */
function listLinks({
  classes: { length },
}: Samples): Readonly<Record<string, TreesMetadata['link']>> {
  if (length === 0) return { identity: 'sum', log: 'exp', logit: 'chance' };
  return length === 2 ? { logit: 'logistic' } : { softmax: 'softmax', logit: 'apart' };
}

/** @throws ERR_CONFIG for a link or an initial score that does not suit the task */
function describeObjective(
  { link: name, initialScore }: Objective,
  url: string | undefined,
  data: Samples,
): Loss {
  const [links, outputs] = [listLinks(data), countOutputs(data)];
  const names = Object.keys(links);
  if (name !== undefined && !names.includes(name))
    throw configError(`the link of the custom objective must be ${names.join(' or ')} here`, name);
  const link = links[name ?? names[0]!]!;
  const initial =
    typeof initialScore === 'number' ? Array<number>(outputs).fill(initialScore) : initialScore;
  const isValid =
    Array.isArray(initial) && initial.length === outputs && initial.every(Number.isFinite);
  if (initial !== undefined && !isValid)
    throw configError(
      `initialScore must be a finite number, or a list of ${outputs}`,
      initialScore,
    );
  const unit = link === 'sum' ? Math.min(1, (data.labelScale ?? 1) ** 2) : 1;
  return { kind: 'custom', shape: 0, unit, custom: { url, link, initial } };
}

/** @throws ERR_CONFIG for a metric without a direction, or one that does not suit the task */
function describeMetric(
  { code, url }: Opened,
  { data, classLabels }: Pick<TrainRequest<Samples>, 'data' | 'classLabels'>,
): CustomStop {
  const { name, responseMethod, greaterIsBetter } = toMetric(code);
  if (greaterIsBetter === undefined)
    throwConfigError('a custom metric needs a direction: pass { greaterIsBetter } to makeScorer');
  const methods = [
    'predict',
    ...(data.classes.length > 0 ? ['predictProba', 'decisionFunction'] : []),
  ];
  if (!methods.includes(responseMethod))
    throw configError(`responseMethod must be ${methods.join(' or ')} here`, responseMethod);
  // The labels of a file have no types.
  const areNumbers = data.classes.every((text) => String(Number(text)) === text);
  const typed = new Map(classLabels?.map((label) => [String(label), label]));
  const labels = data.classes.map((text) => typed.get(text) ?? (areNumbers ? Number(text) : text));
  return { url, name: name || inlineCodeText, greaterIsBetter, labels };
}

/** All hosts must call this. @throws ERR_CONFIG */
export async function openUserCode(
  session: Session,
  request: Pick<TrainRequest<Samples>, 'data' | 'classLabels'>,
  { loss, evalMetric, task }: Options,
) {
  const objective =
    typeof loss === 'object' ? await openCode(session, loss, 'objective') : undefined;
  const metric =
    typeof evalMetric === 'object' ? await openCode(session, evalMetric, 'metric') : undefined;
  if (objective === undefined && metric === undefined) return undefined;
  if (task === 'ranking')
    throwConfigError(msg`--task ranking takes no custom ${objective ? 'objective' : 'metric'}`);
  return {
    loss: objective && describeObjective(toObjective(objective.code), objective.url, request.data),
    evalMetric: metric && describeMetric(metric, request),
    userModules: [objective?.url ?? [], metric?.url ?? []].flat(),
    userKernels: objective?.kernels,
    /** Answers a worker of the run with these rows and options. */
    *answer(
      run: { readonly data: Samples; readonly options: BoostOptions },
      call: ObjectiveCall | MetricCall,
    ): Steps {
      const ctx = { ...run, arena: session.host.arena, userKernels: {} };
      if (call.kind === 'metric') yield* applyMetric(ctx, toMetric(metric!.code), call);
      else yield* computeDerivatives(ctx, toObjective(objective!.code), call);
    },
  };
}
