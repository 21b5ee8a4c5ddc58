// The memory that a training takes, computed from the sizes of its data.
import { sumBy } from '../../base/lists.ts';
import type { World } from '../../base/world.ts';
import type { Message } from '../../base/message.ts';
import type { Ratings, Samples } from '../../engine/dataset/dataset.ts';
import type { SizeEstimate } from '../../data/load/spill-policy.ts';
import { estimateMergeBytes } from '../../data/merge-pairs.ts';
import type { JobHost } from '../../engine/supervisor/host.ts';
import type { JobHooks, TrainJob } from '../job.ts';
import { estimateRowBytes } from './budget.ts';
import type { LooseModel, TrainedModel } from '../../models/core/model.ts';
import { pointToOnes } from '../../engine/dataset/shared-ones.ts';
import { splitColumnNames } from '../../data/load/sample-options.ts';

/** A training whose memory is planned. */
export type PlannedTraining = {
  readonly job: Pick<TrainJob, 'data' | 'options' | 'memory' | 'spill' | 'cluster'>;
  readonly model: LooseModel;
  /** The hosts that share the rows. */
  readonly world: World;
  readonly host: JobHost;
  /** The model of a warm start. */
  readonly from?: TrainedModel | undefined;
};

/** A training that reads files. */
export type Training = PlannedTraining & { readonly hooks: JobHooks };

export type MemoryEstimate = {
  /** `valueBytes`: bytes of the values of all rows. `spillBytes`: extra bytes that the training writes to the spill file. */
  readonly numbers: number;
  readonly spillBytes: number;
  /** Bytes of memory for data and training: with all rows in memory, and with their values on disk. */
  readonly inMemory: number;
  readonly onDisk: number;
};

/** `threads`: on this host. `workers`: on all hosts. `hosts`: number of hosts that share the rows. */
type Parallelism = {
  readonly threads: number;
  readonly workers?: number;
  readonly hosts?: number;
  /** The fraction of all ratings that this host holds at most; default 1. */
  readonly ratingShare?: number;
};

const countWorkers = ({ threads }: World) => threads.reduce((sum, count) => sum + count, 0);

/**
 * Thread, worker and host counts for the memory estimate. Sizes of samples are already divided among the hosts. Sizes
 * of ratings are totals, although each host keeps only the ratings of its own users.
 */
export function computeParallelism(training: PlannedTraining): Parallelism {
  const {
    host: { threads },
    model,
    world,
  } = training;
  if (world.size === 1) return { threads };
  if (model.input !== 'ratings') return { threads, hosts: world.size };
  const workers = countWorkers(world);
  // A host holds the share that it has parsed, and up to two sets of copies on their way to or from other hosts.
  const share = threads / workers;
  return { threads, workers, ratingShare: share * (1 + 2 * (1 - share)) };
}

/** The sizes of this host's share of the data. */
export function estimateLocalShare(
  { world, model }: PlannedTraining,
  sizes: SizeEstimate,
): SizeEstimate {
  if (model.whole === true || sizes.kind === 'ratings') return sizes;
  const { threads, shares = threads, rank } = world;
  const share = shares[rank]! / sumBy(shares);
  const { rows, nonzeros } = sizes;
  return { ...sizes, rows: Math.ceil(rows * share), nonzeros: Math.ceil(nonzeros * share) };
}

/** A dummy data set with the sizes of `sizes`, in one block. */
function dummyData(sizes: SizeEstimate): Samples | Ratings {
  if (sizes.kind === 'ratings') {
    return { ...sizes, blocks: [{ count: sizes.count, user: 0, item: 0, value: 0 }] };
  }
  const { rows, nonzeros } = sizes;
  const block = { rows, nonzeros, target: 0, x: 0, rowStart: 0, index: 0, value: 0 };
  return { ...sizes, blocks: [{ ...block, ...(sizes.hasOnlyOnes && pointToOnes(0)) }] };
}

/** Bytes that a training takes. For models that cannot read rows from disk, `onDisk` is too low. */
export function estimateMemory(
  { needs, writes }: Pick<LooseModel, 'needs' | 'writes'>,
  options: TrainJob['options'],
  sizes: SizeEstimate,
  parallelism: Parallelism,
): MemoryEstimate {
  const { threads, workers = threads, ratingShare = 1 } = parallelism;
  const { numbers: allNumbers, others: labels } = estimateRowBytes(sizes);
  const margins = options['base-margin'];
  // Weights are kept as loaded, and in the model's scale.
  const rowValueBytes =
    (options['sample-weight'] ? 16 : 0) +
    (options['exposure'] ? 8 : 0) +
    (typeof margins === 'string' ? 20 * splitColumnNames(margins).length : 0);
  const others = labels + (sizes.kind === 'samples' ? rowValueBytes * sizes.rows : 0);
  const numbers = ratingShare * allNumbers;
  // TypeScript cannot know that the data has the kind that the model reads.
  const data = dummyData(sizes) as Samples;
  const spilled = { ...data, spill: { path: '', bytes: 0 } };
  const merging = sizes.kind === 'ratings' ? estimateMergeBytes(ratingShare * sizes.count) : 0;
  return {
    numbers,
    spillBytes: ((writes?.(spilled, options, parallelism.hosts) ?? 0) * threads) / workers,
    inMemory: numbers + others + Math.max(merging, needs?.({ data, ...parallelism }, options) ?? 0),
    onDisk: others + (needs?.({ data: spilled, ...parallelism }, options) ?? 0),
  };
}

/** The reason why a model needs memory even with its rows on disk. Callers append the words "in memory". */
export const describeModelState = ({ input }: Pick<LooseModel, 'input'>) =>
  `its state for each ${input === 'ratings' ? 'user and item' : 'row and column'} must be`;

export const rowsNoun = ({ input }: Pick<LooseModel, 'input'>) =>
  input === 'ratings' ? input : 'rows';

/** The reason why the rows cannot be on disk; undefined if they can. Callers append the words "in memory". */
export function findNoSpillReason({ model, job }: PlannedTraining): Message | undefined {
  const { name, mustNotSpill } = model;
  return mustNotSpill ? mustNotSpill(job.options) : `${name} keeps its ${rowsNoun(model)}`;
}
