// Gives each run of a job the state that it resumes from, and takes its new ones. Runs are told apart by their numbers.
import type { Snapshot } from '../../engine/program/passes.ts';
import type { Checkpointer, StateFiles } from '../../models/core/model.ts';
import type { SavedState, StateHeader, TrialResults } from './files.ts';

/** The description of a saved state that is sent to every host. `parts`: the names of its parts. */
export type SharedState = Omit<SavedState, 'identity'> & { readonly parts: readonly string[] };

/** Properties of the state that the job resumes from. */
export const describeResumedState = ([state]: readonly SharedState[]) => ({
  hosts: state?.kept.hosts,
  hasAllColumns: state !== undefined && state.occurring !== true,
  hasRawColumns: state !== undefined && state.centred !== true,
  hasRawLabels: state !== undefined && state.labelScaling !== true,
  hasShortWindows: state !== undefined && state.longWindows !== true,
  hasLegacyTrees: state !== undefined && state.gradualTrees !== true,
});

type Ports = {
  readonly everyMs: number;
  nowMs(): number;
  /** True once a run has been ended before its last pass. */
  hasEndedEarly(): boolean;
  openFiles(run: number, saved: SharedState | undefined): StateFiles;
  onResume(saved: SharedState): void;
  saveSnapshot(snapshot: Snapshot, of: Pick<StateHeader, 'run' | 'program' | 'trials'>): void;
};

export function createCheckpointer(states: readonly SharedState[], ports: Ports): Checkpointer {
  const { everyMs, nowMs, openFiles, onResume } = ports;
  const findState = (run: number) => states.find((state) => state.run === run);
  let trials: TrialResults = Object.fromEntries(
    states.flatMap((state) => Object.entries(state.trials ?? {})),
  );
  let [runs, savedMs] = [0, nowMs()];
  /** What follows a trial that was cut short rests on a wrong result, and must not be saved. */
  let isTrialOpen = false;
  const begin: Checkpointer['begin'] = (program, takesOver) => {
    const run = takesOver ? runs - 1 : runs++;
    const saved = findState(run)?.program === program ? findState(run) : undefined;
    if (saved !== undefined) onResume(saved);
    return {
      resume: saved?.kept,
      files: openFiles(run, saved),
      keptAgoMs: nowMs() - savedMs,
      keep(snapshot) {
        if (isTrialOpen) return;
        savedMs = nowMs();
        ports.saveSnapshot(snapshot, { run, program, trials });
      },
    };
  };
  const checkpointer: Checkpointer = {
    everyMs,
    ...describeResumedState(states),
    get next() {
      return findState(runs);
    },
    mark() {
      const marked = runs;
      return () => void (runs = marked);
    },
    peek(ahead) {
      const saved = findState(runs + ahead);
      return (
        saved && { ...saved, files: openFiles(saved.run, saved), announce: () => onResume(saved) }
      );
    },
    begin,
    async runTrial<Result>(index: number, run: (own: Checkpointer) => Promise<Result>) {
      const key = `${runs} ${index}`;
      const known = trials[key];
      if (known !== undefined) {
        runs = known.runs;
        return known.result as Result;
      }
      const takeOver = (program: string) => begin(`${program}, trial ${index}`, true);
      const result = await run(index === 0 ? checkpointer : { ...checkpointer, begin: takeOver });
      if (ports.hasEndedEarly()) isTrialOpen = true;
      else trials = { ...trials, [key]: { runs, result } };
      return result;
    },
  };
  return checkpointer;
}
