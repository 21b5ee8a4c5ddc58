// The hosts on which the trials of a search run side by side. A host runs one program at a time, so each lane is a host
// of its own, with a copy of the loaded data at the same addresses.
import type { Dataset } from '../../engine/dataset/dataset.ts';
import { viewArenaRange } from '../../engine/memory/arena.ts';
import type { Host } from '../../engine/supervisor/host.ts';
import { isLimitError } from '../../base/limit-error.ts';
import { limits } from '../../base/limits.ts';
import type { Session } from '../../models/core/model.ts';
import { planLanes, reportDivergence } from '../../models/search/tune.ts';
import { startLaneHost } from '#node/jobs/search/lane-host';
import type { LaneJob } from './lane-host.ts';

export type Lanes = {
  readonly count: number;
  /** Runs a trial on a lane. Returns the error's message if it diverges, unless that has broken the job's own host. */
  run<T>(lane: number, trial: (session: Session) => Promise<T>): Promise<T | string>;
  close(): Promise<void>;
};

type LaneRequest = {
  readonly job: LaneJob;
  readonly data: Dataset;
  readonly trials: number;
  /** The session's host is the first lane. It then needs no copy, and a request to end early reaches a training. */
  readonly startsOnOwnHost?: boolean;
};

/** Opens the lanes of a host. Data that is large, on disk or under a memory limit is not copied: its host is the only lane. */
export function openLanes(session: Session, request: LaneRequest): Lanes {
  const { job, data, trials, startsOnOwnHost = false } = request;
  const { arena, threads, variant } = session.host;
  const loaded = viewArenaRange(arena, arena.layout.arenaAt);
  const { length } = loaded.bytes;
  const canCopy =
    2 * length <= limits.searchCopyBytes && data.spill === undefined && job.memory === undefined;
  if (variant === undefined || !canCopy) {
    return { count: 1, run: (_, trial) => trial(session), close: () => Promise.resolve() };
  }
  const { lanes, threadsPerLane } = planLanes(threads, trials, length);
  const hosts = new Map<number, Host>();
  let isRefused = false;
  const openHost = (lane: number) => {
    try {
      const host = startLaneHost(job, loaded, { threads: threadsPerLane, variant });
      hosts.set(lane, host);
      return host;
    } catch (thrown) {
      if (!isLimitError(thrown)) throw thrown;
      isRefused = true;
      return undefined;
    }
  };
  // Lanes that get no memory take turns on the session's host.
  let last: Promise<unknown> | undefined;
  const runOnOwnHost = <T>(trial: (own: Session) => Promise<T>): Promise<T> => {
    const run = () => trial(lanes > 1 ? { ...session, byWork: true } : session);
    const result = last ? last.then(run, run) : run();
    last = result;
    return result;
  };
  return {
    count: lanes,
    run(lane, trial) {
      if (lane === 0 && startsOnOwnHost) return runOnOwnHost(trial);
      const host = hosts.get(lane) ?? (isRefused ? undefined : openHost(lane));
      if (host === undefined) return runOnOwnHost(trial);
      return trial({ ...session, host, world: host.world }).catch(async (error: unknown) => {
        // A failed run leaves its host unusable.
        hosts.delete(lane);
        await host.close();
        return reportDivergence(error);
      });
    },
    close: async () => void (await Promise.all(Array.from(hosts.values(), (host) => host.close()))),
  };
}
