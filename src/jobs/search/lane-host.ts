// Starts the host of one lane of a search, with a copy of the loaded data at the same addresses.
import { limits } from '../../base/limits.ts';
import { importsUserCode } from '../../base/program-path.ts';
import { copyArenaRange } from '../../engine/memory/arena.ts';
import { Host, type HostOptions } from '../../engine/supervisor/host.ts';
import type { TrainJob } from '../job.ts';

export type LaneJob = Pick<TrainJob, 'model' | 'options' | 'memory' | 'check'> &
  Pick<HostOptions, 'pushTimeoutMs'>;

export function startLaneHost(
  job: LaneJob,
  loaded: Parameters<typeof copyArenaRange>[0],
  own: Pick<HostOptions, 'threads' | 'variant'>,
): Host {
  const { pushTimeoutMs = limits.pushTimeoutMs, check = false } = job;
  const builtInOnly = !importsUserCode(job);
  const host = new Host({ ...own, loaders: 1, pushTimeoutMs, check, builtInOnly });
  copyArenaRange(loaded, host.arena);
  return host;
}
