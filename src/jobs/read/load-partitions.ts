// The partitions by which hosts divide the rows when they first read them. partition-count.ts then checks this choice.
import type { Communicator } from '../../base/collective.ts';
import type { World } from '../../base/world.ts';
import type { LooseModel } from '../../models/core/model.ts';
import { countSharePartitions } from '../../models/core/parallel/partition-count.ts';
import { listValidationFiles } from './job-files.ts';
import type { JobHooks, TrainJob } from '../job.ts';
import { canReadAgain, shareFileKinds } from './read-again.ts';

type Load = {
  readonly job: TrainJob;
  readonly model: LooseModel;
  readonly world: World;
  readonly hooks: JobHooks;
};

const listFiles = ({ data, test, options }: TrainJob) => [
  ...data,
  ...test,
  ...listValidationFiles(options),
];
const listSources = ({ job, hooks }: Load) => ({
  given: job.input.opening?.given,
  remote: hooks.remote,
});

/** Saves `canReloadJob` its wait for the network. All hosts must call this. */
export const announceJobFiles = (load: Load, comm: Communicator): Promise<void> =>
  shareFileKinds(listFiles(load.job), listSources(load), { world: load.world, comm });

/** All hosts must call this. */
export const canReloadJob = (load: Load): Promise<boolean> =>
  canReadAgain(listFiles(load.job), { ...listSources(load), allowsFolders: true }, load.world);

/** The partitions of data whose size is unknown. */
export const countInitialPartitions = ({ job, model, world }: Load): number =>
  countSharePartitions({ model, options: job.options, world }, job);
