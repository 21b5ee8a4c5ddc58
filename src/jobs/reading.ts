// Reads the data of a training in the form that its model needs.
import { SystemError } from '../base/errors.ts';
import { partitionsFor, type World } from '../base/world.ts';
import { unreadFiles, type Dataset, type Samples } from '../engine/dataset/dataset.ts';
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
import { savedWanted, withWanted } from './wanted.ts';
import { columnOf } from '../engine/dataset/rows/columns.ts';
import type { JobHost } from '../engine/supervisor/host.ts';
import { readBoth, withLoaders, type Reading } from './input.ts';
import { readValidation } from './validation.ts';
import type { JobHooks, TrainJob } from './job.ts';
import { housingOf, testHousing } from './memory/training.ts';
import { validationFiles } from './job-files.ts';
import { explainOrigin } from '../models/core/origin.ts';

export type Trainable = LooseModel &
  Pick<Model<Samples>, 'evaluate' | 'predict'> & {
    train(session: Session, request: TrainRequest<never>): Promise<TrainOutcome>;
  };

export type Read = Pick<TrainRequest<Dataset>, 'data' | 'test' | 'validation'>;

/** The options for reading tables that a model needs. `given`: its training options, or its saved facts. */
export function termsOf(
  model: Pick<LooseModel, 'labels' | 'labelsBy' | 'groupBy' | 'coded' | 'several'>,
  given: Readonly<Record<string, unknown>>,
) {
  const { coded } = model;
  const wanted = model.labelsBy?.(given) ?? model.labels;
  const group = model.groupBy?.(given);
  return {
    ...(wanted !== undefined && { labels: wanted }),
    ...(coded !== undefined && { coded }),
    ...(group !== undefined && { group }),
    ...(model.several === true && wanted !== 'none' && !group && { several: true }),
  };
}

/** Time of each row, from a column of dates or numbers. @throws ERR_CONFIG */
function timesOf(arena: Arena, data: Dataset, name: string): Float32Array {
  const { schema } = data as Samples;
  const dated = (schema?.features ?? []).filter(
    ({ kind, part }) => part === undefined && (kind === 'date' || kind === 'number'),
  );
  const column = dated.find((feature) => feature.name === name);
  if (column !== undefined) return columnOf(arena, data as Samples, column.to);
  const known = dated.slice(0, 12).map((feature) => feature.name);
  const rule = '--time must name a column of dates or numbers that the model learns from';
  const found = known.length === 0 ? 'the data has none' : `these are ${known.join(', ')}`;
  throw new SystemError('ERR_CONFIG', `${rule}, got "${name}"\n${found}`);
}

/** Drops the group column from the input, so that the model does not learn from it. */
function withoutGroup({ input, apart }: TrainJob): TrainJob['input'] {
  if (apart?.group === undefined) return input;
  const { table } = input;
  return { ...input, table: { ...table, drop: [...(table?.drop ?? []), apart.group] } };
}

/** How to read repeated user-item pairs: events are summed, and the latest explicit rating wins. */
function pairsOf(model: LooseModel, options: TrainJob['options']): Partial<Reading> {
  if (model.takesPairs === undefined) return {};
  const takes = model.takesPairs(options);
  return {
    ...(takes !== false && { values: 'optional' }),
    repeated: takes === true ? 'sum' : 'latest',
  };
}

type Asked = {
  readonly job: TrainJob;
  readonly hooks: JobHooks;
  readonly world: World;
  /** The model of a warm start. */
  readonly from?: TrainedModel | undefined;
};

/** The data of a training, and its test data with the same classes and columns. */
export async function readFor(host: JobHost, model: LooseModel, asked: Asked): Promise<Read> {
  const { job, hooks, world, from } = asked;
  const { data, test, apart } = job;
  if (model.readsFiles === true) return { data: unreadFiles(data), test: undefined };
  const terms = termsOf(model, job.options);
  const housing = housingOf({ ...asked, model, host });
  const isTried = world.size === 1 && job.heldBack !== undefined && apart?.group !== undefined;
  const group = isTried && { group: apart.group };
  const isRanked = 'group' in terms;
  const common = {
    host,
    hooks,
    world,
    partitions: job.partitions ?? partitionsFor(world, model.partitions),
    input: isRanked || group ? job.input : withoutGroup(job),
    ...group,
    ...terms,
    ...selectRowColumns(model, job.options),
    ...(job.legacyWeights && { weightRules: { ...model.weightRules, legacy: true } }),
    whole: model.whole,
    ids: model.ids,
    needsOrigin: job.needsOrigin ?? explainOrigin(model, job.options),
    ...(job.spill !== undefined && { spill: { directory: job.spill } }),
    ...(housing !== undefined && {
      housing,
      testHousing: (train: Dataset) => testHousing({ ...asked, model, host }, train),
    }),
    ...pairsOf(model, job.options),
  };
  const read = await withLoaders(
    host,
    async (pool) => {
      const reading = { ...common, pool };
      const both = await readBoth(model.input, { reading, data, test, from });
      return { ...both, validation: await readValidation(reading, job.options, both.data) };
    },
    [...data, ...test, ...validationFiles(job.options)],
  );
  const { arena } = host;
  const labelled = await withWanted(
    read.data,
    { arena, world },
    job.wish?.label ?? savedWanted(from),
  );
  const times =
    apart?.time === undefined || world.size > 1
      ? {}
      : { times: timesOf(arena, labelled, apart.time) };
  return { ...read, data: { ...labelled, ...times } as Dataset };
}
