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
import type { Model, Session, TrainRequest } from '../../../models/core/model.ts';
import { camelCase, type ModelOptions } from '../../../models/core/options/options.ts';
import type { AnyModel } from '../../../models/registry.ts';
import { createTrainRequest, extractFitted, type Fitted } from '../fitted/fitted.ts';
import { warnIfUnconverged } from '../fitted/convergence-warning.ts';
import type { LoadedInput } from '../inputs/input-types.ts';
import { resolveCheckpoint, toThresholdSpec } from '../../../jobs/options/shared-fields.ts';
import { formatForLibrary } from '../options/option-names.ts';
import type { ResolvedParams } from '../options/replay.ts';
import { addSources, type OptionSources } from '../../../models/core/settings/sources.ts';
import { omitUndefined } from '../../../base/optional-fields.ts';
import { withExitStack, type ExitStack } from '../../../base/exit-stack.ts';
import { warn } from '../calls/warnings.ts';

type Loaded = { readonly data: Dataset; readonly read?: LoadedInput['read'] | undefined };

export type Source<Read> = Pick<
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
};

/** The sources of a call's options, once its class, a replay and a warm start have added theirs. */
function completeSources<Read>({ params, model, options }: Source<Read>): OptionSources {
  const valued = Object.keys(omitUndefined(params));
  const names = [...valued, ...Object.keys(params.table ?? {})];
  const { sources = addSources({}, names, 'implied'), inherited = {} } = params;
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
    warnOfUnused: (text) => warn(formatForLibrary(text), 'UNUSED_OPTION'),
  };
}

const describeChoice = ({ members }: Choice) =>
  members
    ? `ensemble of ${formatMembers(members)}`
    : 'ensemble: true combines several models, usually for a lower loss';

type Training = { readonly session: Session; readonly request: TrainRequest<Dataset> };

/** Locks the folder of a training's checkpoints until the exit, and continues from them. Undefined for a fit without one. */
async function resume(
  exits: ExitStack,
  params: ResolvedParams,
  { session, ...training }: Training & { readonly model: string; readonly sources: OptionSources },
) {
  const { checkpoint } = resolveCheckpoint(params.checkpoint);
  if (checkpoint === undefined) return undefined;
  const { resumeInMemory } = await import('#node-lazy/jobs/checkpoint/in-memory');
  const resumed = await resumeInMemory(session, { ...training, checkpoint });
  exits.defer(() => resumed.release());
  return resumed;
}

/** A training whose model and options are settled. The caller may add to its session and its request. */
export type ResolvedFit<Read> = ResolvedTraining<Read> &
  Training & { readonly params: ResolvedParams; readonly sources: OptionSources };

export async function resolveInMemory<Read extends Loaded>(
  exits: ExitStack,
  session: Session,
  source: Source<Read>,
): Promise<ResolvedFit<Read>> {
  const { params } = source;
  const context = createResolveContext(session, source);
  const { sources } = context;
  const describe = ({ read, options }: TrainingSetup<Read>) => ({
    session,
    sources,
    request: { ...context.request, data: read.data, options },
  });
  const openCheckpoint = async (setup: TrainingSetup<Read>) =>
    (await resume(exits, params, { ...describe(setup), model: source.model.name }))?.open();
  const setup = { options: source.options, table: params.table ?? undefined, read: source.loaded };
  const resolved = await resolveTraining(
    { ...context, openCheckpoint },
    markInherited(setup, params.inherited),
  );
  return { ...resolved, ...describe(resolved), params };
}

/**
 * Its checkpoint is removed on exit, unless the job fails or is stopped before that. `trained` is the model in the host.
 * @throws ERR_CONFIG, ERR_NOT_FINITE, ERR_LIMIT, ERR_CHECKPOINT, or ERR_ABORTED when the signal fires
 */
export async function trainInMemory(exits: ExitStack, resolved: ResolvedFit<Loaded>) {
  const { params, sources, model, chosen, read: loaded } = resolved;
  const { host } = resolved.session;
  const fresh = {
    session: { ...resolved.session, countFreeBytes: () => countFreeBytes(host, params) },
    request: resolved.request,
  };
  const resumed = chosen
    ? undefined
    : await resume(exits, params, { ...fresh, model: model.name, sources });
  const { session, request } = resumed ?? fresh;
  const fit: Fit = {
    session,
    model,
    request,
    sources: {
      options: sources,
      input: { ...params, ...params.table, costs: toThresholdSpec(params as object).costs },
      resolved: resolved.settings ?? {},
    },
    trials: resolved.trials,
    job: { data: [], options: request.options, memory: params.memory },
    world: session.world,
    checkpoint: resolved.checkpoint ?? (await resumed?.open()),
  };
  exits.defer(async (failure) => {
    if (failure) throw await abandonFit(fit, failure.thrown);
  });
  const outcome = await trainModel(fit);
  const isComplete = host.endedBy === undefined;
  exits.defer((failure) => failure ?? fit.checkpoint?.end(isComplete));
  const warning = isComplete ? warnIfUnconverged(model.name, outcome) : undefined;
  if (warning !== undefined) session.warn(warning, 'NOT_CONVERGED');
  const notes = [...(loaded.read?.notes ?? []), ...(resolved.notes ?? [])];
  if (chosen) notes.push(describeChoice(chosen));
  const fitted = await extractFitted(
    session,
    { ...outcome, metrics: { ...outcome.metrics, ...chosen?.metrics } },
    { fit: params, options: request.options, read: { warnings: [], ...loaded.read, notes } },
  );
  return { fitted, trained: outcome.trained, assignments: outcome.assignments };
}

/** Both stages, for a source that adds nothing between or after them. */
export const fitInMemory = (session: Session, source: Source<Loaded>): Promise<Fitted> =>
  withExitStack(async (exits) => {
    const resolved = await resolveInMemory(exits, session, source);
    return (await trainInMemory(exits, resolved)).fitted;
  });
