// Opens the checkpoint of a search, which has its finished trials. Used on rank 0.
import { upgradeTrialResult } from '../../base/stored-names/results.ts';
import type { SearchState } from '../../models/search/tune.ts';
import { openJobCheckpoint, type ResumeInfo } from '../checkpoint/checkpoint.ts';
import type { TrainJob } from '../job.ts';
import type { LoadedTraining } from '../save/train-result.ts';
import { keepTrials, type TrialStates } from './trial-states.ts';

/** The search for the saved model. `nested`: those on the folds of its evaluation, by their numbers. */
type State = SearchState & { readonly nested?: Readonly<Record<number, SearchState>> };

function upgradeState(state: State): State {
  const trials = Object.entries(state.trials).map(([key, each]) => [key, upgradeTrialResult(each)]);
  return { ...state, trials: Object.fromEntries(trials) as State['trials'] };
}

export type SearchCheckpoint = Omit<TrialStates<State>, 'flush'> & {
  /** Removes the states of a complete job; otherwise writes the latest one. */
  end(isComplete: boolean): Promise<void>;
};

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
  const { flush, ...states } = keepTrials<State>(checkpoint, { hooks });
  return {
    ...states,
    resume: states.resume && upgradeState(states.resume),
    end(isComplete) {
      flush();
      return checkpoint.end(isComplete);
    },
  };
}
