// The search loop that auto, the command line and the library share. A trial trains one candidate on one fold.
//
//   exhaustive   one round: every candidate on every fold
//   halving      round r: the remaining candidates on fold r; the better half remains, but at least two
//                (successive halving with folds as the resource: Jamieson and Talwalkar 2016)
//
// The trials of a round form a queue, and a lane takes the next one whenever it is free. Scores are recorded by
// candidate and fold, so the result does not depend on who finishes first.
import { upTo } from '../../base/lists.ts';
import type { Metrics } from '../core/options/options.ts';
import { meanSignedScore } from '../metrics/compare.ts';

/** The results of a candidate so far. */
export type Standing = {
  /** Metrics on its first folds. */
  readonly scores: Metrics[];
  /** Weight of each of these folds in the candidate's mean. */
  readonly testRowCounts: number[];
  /** Why the candidate has dropped out. */
  error?: string;
};

/** `weight`: that of the fold in the candidate's mean. */
export type TrialOutcome =
  | { readonly metrics: Metrics; readonly weight: number }
  | { readonly error: string };

export type Rounds<Entry> = {
  readonly folds: number;
  /** For successive halving: returns the metric that ranks the candidates after a round. */
  readonly halveBy?: (() => string) | undefined;
  /** For successive halving: the number of folds in the first round; 1 by default. */
  readonly firstFolds?: number;
  /** Begins each fold for all candidates before the next, so that a time budget leaves them the same folds. */
  readonly isByFold?: boolean;
  /** Number of trials that run at once. */
  readonly lanes: number;
  /** False skips the trial. The candidate then gets no later fold. */
  canStart(entry: Entry, fold: number): boolean;
  runTrial(entry: Entry, fold: number, lane: number): Promise<TrialOutcome>;
  /** Called when a candidate has one more score, or has failed. */
  onRecord?(entry: Entry): void;
};

/** Runs `task` for each item, `lanes` at a time. After an error it waits for the running tasks, and starts no more. */
async function runOnLanes<T>(
  items: readonly T[],
  lanes: number,
  task: (item: T, lane: number) => Promise<void>,
): Promise<void> {
  const errors: unknown[] = [];
  let next = 0;
  const work = async (lane: number) => {
    while (next < items.length && errors.length === 0) {
      await task(items[next++]!, lane).catch((error: unknown) => errors.push(error));
    }
  };
  await Promise.all(upTo(lanes).map(work));
  if (errors.length > 0) throw errors[0];
}

/** Tries each entry on the given folds. */
async function runRound<Entry extends Standing>(
  entries: readonly Entry[],
  folds: readonly number[],
  { lanes, isByFold, canStart, runTrial, onRecord }: Rounds<Entry>,
): Promise<void> {
  const entryIndex = (trial: number) => Math.floor(trial / folds.length);
  const outcomes = new Map<number, TrialOutcome>();
  const record = (trial: number, outcome: TrialOutcome) => {
    outcomes.set(trial, outcome);
    const entry = entries[entryIndex(trial)]!;
    while (entry.error === undefined && folds.includes(entry.scores.length)) {
      const next = outcomes.get(entryIndex(trial) * folds.length + entry.scores.length - folds[0]!);
      if (next === undefined) return;
      if ('error' in next) entry.error = next.error;
      else {
        entry.scores.push(next.metrics);
        entry.testRowCounts.push(next.weight);
      }
      onRecord?.(entry);
    }
  };
  const queue = upTo(entries.length * folds.length);
  if (isByFold === true) queue.sort((a, b) => (a % folds.length) - (b % folds.length));
  await runOnLanes(queue, lanes, async (trial, lane) => {
    const [entry, fold] = [entries[entryIndex(trial)]!, folds[trial % folds.length]!];
    if (entry.error !== undefined || !canStart(entry, fold)) return;
    record(trial, await runTrial(entry, fold, lane));
  });
}

/** Cross-validates the entries, and records their scores in them. */
export async function runRounds<Entry extends Standing>(
  entries: readonly Entry[],
  rounds: Rounds<Entry>,
): Promise<void> {
  const { folds, halveBy, firstFolds = 1 } = rounds;
  if (halveBy === undefined) return runRound(entries, upTo(folds), rounds);
  let remaining = entries;
  for (let fold = firstFolds - 1; fold < folds && remaining.length > 0; fold++) {
    await runRound(remaining, fold < firstFolds ? upTo(firstFolds) : [fold], rounds);
    const scored = remaining.filter(({ scores }) => scores.length > fold);
    if (scored.length === 0) return;
    const metric = halveBy();
    // A fold with one class has no AUC, and says nothing about the order.
    const canRank = scored.some(({ scores }) =>
      scores.slice(fold < firstFolds ? 0 : fold).some((each) => metric in each),
    );
    const ranked = scored.sort((a, b) => meanSignedScore(b, metric) - meanSignedScore(a, metric));
    remaining = canRank ? ranked.slice(0, Math.max(2, Math.ceil(ranked.length / 2))) : ranked;
  }
}
