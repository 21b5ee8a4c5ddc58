// Decides whether a multi-host job reads its data again, with the number of partitions that the model prefers. That
// number depends on the data size, which is known only after the first read. With one partition, rank 0 trains alone.
import { collective } from '../base/collective.ts';
import type { Corpus, Samples } from '../engine/dataset/dataset.ts';
import type { TrainJob } from './job.ts';
import type { ResumeInfo } from './checkpoint/checkpoint.ts';
import { listValidationFiles } from './job-files.ts';
import { estimateMemory, type Training as SizedTraining } from './memory/estimate.ts';
import { computeMemoryBudget, estimateRowBytes } from './memory/budget.ts';
import { canReadAgain } from './read-again.ts';
import type { TrainingData } from './training-data.ts';

type Training = SizedTraining & { readonly job: TrainJob };

/** Rank 0 trains alone only if that needs at most this fraction of its memory. The rest covers estimation errors. */
const singleHostShare = 0.5;

/** Generous bytes of a topic model's training for each token and each word. */
const corpusItemBytes = 32;

/** Bytes that the training takes on one host, with its test data. */
function estimateSingleHostBytes({ job, model, host }: Training, loaded: TrainingData): number {
  if (loaded.data.kind === 'corpus') {
    const { tokens, words } = loaded.data;
    return corpusItemBytes * (tokens + words + ((loaded.test as Corpus | undefined)?.tokens ?? 0));
  }
  const { data, test } = loaded as { readonly data: Samples; readonly test?: Samples };
  const { numbers = 0, others = 0 } = test === undefined ? {} : estimateRowBytes(test);
  const { inMemory } = estimateMemory(model, job.options, data, { threads: host.threads });
  return inMemory + numbers + others;
}

/** True if the whole training fits into rank 0's memory. False for simulated and recorded runs: they use all hosts. */
async function fitsFirstHost(training: Training, loaded: TrainingData): Promise<boolean> {
  const { job, world, host } = training;
  if (host.workAlone === undefined) return false;
  const { budgetBytes } = computeMemoryBudget(host, job);
  const fits = estimateSingleHostBytes(training, loaded) <= singleHostShare * budgetBytes;
  const agrees = job.record === undefined && (fits || world.rank > 0);
  return (await collective(world, 'room', (comm) => comm.allGather(agrees))).every(Boolean);
}

/** True if there is no checkpoint, or it matches `count`. A resumed training keeps its partitions, or its single host. */
function matchesCheckpoint({ states: [state] }: ResumeInfo, count: number): boolean {
  return state === undefined || (count === 1 ? state.kept.hosts : state.kept.partitions) === count;
}

/** The number of partitions to read the data again with; undefined to keep it as read. All hosts must call this. */
export async function choosePartitionCount(
  training: Training,
  { loaded, resumed }: { readonly loaded: TrainingData; readonly resumed: ResumeInfo | undefined },
): Promise<number | undefined> {
  const { job, model, world, hooks } = training;
  if (world.size === 1 || job.partitions !== undefined) return undefined;
  const askModel = (hosts: number) => {
    const count = model.cutBy?.(loaded.data as never, job.options, hosts);
    const isUsable =
      count !== undefined && (resumed === undefined || matchesCheckpoint(resumed, count));
    return isUsable ? count : undefined;
  };
  let count = askModel(world.size);
  if (count === 1 && !(await fitsFirstHost(training, loaded))) {
    // All hosts train after all. The partitions of one host give its bits.
    count = askModel(1);
    if (count === 1) return undefined;
  }
  if (count === undefined) return undefined;
  const differs = count === 1 || count !== world.partitions;
  const files = { given: job.input.opening?.given, remote: hooks.remote, allowsFolders: true };
  const paths = [...job.data, ...job.test, ...listValidationFiles(job.options)];
  return differs && (await canReadAgain(paths, files, world)) ? count : undefined;
}
