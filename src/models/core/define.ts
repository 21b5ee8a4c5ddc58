// Builds a model from its parts. The table of options defines both the command-line options and their types in `train`.
// The content of a saved model is declared once, for saving and for checking. Evaluation on test data and the
// statistics of a run are the same for all models.
import { assert } from '../../base/assert.ts';
import type { Dataset, Samples } from '../../engine/dataset/dataset.ts';
import type { RunResult } from '../../engine/supervisor/host.ts';
import type { Axes } from './axes.ts';
import { checkBeginning, checkSamples } from './begin.ts';
import type { Model, Session, Tensor, TrainedModel, TrainOutcome, TrainRequest } from './model.ts';
import { keepingWeights } from './keep-weights.ts';
import { needingOccurring, onOccurring } from './occurring.ts';
import {
  onCommandLine,
  specsOf,
  valuesOf,
  type ModelOptions,
  type OptionTable,
  type ValuesOf,
} from './options.ts';
import { tensorsOf } from '../store/stored.ts';
import type { Stored } from '../store/stored-rules.ts';
import type { Sketched } from './needs.ts';
import type { Unused } from './unused.ts';
import { addShuffling } from './shuffling.ts';
import { noMetrics, withSharedMetrics } from './shared-metrics.ts';
import { seeing } from './seen.ts';
import { weighing, weightsOption, type SampleWeights } from './weighing.ts';
import type { Judgement, Learnt, OfRun } from './learnt.ts';
import { withLabelScaling } from './label-scaling.ts';

type DataOf<Kind> = Extract<Dataset, { readonly kind: Kind }>;

type CutBy<Data, Options> = (data: Data, options: Options, hosts: number) => number | undefined;

type KeepsAll<Options> = {
  /** True if no column may be dropped, because the model stores more than one row of weights per column. */
  keepsAll?(options: Options): boolean;
};

type Parts<Kind extends Dataset['kind'], O extends OptionTable, Data extends DataOf<Kind>> = Omit<
  Model<Data>,
  | 'input'
  | 'options'
  | 'everyday'
  | 'train'
  | 'evaluate'
  | 'cutBy'
  | 'mustNotSpill'
  | 'needs'
  | 'writes'
  | 'startsAnew'
  | 'unused'
  | 'takesPairs'
  | 'rules'
  | 'weightRules'
> & {
  readonly input: Kind;
  readonly options: O;
  readonly everyday: readonly (keyof NoInfer<O> | 'passes')[];
  /** `train` learns several targets together; otherwise each target gets a model of its own. */
  readonly together?: boolean;
  /**
   * Set by models with weights per column, where an all-zero column gets weight 0. Training then sees only the columns
   * that occur, and the statistics of all columns are saved with the model.
   */
  readonly perColumn?: KeepsAll<ValuesOf<O>>;
  /** For a model with `weightsOption` among its options, if the defaults do not suit it. */
  readonly sampleWeights?: SampleWeights;
  /** Declares the facts and tensors of a saved model, with their rules. */
  state(stored: Stored): void;
  train(session: Session, request: TrainRequest<Data, ValuesOf<O>>): Promise<Learnt>;
  /** Metrics of a task that has no classes or numbers to predict. These are scored by evaluate.ts, from `predict`. */
  readonly evaluate?: Model<Data>['evaluate'];
  /** Replaces `evaluate` for the test data after training. `false`: `train` evaluates the test data itself. */
  readonly test?: Model<Data>['evaluate'] | false;
  readonly cutBy?: CutBy<Data, ValuesOf<O>>;
  mustNotSpill?(options: ValuesOf<O>): string | undefined;
  needs?(sketched: Sketched<Data>, options: ValuesOf<O>): number;
  writes?(data: Data, options: ValuesOf<O>): number;
  startsAnew?(options: ValuesOf<O>): string | undefined;
  unused?(options: ValuesOf<O>, data: Data): Unused<keyof O>;
  takesPairs?(options: ValuesOf<O>): boolean | undefined;
  /** Required of models of samples, for warm starts: declares how the tensors of a saved model are indexed. @throws ERR_CONFIG */
  axes?(from: TrainedModel, options: ValuesOf<O>): Axes;
};

/** A model with the types of its options. */
export type Defined<Data extends Dataset, O extends OptionTable> = Model<Data> & {
  readonly table: O;
};

/** Labels of the predicted classes, and the class of interest. */
export const classFacts = ({ classes, wanted }: Pick<Samples, 'classes' | 'wanted'>) => ({
  classes,
  ...(wanted !== undefined && { wanted }),
});

/** Facts about columns that all models of samples have. */
export function columnFacts(data: Samples) {
  const { columns, base, scale, storage, columnNames, image, weightColumn, columnOffsets } = data;
  const facts = { ...classFacts(data), features: columns, base, scale, storage, columnNames };
  return {
    ...facts,
    ...(image !== undefined && { image }),
    ...(weightColumn !== undefined && { weightColumn }),
    ...(columnOffsets && { columnOffsets }),
  };
}

/** Outcome of a training that has no tolerance. */
const unlimited = { converged: null, gap: null, tolerance: null } as const;

function reportOf({ clocks, stalenessHistogram, plan }: RunResult): Pick<TrainOutcome, OfRun> {
  return { clocks, stalenessHistogram, policy: plan.policy, workers: plan.workers };
}

/** Renames the keys of `unused` to the options' command-line names. */
function typed(unused: Readonly<Record<string, string | false | undefined>>): Unused<string> {
  const all = Object.entries(unused);
  return Object.fromEntries(all.map(([name, why]) => [onCommandLine(name), why as string | false]));
}

const hasTargets = (data: Dataset) => data.kind === 'samples' && data.targets !== undefined;

const isList = (tensors: Learnt['tensors']): tensors is readonly Tensor[] => Array.isArray(tensors);

/** Wraps the callbacks for spilling, memory estimates and partitioning, so that they take command-line options. */
function memoryRulesOf<Data extends Dataset, O extends OptionTable>(
  table: O,
  {
    mustNotSpill,
    needs: given,
    writes,
    cutBy,
    perColumn,
  }: {
    readonly mustNotSpill: ((options: ValuesOf<O>) => string | undefined) | undefined;
    readonly needs: ((sketched: Sketched<Data>, options: ValuesOf<O>) => number) | undefined;
    readonly writes: ((data: Data, options: ValuesOf<O>) => number) | undefined;
    readonly cutBy: CutBy<Data, ValuesOf<O>> | undefined;
    readonly perColumn: unknown;
  },
): Pick<Model<Data>, 'mustNotSpill' | 'needs' | 'writes' | 'cutBy'> {
  const needs = given && perColumn ? (needingOccurring(given as never) as typeof given) : given;
  return {
    ...(mustNotSpill && { mustNotSpill: (given) => mustNotSpill(valuesOf(table, given)) }),
    ...(needs && { needs: (sketched, given) => needs(sketched, valuesOf(table, given)) }),
    ...(cutBy && { cutBy: (data, given, hosts) => cutBy(data, valuesOf(table, given), hosts) }),
    ...(writes && { writes: (data, given) => writes(data, valuesOf(table, given)) }),
  };
}

/** Checks a warm start, and prepares one on samples. @throws ERR_CONFIG if the saved model does not fit */
async function prepareWarmStart(
  session: Session,
  model: Parameters<typeof checkBeginning>[0],
  request: TrainRequest<Dataset>,
  declareAxes: (from: TrainedModel) => Axes | undefined,
) {
  const { from, options, data } = request;
  if (from === undefined) return undefined;
  checkBeginning(model, options, from);
  if (data.kind !== 'samples') return undefined;
  checkSamples(from, data);
  const axes = declareAxes(from);
  assert(axes !== undefined, `${model.name} declares the axes of its tensors`);
  const { openWarmStart } = await import('./warm-start.ts');
  return openWarmStart(session, { ...request, data, test: undefined, validation: undefined }, axes);
}

/** Sets the partition count that suits the data. Skipped on several hosts, where loading has fixed the partitions. */
function withCut<Data extends Dataset, Options>(
  { world }: Session,
  request: TrainRequest<Data, Options>,
  cutBy: CutBy<Data, Options> | undefined,
): TrainRequest<Data, Options> {
  if (world.size > 1 || request.partitions !== undefined) return request;
  return { ...request, partitions: cutBy?.(request.data, request.options, 1) };
}

type Wrapping<Options> = {
  readonly perColumn: KeepsAll<Options> | undefined;
  readonly sampleWeights: SampleWeights;
  state(stored: Stored): void;
};

/** Wraps `train` in the handling of sample weights and, if the model has weights for each column, of the columns. */
function wrapTrain<Train, Options>(
  train: Train,
  { state, perColumn, sampleWeights }: Wrapping<Options>,
): Train {
  // TypeScript cannot relate a model's options to the options that the wrappers read.
  const occurring =
    perColumn && onOccurring(keepingWeights(train as never, state), state, perColumn.keepsAll);
  const weighted = weighing((occurring ?? train) as never, sampleWeights);
  return (perColumn ? seeing(weighted as never, { eachClass: true }) : weighted) as Train;
}

/** Adds the facts about the columns of samples, and the shapes of the tensors that `state` declares. */
function assembleModel(
  { name, state }: { readonly name: string; state(stored: Stored): void },
  data: Dataset,
  { facts: fitted, tensors: places }: Pick<Learnt, 'facts' | 'tensors'>,
): TrainedModel {
  const facts = { ...(data.kind === 'samples' && columnFacts(data)), ...fitted };
  return { model: name, facts, tensors: isList(places) ? places : tensorsOf(state, facts, places) };
}

/** Wraps a model of samples in what all of them share. */
const wrapSamples = (model: Model<Samples>) =>
  withSharedMetrics(withLabelScaling(addShuffling(model)));

export function defineModel<Kind extends Dataset['kind'], const O extends OptionTable>({
  options: table,
  train,
  state,
  cutBy,
  mustNotSpill,
  needs,
  writes,
  startsAnew,
  unused,
  takesPairs,
  test,
  input,
  everyday,
  perColumn,
  sampleWeights = {},
  axes,
  together = false,
  ...model
}: Parts<Kind, O, DataOf<Kind>>): Defined<DataOf<Kind>, O> {
  const learn = wrapTrain(train, { state, perColumn, sampleWeights });
  const whyAnew = startsAnew && ((given: ModelOptions) => startsAnew(valuesOf(table, given)));
  const anew = whyAnew && { startsAnew: whyAnew };
  const defined: Defined<DataOf<Kind>, O> = {
    evaluate: noMetrics,
    ...model,
    ...(model.purpose === 'column' && { several: true }),
    table,
    options: specsOf(table),
    everyday: everyday.map((name) => onCommandLine(String(name))),
    rules: state,
    ...(table['weights'] === weightsOption.weights && { weightRules: sampleWeights }),
    // The cast is needed because TypeScript cannot infer the data type from `Kind`.
    input: input as DataOf<Kind>['kind'],
    async train(session, given) {
      const options = valuesOf(table, given.options);
      const { name } = model;
      const named = { name, ...anew };
      const warm = await prepareWarmStart(session, named, given, (from) => axes?.(from, options));
      if (warm?.unchanged) return warm.unchanged;
      const request = { ...given, ...warm?.request } as typeof given;
      const each = hasTargets(request.data) ? await import('./learn-each.ts') : undefined;
      // TypeScript cannot relate a kind to its data: only samples have targets.
      const own = together ? undefined : each?.learnEach(learn as never, { model: name, state });
      const asked = withCut(session, { ...request, options }, cutBy);
      const learnt = await ((own as typeof train | undefined) ?? learn)(session, asked);
      const { run, facts, tensors, judge, ...found } = learnt;
      const fitted = assembleModel({ name, state }, request.data, { facts, tensors });
      const unscored = (await warm?.finish(fitted)) ?? fitted;
      if (judge !== undefined || request.test !== undefined) await session.arrived?.(unscored);
      const { facts: more, metrics = {}, ...judged } = judge ? await judge() : (found as Judgement);
      const trained = { ...unscored, facts: { ...unscored.facts, ...more } };
      const score = test ?? model.evaluate;
      const tested = score && request.test && (await score(session, trained, request.test));
      const report = { trained, metrics: { ...metrics, ...tested }, ...reportOf(run) };
      return { ...unlimited, ...found, ...judged, ...report };
    },
    ...memoryRulesOf(table, { mustNotSpill, needs, writes, cutBy, perColumn }),
    ...anew,
    ...(unused && { unused: (given, data) => typed(unused(valuesOf(table, given), data)) }),
    ...(takesPairs && { takesPairs: (given) => takesPairs(valuesOf(table, given)) }),
  };
  return input === 'samples' ? (wrapSamples(defined as never) as never) : defined;
}
