// Saves the finished trials of a search in the job's checkpoint folder, as the state of a single run. Used on rank 0.
import type { SearchState } from '../../models/search/tune.ts';
import { openJobCheckpoint, type ResumeInfo } from '../checkpoint/checkpoint.ts';
import type { TrainJob } from '../job.ts';
import type { LoadedTraining } from '../save/train-result.ts';

export type SearchCheckpoint = {
  readonly resume: SearchState | undefined;
  readonly save: (state: SearchState) => void;
  /** Removes the states of a complete job; otherwise writes the latest one. */
  end(isComplete: boolean): Promise<void>;
};

/** Each write contains all trials, so the interval between writes grows with their number, up to --checkpoint-interval. */
const intervalMsPerTrial = 1;

/** Undefined for a job without --checkpoint. @throws ERR_CONFIG if the folder belongs to another job */
export async function openSearchCheckpoint(
  { job, resumed }: { readonly job: TrainJob; readonly resumed: ResumeInfo | undefined },
  { host, world, hooks }: LoadedTraining,
): Promise<SearchCheckpoint | undefined> {
  if (job.checkpoint === undefined || resumed === undefined) return undefined;
  const checkpoint = await openJobCheckpoint(
    { ...job, checkpoint: job.checkpoint },
    { ...resumed, world },
    { kernels: host.variant ?? 'release', hooks, host },
  );
  const { checkpointer } = checkpoint;
  const run = checkpointer.begin('search');
  const resume = run.resume?.state as SearchState | undefined;
  let [state, trials] = [resume, run.resume?.clock ?? 0];
  let timer: NodeJS.Timeout | undefined;
  let isHeld = false;
  const write = () => {
    clearTimeout(timer);
    timer = undefined;
    if (state) run.keep({ clock: trials, partitions: 1, hosts: 1, state, parts: {}, isHeld });
  };
  hooks.onCanCheckpoint?.(() => {
    checkpoint.announce();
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
    end(isComplete) {
      if (timer !== undefined) write();
      state = undefined;
      return checkpoint.end(isComplete);
    },
  };
}
