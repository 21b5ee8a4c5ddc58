// The first read of a training's data. Before several hosts parse the rows, they estimate their size and ask the model
// for its partitions. If rank 0 is to train alone, the read ends there.
//
//   probe ─▶ profile ─▶ sample ─┬─▶ all hosts parse the rows of their partitions
//                               └─▶ rank 0 parses all rows, with the profile that the hosts have computed together
import { attempt } from '../../base/attempt.ts';
import { SystemError, toFault } from '../../base/errors.ts';
import { formatMessage } from '../../base/message.ts';
import type { DataSize } from '../../base/world.ts';
import type { PreviewedSize, SizePreview } from '../../data/load-samples.ts';
import type { Dataset } from '../../engine/dataset/dataset.ts';
import type { TrainedModel } from '../../models/core/model.ts';
import { countDataPartitions } from '../../models/core/parallel/partition-count.ts';
import type { ResumeInfo } from '../checkpoint/checkpoint.ts';
import type { JobHooks } from '../job.ts';
import { canReloadJob } from './load-partitions.ts';
import { chooseForHosts, estimateDataBytes, type Training } from './partition-count.ts';
import { readTrainingData, type TrainingData } from './training-data.ts';

type FirstRead = Training & {
  readonly from: TrainedModel | undefined;
  readonly resumed: ResumeInfo | undefined;
  /** Receives the profiles of tables, for a later read. */
  readonly profiles: Map<string, unknown>;
};

/** The memory of the test set, by the sizes of the files. Infinity if they cannot be listed, which reading will report. */
async function estimateTestBytes({ job, hooks }: Training, train: PreviewedSize): Promise<number> {
  if (job.test.length === 0) return 0;
  const { sumPartBytes } = await import('#node-lazy/data/data-files');
  return Promise.all([sumPartBytes(job.test, hooks), sumPartBytes(job.data, hooks)]).then(
    ([test, data]) => (estimateDataBytes(train) * test) / data,
    () => Infinity,
  );
}

async function chooseByEstimate(read: FirstRead, estimate: PreviewedSize) {
  const { job, model, world, resumed } = read;
  const data = { ...estimate, blocks: [] } as Dataset;
  // An estimate has no column names, for example. Only the real data can show that the options do not fit it.
  if (attempt(() => model.choosePartitions?.(data as never, job.options, world)) === undefined)
    return undefined;
  const estimateUnread = () => estimateTestBytes(read, estimate);
  return chooseForHosts(read, { loaded: { data, test: undefined }, resumed, estimateUnread });
}

/** Undefined if rank 0 is to train alone, and no row has been stored. All hosts must call this. */
export async function readUnlessAlone(read: FirstRead): Promise<TrainingData | undefined> {
  const { job, model, world, host, hooks, from, profiles } = read;
  const request = { job, hooks, world, from };
  // The loader's sizes are preliminary, so it may follow them only if a wrong choice can be read again.
  if (world.size === 1 || job.partitions !== undefined || !(await canReloadJob(read)))
    return readTrainingData(host, model, request);
  let preferred: number | undefined;
  const preview: SizePreview = async (estimates) => {
    const choices = new Set<number | undefined>();
    for (const estimate of estimates) choices.add(await chooseByEstimate(read, estimate));
    // If the extremes disagree, only the real data can decide.
    [preferred] = choices.size === 1 ? choices : [];
    if (preferred === 1) throw new SystemError('ERR_ABORTED', 'rank 0 reads the rows alone');
  };
  const choose = (size: DataSize) => {
    const bySize = countDataPartitions({ model, options: job.options, world }, size);
    return bySize && (preferred ?? bySize);
  };
  return readTrainingData(host, model, {
    ...request,
    profiles,
    ...(world.partitions === undefined && { partitionRule: { choose } }),
    ...(model.choosePartitions && !model.whole && { preview }),
  }).catch((error: unknown) => {
    if (preferred !== 1 || toFault(error).code !== 'ERR_ABORTED') throw error;
    return undefined;
  });
}

/** Hooks for a first read, and for a second one that leaves out the notes of the first. */
export function createReadHooks(hooks: JobHooks): readonly [JobHooks, JobHooks] {
  const said = new Set<string>();
  const first: JobHooks['onEvent'] = (event) => {
    if ('text' in event) said.add(formatMessage(event.text));
    hooks.onEvent(event);
  };
  const second: JobHooks['onEvent'] = (event) => {
    if (!('text' in event && said.has(formatMessage(event.text)))) hooks.onEvent(event);
  };
  return [
    { ...hooks, onEvent: first },
    { ...hooks, onEvent: second },
  ];
}
