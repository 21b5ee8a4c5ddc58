// The partitions by which hosts divide the rows when they first read them. partition-count.ts then checks this choice.
import type { World } from '../../base/world.ts';
import type { LooseModel } from '../../models/core/model.ts';
import { countSharePartitions } from '../../models/core/parallel/partition-count.ts';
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

/** The partitions of data whose size is unknown. */
export const countInitialPartitions = ({ job, model, world }: Load): number =>
  countSharePartitions({ model, options: job.options, world }, job);
