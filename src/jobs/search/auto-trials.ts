// Runs the trials of auto on the lanes of a search, and keeps their scores in the job's checkpoint.
//
//   each host has all rows      rank 0 decides, and hands the trials to the lanes of all hosts
//   the hosts share the rows    all decide alike, and run each trial together
import { broadcast } from '../../base/collective.ts';
import { SystemError } from '../../base/errors.ts';
import { singleHostWorld, type World } from '../../base/world.ts';
import type { TrialPool, TrialRunner, TrialScore, TrialTask } from '../../models/auto/runner.ts';
import type { Session } from '../../models/core/model.ts';
import { runCheckpointedTrial } from '../../models/core/train/checkpoint-hooks.ts';
import type { Checkpoint } from '../checkpoint/checkpoint.ts';
import type { TrainJob } from '../job.ts';
import { poolLanes } from '#node/jobs/search/lane-pool';
import type { LanePool } from './lane-pool.ts';
import type { LaneJob } from './lane-host.ts';
import { openLanes } from './lanes.ts';
import { keepTrials, type CheckpointRequests } from './trial-states.ts';

export type TrialSite = {
  readonly job: LaneJob & Pick<TrainJob, 'record'>;
  /** The hosts of the job, if each has read all rows for itself. */
  readonly pooled?: World | undefined;
  readonly hooks?: CheckpointRequests;
  readonly checkpoint?: Checkpoint | undefined;
};

type State = { readonly scores: Readonly<Record<string, TrialScore>>; readonly seconds: number };

const toKey = ({ candidate, split }: TrialTask) => `${candidate} ${split}`;

/** Gives `decide` the scores that the session's checkpoint has, and saves new ones. */
async function resumeTrials<Decision>(
  { checkpointer, world, host }: Session,
  { checkpoint, hooks = {}, lanes }: TrialSite & { lanes: LanePool<TrialTask, TrialScore> },
  decide: (pool: TrialPool) => Promise<Decision>,
): Promise<Decision> {
  const states =
    checkpoint &&
    checkpointer &&
    keepTrials<State>({ ...checkpoint, checkpointer }, { hooks, world });
  const saved = states && (await broadcast(world, () => Promise.resolve(states.resume ?? null)));
  const { scores: known, seconds: spentSeconds = 0 } = saved ?? {};
  const [scores, startMs] = [{ ...known }, performance.now()];
  return decide({
    lanes: lanes.count,
    spentSeconds,
    has: (task) => toKey(task) in scores,
    async run(task, lane) {
      const key = toKey(task);
      if (key in scores) return scores[key]!;
      const score = await lanes.run(task, lane);
      // The request to end may have cut the training short.
      if (host.endedBy !== undefined) return score;
      scores[key] = score;
      states?.save({ scores, seconds: spentSeconds + (performance.now() - startMs) / 1000 });
      return score;
    },
  }).finally(() => states?.flush());
}

export const createTrialRunner =
  (session: Session, site: TrialSite): TrialRunner =>
  async ({ data, number, lanesMax, run }, decide) => {
    const { job, pooled = singleHostWorld(session.host.threads), checkpoint } = site;
    // A recording has the runs of one host.
    const trials = job.record === undefined ? lanesMax : 1;
    const own = openLanes(session, { job, data, trials, startsOnOwnHost: true });
    const runHere = async (task: TrialTask, lane: number, signal: AbortSignal) => {
      const score = await own.run(lane, (laneSession) => run({ ...laneSession, signal }, task));
      if (typeof score === 'string') throw new SystemError('ERR_NOT_FINITE', score);
      return score;
    };
    const coordinate = (lanes: LanePool<TrialTask, TrialScore>) =>
      runCheckpointedTrial(
        { ...session, checkpointer: checkpoint?.checkpointer },
        { name: number === 0 ? 'auto' : `auto ${number}` },
        (saving) => resumeTrials(saving, { ...site, lanes }, decide),
      );
    const { signal } = session;
    // A pool needs Node, and a browser has only one lane.
    const deciding =
      own.count === 1 && pooled.size === 1
        ? coordinate({ count: 1, run: (task, lane) => runHere(task, lane, signal) })
        : poolLanes(pooled, { count: own.count, run: runHere, signal, number }, coordinate);
    const decision = await deciding.finally(() => own.close());
    return broadcast(pooled, () => Promise.resolve(decision!));
  };
