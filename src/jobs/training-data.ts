// Reads the data of a training in the form that its model needs.
import { SystemError } from '../base/errors.ts';
import { defaultPartitionCount, type World } from '../base/world.ts';
import { hasWrapperColumn } from '../data/cells/extended-json.ts';
import { createFileOnlySamples, type Dataset, type Samples } from '../engine/dataset/dataset.ts';
import type { Arena } from '../engine/memory/arena.ts';
import type {
  Model,
  Session,
  TrainedModel,
  TrainOutcome,
  TrainRequest,
  LooseModel,
} from '../models/core/model.ts';
import { selectRowColumns } from '../models/core/row-columns.ts';
import { readSavedPositiveClass, assignPositiveClass } from './positive-class.ts';
import { readColumn } from '../engine/dataset/rows/columns.ts';
import type { JobHost } from '../engine/supervisor/host.ts';
import { readTrainAndTest, withLoaders, type ReadContext } from './input.ts';
import { readValidation } from './validation.ts';
import type { JobHooks, TrainJob } from './job.ts';
import { createSpillPolicy, createTestSpillPolicy } from './memory/training.ts';
import { listValidationFiles } from './job-files.ts';
import { explainOrigin } from '../models/core/origin.ts';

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

/** Time of each row, from a column of dates or numbers. @throws ERR_CONFIG */
function readTimes(arena: Arena, data: Dataset, name: string): Float32Array {
  const { schema } = data as Samples;
  const dated = (schema?.features ?? []).filter(
    ({ kind, part }) => part === undefined && (kind === 'date' || kind === 'number'),
  );
  const column = dated.find((feature) => feature.name === name);
  if (column !== undefined) return readColumn(arena, data as Samples, column.to);
  const names = dated.slice(0, 12).map((feature) => feature.name);
  const rule = '--time must name a date or numeric feature';
  const hint = names.length === 0 ? 'the data has none' : `candidates: ${names.join(', ')}`;
  throw new SystemError('ERR_CONFIG', `${rule}, got "${name}"\n${hint}`);
}

/** Drops the group column from the input, so that the model does not learn from it. */
function dropGroupColumn({ input, apart }: TrainJob): TrainJob['input'] {
  if (apart?.group === undefined) return input;
  const { table } = input;
  return { ...input, table: { ...table, drop: [...(table?.drop ?? []), apart.group] } };
}

/** Keeps the wrappers of Extended JSON if an option of the model or of the split names a column after one. */
function keepNamedWrappers(
  input: TrainJob['input'],
  { options, apart }: TrainJob,
): TrainJob['input'] {
  const names = Object.values({ ...options, ...apart }).filter(
    (value) => typeof value === 'string',
  );
  return hasWrapperColumn(names)
    ? { ...input, opening: { ...input.opening, namesWrappers: true } }
    : input;
}

/** How to read repeated user-item pairs: events are summed, and the latest explicit rating wins. */
function selectPairOptions(model: LooseModel, options: TrainJob['options']): Partial<ReadContext> {
  if (model.takesPairs === undefined) return {};
  const takes = model.takesPairs(options);
  return {
    ...(takes !== false && { values: 'optional' }),
    repeated: takes === true ? 'sum' : 'latest',
  };
}

type ReadRequest = {
  readonly job: TrainJob;
  readonly hooks: JobHooks;
  readonly world: World;
  /** The model of a warm start. */
  readonly from?: TrainedModel | undefined;
};

/** The data of a training, and its test data with the same classes and columns. */
export async function readTrainingData(
  host: JobHost,
  model: LooseModel,
  request: ReadRequest,
): Promise<TrainingData> {
  const { job, hooks, world, from } = request;
  const { data, test, apart } = job;
  if (model.readsFiles === true) return { data: createFileOnlySamples(data), test: undefined };
  const tableOptions = selectTableOptions(model, job.options);
  const spillPolicy = createSpillPolicy({ ...request, model, host });
  const holdsOutGroups =
    world.size === 1 && (job.heldBack ?? job.search) !== undefined && apart?.group !== undefined;
  const group = holdsOutGroups && { group: apart.group };
  const isRanked = 'group' in tableOptions;
  const common = {
    host,
    hooks,
    world,
    partitions: job.partitions ?? defaultPartitionCount(world, model.partitions),
    input: keepNamedWrappers(isRanked || group ? job.input : dropGroupColumn(job), job),
    ...group,
    ...tableOptions,
    ...selectRowColumns(model, job.options),
    ...(job.legacyWeights && { weightRules: { ...model.weightRules, legacy: true } }),
    whole: model.whole === true,
    ids: model.ids,
    manyCategories: job.fewCategories !== true && model.takesManyCategories?.(job.options),
    needsOrigin: job.needsOrigin ?? explainOrigin(model, job.options),
    ...(job.spill !== undefined && { spill: { directory: job.spill } }),
    ...(spillPolicy !== undefined && {
      spillPolicy,
      testSpillPolicy: (train: Dataset) =>
        createTestSpillPolicy({ ...request, model, host }, train),
    }),
    ...selectPairOptions(model, job.options),
  };
  const datasets = await withLoaders(
    host,
    async (pool) => {
      const readContext = { ...common, pool };
      const both = await readTrainAndTest(model.input, { readContext, data, test, from });
      return { ...both, validation: await readValidation(readContext, job.options, both.data) };
    },
    [...data, ...test, ...listValidationFiles(job.options)],
  );
  const { arena } = host;
  const labelled = await assignPositiveClass(
    datasets.data,
    { arena, world },
    job.wish?.label ?? readSavedPositiveClass(from),
  );
  const times =
    apart?.time === undefined || world.size > 1
      ? {}
      : { times: readTimes(arena, labelled, apart.time) };
  return { ...datasets, data: { ...labelled, ...times } as Dataset };
}
