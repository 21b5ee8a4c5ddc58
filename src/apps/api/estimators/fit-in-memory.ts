// Fits a model to a program's data, once that is in a host's memory: rows, ratings or texts. The stages are those of a
// training on files (src/jobs/train/stages.ts); here the model is copied out of the host instead of being saved.
import type { Dataset } from '../../../engine/dataset/dataset.ts';
import {
  resolveTraining,
  type ResolveContext,
  type ResolvedTraining,
} from '../../../jobs/resolve/resolve.ts';
import type { TrainingSetup } from '../../../jobs/resolve/data-defaults-types.ts';
import { markInherited } from '../../../jobs/resolve/warm-start.ts';
import { countFreeBytes } from '../../../jobs/memory/budget.ts';
import { abandonFit, trainModel, type Fit } from '../../../jobs/train/fit.ts';
import { formatMembers } from '../../../models/ensemble/chosen-members.ts';
import type { Choice, Chooser } from '../../../models/auto/model.ts';
import type { Model, Session, TrainOutcome, TrainRequest } from '../../../models/core/model.ts';
import { camelCase, type ModelOptions } from '../../../models/core/options/options.ts';
import type { AnyModel } from '../../../models/registry.ts';
import { createTrainRequest, extractFitted, type Fitted } from '../fitted/fitted.ts';
import { warnIfUnconverged } from '../fitted/convergence-warning.ts';
import type { LoadedInput } from '../inputs/input-types.ts';
import { resolveCheckpoint } from '../../../jobs/options/shared-fields.ts';
import { formatForLibrary } from '../options/option-names.ts';
import { warnOnce } from '../options/resolve-options.ts';
import type { ResolvedParams } from '../options/replay.ts';
import { addSources, type OptionSources } from '../../../models/core/settings/sources.ts';
import { omitUndefined } from '../../../base/optional-fields.ts';

type Loaded = { readonly data: Dataset; readonly read?: LoadedInput['read'] | undefined };

/** What a source adds to the resolved training. */
type Additions = {
  readonly session?: Session;
  readonly request?: Partial<TrainRequest<Dataset>>;
  /** Runs after the training. Returns fields of the fitted model that replace those of `fitted`. */
  complete?(fitted: Fitted, outcome: TrainOutcome): Promise<Partial<Fitted>>;
};

type Source<Read> = Pick<
  ResolveContext<Read>,
  'reload' | 'readCoded' | 'classRules' | 'hasValidationRows'
> & {
  readonly model: AnyModel | Model<never> | Chooser;
  readonly params: ResolvedParams;
  /** The options of the model, with its defaults. */
  readonly options: ModelOptions;
  readonly loaded: Read;
  /** The result of `createTrainRequest`, if the source has needed it. */
  readonly request?: ResolveContext<Read>['request'];
  prepare?(resolved: ResolvedTraining<Read>): Promise<Additions>;
};

/** The sources of a call's options, once its class, a replay and a warm start have added theirs. */
function completeSources({
  params,
  model,
  options,
}: Pick<Source<never>, 'params' | 'model' | 'options'>): OptionSources {
  const valued = Object.keys(omitUndefined(params));
  const {
    sources = addSources({}, [...valued, ...Object.keys(params.table ?? {})], 'implied'),
    inherited = {},
  } = params;
  const all: Record<string, OptionSources[string]> = { ...sources };
  // A class may derive `tol` from other options. It is then still a default, which asks for no more than float32 can give.
  if (params.sources?.['tol'] === 'implied') all['tol'] = 'class';
  for (const { name, default: usual } of model.options) {
    const key = camelCase(name);
    if (!valued.includes(key) || name in inherited) delete all[key];
    // The options of a loaded model include the defaults.
    else if (all[key] === 'user' && options[name] === usual) all[key] = 'implied';
    else all[key] ??= 'class';
  }
  return all;
}

function createResolveContext<Read>(session: Session, source: Source<Read>): ResolveContext<Read> {
  const { params, request = createTrainRequest(session.host, params) } = source;
  // TypeScript cannot know that the data has the kind that the model reads.
  const model = source.model as ResolveContext<Read>['model'];
  return {
    ...source,
    model,
    session,
    request,
    template: params.replay?.template,
    trialSite: { job: { model: model.name, options: source.options, memory: params.memory } },
    sources: completeSources(source),
    warnOfUnused: (text) => warnOnce(formatForLibrary(text), 'UNUSED_OPTION'),
  };
}

const describeChoice = ({ members }: Choice) =>
  members
    ? `ensemble of ${formatMembers(members)}`
    : 'ensemble: true combines several models, usually for a lower loss';

type Training = { readonly session: Session; readonly request: TrainRequest<Dataset> };

/** Locks the folder of a training's checkpoints, and continues from them. Undefined for a fit without one. */
type Resume = (
  training: Training & Pick<ResolveContext<never>, 'sources'> & { readonly model: string },
) => Promise<(Training & { open(): Promise<Fit['checkpoint']> }) | undefined>;

async function resolveAndFit<Read extends Loaded>(
  outer: Session,
  source: Source<Read>,
  resume: Resume,
): Promise<Fitted> {
  const { params } = source;
  const context = createResolveContext(outer, source);
  const openCheckpoint = async ({ read, options }: TrainingSetup<Read>) => {
    const request = { ...context.request, data: read.data, options };
    return (await resume({ ...context, request, model: source.model.name }))?.open();
  };
  const setup = { options: source.options, table: params.table ?? undefined, read: source.loaded };
  const resolved = await resolveTraining(
    { ...context, openCheckpoint },
    markInherited(setup, params.inherited),
  );
  const { model, options, read: loaded, chosen } = resolved;
  const added = (await source.prepare?.(resolved)) ?? {};
  const fresh = {
    session: {
      ...(added.session ?? outer),
      countFreeBytes: () => countFreeBytes(outer.host, params),
    },
    request: { ...context.request, data: loaded.data, options, ...added.request },
  };
  const resumed = chosen ? undefined : await resume({ ...context, ...fresh, model: model.name });
  const { session, request } = resumed ?? fresh;
  const notes = [...(loaded.read?.notes ?? []), ...(resolved.notes ?? [])];
  if (chosen) notes.push(describeChoice(chosen));
  const read = { warnings: [], ...loaded.read, notes };
  const fit: Fit = {
    session,
    model,
    request,
    sources: {
      userNames: context.sources,
      input: { ...params, ...params.table },
      resolved: resolved.settings ?? {},
    },
    trials: resolved.trials,
    job: { data: [], options: request.options, memory: params.memory },
    world: session.world,
    checkpoint: resolved.checkpoint ?? (await resumed?.open()),
  };
  try {
    const trained = await trainModel(fit);
    const outcome = { ...trained, metrics: { ...trained.metrics, ...chosen?.metrics } };
    const isComplete = session.host.endedBy === undefined;
    const warning = isComplete ? warnIfUnconverged(model.name, outcome) : undefined;
    if (warning !== undefined) session.warn(warning);
    const own = await extractFitted(session, outcome, {
      fit: params,
      options: request.options,
      read,
    });
    const fitted = { ...own, ...(await added.complete?.(own, outcome)) };
    await fit.checkpoint?.end(isComplete);
    return fitted;
  } catch (thrown) {
    throw await abandonFit(fit, thrown);
  }
}

/** @throws ERR_CONFIG, ERR_NOT_FINITE, ERR_LIMIT, ERR_CHECKPOINT, or ERR_ABORTED when the signal fires */
export async function fitInMemory<Read extends Loaded>(
  session: Session,
  source: Source<Read>,
): Promise<Fitted> {
  const { checkpoint } = resolveCheckpoint(source.params.checkpoint);
  let lock: { release(): void } | undefined;
  const resume: Resume = async (training) => {
    if (checkpoint === undefined) return undefined;
    const { resumeInMemory } = await import('#node-lazy/jobs/checkpoint/in-memory');
    return (lock = await resumeInMemory(training.session, { ...training, checkpoint }));
  };
  return resolveAndFit(session, source, resume).finally(() => lock?.release());
}
