// Saves the finished trials of a search or of auto, as the state of a single run.
import { defaultPartitionCount, type World } from '../../base/world.ts';
import type { Plain } from '../../engine/program/pass-state.ts';
import type { Checkpoint } from '../checkpoint/checkpoint.ts';
import type { JobHooks } from '../job.ts';

export type CheckpointRequests = Pick<JobHooks, 'onCanCheckpoint' | 'onCanPause'>;

export type TrialStates<State> = {
  /** Only on rank 0. */
  readonly resume: State | undefined;
  readonly save: (state: State) => void;
  /** Writes the latest state, if it is still waiting. No later request writes one. */
  flush(): void;
};

/** Each write contains all trials, so the interval between writes grows with their number, up to --checkpoint-interval. */
const intervalMsPerTrial = 1;

/** `world`: the hosts that share the rows, if a resumed job must divide them alike. */
export function keepTrials<State extends Plain>(
  { checkpointer, announce }: Pick<Checkpoint, 'checkpointer' | 'announce'>,
  { hooks, world }: { readonly hooks: CheckpointRequests; readonly world?: World },
): TrialStates<State> {
  const run = checkpointer.begin('search');
  const resume = (run.resume?.state ?? undefined) as State | undefined;
  const layout = { partitions: world ? defaultPartitionCount(world) : 1, hosts: world?.size ?? 1 };
  let [state, trials] = [resume, run.resume?.clock ?? 0];
  let timer: NodeJS.Timeout | undefined;
  let isHeld = false;
  const write = () => {
    clearTimeout(timer);
    timer = undefined;
    if (state) run.keep({ clock: trials, ...layout, state, parts: {}, isHeld });
  };
  hooks.onCanCheckpoint?.(() => {
    announce();
    write();
  });
  // Only the end of a trial pauses the job, so a refit is never interrupted.
  let isPauseAsked = false;
  hooks.onCanPause?.(() => void (isPauseAsked = true));
  return {
    resume,
    save(latest) {
      [state, trials, isHeld] = [latest, trials + 1, isPauseAsked];
      if (isHeld) return write();
      timer ??= setTimeout(write, Math.min(checkpointer.everyMs, trials * intervalMsPerTrial));
    },
    flush() {
      if (timer !== undefined) write();
      state = undefined;
    },
  };
}
