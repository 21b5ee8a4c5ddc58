// Fits models to rows: the common part of all classes. Start reading at `fitRows`.
import type { ClassRules } from '../../../jobs/resolve/data-defaults-types.ts';
import { importSpillRules, withRowReader } from '../../../jobs/read/input.ts';
import type { Labelling, Samples } from '../../../engine/dataset/dataset.ts';
import { readClassLabels } from '../../../models/anywhere/labels.ts';
import type { Chooser } from '../../../models/auto/model.ts';
import type { Defined } from '../../../models/core/define.ts';
import { rejectNumericLabels } from '../../../models/core/prepare/labels.ts';
import type { Session, TrainedModel } from '../../../models/core/model.ts';
import {
  camelCase,
  toModelOptions,
  type ModelOptions,
  type OptionTable,
} from '../../../models/core/options/options.ts';
import {
  readSavedPositiveClass,
  assignPositiveClass,
  prepareThreshold,
} from '../../../jobs/resolve/positive-class.ts';
import { extractPreprocessing } from '../../../data/preprocessing.ts';
import { resolveModelOptions, withDefaults } from './estimator.ts';
import { findFitted, findWarmStart, createTrainRequest, type Fitted } from '../fitted/fitted.ts';
import { openCachedInput } from '../inputs/input-cache.ts';
import type { InputData, LoadedInput, OpenInput } from '../inputs/input-data.ts';
import { tableName } from '../tables/load-table.ts';
import { createLabelMetadata } from '../../../models/core/save/label-types.ts';
import { restoreClassTypes, type ClassLabel } from '../inputs/labels.ts';
import { isMatrix } from '../inputs/rows.ts';
import type { ReadingRules } from '../../../jobs/job.ts';
import { findEarlierReading } from '#node/jobs/resolve/earlier-reading';
import { isStream } from '../tables/sources.ts';
import { resolveInMemory, trainInMemory, type ResolvedFit, type Source } from './fit-in-memory.ts';
import { declareClasses, placeClasses } from './partial-fit.ts';
import { recordHistory } from './history.ts';
import { toThresholdSpec } from '../../../jobs/options/shared-fields.ts';
import type { ThresholdOptions } from '../options/threshold.ts';
import { checkTakesValidation, loadValidationSet } from './validation-rows.ts';
import { explainOrigin } from '../../../models/core/prepare/origin.ts';
import { resolveRoles, toColumnOptions } from './fit-roles.ts';
import type { MarginOptions, WeightOptions, MetadataOptions } from '../inputs/row-values.ts';
import { hasWrapperColumn } from '../../../data/cells/extended-json.ts';
import { captureInput, captureRowOptions } from '../inputs/capture-input.ts';
import { iterateParts } from '../../../engine/dataset/rows/parts.ts';
import { muteSession } from '../../../models/core/holdout/fold-model.ts';
import { inheritOptions } from '../options/inherit.ts';
import { explainInheritedOptions } from '../../../jobs/resolve/warm-start.ts';
import { isPromise } from '../../../base/built-ins.ts';
import { omitUndefined } from '../../../base/optional-fields.ts';
import { applyReplay, type ResolvedParams } from '../options/replay.ts';
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import { runToCompletion } from '../../../base/steps.ts';
import { refuseOffsets } from '../inputs/base-margins.ts';
import { isShort } from '../inputs/row-list.ts';
import { namesRows } from '../../../models/core/options/per-run.ts';
import { hasUserCode, listCodeModules } from '../../../base/program-path.ts';
import { numberRows } from '../../../engine/dataset/rows/row-values.ts';
import { copyOptions } from '../options/resolve-options.ts';
import { toVariantOptions } from '../../../models/core/options/variant-options.ts';
import { ExitStack } from '../../../base/exit-stack.ts';

const needsRowNumbers = (
  model: { readonly name: string },
  options: Parameters<typeof hasUserCode>[0],
) => hasUserCode(options) || namesRows(model.name, options);

/** A model, with what an estimator class decides only when it has the data. */
export type Learner = Defined<Samples, OptionTable> & {
  /** Defaults that apply to a matrix, but not to a table. */
  readonly matrixDefaults?: (y: unknown, options: object) => object;
};

/** The options of an estimator, with what no option table can hold. */
export type ClassFitOptions = ResolvedParams &
  WeightOptions &
  MarginOptions &
  ClassRules & {
    /** All labels, if the rows may lack some. */
    readonly classes?: ArrayLike<ClassLabel> | undefined;
    /** Set by `partialFit`. */
    readonly isIncremental?: true;
  };

/** @throws ERR_CONFIG if a classifier gets a numeric target, and its `…Regressor` class should be used instead */
function checkTask(
  { classPrefix = '…', table }: Pick<Learner, 'classPrefix' | 'table'>,
  data: Samples,
): void {
  if (!('task' in table)) return;
  rejectNumericLabels(data, `${classPrefix}Regressor`);
}

const listGivenNames = ({ table }: Learner | Chooser, fit: ClassFitOptions) =>
  Object.keys(toModelOptions(table, fit)).filter(
    (name) => fit.replay?.settings.options[camelCase(name)]?.by !== 'default',
  );

/** The model of a replay, or the variant that a warm start continues; else the class's own. @throws ERR_CONFIG */
function keepSavedVariant(
  learner: Learner | Chooser,
  params: ClassFitOptions,
  replayed?: Pick<Learner, 'name'>,
) {
  // The replay of a binary model leaves the variant to the classes.
  const kept = replayed === learner.variants?.[0] ? undefined : replayed;
  const saved = kept ?? learner.variants?.find(({ name }) => findWarmStart(params, name));
  if (saved === undefined) return learner;
  const variant = learner.selectVariant?.(saved.name, listGivenNames(learner, params)) ?? saved;
  return variant as Learner | Chooser;
}

/** The variant of a class's model that suits the rows, with its options. */
function selectVariant(
  model: Learner | Chooser,
  fit: ClassFitOptions,
  options: ModelOptions,
  data: Samples,
) {
  if (model.selectVariant === undefined) return { model, options };
  const given = listGivenNames(model, fit);
  const variant = model.selectVariant(data, given) as Learner;
  const own = toVariantOptions(options, { model, variant, given });
  return { model: variant, options: withDefaults(variant.options, own) };
}

/** True if a model keeps the cluster of each training row: unless rows were dropped. */
const hasAssignments = (model: Learner, { rowNumbers }: Samples): boolean =>
  model.clusters !== undefined && rowNumbers === undefined;

async function assignClusters(
  session: Session,
  model: Learner,
  trained: TrainedModel,
  data: Samples,
) {
  const assignments = new Int32Array(data.rows);
  const { weights: _, ...unweighted } = data;
  for (const [first, part] of iterateParts(session.host, unweighted)) {
    const predictions = await model.predict(muteSession(session), trained, part, {
      probabilities: false,
    });
    if (predictions.kind === 'classes') assignments.set(predictions.best, first);
  }
  return assignments;
}

type FitCall = {
  readonly fit: ClassFitOptions & ThresholdOptions;
  readonly labels: Labelling;
  readonly validation: InputData | undefined;
};

/** Adds what only rows have: a positive class and its threshold, a validation set, learning curves and clusters. */
async function prepareRows(resolved: ResolvedFit<LoadedInput>, call: FitCall) {
  const [{ session }, { fit }] = [resolved, call];
  // A class trains only models of samples.
  const model = resolved.model as unknown as Learner;
  const spec = toThresholdSpec(fit);
  const data = await assignPositiveClass(
    resolved.read.data,
    session.host,
    spec.label ?? readSavedPositiveClass(findWarmStart(fit, model.name)),
  );
  const options = { ...resolved.options, ...fit.deriveOptions?.(data, resolved.options) };
  const rowSession = withRowReader(session, { input: { label: 'last' }, data });
  const validation = await loadValidationSet(session, model, { ...call, options, data });
  const { isIncremental } = fit;
  const request = {
    ...resolved.request,
    test: undefined,
    data,
    ...(needsRowNumbers(model, options) && { data: numberRows(data, resolved.read.labelledRows) }),
    ...(hasUserCode(options) && { classLabels: resolved.read.classes }),
    validation,
    options,
    ...(isIncremental && { isIncremental }),
    isDataDisposable: true as const,
    ...(hasAssignments(model, data) &&
      data.spill === undefined && { wantsAssignments: true as const }),
  };
  const hasThreshold = (spec.threshold ?? spec.costs) !== undefined;
  const findThreshold = hasThreshold && prepareThreshold(rowSession, { model, request }, spec);
  const { session: recording, history } = recordHistory(rowSession);
  return {
    training: { ...resolved, session: recording, request },
    model,
    data,
    findThreshold,
    history,
  };
}

/** Adds the results of what `prepareRows` has prepared. */
async function completeRows(
  session: Session,
  { model, data, findThreshold, history }: Awaited<ReturnType<typeof prepareRows>>,
  { fitted, trained, assignments }: Awaited<ReturnType<typeof trainInMemory>>,
): Promise<Fitted> {
  return {
    ...fitted,
    code: model,
    ...(hasAssignments(model, data) && {
      assignments: assignments ?? (await assignClusters(session, model, trained, data)),
    }),
    ...(findThreshold && {
      facts: { ...fitted.facts, operatingPoint: await findThreshold(fitted.summary.settings) },
    }),
    // Each target has a run of its own.
    ...(data.targets === undefined && { history }),
    ...(history.validation.length > 0 && { training: { ...fitted.training, history } }),
  };
}

/** Classes of a warm start's model keep their types, also if the batch lacks them. */
function addLabelTypes(fitted: Fitted, saved: Fitted | undefined, classes: readonly ClassLabel[]) {
  const isTyped = saved !== undefined && ('labels' in saved.facts || 'labelType' in saved.facts);
  const savedLabels = isTyped ? readClassLabels(saved.facts) : [];
  const byName = new Map(savedLabels.map((label, k) => [saved!.facts.classes![k], label]));
  const { facts } = fitted;
  const labels = classes.map((label, k) => byName.get(facts.classes![k]) ?? label);
  return { ...fitted, facts: { ...facts, ...createLabelMetadata(labels, facts.classes!) } };
}

/** Restores the caller's label types in each target's classes. A trained model stores all classes as strings. */
function restoreLabelTypes(fitted: Fitted, cells: ReadonlyMap<string, Iterable<unknown>>): Fitted {
  const all = new Set([...cells.values()].flatMap((labels) => [...new Set(labels)]));
  const targets = fitted.facts.targets!.map(({ name, facts }) => {
    const classes = facts.classes ?? fitted.facts.classes!;
    // A constant target has a class of another one.
    const labels = restoreClassTypes(classes, [...(cells.get(name) ?? []), ...all]);
    return { name, facts: { ...facts, ...createLabelMetadata(labels, classes) } };
  });
  return { ...fitted, facts: { ...fitted.facts, targets } };
}

type FitInput = InputData & {
  readonly validation?: InputData | undefined;
  readonly roles?: MetadataOptions;
};

/** Moves a list of weights from an estimator's options to the call, unless that has its own, as in a fold. */
function moveWeightList(fit: ClassFitOptions, input: FitInput): [ClassFitOptions, FitInput] {
  const { sampleWeight: list, ...others } = fit;
  if (typeof list !== 'object') return [fit, input];
  const { sampleWeight = list } = input.roles ?? {};
  return [others, { ...input, roles: { ...input.roles, sampleWeight } }];
}

type Training = Pick<FitCall, 'fit' | 'labels'> & {
  readonly options: ModelOptions;
  readonly saved: Fitted | undefined;
};

/** The options for loading the rows, and the weights, groups and times that are no columns of them. */
function* planLoading(
  model: Learner | Chooser,
  { fit, options, saved, labels }: Training,
  { roles, ...input }: InputData & { readonly roles: FitInput['roles'] },
) {
  const { values, time, columns } = yield* resolveRoles(model, options, {
    ...roles,
    X: input.X,
    dayFirst: fit.table?.dayFirst,
  });
  const spilling = { model, options, memory: fit.memory, name: tableName };
  const loadOptions = {
    ...(saved && { like: extractPreprocessing('samples', saved), extend: true, compared: true }),
    labels,
    table: fit.table ?? undefined,
    template: fit.replay?.template,
    namesWrappers: hasWrapperColumn([...Object.values(options), columns.group, time].map(String)),
    coded: model.coded,
    sharesOnes: true,
    ...(needsRowNumbers(model, options) && { numbersRows: true }),
    hasRatingIds: model.hasRatingIds,
    comparesRows: model.comparesRows === true,
    keepsColumns: model.hasFixedColumns,
    isIncremental: fit.isIncremental,
    manyCategories: model.takesManyCategories?.(options),
    ...columns,
    time,
    needsOrigin: explainOrigin(model, options),
    createSpillPolicy: async (session: Session) =>
      (await importSpillRules()).createFitSpillPolicy(session, spilling),
    ...(Array.isArray(input.targets) && { several: input.targets as readonly string[] }),
  };
  return { values, loadOptions };
}

/** The models whose settings a class can replay. For `auto`, that is whichever has won. */
function listReplayable(learner: Learner | Chooser, { settings }: ClassFitOptions) {
  if (!('choose' in learner)) return learner.variants ?? [learner];
  const winner = settings && findFitted(settings)?.code;
  return [(winner ?? learner) as unknown as Learner];
}

/** A custom objective or metric in a module needs threads that can import it, as a custom program does. */
function createFitCall(fit: ClassFitOptions, options: ModelOptions) {
  const isCustomProgram = listCodeModules(options).length > 0;
  return { job: 'fit', options: copyOptions(fit, { ...fit, isCustomProgram }) } as const;
}

/** The model and the options of a call. `earlier`: the rules of an earlier release, whose fit it continues. */
function planFit(
  learner: Learner | Chooser,
  params: ClassFitOptions,
  fitInput: FitInput,
  { labels, earlier }: { readonly labels: Labelling; readonly earlier: ReadingRules | undefined },
) {
  const { matrixDefaults } = learner as Partial<Learner>;
  const replay = applyReplay(params, listReplayable(learner, params), {
    labels,
    y: fitInput.y,
    roles: fitInput.roles,
  });
  const [own, { validation: given, roles, ...input }] = moveWeightList(replay.params, fitInput);
  const model = keepSavedVariant(learner, params, replay.model);
  const fit = earlier?.inheritsNoOptions
    ? own
    : inheritOptions(own, model, Object.keys(omitUndefined({ ...roles })));
  for (const source of [fit, roles])
    refuseOffsets(model.name, source, (role) => role in model.table);
  if (given) checkTakesValidation(model, fit);
  const validation = given && captureInput(given, fit);
  const saved = input.targets === undefined ? findWarmStart(fit, model.name) : undefined;
  const options = resolveModelOptions(model, {
    ...(!saved && isMatrix(input.X) && matrixDefaults?.(input.y, fit)),
    ...fit,
    ...toColumnOptions(roles),
  });
  return { model, fit, options, saved, labels, validation, roles, input };
}

/** The loaded rows, with the classes that the call has declared, and the variant of the model that suits them. */
function describeSource(
  { model, fit, options, saved, labels, validation }: ReturnType<typeof planFit>,
  { session: { host }, loaded: read, reload }: OpenInput,
): Source<LoadedInput> {
  if (saved && fit.classes) placeClasses(read.data.classes, fit.classes);
  const declared = saved ? undefined : fit.classes;
  const loaded = declared ? declareClasses(host.arena, read, declared) : read;
  if (!saved && !declared && !fit.replay && labels === 'class') checkTask(model, loaded.data);
  return {
    request: createTrainRequest(host, fit),
    ...selectVariant(model, fit, options, loaded.data),
    params: fit,
    classRules: fit,
    hasValidationRows: validation !== undefined,
    loaded,
    ...(reload &&
      !declared && {
        reload: ({ table }) => reload({ table }),
        readCoded: (_, table) => reload({ table, coded: true, manyCategories: true }),
      }),
  };
}

/**
 * The caller may change its arrays as soon as this returns. So every `await` up to `openCachedInput`, which captures the rows
 * itself, follows a copy.
 * @throws ERR_CONFIG for invalid shapes or values, ERR_ABORTED when the signal fires
 */
export async function fitRows(
  learner: Learner | Chooser,
  params: ClassFitOptions,
  given: FitInput,
  labels: Labelling,
): Promise<Fitted> {
  // A stream may lose rows if nobody listens to it at once.
  let earlier = findEarlierReading(params.checkpoint, !isStream(given.X));
  if (isPromise(earlier)) {
    given = {
      ...captureInput(given, params),
      validation: given.validation && captureInput(given.validation, params),
      roles: captureRowOptions(given.roles ?? {}),
    };
    params = captureRowOptions(params);
    earlier = await earlier;
  }
  const plan = planFit(learner, params, given, { labels, earlier });
  const { model, fit, options, roles } = plan;
  // Groups and times take much longer to parse than to copy.
  const isSlow =
    (roles?.groups ?? roles?.time) !== undefined &&
    ![plan.input.X, roles!.groups, roles!.time].every(isShort);
  const input = isSlow ? captureInput(plan.input, fit) : plan.input;
  const planning = planLoading(model, plan, {
    ...input,
    roles: isSlow ? captureRowOptions(roles!) : roles,
  });
  const { values, loadOptions } = isSlow
    ? await runCooperatively(planning, fit.signal)
    : runToCompletion(planning);

  const exits = new ExitStack();
  exits.defer((failure) => {
    if (failure) throw explainInheritedOptions(failure.thrown, fit.inherited);
  });
  try {
    const call = createFitCall(fit, options);
    const opened = (await openCachedInput(
      exits,
      call,
      { ...input, values },
      { ...earlier, ...loadOptions },
    ))!;
    const source = describeSource(plan, opened);
    const resolved = await resolveInMemory(exits, opened.session, source);
    // Training may take hours, and needs the memory.
    await opened.reload?.release?.();
    const rows = await prepareRows(resolved, plan);
    const result = await trainInMemory(exits, rows.training);
    const fitted = await completeRows(opened.session, rows, result);
    const { labelsByTarget, classes } = source.loaded;
    return labels === 'class' && labelsByTarget
      ? restoreLabelTypes(fitted, labelsByTarget)
      : addLabelTypes(fitted, plan.saved, classes);
  } catch (thrown) {
    throw exits.fail(thrown);
  } finally {
    await exits.close();
  }
}
