// A host's part in making all attempts of a launch the same job: it reads the files that the first attempt has listed,
// takes over the launch's own locks, and does not train again if the model is saved. ../launcher/ledger.ts is the launcher's part.
import { toFault } from '../../base/errors.ts';
import { withExitStack, type ExitStack } from '../../base/exit-stack.ts';
import { lockForLaunch } from '../../base/files/lock.ts';
import { isProgramPath, listCodeModules } from '../../base/program-path.ts';
import {
  compareInputs,
  listInputs,
  pinInputs,
  refuseExtraFiles,
  sampleInputs,
  type Inventory,
} from '../../data/data-files.ts';
import { loadModule } from '../../models/custom/load-module.ts';
import { openProgram } from '../custom/user-program.ts';
import type { DistributedJob, JobDone, JobHooks } from '../job.ts';
import { groupSharedPaths, openJobFiles } from '../read/job-files.ts';
import { findFinishedJob } from './finished-job.ts';

async function takeInventory(job: DistributedJob, hooks: JobHooks): Promise<Inventory> {
  const groups = await groupSharedPaths(job);
  const warn = (text: string) => hooks.onEvent({ kind: 'warning', text });
  const listing = await listInputs(groups, hooks, warn);
  return { listing, samples: await sampleInputs(groups, hooks) };
}

/** Unlike data, code is never fetched from rank 0. @throws ERR_CONFIG, ERR_PROGRAM */
async function loadCode(job: DistributedJob): Promise<void> {
  if (job.command !== 'train') return;
  if (isProgramPath(job.model)) await openProgram(job.model);
  else for (const path of listCodeModules(job.options)) await loadModule(path, 'a module');
}

const isRankZero = ({ cluster }: DistributedJob) => (cluster?.rank ?? 0) === 0;

/** Opens the files of the launch. @throws ERR_DATA, ERR_CONFIG, ERR_PROGRAM if this host's are others */
async function openCheckedFiles(
  exits: ExitStack,
  job: DistributedJob,
  { hooks, leads }: { readonly hooks: JobHooks; readonly leads: boolean },
): Promise<[DistributedJob, JobHooks]> {
  const { inventory, hasTrained, by } = job.launch!;
  // At the start, further files on a host's own disk are more likely its share of the data than new arrivals.
  if (by === 'launch' && !hasTrained && !leads) await refuseExtraFiles(inventory!);
  const fileLists = pinInputs(inventory!.listing);
  const opened = await openJobFiles(exits, job, { ...hooks, fileLists });
  const needsAll = leads || (job.command === 'train' && job.search !== undefined);
  await compareInputs(inventory!.samples, { ...opened[1], needsAll });
  await loadCode(job);
  return opened;
}

/** Checks a host that stands by. @throws the reason why it cannot take part */
export const checkHost = (job: DistributedJob, hooks: JobHooks): Promise<unknown> =>
  withExitStack((exits) => openCheckedFiles(exits, job, { hooks, leads: false }));

/** The first step of a job that has a `launch`. Undefined unless an earlier attempt has saved the model. */
export async function findSavedResult(
  job: DistributedJob,
  hooks: JobHooks,
): Promise<JobDone | undefined> {
  lockForLaunch(job.launch!);
  if (job.command !== 'train' || !job.launch!.mayBeSaved || !isRankZero(job)) return undefined;
  const result = await findFinishedJob(job, 0);
  if (result === undefined) return undefined;
  hooks.onEvent({ kind: 'facts', text: `the model was saved in ${result.out} before the restart` });
  return { command: 'train', result };
}

/** Like `openJobFiles`, for a job that has a `launch`. */
export async function openAttempt(
  exits: ExitStack,
  job: DistributedJob,
  hooks: JobHooks,
): Promise<[DistributedJob, JobHooks]> {
  if (job.launch!.inventory === undefined) {
    const opened = await openJobFiles(exits, job, hooks);
    if (isRankZero(job)) hooks.launcher?.onInventory(await takeInventory(...opened));
    await hooks.launcher?.sync();
    return opened;
  }
  return openCheckedFiles(exits, job, { hooks, leads: isRankZero(job) }).catch(
    (thrown: unknown) => {
      const fault = toFault(thrown);
      if (!fault.isUnanswered && !hooks.signal.aborted) hooks.launcher?.onUnfit(fault);
      throw thrown;
    },
  );
}
