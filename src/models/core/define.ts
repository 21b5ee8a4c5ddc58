// Builds a model from its definition. `defineModel` lists the wrappers that all models share, in the order in which a
// training passes them. The table of options defines both the command-line options and their types in `train`.
import { assert } from '../../base/assert.ts';
import type { Dataset, Samples } from '../../engine/dataset/dataset.ts';
import { noMetrics, withSharedMetrics } from './evaluate/shared-metrics.ts';
import { withDividedCounts } from './holdout/divide-counts.ts';
import type {
  AnyFacts,
  ColumnFacts,
  Model,
  Session,
  TrainedModel,
  TrainOutcome,
  TrainRequest,
} from './model.ts';
import type { DataOf, Definition, ModelDefinition } from './model/definition.ts';
import {
  kebabCase,
  resolveOptions,
  toOptionSpecs,
  type ModelOptions,
  type OptionTable,
} from './options/options.ts';
import { withDataPartitions } from './parallel/partition-count.ts';
import { withBaseMargins } from './prepare/base-margin.ts';
import { withFeatureRanges, withFeatureStats } from './prepare/feature-stats.ts';
import { withLabelScaling } from './prepare/label-scaling.ts';
import { withNonEmptyColumns } from './prepare/non-empty-columns.ts';
import { weightsOption, withSampleWeights } from './prepare/sample-weights.ts';
import { addShuffling } from './prepare/shuffling.ts';
import { getReplayed, isScalingNonzeros } from './settings/settings.ts';
import { listFittedTensors, type FitMetrics, type FitResult } from './train/fit-result.ts';
import { withFittingMethods } from './train/fit-threads.ts';
import { addSeenWeight, describeShare } from './warm-start/evidence.ts';
import { withPreservedWeights } from './warm-start/keep-weights.ts';
import { checkSamples, checkWarmStart } from './warm-start/warm-start-checks.ts';

/** A model with the types of its options. */
export type Defined<Data extends Dataset, O extends OptionTable> = Model<Data> & {
  readonly table: O;
};

/** Labels of the predicted classes, and the positive class. */
export const classMetadata = ({ classes, wanted }: Pick<Samples, 'classes' | 'wanted'>) => ({
  classes,
  ...(wanted !== undefined && { positiveClass: wanted }),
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

/** Checks a warm start, and prepares one on samples. @throws ERR_CONFIG if the saved model does not fit */
async function prepareWarmStart(
  session: Session,
  request: TrainRequest<Samples>,
  model: Model<Samples>,
  definition: Definition,
) {
  const { options, data } = request;
  // The column facts are read only for samples, and once the model is known to be of this kind.
  const from = request.from as TrainedModel<ColumnFacts> | undefined;
  if (from === undefined) return undefined;
  checkWarmStart(model, options, from);
  if (data.kind !== 'samples') return undefined;
  checkSamples(from, data);
  const axes = definition.axes?.(from, resolveOptions(definition.options, options));
  assert(axes !== undefined, `${model.name} declares the axes of its tensors`);
  const { createWarmStart } = await import('./warm-start/warm-start.ts');
  const training = { ...request, from, test: undefined, validation: undefined };
  return createWarmStart(session, training, { model, axes });
}

type Training = {
  readonly definition: Definition;
  readonly request: TrainRequest<Samples>;
  readonly warm: Awaited<ReturnType<typeof prepareWarmStart>>;
};

/** Adds the metadata of the columns and the shapes of the tensors to what `train` has fitted, and evaluates it. */
async function finishTraining(
  session: Session,
  { run, facts: own, tensors: addresses, evaluate, ...results }: FitResult,
  { definition, request, warm }: Training,
): Promise<TrainOutcome> {
  const { data, test } = request;
  const { name, state, test: score = definition.evaluate } = definition;
  const shared = data.kind === 'samples' && {
    ...columnMetadata(data),
    ...(!warm && addSeenWeight({ data })),
  };
  const facts = { ...shared, ...own };
  const fitted = { model: name, facts, tensors: listFittedTensors(state, facts, addresses) };
  const chosenShare = results.settings?.options['updateShare']?.value;
  const ownShare = Number(chosenShare ?? getReplayed(request, 'updateShare') ?? 1);
  const { trained: unscored = fitted, updateShare } = (await warm?.finish(fitted, ownShare)) ?? {};
  if (evaluate !== undefined || test !== undefined) await session.arrived?.(unscored);
  const {
    facts: extraFacts,
    metrics = {},
    ...evaluation
  } = evaluate ? await evaluate() : (results as FitMetrics);
  const trained = { ...unscored, facts: { ...unscored.facts, ...extraFacts } };
  const tested = score && test && (await score(session, trained, test));
  const [{ clocks, stalenessHistogram }, { policy, workers }] = [run, run.plan];
  const report = { trained, metrics: { ...metrics, ...tested }, clocks, stalenessHistogram };
  const outcome = { ...noTolerance, ...results, ...evaluation, ...report, policy, workers };
  if (updateShare === undefined) return outcome;
  const settings = {
    options: { ...outcome.settings?.options, updateShare: describeShare(updateShare) },
  };
  if (updateShare === 1) return { ...outcome, settings };
  // The metrics of the training describe the fit to the batch, which is not the model.
  const { topics: _, path: __, ...limited } = outcome;
  return { ...limited, settings, metrics: { ...tested } };
}

/** The methods of a definition that take options, for the options of a job. */
function bindOptions(definition: Definition) {
  const { mustNotSpill, needs, writes, choosePartitions, refuseWarmStart, takesPairs, unused } =
    definition;
  const { countPartitions, findSingleHostOption, takesManyCategories, coded, perColumn } =
    definition;
  const read = (options: ModelOptions) => resolveOptions(definition.options, options);
  return {
    ...(mustNotSpill && { mustNotSpill: (options) => mustNotSpill(read(options)) }),
    ...(needs && { needs: (sizes, options) => needs(sizes, read(options)) }),
    ...(writes && { writes: (data, options) => writes(data, read(options)) }),
    ...(choosePartitions && {
      choosePartitions: (data, options, hosts) => choosePartitions(data, read(options), hosts),
    }),
    ...(refuseWarmStart && { refuseWarmStart: (options) => refuseWarmStart(read(options)) }),
    ...(takesPairs && { takesPairs: (options) => takesPairs(read(options)) }),
    ...(unused && {
      unused: (options, data) =>
        Object.fromEntries(
          Object.entries(unused(read(options), data)).map(([name, why]) => [kebabCase(name), why]),
        ),
    }),
    countPartitions: (size, options) => countPartitions?.(size, read(options)),
    findSingleHostOption: (options) => findSingleHostOption?.(read(options)),
    takesManyCategories: (options) =>
      takesManyCategories?.(options) ??
      (coded === true || (perColumn !== undefined && perColumn.keepsAll?.(read(options)) !== true)),
  } satisfies Partial<Model<Samples>>;
}

/** Turns a definition into a model: types its options, prepares a warm start, and trains once or for each target. */
function assembleModel(definition: Definition): Defined<Samples, OptionTable> {
  const { options: table, everyday, state, sampleWeights = {}, multiTarget, purpose } = definition;
  const model: Defined<Samples, OptionTable> = {
    evaluate: noMetrics,
    ...definition,
    ...bindOptions(definition),
    ...(purpose === 'column' && { several: true }),
    ...(table['sampleWeight'] === weightsOption.sampleWeight && { weightRules: sampleWeights }),
    table,
    options: toOptionSpecs(table),
    everyday: everyday.map(kebabCase),
    rules: state,
    async train(outer, given) {
      const session = withDataPartitions(outer, model, given);
      const options = resolveOptions(table, given.options);
      const warm = await prepareWarmStart(session, given, model, definition);
      if (warm?.outcome) return warm.outcome;
      const request = { ...given, ...warm?.request };
      const typed = { ...request, options, scalesNonzeros: isScalingNonzeros(request) };
      const isEach = request.data.targets !== undefined && !multiTarget;
      const { fitEachTarget } = isEach ? await import('./train/fit-each-target.ts') : {};
      const fitResult = await (fitEachTarget?.(session, typed, definition) ??
        definition.train(session, typed));
      return finishTraining(session, fitResult, { definition, request, warm });
    },
  };
  return model;
}

/** Adds one concern to a model: returns it with new versions of the methods that the concern changes. */
type Wrapper<M> = (inner: M) => M;

/** The first wrapper is the outermost. `false`: the model has not opted in. */
const applyWrappers = <M>(model: M, wrappers: readonly (Wrapper<M> | false)[]): M =>
  wrappers.reduceRight((inner, wrap) => (wrap ? wrap(inner) : inner), model);

/** Without type arguments, a definition's facts are `AnyFacts`. */
export function defineModel<
  Kind extends Dataset['kind'],
  const O extends OptionTable,
  Facts extends AnyFacts = AnyFacts,
>(typed: ModelDefinition<Kind, O, NoInfer<Facts>>): Defined<DataOf<Kind>, O> {
  // Data and saved models are paired with their definition at run time, by `input` and by name.
  const definition = typed as unknown as Definition;
  const isSamples = typed.input === 'samples';
  const isPerColumn = definition.perColumn !== undefined;
  const aroundTraining: (Wrapper<Model<Samples>> | false)[] = [
    // A model that stores its rows needs them as they are.
    isSamples && !definition.whole && withDividedCounts,
    isSamples && withSharedMetrics,
    'baseMargin' in definition.options && withBaseMargins,
    isSamples && withLabelScaling,
    isSamples && addShuffling,
  ];
  const aroundEachTarget: (Wrapper<Definition> | false)[] = [
    isSamples && withFeatureRanges,
    // These statistics describe all columns, and the classes before they are weighted.
    isPerColumn && withFeatureStats,
    isSamples && withSampleWeights,
    isPerColumn && withNonEmptyColumns,
    isPerColumn && withPreservedWeights,
    withFittingMethods,
    // These describe the rows as the model weighs them.
    definition.savesFeatureStats === true && withFeatureStats,
  ];
  const model = assembleModel(applyWrappers(definition, aroundEachTarget));
  return applyWrappers<Model<Samples>>(model, aroundTraining) as unknown as Defined<
    DataOf<Kind>,
    O
  >;
}
