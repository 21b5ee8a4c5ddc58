// The partitions of an elastic run. A run keeps those of its first checkpoint, so it takes from the start as many as it would
// on all its listed hosts.
import { SystemError } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { maxBy, sumBy, upTo } from '../../base/lists.ts';
import { msg, type Message } from '../../base/message.ts';
import { isProgramPath } from '../../base/program-path.ts';
import { defaultPartitionCount, type World } from '../../base/world.ts';
import type { LooseModel } from '../../models/core/model.ts';
import { hasPartitionPerWorker } from '../../models/core/parallel/partition-count.ts';
import type { JobHooks, LaunchInfo, TrainJob } from '../job.ts';

/** For a model whose partitions follow the workers. Undefined unless the run is elastic. */
export const countPlannedPartitions = ({ planned }: LaunchInfo): number | undefined =>
  planned && defaultPartitionCount({ threads: [planned.workers] });

/**
 * A custom algorithm needs a partition on rank 0, which a much larger host would take. The launcher then starts again with
 * fewer threads. @throws ERR_CONFIG with their number
 */
function requireFirstPartition({ threads }: World, partitions: number, idle: Message): void {
  const fits = (most: number) =>
    sumBy(threads, (count) => Math.min(count, most)) <= partitions * threads[0]!;
  const most = upTo(limits.workersMax + 1).findLast(fits)!;
  if (most >= threads[0]! && most < maxBy(threads))
    throw new SystemError('ERR_CONFIG', idle, { threads: most });
}

/** The hosts of a job, with room for those that may join. Warns if some have come that it has no room for. @throws ERR_CONFIG */
export function planPartitions(
  world: World,
  { job, model }: { readonly job: TrainJob; readonly model: LooseModel },
  onEvent: JobHooks['onEvent'],
): World {
  const { launch, options, search } = job;
  if (launch?.planned === undefined || hasPartitionPerWorker(model, job)) return world;
  // The candidates of auto and of a search have numbers of their own.
  const followsData =
    'choose' in model ||
    search !== undefined ||
    model.countPartitions?.({ entries: 0, columns: 0 }, options) !== undefined;
  const kept = job.partitions ?? world.partitions;
  if (kept === undefined) {
    if (followsData) return { ...world, plannedSize: launch.planned.hosts };
    const partitions = countPlannedPartitions(launch)!;
    return partitions > defaultPartitionCount(world) ? { ...world, partitions } : world;
  }
  const [workers, isCustom] = [sumBy(world.threads), isProgramPath(job.model)];
  if (followsData || kept >= workers || !(isCustom || model.prefersPartitionPerWorker))
    return world;
  const what = `the run has ${kept} partitions, so ${workers - kept} of ${workers} workers are idle`;
  const remedy = msg`for a new run, set --partitions ${workers}, or list every host with its threads`;
  const text = msg`${what}; ${remedy}`;
  if (isCustom) requireFirstPartition(world, kept, text);
  onEvent({ kind: 'warning', text });
  return world;
}
