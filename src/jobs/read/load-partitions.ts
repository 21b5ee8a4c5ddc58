// The partitions by which hosts divide the rows when they first read them. partition-count.ts then checks this choice.
import { sumBy } from '../../base/lists.ts';
import { defaultPartitionCount, type World } from '../../base/world.ts';
import type { LooseModel } from '../../models/core/model.ts';
import { listValidationFiles } from './job-files.ts';
import type { JobHooks, TrainJob } from '../job.ts';
import { canReadAgain } from './read-again.ts';

type Load = {
  readonly job: TrainJob;
  readonly model: LooseModel;
  readonly world: World;
  readonly hooks: JobHooks;
};

/** All hosts must call this. */
export function canReloadJob({ job, world, hooks }: Load): Promise<boolean> {
  const files = { given: job.input.opening?.given, remote: hooks.remote, allowsFolders: true };
  return canReadAgain(
    [...job.data, ...job.test, ...listValidationFiles(job.options)],
    files,
    world,
  );
}

/** True if any number of partitions suits the training, and one for each worker is fastest. */
export const hasPartitionPerWorker = ({ job, model }: Pick<Load, 'job' | 'model'>): boolean =>
  model.prefersPartitionPerWorker === true && job.consistency !== 'bsp' && !job.partitions;

/** The partitions of data whose size is unknown. */
export function countInitialPartitions({ job, model, world }: Load): number {
  const min = hasPartitionPerWorker({ job, model })
    ? sumBy(world.shares ?? [1])
    : model.countPartitions?.({ entries: 0, columns: 0 }, job.options);
  return job.partitions ?? defaultPartitionCount(world, min);
}
