// Reads the data of a training in the form that its model needs.
import type { World } from '../../base/world.ts';
import { hasWrapperColumn } from '../../data/cells/extended-json.ts';
import { hasItemColumn } from '../../data/cells/integer-tags.ts';
import { createFileOnlySamples, type Dataset, type Samples } from '../../engine/dataset/dataset.ts';
import type {
  Model,
  Session,
  TrainedModel,
  TrainOutcome,
  TrainRequest,
  LooseModel,
} from '../../models/core/model.ts';
import { selectRowColumns } from '../../models/core/prepare/row-columns.ts';
import { readSavedPositiveClass, assignPositiveClass } from '../resolve/positive-class.ts';
import type { JobHost } from '../../engine/supervisor/host.ts';
import { readTrainAndTest, withLoaders, type ReadContext } from './input.ts';
import { readValidation } from './validation.ts';
import type { JobHooks, TrainJob } from '../job.ts';
import { createSpillPolicy, createTestSpillPolicy } from '../memory/training.ts';
import { listValidationFiles } from './job-files.ts';
import { explainOrigin } from '../../models/core/prepare/origin.ts';
import { addTimes, findDroppedColumn } from '../evaluate/row-times.ts';
import { countInitialPartitions } from './load-partitions.ts';
import { hasUserCode, isProgramPath } from '../../base/program-path.ts';
import { numberPairRows } from './row-numbers.ts';
import { numberRows } from '../../engine/dataset/rows/row-values.ts';

export type Trainable = LooseModel &
  Pick<Model<Samples>, 'evaluate' | 'predict'> & {
    train(session: Session, request: TrainRequest<never>): Promise<TrainOutcome>;
  };

export type TrainingData = Pick<TrainRequest<Dataset>, 'data' | 'test' | 'validation'>;

/** The options for reading tables that a model needs. `settings`: its training options, or its saved metadata. */
export function selectTableOptions(
  model: Pick<LooseModel, 'labels' | 'labelsBy' | 'groupBy' | 'coded' | 'several'>,
  settings: Readonly<Record<string, unknown>>,
) {
  const { coded } = model;
  const labels = model.labelsBy?.(settings) ?? model.labels;
  const group = model.groupBy?.(settings);
  return {
    ...(labels !== undefined && { labels }),
    ...(coded !== undefined && { coded }),
    ...(group !== undefined && { group }),
    ...(model.several === true && labels !== 'none' && !group && { several: true }),
  };
}

/** Keeps the wrappers of Extended JSON, or the positions in lists, if an option of the model or split names one. */
function keepNamedColumns(
  input: TrainJob['input'],
  { options, apart, reading: { keepsPositions, legacyTypes } = {} }: TrainJob,
): TrainJob['input'] {
  const names = Object.values({ ...options, ...apart }).filter(
    (value) => typeof value === 'string',
  );
  const opening = {
    ...input.opening,
    ...(legacyTypes && { legacyTypes }),
    ...(hasWrapperColumn(names) && { namesWrappers: true }),
    ...((keepsPositions ?? hasItemColumn(names)) && { keepsPositions: true }),
  };
  return { ...input, opening };
}

/** How to read repeated user-item pairs: events are summed, and the latest explicit rating wins. A program gets every line. */
function selectPairOptions(model: LooseModel, job: TrainJob): Partial<ReadContext> {
  const { options } = job;
  if (isProgramPath(job.model)) return { values: 'optional', keepsEvents: true };
  if (model.takesPairs === undefined) return {};
  const takes = model.takesPairs(options);
  return {
    ...(takes !== false && { values: 'optional' }),
    repeated: takes === true ? 'sum' : 'latest',
  };
}

type ReadRequest = Pick<ReadContext, 'partitionRule' | 'preview' | 'profiles'> & {
  readonly job: TrainJob;
  readonly hooks: JobHooks;
  readonly world: World;
  /** The model of a warm start. */
  readonly from?: TrainedModel | undefined;
};

/** Adds the times of --time, whose column need not be a feature. */
async function addJobTimes(context: ReadContext, data: Dataset, job: TrainJob): Promise<Dataset> {
  // Ratings are read with their times.
  if (data.kind === 'ratings') return data;
  const { time } = job.apart ?? {};
  const column = time === undefined ? undefined : findDroppedColumn(data, time);
  if (column === undefined || data.kind !== 'samples') return addTimes(context.host, data, time);
  const { readDroppedTimes } = await import('./dropped-times.ts');
  return { ...data, times: await readDroppedTimes(context, { data, paths: job.data, column }) };
}

/** For the errors of a custom objective. The position of a row is not known if the reader has skipped some. */
function addRowNumbers(data: Dataset, { options }: TrainJob): Dataset {
  if (data.kind !== 'samples' || data.spill || !hasUserCode(options)) return data;
  return data.rowCounts?.read === data.rowCounts?.used ? numberRows(data) : data;
}

/** The data of a training, and its test data with the same classes and columns. */
export async function readTrainingData(
  host: JobHost,
  model: LooseModel,
  request: ReadRequest,
): Promise<TrainingData> {
  const { job, hooks, world, from } = request;
  const { data, test, apart, reading = {} } = job;
  if (model.readsFiles === true) return { data: createFileOnlySamples(data), test: undefined };
  const tableOptions = selectTableOptions(model, job.options);
  const spillPolicy = createSpillPolicy({ ...request, model, host });
  const isSplitByGroup = apart?.group !== undefined && tableOptions.group === undefined;
  const takesMany = model.takesManyCategories?.(job.options);
  const common = {
    host,
    hooks,
    world,
    partitions: countInitialPartitions({ job, model, world, hooks }),
    partitionRule: request.partitionRule,
    preview: request.preview,
    profiles: request.profiles,
    input: keepNamedColumns(job.input, job),
    ...(isSplitByGroup && { group: apart.group, groupRole: 'split' as const }),
    ...tableOptions,
    // A custom program may change values in place.
    sharesOnes: !isProgramPath(job.model),
    ...selectRowColumns(model, job.options),
    whole: model.whole === true,
    ids: model.ids,
    template: job.replay?.template,
    hasRatingIds: model.hasRatingIds === true,
    comparesRows: model.comparesRows === true,
    keepsColumns: model.hasFixedColumns === true || isProgramPath(job.model),
    needsOrigin: explainOrigin(model, job.options),
    ...reading,
    manyCategories: takesMany === true ? (reading.manyCategories ?? true) : takesMany,
    ...(job.spill !== undefined && { spill: { directory: job.spill } }),
    ...(spillPolicy !== undefined && {
      spillPolicy,
      testSpillPolicy: (train: Dataset) =>
        createTestSpillPolicy({ ...request, model, host }, train),
    }),
    ...selectPairOptions(model, job),
    time: apart?.time,
  };
  const datasets = await withLoaders(
    host,
    async (pool) => {
      const readContext = { ...common, pool };
      const both = await readTrainAndTest(model.input, { readContext, data, test, from });
      const validationContext = reading.ignoresValidationWeights
        ? { ...readContext, rowColumns: undefined }
        : readContext;
      const numbered = await numberPairRows(readContext, both.data, job);
      return {
        ...both,
        data: await addJobTimes(readContext, numbered, job),
        validation: await readValidation(validationContext, job.options, both.data),
      };
    },
    [...data, ...test, ...listValidationFiles(job.options)],
  );
  const { arena } = host;
  const labelled = await assignPositiveClass(
    datasets.data,
    { arena, world },
    job.wish?.label ?? readSavedPositiveClass(from),
  );
  return { ...datasets, data: addRowNumbers(labelled, job) };
}
