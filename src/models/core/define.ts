// Builds a model from its parts. The table of options defines both the command-line options and their types in `train`.
// The content of a saved model is declared once, for saving and for checking. Evaluation on test data and the
// statistics of a run are the same for all models.
import { assert } from '../../base/assert.ts';
import type { Dataset, Samples } from '../../engine/dataset/dataset.ts';
import type { RunResult } from '../../engine/supervisor/host.ts';
import type { Axes } from './warm-start/axes.ts';
import { addSeenWeight } from './warm-start/evidence.ts';
import { checkWarmStart, checkSamples } from './warm-start/warm-start-checks.ts';
import type {
  Model,
  Session,
  Tensor,
  TrainedModel,
  TrainOutcome,
  TrainRequest,
  ColumnFacts,
  AnyFacts,
  FittedFacts,
  TargetsFacts,
} from './model.ts';
import { isScalingNonzeros } from './settings/settings.ts';
import { withPreservedWeights } from './warm-start/keep-weights.ts';
import { withNonEmptyEstimate, withNonEmptyColumns } from './prepare/non-empty-columns.ts';
import {
  kebabCase,
  toOptionSpecs,
  resolveOptions,
  type ModelOptions,
  type OptionTable,
  type OptionValues,
} from './options/options.ts';
import { listDeclaredTensors } from '../store/stored.ts';
import type { StateRules } from '../store/stored-rules.ts';
import type { SizeEstimate } from './train/size-estimate.ts';
import type { Unused } from './options/unused.ts';
import { divideCounts } from './holdout/divide-counts.ts';
import { addShuffling } from './prepare/shuffling.ts';
import { noMetrics, withSharedMetrics } from './evaluate/shared-metrics.ts';
import { withFeatureRanges, withFeatureStats } from './prepare/feature-stats.ts';
import { withSampleWeights, weightsOption, type SampleWeights } from './prepare/sample-weights.ts';
import type { FitMetrics, FitResult, RunField } from './train/fit-result.ts';
import { withFittingScorers, withFittingThreads } from './train/fit-threads.ts';
import { withBaseMargins } from './prepare/base-margin.ts';
import { withLabelScaling } from './prepare/label-scaling.ts';
import type { DataSize } from '../../base/world.ts';
import type { Message } from '../../base/message.ts';
import { withDataPartitions } from './parallel/partition-count.ts';

type DataOf<Kind> = Extract<Dataset, { readonly kind: Kind }>;

type PartitionCountRule<Data, Options> = (
  data: Data,
  options: Options,
  hosts: number,
) => number | undefined;

type PerColumnRules<Options> = {
  /** True if no column may be dropped, because the model stores more than one row of weights per column. */
  keepsAll?(options: Options): boolean;
};

/** A method of `Model` as a function type, whose parameters TypeScript checks more strictly. */
type StrictMethod<Method extends (...args: never) => unknown> = (
  ...args: Parameters<Method>
) => ReturnType<Method>;

/** `Facts`: the facts of a saved model. `train` must return them, and all other methods receive them. */
type ModelDefinition<
  Kind extends Dataset['kind'],
  O extends OptionTable,
  Data extends DataOf<Kind>,
  Facts extends AnyFacts = AnyFacts,
> = Omit<
  Model<Data, Facts>,
  | 'input'
  | 'options'
  | 'everyday'
  | 'train'
  | 'predict'
  | 'evaluate'
  | 'choosePartitions'
  | 'countPartitions'
  | 'findSingleHostOption'
  | 'mustNotSpill'
  | 'needs'
  | 'writes'
  | 'refuseWarmStart'
  | 'unused'
  | 'takesPairs'
  | 'rules'
  | 'weightRules'
> & {
  readonly input: Kind;
  readonly options: O;
  readonly everyday: readonly (keyof NoInfer<O> | 'maxIter')[];
  /** `train` learns several targets together; otherwise each target gets a model of its own. */
  readonly multiTarget?: boolean;
  /** `train` overwrites its data. Any other model restores its data however the training ends. */
  readonly consumesData?: boolean;
  /**
   * Set by models with weights per column, where an all-zero column gets weight 0. Training then sees only the columns
   * that occur, and the statistics of all columns are saved with the model.
   */
  readonly perColumn?: PerColumnRules<OptionValues<O>>;
  /** For a model with `weightsOption` among its options, if the defaults do not suit it. */
  readonly sampleWeights?: SampleWeights;
  /** Declares the facts and tensors of a saved model, with their rules. */
  state(stored: StateRules): void;
  readonly train: (
    session: Session,
    request: TrainRequest<Data, OptionValues<O>, Facts>,
  ) => Promise<FitResult<Kind extends 'samples' ? FittedFacts<Facts> | TargetsFacts : Facts>>;
  readonly predict: StrictMethod<Model<Data, Facts>['predict']>;
  /** Metrics of a task that has no classes or numbers to predict. These are scored by evaluate.ts, from `predict`. */
  readonly evaluate?: StrictMethod<Model<Data, Facts>['evaluate']>;
  /** Replaces `evaluate` for the test data after training. `false`: `train` evaluates the test data itself. */
  readonly test?: StrictMethod<Model<Data, Facts>['evaluate']> | false;
  countPartitions?(size: DataSize, options: OptionValues<O>): number | undefined;
  readonly choosePartitions?: PartitionCountRule<Data, OptionValues<O>>;
  findSingleHostOption?(options: OptionValues<O>): Message | undefined;
  mustNotSpill?(options: OptionValues<O>): Message | undefined;
  needs?(sizes: SizeEstimate<Data>, options: OptionValues<O>): number;
  writes?(data: Data, options: OptionValues<O>): number;
  refuseWarmStart?(options: OptionValues<O>): Message | undefined;
  unused?(options: OptionValues<O>, data: Data): Unused<keyof O>;
  takesPairs?(options: OptionValues<O>): boolean | undefined;
  /** Required of models of samples, for warm starts: declares how the tensors of a saved model are indexed. @throws ERR_CONFIG */
  readonly axes?: (from: TrainedModel<Facts>, options: OptionValues<O>) => Axes<Facts>;
};

/** A model with the types of its options. */
export type Defined<Data extends Dataset, O extends OptionTable> = Model<Data> & {
  readonly table: O;
};

/** Labels of the predicted classes, and the positive class. */
export const classMetadata = ({ classes, wanted }: Pick<Samples, 'classes' | 'wanted'>) => ({
  classes,
  ...(wanted !== undefined && { wanted }),
});

/** Metadata about columns that all models of samples have. */
export function columnMetadata(data: Samples) {
  const { columns, base, scale, storage, columnNames, image, weightColumn, columnOffsets } = data;
  const facts = { ...classMetadata(data), features: columns, base, scale, storage, columnNames };
  return {
    ...facts,
    ...(image !== undefined && { image }),
    ...(weightColumn !== undefined && { weightColumn }),
    ...(columnOffsets && { columnOffsets }),
  };
}

/** Outcome of a training that has no tolerance. */
const noTolerance = { converged: null, gap: null, tol: null } as const;

function summarizeRun({
  clocks,
  stalenessHistogram,
  plan,
}: RunResult): Pick<TrainOutcome, RunField> {
  return { clocks, stalenessHistogram, policy: plan.policy, workers: plan.workers };
}

/** Renames the keys of `unused` to the options' command-line names. */
function toCommandLineKeys(
  unused: Readonly<Record<string, Message | false | undefined>>,
): Unused<string> {
  const all = Object.entries(unused);
  return Object.fromEntries(all.map(([name, why]) => [kebabCase(name), why as string | false]));
}

const hasTargets = (data: Dataset) => data.kind === 'samples' && data.targets !== undefined;

const importEachTarget = () => import('./train/fit-each-target.ts');

const isList = (tensors: FitResult['tensors']): tensors is readonly Tensor[] =>
  Array.isArray(tensors);

/** Wraps the callbacks for spilling, memory estimates and partitioning, so that they take command-line options. */
function wrapMemoryRules<Data extends Dataset, O extends OptionTable>(
  table: O,
  {
    mustNotSpill,
    needs: baseNeeds,
    writes,
    choosePartitions,
    countPartitions,
    perColumn,
  }: {
    readonly mustNotSpill: ((options: OptionValues<O>) => Message | undefined) | undefined;
    readonly needs: ((sizes: SizeEstimate<Data>, options: OptionValues<O>) => number) | undefined;
    readonly writes: ((data: Data, options: OptionValues<O>) => number) | undefined;
    readonly choosePartitions: PartitionCountRule<Data, OptionValues<O>> | undefined;
    readonly countPartitions: ModelDefinition<'samples', O, Samples>['countPartitions'];
    readonly perColumn: unknown;
  },
): Pick<Model<Data>, 'mustNotSpill' | 'needs' | 'writes' | 'choosePartitions' | 'countPartitions'> {
  const needs =
    baseNeeds && perColumn
      ? (withNonEmptyEstimate(baseNeeds as never) as typeof baseNeeds)
      : baseNeeds;
  return {
    ...(mustNotSpill && {
      mustNotSpill: (options) => mustNotSpill(resolveOptions(table, options)),
    }),
    ...(needs && { needs: (sizes, options) => needs(sizes, resolveOptions(table, options)) }),
    ...(choosePartitions && {
      choosePartitions: (data, options, hosts) =>
        choosePartitions(data, resolveOptions(table, options), hosts),
    }),
    countPartitions: (size, options) => countPartitions?.(size, resolveOptions(table, options)),
    ...(writes && { writes: (data, options) => writes(data, resolveOptions(table, options)) }),
  };
}

/** Checks a warm start, and prepares one on samples. @throws ERR_CONFIG if the saved model does not fit */
async function prepareWarmStart(
  session: Session,
  model: Model<never>,
  request: TrainRequest<Dataset>,
  declareAxes: (from: TrainedModel) => Axes | undefined,
) {
  const { options, data } = request;
  // The column facts are read only for samples, and once the model is known to be of this kind.
  const from = request.from as TrainedModel<ColumnFacts> | undefined;
  if (from === undefined) return undefined;
  checkWarmStart(model, options, from);
  if (data.kind !== 'samples') return undefined;
  checkSamples(from, data);
  const axes = declareAxes(from);
  assert(axes !== undefined, `${model.name} declares the axes of its tensors`);
  const { createWarmStart } = await import('./warm-start/warm-start.ts');
  return createWarmStart(
    session,
    { ...request, from, data, test: undefined, validation: undefined },
    { model: model as unknown as Model<Samples>, axes },
  );
}

type WrapOptions<Options> = {
  readonly perColumn: PerColumnRules<Options> | undefined;
  readonly sampleWeights: SampleWeights;
  state(stored: StateRules): void;
};

/** Wraps `train` in the handling of sample weights and, if the model has weights for each column, of the columns. */
function wrapTrain<Train, Options>(
  train: Train,
  { state, perColumn, sampleWeights }: WrapOptions<Options>,
): Train {
  // TypeScript cannot relate a model's options to the options that the wrappers read.
  const onNonEmpty =
    perColumn &&
    withNonEmptyColumns(withPreservedWeights(train as never, state), state, perColumn.keepsAll);
  const weighted = withSampleWeights((onNonEmpty ?? train) as never, sampleWeights);
  return (perColumn ? withFeatureStats(weighted as never, { eachClass: true }) : weighted) as Train;
}

/** Adds the metadata of the columns of samples, and the shapes of the tensors that `state` declares. */
function assembleModel(
  { name, state }: { readonly name: string; state(stored: StateRules): void },
  data: Dataset,
  { facts: fitted, tensors: addresses }: Pick<FitResult, 'facts' | 'tensors'>,
): TrainedModel {
  const facts = { ...(data.kind === 'samples' && columnMetadata(data)), ...fitted };
  return {
    model: name,
    facts,
    tensors: isList(addresses) ? addresses : listDeclaredTensors(state, facts, addresses),
  };
}

/** Assembles the model that `train` has fitted, and evaluates it. `score` computes the metrics of the test data. */
async function finishTraining<Data extends Dataset>(
  session: Session,
  { run, facts, tensors, evaluate, ...results }: FitResult,
  {
    model,
    request,
    warm,
    score,
  }: {
    readonly model: Parameters<typeof assembleModel>[0];
    readonly request: Pick<TrainRequest<Data>, 'data' | 'test'>;
    readonly warm: Awaited<ReturnType<typeof prepareWarmStart>>;
    readonly score: Model<Data>['evaluate'] | false | undefined;
  },
): Promise<TrainOutcome> {
  const data: Dataset = request.data;
  const seen = data.kind === 'samples' && warm === undefined && addSeenWeight({ data });
  const fitted = assembleModel(model, data, { facts: { ...seen, ...facts }, tensors });
  const { trained: unscored = fitted, updateShare } = (await warm?.finish(fitted)) ?? {};
  if (evaluate !== undefined || request.test !== undefined) await session.arrived?.(unscored);
  const {
    facts: extraFacts,
    metrics = {},
    ...evaluation
  } = evaluate ? await evaluate() : (results as FitMetrics);
  const trained = { ...unscored, facts: { ...unscored.facts, ...extraFacts } };
  const tested = score && request.test && (await score(session, trained, request.test));
  const report = { trained, metrics: { ...metrics, ...tested }, ...summarizeRun(run) };
  const outcome = { ...noTolerance, ...results, ...evaluation, ...report };
  if (updateShare === undefined) return outcome;
  const share = { value: updateShare, source: 'trial', by: 'update-share' } as const;
  const settings = { options: { ...outcome.settings?.options, updateShare: share } };
  if (updateShare === 1) return { ...outcome, settings };
  // The metrics of the training describe the fit to the batch, which is not the model.
  const { topics: _, path: __, ...limited } = outcome;
  return { ...limited, settings, metrics: { ...tested } };
}

/** Wraps a model of samples in what all of them share. */
function wrapSamples(model: Defined<Samples, OptionTable>) {
  const scaled = withLabelScaling(addShuffling(model));
  const shared = withSharedMetrics('baseMargin' in model.table ? withBaseMargins(scaled) : scaled);
  // A model that stores its rows needs them as they are.
  if (model.whole) return shared;
  const train: typeof model.train = async (session, request) =>
    shared.train(session, await divideCounts(session, model, request));
  return { ...shared, train };
}

function assembleDefinition<Kind extends Dataset['kind'], const O extends OptionTable>({
  options: table,
  train,
  state,
  choosePartitions,
  countPartitions,
  mustNotSpill,
  needs,
  writes,
  refuseWarmStart,
  unused,
  takesPairs,
  test,
  input,
  everyday,
  perColumn,
  sampleWeights = {},
  axes,
  multiTarget = false,
  ...model
}: Omit<ModelDefinition<Kind, O, DataOf<Kind>>, 'findSingleHostOption'>): Defined<DataOf<Kind>, O> {
  const wrapped = wrapTrain(train, { state, perColumn, sampleWeights });
  const fit = input === 'samples' ? (withFeatureRanges(wrapped as never) as typeof train) : wrapped;
  const findRestartReason =
    refuseWarmStart && ((options: ModelOptions) => refuseWarmStart(resolveOptions(table, options)));
  const warmStartRule = findRestartReason && { refuseWarmStart: findRestartReason };
  const memoryRules = { mustNotSpill, needs, writes, choosePartitions, countPartitions, perColumn };
  const defined: Defined<DataOf<Kind>, O> = {
    evaluate: noMetrics,
    ...model,
    ...(model.purpose === 'column' && { several: true }),
    table,
    options: toOptionSpecs(table),
    everyday: everyday.map((name) => kebabCase(String(name))),
    rules: state,
    takesManyCategories: (options) =>
      model.takesManyCategories?.(options) ??
      (model.coded === true ||
        (perColumn !== undefined && perColumn.keepsAll?.(resolveOptions(table, options)) !== true)),
    ...(table['sampleWeight'] === weightsOption.sampleWeight && { weightRules: sampleWeights }),
    // The cast is needed because TypeScript cannot infer the data type from `Kind`.
    input: input as DataOf<Kind>['kind'],
    async train(outer, rawRequest) {
      const session = withDataPartitions(outer, defined, rawRequest);
      const options = resolveOptions(table, rawRequest.options);
      const warm = await prepareWarmStart(session, defined as never, rawRequest, (from) =>
        axes?.(from, options),
      );
      if (warm?.unchanged) return warm.unchanged;
      const request = { ...rawRequest, ...warm?.request } as typeof rawRequest;
      // TypeScript cannot relate a kind to its data: only samples have targets.
      const fitEach =
        hasTargets(request.data) && !multiTarget
          ? (await importEachTarget()).fitEachTarget(fit as never, { model: model.name, state })
          : undefined;
      const fitRequest = { ...request, options, scalesNonzeros: isScalingNonzeros(request) };
      const fitResult = await ((fitEach as typeof train | undefined) ?? fit)(session, fitRequest);
      const score = test ?? model.evaluate;
      const context = { model: { name: model.name, state }, request, warm, score };
      return finishTraining<DataOf<Kind>>(session, fitResult, context);
    },
    ...wrapMemoryRules(table, memoryRules),
    ...warmStartRule,
    ...(unused && {
      unused: (options, data) => toCommandLineKeys(unused(resolveOptions(table, options), data)),
    }),
    ...(takesPairs && { takesPairs: (options) => takesPairs(resolveOptions(table, options)) }),
  };
  return input === 'samples' ? (wrapSamples(defined as never) as never) : defined;
}

/** Without type arguments, a definition's facts are `AnyFacts`. */
export function defineModel<
  Kind extends Dataset['kind'],
  const O extends OptionTable,
  Facts extends AnyFacts = AnyFacts,
>(typed: ModelDefinition<Kind, O, DataOf<Kind>, NoInfer<Facts>>): Defined<DataOf<Kind>, O> {
  // A saved model is paired with its definition by name, at run time.
  const { consumesData, findSingleHostOption, ...definition } = typed as unknown as ModelDefinition<
    Kind,
    O,
    DataOf<Kind>
  >;
  const { needs, test } = definition;
  const defined = assembleDefinition<Kind, O>({
    ...withFittingScorers(definition),
    ...(test && { test: withFittingThreads(test) }),
    train: withFittingThreads(definition.train, {
      estimate: needs && ((threads, { data, options }) => needs({ data, threads }, options)),
      consumesInput: consumesData,
    }),
  });
  return {
    ...defined,
    findSingleHostOption: (options) =>
      findSingleHostOption?.(resolveOptions(typed.options, options)),
  };
}
