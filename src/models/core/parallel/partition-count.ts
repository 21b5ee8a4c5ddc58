// The default number of partitions of synchronous models. Results depend on it, so it follows the size of the data and
// not the machine. It is a power of 2: partitions then nest, and divide evenly among the usual numbers of workers.
import { limits } from '../../../base/limits.ts';
import { sumBy } from '../../../base/lists.ts';
import {
  defaultPartitionCount,
  minPartitions,
  type DataSize,
  type World,
} from '../../../base/world.ts';
import type { Dataset } from '../../../engine/dataset/dataset.ts';
import type { Policy } from '../../../engine/supervisor/host.ts';
import type { LooseModel, Session } from '../model.ts';
import type { Execution } from '../model/distribution.ts';
import type { ModelOptions } from '../options/options.ts';
import { countEntries } from '../train/run.ts';
import type { SizeEstimate } from '../train/size-estimate.ts';

/** The largest power of 2 up to `count`, but at least `min`. */
export const roundPartitions = (count: number, min: number): number =>
  2 ** Math.floor(Math.log2(Math.max(min, Math.min(count, limits.partitionsMax))));

/**
 * Entries of a partition: `min` outweigh the call of a task, and `perColumn` the vector that it clears and adds. Wide data
 * is split anyway from `wide` on. The driver adds up all results, so a partition also has `perPartition` for each other one.
 */
export const partitionEntries = {
  min: 2 ** 18,
  perColumn: 512,
  wide: 2 ** 23,
  perPartition: 2 ** 11,
};

/** For solvers that sum over rows. A mini-batch is divided among all partitions, so it gets the fewest. */
export function countRowPartitions(
  { entries, columns }: DataSize,
  { batchSize }: Readonly<Record<string, unknown>> = {},
): number {
  if (typeof batchSize === 'number' && batchSize > 0) return minPartitions;
  const { min, perColumn, wide, perPartition } = partitionEntries;
  const size = Math.max(min, Math.min(perColumn * columns, wide));
  const count = Math.min(entries / size, Math.sqrt(entries / perPartition));
  return roundPartitions(count, minPartitions);
}

/** A grid of side G needs G³ times this many entries. */
const gridEntries = 2 ** 11;
/** From here on a training takes many seconds, so its grid has work for 16 threads. */
export const wideGridEntries = 2 ** 21;

/**
 * The side G of a rotation's grid: 16 from 2 million entries on, 32 from 67 million, 64 from 537 million. It grows slowly,
 * because a pass has G² blocks and G barriers, and reads each parameter G times.
 */
export const countGridPartitions = ({ entries }: Pick<DataSize, 'entries'>): number =>
  roundPartitions(Math.cbrt(entries / gridEntries), entries < wideGridEntries ? 8 : 16);

export const measureData = (data: Dataset): DataSize => ({
  entries: countEntries(data),
  columns:
    data.kind === 'samples' ? data.columns : data.kind === 'corpus' ? data.words : data.items,
});

/** `countRowPartitions` for a memory estimate, which has the rows of one host. */
export const estimateRowPartitions = ({ data, hosts = 1 }: SizeEstimate): number =>
  Math.max(
    hosts,
    countRowPartitions({ entries: hosts * countEntries(data), columns: data.columns }),
  );

type Training = {
  readonly model: Pick<LooseModel, 'countPartitions' | 'prefersPartitionPerWorker'>;
  readonly options: ModelOptions;
  readonly world: World;
};

/** The partitions of a training; undefined if they follow the workers. Every host gets one, to hold its share of the rows. */
export function countDataPartitions(
  { model, options, world }: Training,
  size: DataSize,
): number | undefined {
  const count = model.countPartitions?.(size, options);
  return world.partitions ?? (count && Math.max(count, world.plannedSize ?? world.size));
}

type RunSettings = Pick<Execution, 'partitions'> & Pick<Policy, 'consistency'>;

/** True if any number of partitions suits the training, and one for each worker is fastest. */
export const hasPartitionPerWorker = (
  model: Training['model'],
  { partitions, consistency }: RunSettings,
): boolean => model.prefersPartitionPerWorker === true && consistency !== 'bsp' && !partitions;

/** The partitions by which hosts divide rows: those of `world`, or else those of data whose size is unknown. */
export function countSharePartitions(
  { model, options, world }: Training,
  settings: RunSettings,
): number {
  const min = hasPartitionPerWorker(model, settings)
    ? sumBy(world.shares ?? [1])
    : model.countPartitions?.({ entries: 0, columns: 0 }, options);
  return settings.partitions ?? defaultPartitionCount(world, min);
}

/** The session for scoring rows that the hosts have divided by the user's partitions. A scorer has no request to tell it. */
export function withGivenPartitions(
  session: Session,
  { partitions }: Pick<Execution, 'partitions'>,
): Session {
  const { world } = session;
  return world.size === 1 || partitions === undefined
    ? session
    : { ...session, world: { ...world, partitions } };
}

/** Fixes the partitions of a training that no job has loaded, such as a trial of a search. */
export function withDataPartitions(
  session: Session,
  model: Training['model'],
  { data, options }: { readonly data: Dataset; readonly options: ModelOptions },
): Session {
  const { world } = session;
  const min = model.countPartitions?.({ entries: 0, columns: 0 }, options);
  if (min === undefined || world.partitions !== undefined) return session;
  // Several hosts have divided the rows without knowing their size.
  const partitions =
    world.size > 1
      ? defaultPartitionCount(world, min)
      : model.countPartitions!(measureData(data), options)!;
  return { ...session, world: { ...world, partitions } };
}
