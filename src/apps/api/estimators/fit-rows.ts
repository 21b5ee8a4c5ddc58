// Fits models to rows: the common part of all classes.
import { resolveDataDefaults, shouldStandardize } from '../../../jobs/adapt/data-defaults.ts';
import { countFreeBytes } from '../../../jobs/memory/budget.ts';
import { findLeakageWarnings } from '../../../jobs/adapt/leakage.ts';
import { importSpillRules, withRowReader } from '../../../jobs/read/input.ts';
import type { Labelling, Samples } from '../../../engine/dataset/dataset.ts';
import { readClassLabels } from '../../../models/anywhere/labels.ts';
import type { Chooser } from '../../../models/auto/model.ts';
import type { Defined } from '../../../models/core/define.ts';
import { rejectNumericLabels } from '../../../models/core/prepare/labels.ts';
import type { Session, TrainedModel } from '../../../models/core/model.ts';
import {
  camelCase,
  kebabCase,
  listDefaults,
  toModelOptions,
  type Metrics,
  type ModelOptions,
  type OptionTable,
} from '../../../models/core/options/options.ts';
import {
  readSavedPositiveClass,
  assignPositiveClass,
  prepareThreshold,
} from '../../../jobs/adapt/positive-class.ts';
import { extractPreprocessing } from '../../../data/preprocessing.ts';
import { resolveModelOptions, withDefaults, type FitOptions } from './estimator.ts';
import { findWarmStart, createTrainRequest, extractFitted, type Fitted } from '../fitted/fitted.ts';
import { withCachedInput } from '../inputs/input-cache.ts';
import type { InputData, LoadedInput, Reload } from '../inputs/input-data.ts';
import { tableName } from '../tables/load-table.ts';
import { createLabelMetadata, restoreClassTypes, type ClassLabel } from '../inputs/labels.ts';
import { isMatrix, type RowsOptions } from '../inputs/rows.ts';
import { listUnusedWarnings } from '../../../models/core/options/unused.ts';
import { toLibraryWording } from '../options/option-names.ts';
import { warnOnce } from '../options/resolve-options.ts';
import { recordHistory } from './history.ts';
import { toThresholdSpec, type ThresholdOptions } from '../options/threshold.ts';
import { checkTakesValidation, loadValidationSet } from './validation-rows.ts';
import { explainOrigin } from '../../../models/core/prepare/origin.ts';
import { resolveRoles, toColumnOptions } from './fit-roles.ts';
import { findRowValues, type DependenceOptions, type WeightOptions } from '../inputs/row-values.ts';
import { hasWrapperColumn } from '../../../data/cells/extended-json.ts';
import { captureInput } from '../inputs/capture-input.ts';
import { iterateParts } from '../../../engine/dataset/rows/parts.ts';
import { muteSession } from '../../../models/core/holdout/fold-model.ts';

/** A model, with what an estimator class decides only when it has the data. */
export type Learner = Defined<Samples, OptionTable> & {
  /** The models that are trained in its place. A warm start continues with its own. */
  readonly variants?: readonly Learner[];
  /** `given`: the command-line names of the caller's options. @throws ERR_CONFIG */
  selectVariant?(data: Samples, given: readonly string[]): Learner;
  /** Defaults that apply to a matrix, but not to a table. */
  readonly matrixDefaults?: object;
};

/** The options of an estimator, with what no option table can hold. */
export type ClassFitOptions = FitOptions &
  WeightOptions & {
    /** The options that the caller has set; the class may have added others. */
    readonly givenKeys?: readonly string[];
    /** Options of the model that depend on the rows, by their names on the command line. */
    readonly deriveOptions?: (data: Samples, options: ModelOptions) => ModelOptions;
  };

/** What precedes `Regressor` in the name of each model's class. */
const classPrefixes: Readonly<Record<string, string>> = {
  auto: 'Auto',
  boosting: 'GradientBoosting',
  dnn: 'MLP',
  neighbours: 'KNeighbors',
  'random-forest': 'RandomForest',
};

/** @throws ERR_CONFIG if a classifier gets a numeric target, and its `…Regressor` class should be used instead */
function checkTask({ name, table }: Pick<Learner, 'name' | 'table'>, data: Samples): void {
  if (!('task' in table)) return;
  rejectNumericLabels(data, `${classPrefixes[name] ?? name.toUpperCase()}Regressor`);
}

/** A model, its options, and the rows that it learns from. */
type TrainingInput = {
  readonly model: Learner;
  readonly options: ModelOptions;
  readonly loaded: LoadedInput;
  /** Metrics that are known before the training. */
  readonly metrics?: Metrics;
};

/** A fit whose model or options still depend on its rows. */
type Undecided = Pick<TrainingInput, 'options' | 'loaded'> & {
  readonly fit: ClassFitOptions;
  readonly reload: Reload | undefined;
};

/** Gives a table the defaults that it gets as a file. Rows of numbers are used as they are. */
async function applyDataDefaults(
  session: Session,
  model: Learner,
  { fit, options, loaded, reload }: Undecided,
): Promise<TrainingInput> {
  if (reload === undefined) return { model, options, loaded };
  const given = toModelOptions(model.table, fit);
  const context = {
    session,
    model,
    alike: shouldStandardize(model, given),
    typed: Object.keys(given),
    request: createTrainRequest(session.host, fit),
    reload: ({ table }: Pick<RowsOptions, 'table'>) => reload({ table }),
  };
  const tuned = await resolveDataDefaults(context, { options, table: fit.table, read: loaded });
  const { read } = tuned.read;
  const notes = [...(read.notes ?? []), ...(tuned.note === undefined ? [] : [tuned.note])];
  return { model, options: tuned.options, loaded: { ...tuned.read, read: { ...read, notes } } };
}

/** Settles the model and the options that depend on the rows. */
async function adaptToData(
  session: Session,
  learner: Learner,
  undecided: Undecided,
): Promise<TrainingInput> {
  const { fit, loaded } = undecided;
  const variant = learner.selectVariant?.(
    loaded.data,
    Object.keys(toModelOptions(learner.table, fit)),
  );
  const model = variant ?? learner;
  const own = Object.entries(undecided.options).filter(([name]) => camelCase(name) in model.table);
  const options = variant
    ? withDefaults(variant.options, Object.fromEntries(own))
    : undecided.options;
  const input = await applyDataDefaults(session, model, { ...undecided, options });
  return {
    ...input,
    options: { ...input.options, ...fit.deriveOptions?.(input.loaded.data, input.options) },
  };
}

/** Chooses the best model for the rows, and reads the rows as this model needs them. */
async function selectModel(
  session: Session,
  { choose }: Chooser,
  { fit, options, loaded, reload }: Undecided,
): Promise<TrainingInput> {
  const codedRows = (await reload?.({ coded: true, manyCategories: true })) ?? loaded;
  const selectData = ({ coded }: Pick<Learner, 'coded'>) => (coded === true ? codedRows : loaded);
  const request = { ...createTrainRequest(session.host, fit), data: loaded.data, options };
  const { model, metrics, ...chosen } = await choose(session, {
    ...request,
    rowsFor: (candidate) => Promise.resolve(selectData(candidate).data),
  });
  return {
    model,
    options: withDefaults(model.options, chosen.options),
    loaded: { ...selectData(model), data: chosen.data },
    metrics,
  };
}

/** The cluster of each training row; undefined if rows were dropped, or would have to be read from disk again. */
async function assignClusters(
  session: Session,
  model: Learner,
  trained: TrainedModel,
  data: Samples,
) {
  if (data.spill !== undefined || data.rowNumbers !== undefined) return undefined;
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

function warnAboutUnused({ model, options, loaded }: TrainingInput, fit: ClassFitOptions): void {
  const { givenKeys = [], consistency = 'essp' } = fit;
  // The options of a loaded model include the defaults.
  const defaults = listDefaults(model.options);
  const typed = givenKeys
    .map(kebabCase)
    .filter((name) => !(name in defaults && defaults[name] === options[name]));
  const usage = { data: loaded.data, typed, options, consistency };
  for (const text of listUnusedWarnings(model, usage))
    warnOnce(toLibraryWording(text), 'UNUSED_OPTION');
}

type FitCall = {
  readonly fit: FitOptions & ThresholdOptions;
  readonly labels: Labelling;
  readonly validation: InputData | undefined;
};

async function fitModel(
  session: Session,
  { model, options, loaded, metrics }: TrainingInput,
  call: FitCall,
): Promise<Fitted> {
  const { host } = session;
  const { fit } = call;
  const leakageWarnings = findLeakageWarnings(host.arena, loaded.data);
  const read = { ...loaded.read, warnings: [...loaded.read.warnings, ...leakageWarnings] };
  const spec = toThresholdSpec(fit);
  const data = await assignPositiveClass(
    loaded.data,
    { arena: host.arena },
    spec.label ?? readSavedPositiveClass(findWarmStart(fit, model.name)),
  );
  const rowSession = withRowReader(session, { input: { label: 'last' }, data });
  const validation = await loadValidationSet(session, model, { ...call, options, data });
  const request = { ...createTrainRequest(host, fit), data, validation, options };
  const hasThreshold = (spec.threshold ?? spec.costs) !== undefined;
  const findThreshold = hasThreshold && prepareThreshold(rowSession, { model, request }, spec);
  const recorded = recordHistory(rowSession);
  const outcome = await model.train(
    { ...recorded.session, countFreeBytes: () => countFreeBytes(host, fit) },
    request,
  );
  const scored = { ...outcome, metrics: { ...outcome.metrics, ...metrics } };
  const fitted = extractFitted(session, scored, { fit, options, read });
  const { history } = recorded;
  return {
    ...fitted,
    code: model,
    ...(model.clusters && {
      assignments: await assignClusters(session, model, outcome.trained, data),
    }),
    ...(findThreshold && { facts: { ...fitted.facts, operatingPoint: await findThreshold() } }),
    // Each target has a run of its own.
    ...(data.targets === undefined && { history }),
    ...(history.validation.length > 0 && { training: { ...fitted.training, history } }),
  };
}

/** A warm start standardizes if its model did. */
function inheritScaling(saved: Fitted | undefined) {
  return saved?.options['standardize'] === true ? { standardize: true } : {};
}

/** Classes of a warm start's model keep their types, also if the batch lacks them. */
function keepLabelTypes(saved: Fitted | undefined, classes: readonly ClassLabel[]) {
  const isTyped = saved !== undefined && ('labels' in saved.facts || 'labelType' in saved.facts);
  const savedLabels = isTyped ? readClassLabels(saved.facts) : undefined;
  return classes.map((label, k) => savedLabels?.[k] ?? label);
}

/** Restores the caller's label types in each target's classes. A trained model stores all classes as strings. */
function restoreLabelTypes(fitted: Fitted, cells: ReadonlyMap<string, Iterable<unknown>>): Fitted {
  type TargetMetadata = { readonly name: string; readonly facts: Fitted['facts'] };
  const targets = (fitted.facts['targets'] as readonly TargetMetadata[]).map(
    ({ name, facts }): TargetMetadata => {
      const classes = (facts['classes'] ?? fitted.facts['classes']) as readonly string[];
      const labels = restoreClassTypes(classes, cells.get(name) ?? []);
      return { name, facts: { ...facts, ...createLabelMetadata(labels, classes) } };
    },
  );
  return { ...fitted, facts: { ...fitted.facts, targets } };
}

type FitInput = InputData & {
  readonly validation?: InputData | undefined;
  readonly roles?: WeightOptions & DependenceOptions;
};

/** Moves a list of weights from an estimator's options to the call. The rows of a fold carry their part of it already. */
function moveWeightList(fit: ClassFitOptions, input: FitInput): [ClassFitOptions, FitInput] {
  const { sampleWeight: list, ...others } = fit;
  if (typeof list !== 'object') return [fit, input];
  const { sampleWeight = findRowValues(input.X).weights ? undefined : list } = input.roles ?? {};
  return [others, { ...input, roles: { ...input.roles, sampleWeight } }];
}

/** @throws ERR_CONFIG for invalid shapes or values, ERR_ABORTED when the signal fires */
export async function fitRows(
  learner: Learner | Chooser,
  params: ClassFitOptions,
  fitInput: FitInput,
  labels: Labelling,
): Promise<Fitted> {
  const [fit, { validation: given, roles, ...input }] = moveWeightList(params, fitInput);
  const { variants, matrixDefaults } = learner as Partial<Learner>;
  const model = variants?.find(({ name }) => findWarmStart(fit, name)) ?? learner;
  const validation =
    given && checkTakesValidation(model, fit) ? captureInput(given, fit) : undefined;
  const saved = input.targets === undefined ? findWarmStart(fit, model.name) : undefined;
  const options = resolveModelOptions(model, {
    ...(matrixDefaults && isMatrix(input.X) && matrixDefaults),
    ...inheritScaling(saved),
    ...fit,
    ...toColumnOptions(roles),
  });
  const { values, time, columns } = resolveRoles(model, options, {
    ...roles,
    X: input.X,
    dayFirst: fit.table?.dayFirst,
  });
  const loadOptions = {
    ...(saved && { like: extractPreprocessing('samples', saved), extend: true, compared: true }),
    labels,
    table: fit.table,
    namesWrappers: hasWrapperColumn([...Object.values(options), columns.group, time].map(String)),
    coded: model.coded,
    manyCategories: model.takesManyCategories?.(options),
    ...columns,
    time,
    needsOrigin: explainOrigin(model, options),
    createSpillPolicy: async (session: Session) => {
      const { createFitSpillPolicy } = await importSpillRules();
      return createFitSpillPolicy(session, { model, options, memory: fit.memory, name: tableName });
    },
    ...(Array.isArray(input.targets) && { several: input.targets as readonly string[] }),
  };
  const call = { job: 'fit', options: fit } as const;
  return withCachedInput(
    call,
    { ...input, values },
    loadOptions,
    async (session, loaded, reload) => {
      const { data, classes } = loaded;
      if (saved === undefined && labels === 'class') checkTask(model, data);
      const undecided = { fit, options, loaded, reload };
      const trainingInput =
        'choose' in model
          ? await selectModel(session, model, undecided)
          : await adaptToData(session, model, undecided);
      warnAboutUnused(trainingInput, fit);
      // Training may take hours, and needs the memory.
      await reload?.release?.();
      const fitted = await fitModel(session, trainingInput, { fit, labels, validation });
      if (labels === 'class' && loaded.labelsByTarget)
        return restoreLabelTypes(fitted, loaded.labelsByTarget);
      return {
        ...fitted,
        facts: {
          ...fitted.facts,
          ...createLabelMetadata(keepLabelTypes(saved, classes), fitted.facts['classes']),
        },
      };
    },
  );
}
