// Gives each run of a job the state that it resumes from, and takes its new ones. Runs are told apart by their numbers.
import { forgetStoredCode } from '../../base/program-path.ts';
import { upgradeTrialResult } from '../../base/stored-names/results.ts';
import { createValueDecoder, createValueEncoder } from '../../base/message-pack.ts';
import type { Snapshot } from '../../engine/program/passes.ts';
import type { Checkpointer, StateFiles } from '../../models/core/model.ts';
import type { Trial } from '../../models/core/model/checkpointer.ts';
import type { SavedState, StateHeader, TrialResults } from './files.ts';

/** The description of a saved state that is sent to every host. `parts`: the names of its parts. */
export type SharedState = Omit<SavedState, 'identity'> & { readonly parts: readonly string[] };

type Ports = {
  readonly everyMs: number;
  nowMs(): number;
  /** True once a run has been ended before its last pass. */
  hasEndedEarly(): boolean;
  openFiles(run: number, saved: SharedState | undefined): StateFiles;
  onResume(saved: SharedState): void;
  saveSnapshot(
    snapshot: Snapshot,
    of: Pick<StateHeader, 'run' | 'program' | 'trial' | 'trials' | 'settings'>,
  ): void;
};

/** The runs of a trial are numbered from this far above those of the training that it belongs to. */
const trialRunOffset = 1_000_000;

/** What a job's training and all its trials share. */
type Progress = {
  trials: TrialResults;
  settings: NonNullable<StateHeader['settings']>;
  savedMs: number;
  /** What follows a trial that was cut short rests on a wrong result, and must not be saved. */
  isTrialOpen: boolean;
};

/** A series of runs: the job's training, or a trial. Trials that follow each other reuse their run numbers. */
type Series = { readonly trial?: string; readonly firstRun: number };

const encodeResult = (result: unknown) =>
  Buffer.from(createValueEncoder().encode({ result })).toString('base64');
function decodeResult(text: string): unknown {
  const { result } = createValueDecoder().decode(Buffer.from(text, 'base64')) as {
    result?: unknown;
  };
  return upgradeTrialResult(result);
}

type Job = {
  readonly states: readonly SharedState[];
  readonly ports: Ports;
  readonly progress: Progress;
};

/** Keeps the result of a trial in place of its settings. */
function endTrial({ ports, progress }: Job, key: string, result: TrialResults[string]): void {
  const others = Object.entries(progress.settings).filter(([at]) => !at.startsWith(`${key}/`));
  progress.settings = Object.fromEntries(others);
  if (ports.hasEndedEarly()) progress.isTrialOpen = true;
  else progress.trials = { ...progress.trials, [key]: result };
}

function openSeries({ trial, firstRun }: Series, job: Job): Checkpointer {
  const { ports, progress } = job;
  const { everyMs, nowMs, openFiles, onResume } = ports;
  const states = job.states.filter((state) => state.trial === trial);
  const findState = (run: number) => states.find((state) => state.run === run);
  // `resolutions` tells apart the settings of trainings that begin between the same two runs.
  let [runs, resolutions] = [firstRun, 0];
  const checkpointer: Checkpointer = {
    everyMs,
    hosts: states[0]?.kept.hosts,
    get next() {
      return findState(runs);
    },
    mark() {
      const marked = [runs, resolutions] as const;
      return () => void ([runs, resolutions] = marked);
    },
    openSettings() {
      const key = `${trial ?? ''}/${runs} ${resolutions++}`;
      return {
        saved: progress.settings[key],
        keep(record) {
          // A choice that was cut short must be made again.
          if (!ports.hasEndedEarly()) progress.settings = { ...progress.settings, [key]: record };
        },
      };
    },
    peek(ahead) {
      const saved = findState(runs + ahead);
      return (
        saved && { ...saved, files: openFiles(saved.run, saved), announce: () => onResume(saved) }
      );
    },
    begin(program, takesOver) {
      const run = takesOver ? runs - 1 : runs++;
      if (!takesOver) resolutions = 0;
      const saved = findState(run)?.program === program ? findState(run) : undefined;
      if (saved !== undefined) onResume(saved);
      return {
        resume: saved?.kept,
        files: openFiles(run, saved),
        keptAgoMs: nowMs() - progress.savedMs,
        keep(snapshot) {
          if (progress.isTrialOpen) return;
          progress.savedMs = nowMs();
          const { trials, settings } = progress;
          ports.saveSnapshot(snapshot, { run, program, trial, trials, settings });
        },
      };
    },
    async runTrial<Result>(
      { name, isInSeries }: Trial,
      run: (own: Checkpointer) => Promise<Result>,
    ) {
      const key = `${trial ?? ''}/${runs} ${name}`;
      const known = progress.trials[key];
      if (known !== undefined) {
        if (known.runs !== runs) [runs, resolutions] = [known.runs, 0];
        return decodeResult(known.result) as Result;
      }
      const own = { trial: key, firstRun: firstRun + trialRunOffset };
      const result = await run(isInSeries === true ? checkpointer : openSeries(own, job));
      endTrial(job, key, { runs, result: encodeResult(result) });
      return result;
    },
  };
  return checkpointer;
}

const mergeTrials = (states: readonly SharedState[]): TrialResults =>
  Object.fromEntries(states.flatMap((state) => Object.entries(state.trials ?? {})));

/** Those of the training itself, by run. */
export const listFinishedTrials = (states: readonly SharedState[]) =>
  Object.entries(mergeTrials(states))
    .flatMap(([key, { result }]) => {
      const [, run, name] = /^\/(\d+) ([^/]*)$/.exec(key) ?? [];
      return name === undefined ? [] : [{ run: Number(run), name, result: decodeResult(result) }];
    })
    .sort((a, b) => a.run - b.run);

/** True if the states are of the trials of `auto`, or of the training that has followed them. */
export const hasAutoTrials = (states: readonly SharedState[]): boolean =>
  states.some(({ trial, trials = {} }) => [trial, ...Object.keys(trials)].includes('/0 auto'));

export function createCheckpointer(states: readonly SharedState[], ports: Ports): Checkpointer {
  const trials = mergeTrials(states);
  const byAge = states.toSorted((a, b) => a.written.localeCompare(b.written));
  const settings = forgetStoredCode(byAge.at(-1)?.settings ?? {});
  const progress = { trials, settings, savedMs: ports.nowMs(), isTrialOpen: false };
  return openSeries({ firstRun: 0 }, { states, ports, progress });
}
