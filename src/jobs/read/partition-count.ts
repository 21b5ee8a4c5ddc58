// Fixes the number of partitions of a job, which depends on the size of the data. With one, rank 0 trains alone.
// first-read.ts anticipates this choice. Where it could not, hosts that hold the wrong rows read the data again.
import type { LinkedHosts } from '../../base/link.ts';
import { splitRange } from '../../base/ranges.ts';
import { hostPartitionRange, type World } from '../../base/world.ts';
import { collective } from '../../base/collective.ts';
import type { PreviewedSize } from '../../data/load-samples.ts';
import type { TrainJob } from '../job.ts';
import type { ResumeInfo } from '../checkpoint/checkpoint.ts';
import { estimateMemory, type Training as SizedTraining } from '../memory/estimate.ts';
import { computeMemoryBudget, estimateRowBytes } from '../memory/budget.ts';
import { canReloadJob, countInitialPartitions } from './load-partitions.ts';
import type { TrainingData } from './training-data.ts';
import { countDataPartitions, measureData } from '../../models/core/parallel/partition-count.ts';

export type Training = SizedTraining & { readonly job: TrainJob };

/** Rank 0 trains alone only if that needs at most this fraction of its memory. The rest covers estimation errors. */
const singleHostShare = 0.5;

/** Generous bytes of a topic model's training for each token and each word. */
const corpusItemBytes = 32;

/** Bytes of a data set in a training. */
export function estimateDataBytes(size: PreviewedSize): number {
  if (size.kind === 'corpus') return corpusItemBytes * size.tokens;
  const { numbers, others } = estimateRowBytes(size);
  return numbers + others;
}

/** Bytes that the training takes on one host, with its test data. */
function estimateSingleHostBytes({ job, model, host }: Training, loaded: TrainingData): number {
  const { data, test } = loaded;
  const testBytes = test === undefined ? 0 : estimateDataBytes(test);
  if (data.kind === 'corpus') return corpusItemBytes * (data.tokens + data.words) + testBytes;
  return estimateMemory(model, job.options, data, { threads: host.threads }).inMemory + testBytes;
}

/** True if the whole training fits into rank 0's memory. False for simulated and recorded runs: they use all hosts. */
async function fitsFirstHost(
  training: Training,
  { loaded, estimateUnread }: Loaded,
): Promise<boolean> {
  const { job, world, host } = training;
  if (host.workAlone === undefined) return false;
  const unread = world.rank === 0 ? ((await estimateUnread?.()) ?? 0) : 0;
  const { budgetBytes } = computeMemoryBudget(host, job);
  const fits = estimateSingleHostBytes(training, loaded) + unread <= singleHostShare * budgetBytes;
  const agrees = job.record === undefined && (fits || world.rank > 0);
  return (await collective(world, 'room', (comm) => comm.allGather(agrees))).every(Boolean);
}

/** True if there is no checkpoint, or it matches `count`. A resumed training keeps its partitions, or its single host. */
function matchesCheckpoint({ states: [state] }: ResumeInfo, count: number): boolean {
  return state === undefined || (count === 1 ? state.kept.hosts : state.kept.partitions) === count;
}

type Loaded = {
  readonly loaded: TrainingData;
  readonly resumed: ResumeInfo | undefined;
  /** Bytes of the data sets that `loaded` does not have yet. */
  readonly estimateUnread?: () => Promise<number>;
};

/** The model's number of partitions for several hosts, if it has one. */
export async function chooseForHosts(training: Training, state: Loaded) {
  const { loaded, resumed } = state;
  const { job, model, world } = training;
  // The hosts that remain continue a run with its partitions.
  if (world.joinedRanks) return undefined;
  const askModel = (hosts: LinkedHosts) => {
    const count = model.choosePartitions?.(loaded.data as never, job.options, hosts);
    const isUsable =
      count !== undefined && (resumed === undefined || matchesCheckpoint(resumed, count));
    return isUsable ? count : undefined;
  };
  let count = askModel(world);
  if (count === 1 && !(await fitsFirstHost(training, state))) {
    // All hosts train after all. The partitions of one host give its bits.
    count = askModel({ size: 1 });
    if (count === 1) return undefined;
  }
  return count;
}

/** True if every host holds the rows of its share of `count` partitions. */
async function holdsPartitions(
  world: World,
  { data, test, validation }: TrainingData,
  count: number,
) {
  const { first } = hostPartitionRange(world, count, world.rank);
  const holds = [data, test, validation].every((set) => {
    if (set === undefined || set.kind === 'ratings') return true;
    const rows = set.kind === 'corpus' ? set.documents : set.rows;
    return set.first === splitRange(rows, count, first).first;
  });
  return (await collective(world, 'shares', (comm) => comm.allGather(holds))).every(Boolean);
}

/** The number of partitions, unless the user or the workers set it, and whether to read again. All hosts must call this. */
export async function choosePartitionCount(
  training: Training,
  state: Loaded,
): Promise<{ readonly partitions?: number | undefined; readonly reloads?: true }> {
  const { job, model, world } = training;
  if (job.partitions !== undefined) return {};
  const bySize = countDataPartitions(
    { model, options: job.options, world },
    measureData(state.loaded.data),
  );
  if (world.size === 1) return { partitions: bySize };
  const preferred = await chooseForHosts(training, state);
  if (model.whole && !(preferred === 1 && (await canReloadJob(training))))
    return { partitions: bySize };
  const partitions = preferred ?? bySize;
  if (partitions === undefined) return {};
  if (
    preferred !== 1 &&
    (partitions === world.partitions || (await holdsPartitions(world, state.loaded, partitions)))
  )
    return { partitions };
  if (await canReloadJob(training)) return { partitions, reloads: true };
  return { partitions: bySize && countInitialPartitions(training) };
}
