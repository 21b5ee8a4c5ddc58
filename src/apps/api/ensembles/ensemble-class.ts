// Makes the estimator classes of ensembles, and gives a loaded ensemble its estimator.
import { configError, throwConfigError } from '../../../base/errors.ts';
import { omitUndefined } from '../../../base/optional-fields.ts';
import { toThresholdSpec } from '../../../jobs/options/shared-fields.ts';
import {
  ensembleName,
  type Combiner,
  type EnsembleFacts,
} from '../../../models/ensemble/stored.ts';
import { findModel } from '../../../models/registry.ts';
import { estimatorInfos, findNamedPositive } from '../estimators/estimator-info.ts';
import { unfittedPrototype } from '../estimators/unfitted.ts';
import { getEstimator, registerEstimator } from '../fitted/fitted-params.ts';
import type { Fitted } from '../fitted/fitted.ts';
import { captureRowOptions } from '../inputs/capture-input.ts';
import { createLabelMetadata } from '../../../models/core/save/label-types.ts';
import { isLabelMatrix } from '../inputs/labels.ts';
import { areRowsPrivate } from '../selection/private-rows.ts';
import { withCapturedRows } from '../inputs/row-list.ts';
import type { MetadataOptions } from '../inputs/row-values.ts';
import { metadataKeys } from '../inputs/roles.ts';
import { checkTarget } from '../inputs/rows.ts';
import type { Target } from '../inputs/selection.ts';
import { splitSignal } from '../options/abort-options.ts';
import { synonyms, toThreadCount } from '../options/option-values.ts';
import {
  isOptionsObject,
  rejectConflicts,
  rejectUnknownOptions,
  requireOptionsObject,
} from '../options/resolve-options.ts';
import { keepAcceptedParams, toStoredParams } from '../options/saved-params.ts';
import type { ThresholdOptions } from '../options/threshold.ts';
import * as splitters from '../selection/splitters.ts';
import { openEnsembleModel } from './ensemble-model.ts';
import {
  applyChanges,
  exposeNestedParams,
  isPart,
  listActiveParts,
  listParts,
  readSlot,
  splitKey,
  type EnsembleParams,
  type ParamSpec,
} from './ensemble-params.ts';
import { assembleFitted, type FittedMember } from './member-models.ts';
import { nameClasses } from './member-outputs.ts';
import {
  ensembleEstimators,
  isFrozen,
  trainMembers,
  type EnsembleFit,
  type Part,
  type Training,
} from './training.ts';
import { pickMetadata } from '../inputs/row-metadata.ts';
import { describeDecision } from './decision.ts';
import { runMethod } from '../calls/life-cycle.ts';
import { captureOptions } from '../calls/capture-options.ts';

/** The members of a fitted ensemble, each with the model that the caller sees. */
export type Combination = {
  readonly combiner: Combiner;
  readonly members: readonly (FittedMember & { readonly model: object })[];
};

export type EnsembleSpec<Params> = ParamSpec & {
  readonly task: EnsembleFit['task'];
  /** @throws ERR_CONFIG for an invalid option */
  check(params: Params): void;
  /** Combines the members, which are fitted to all rows. */
  combine(training: Training, params: Params): Combination | Promise<Combination>;
};

type AnySpec = EnsembleSpec<EnsembleParams>;

/** The estimators that are fitted to the caller's rows. */
const listFirstLayer = (spec: ParamSpec, params: EnsembleParams) =>
  'estimators' in spec.keys
    ? listActiveParts(params)
    : [[spec.slot!.name, readSlot(spec, params)] as const];

/** The metadata that any member names, since folds must keep its groups whole. The weights are those that all of them name. */
function mergeMetadata(spec: ParamSpec, params: EnsembleParams): MetadataOptions {
  const all = listFirstLayer(spec, params).map(([, part]) => estimatorInfos.get(part)?.metadata);
  const merged = Object.assign({}, ...all.toReversed()) as MetadataOptions;
  const isShared = all.every((own) => own?.sampleWeight === merged.sampleWeight);
  return pickMetadata(merged, (role) => role !== 'sampleWeight' || isShared);
}

/** How the card records an estimator: it is restored from its fitted model. */
const describePart = (part: Part | 'drop') =>
  part === 'drop' ? part : isFrozen(part) ? 'fitted' : 'estimator';

type StoredFolds = { readonly splitter?: keyof typeof splitters; readonly params?: object };

/** A splitter of the library is a name and its options. A user's splitter is code, and pairs belong to the rows. */
const describeFolds = ({ constructor: Type, params }: { readonly params?: object }) =>
  Object.values<unknown>(splitters).includes(Type) ? { splitter: Type.name, params } : {};

const restoreFolds = ({ splitter, params }: StoredFolds) =>
  splitter && Object.hasOwn(splitters, splitter)
    ? new (splitters[splitter] as new (params?: object) => object)(params)
    : {
        split: () =>
          throwConfigError('an ensemble does not store your own folds: pass them again as cv'),
      };

/** The options as the card keeps them. */
function describeParams({ name, slot }: ParamSpec, params: EnsembleParams) {
  const { estimators, cv, weights } = params;
  const part = slot && (params[slot.name] as Part | undefined);
  const described = omitUndefined({
    ...params,
    estimators: estimators?.map(([member, one]) => [member, describePart(one)]),
    ...(part && { [slot.name]: describePart(part) }),
    cv: typeof cv === 'object' && cv !== null ? describeFolds(cv as object) : cv,
    weights: weights ? Array.from(weights as ArrayLike<number>) : undefined,
    positive:
      typeof params['positive'] === 'bigint' ? String(params['positive']) : params['positive'],
  });
  return toStoredParams({ estimator: name, params: described });
}

async function fitEnsemble(spec: AnySpec, fit: EnsembleFit, given: EnsembleParams) {
  const parts = listFirstLayer(spec, given);
  if (parts.length === 0) throwConfigError(`${spec.name} needs an estimator that is not dropped`);
  const training = await trainMembers(fit, parts);
  const { classes, labels } = training;
  const { combiner, members } = await spec.combine(training, given);
  const stored = members.map(({ model, ...member }): FittedMember => {
    const names = nameClasses(model, classes);
    const isSame = names.join('\n') === member.trained.facts.classes!.join('\n');
    return isSame ? member : { ...member, classes: names };
  });
  const ensemble = assembleFitted(stored, { combiner, classes });
  if (ensemble.facts.features === 0)
    throwConfigError(`${spec.name} needs a member that reads the rows`);
  const fitted: Fitted = {
    ...ensemble,
    code: (await findModel(ensembleName))!,
    facts: {
      ...ensemble.facts,
      ...createLabelMetadata(labels, classes),
      ...describeDecision(ensemble.facts as EnsembleFacts, training, given as ThresholdOptions),
    },
    training: { estimator: spec.name, given: describeParams(spec, given), ...ensemble.training },
  };
  const models = members.map(({ model }) => model);
  return openEnsembleModel(fitted, models, { threads: fit.params.threads });
}

/** The first argument is the list of members, the single estimator, or all options. */
function readArguments({ name, keys, slot }: ParamSpec, [first, options]: readonly unknown[]) {
  requireOptionsObject(name, options, keys);
  if (isOptionsObject(first) && !isPart(first)) return { ...first, ...(options as object) };
  const key = 'estimators' in keys ? 'estimators' : slot!.name;
  return { ...(first !== undefined && { [key]: first }), ...(options as object) };
}

const specsByClass = new WeakMap<object, ParamSpec>();

function describeEstimator(spec: AnySpec, params: EnsembleParams) {
  const parts = listParts(spec, params);
  const isKnown = ([, part]: readonly [string, Part]) =>
    isFrozen(part) || Boolean(estimatorInfos.get(part)?.prefixes.length);
  return {
    // A user's own estimator may not be safe to fit several times at once.
    prefixes: parts.every(isKnown) ? [''] : [],
    metadata: mergeMetadata(spec, params),
    positiveOption: spec.task === 'classification' ? 'positive' : undefined,
    positive: parts.map(([, part]) => findNamedPositive(part)).find((label) => label !== undefined),
    findOption(key: string) {
      const [owner, option] = splitKey(key);
      const part = parts.find(([name]) => name === owner)?.[1];
      return part && option !== '' ? estimatorInfos.get(part)?.findOption(option) : undefined;
    },
  };
}

export function defineEnsemble<Params, Class>(typed: EnsembleSpec<Params>): Class {
  const spec = typed as AnySpec;
  class Ensemble {
    params!: EnsembleParams;

    constructor(...args: unknown[]) {
      ensembleEstimators.add(this);
      this.#configure(applyChanges(spec, {}, readArguments(spec, args)));
    }

    #configure(params: EnsembleParams): void {
      spec.check(params);
      toThresholdSpec(params as never);
      rejectConflicts(spec.name, params, synonyms);
      this.params = captureOptions(params);
      estimatorInfos.set(this, {
        ...describeEstimator(spec, params),
        snapshot: () => this.clone(),
      });
    }

    clone(changes = {}): Ensemble {
      return new Ensemble(applyChanges(spec, this.params, changes));
    }

    setParams(changes = {}): this {
      this.#configure(applyChanges(spec, this.params, changes));
      return this;
    }

    getParams(): EnsembleParams {
      return exposeNestedParams(spec, this.params);
    }

    fit(...args: [X: unknown, y: Target, options?: EnsembleFit['call']]): Promise<object> {
      return runMethod(args, (captured) => this.#fit(...captured), this.params);
    }

    async #fit(X: unknown, y: Target, options?: EnsembleFit['call']): Promise<object> {
      const estimator = this.clone({ signal: undefined, onWarning: undefined });
      const given = omitUndefined(estimator.params) as EnsembleParams;
      const [[, call = {}], signal] = splitSignal([X, options] as const, this.params.signal);
      rejectUnknownOptions(`${spec.name}.fit`, call, metadataKeys);
      checkTarget(y);
      if (isLabelMatrix(y))
        throw configError(`y of ${spec.name} must have one value per row`, y[0]);
      const threads = given.threads ?? toThreadCount(given['nJobs'] as number | undefined);
      const positive = findNamedPositive(estimator);
      const params = omitUndefined({ ...given, threads, signal, positive }) as EnsembleParams;
      const fit = { estimator, task: spec.task, params, call: captureRowOptions(call) };
      const model = await withCapturedRows(
        estimator,
        { X, y, signal, isPrivate: areRowsPrivate(estimator, {}) },
        (rows, labels) => fitEnsemble(spec, { ...fit, X: rows, y: labels }, given),
      );
      return registerEstimator(model, new Ensemble(given));
    }
  }
  specsByClass.set(Ensemble, spec);
  Object.setPrototypeOf(Ensemble.prototype, unfittedPrototype);
  return Object.defineProperty(Ensemble, 'name', { value: spec.name }) as Class;
}

/** The estimator of a loaded ensemble. `stored`: the options in its card. `models`: its members. */
export function restoreEnsembleEstimator(
  Type: new (params: never) => object,
  stored: Readonly<Record<string, unknown>>,
  models: readonly object[],
): object {
  const { slot } = specsByClass.get(Type)!;
  const restore = (kind: unknown, model: object) =>
    kind === 'fitted' ? model : getEstimator(model);
  let next = 0;
  const estimators = (
    stored['estimators'] as readonly (readonly [string, string])[] | undefined
  )?.map(([name, kind]) => [name, kind === 'drop' ? kind : restore(kind, models[next++]!)]);
  const single = slot &&
    stored[slot.name] !== undefined && { [slot.name]: restore(stored[slot.name], models.at(-1)!) };
  const create = (params: object) =>
    new Type({ ...params, ...(estimators && { estimators }), ...single } as never);
  const { cv } = stored;
  const folds = cv && typeof cv === 'object' && { cv: restoreFolds(cv) };
  return create(keepAcceptedParams({ ...stored, ...(folds as object) }, create));
}
