// The trial runner: scores candidate settings on validation rows, and returns the best (winner.ts). It runs the folds,
// frees their memory, keeps their scores in checkpoints, stops when the job is asked to end, and reports the time.
import type { Dataset } from '../../../engine/dataset/dataset.ts';
import type { Session } from '../model.ts';
import type { Trial as CheckpointKey } from '../model/checkpointer.ts';
import { runCheckpointedTrial } from '../train/checkpoint-hooks.ts';
import { canFork, mapOnForks } from '../train/forks.ts';
import { hasEndedEarly } from '../train/run.ts';
import { averageFolds, isBetter, type Score } from './winner.ts';

export type Scored<Candidate, Total> = { readonly candidate: Candidate; readonly score: Total };

/** The results of a trial so far. `best` is undefined until a candidate has a score. */
export type Standings<Candidate, Total> = {
  readonly best: Scored<Candidate, Total> | undefined;
  readonly scored: readonly Scored<Candidate, Total>[];
};

type Candidates<Candidate> = Iterable<Candidate> | AsyncIterable<Candidate>;

export type Trial<Candidate, Fold extends Score, Total extends Score = Fold> = {
  /** Its name in docs/reference/rules.md. */
  readonly name: string;
  /** In order of preference. A generator sees the standings change as it yields. */
  candidates(standings: Standings<Candidate, Total>): Candidates<Candidate>;
  /**
   * The first candidates, if they do not depend on the standings, and the data that they are trained on. They may be scored
   * side by side, so `score` must use no other host than that of its session.
   */
  readonly independent?: { readonly candidates: readonly Candidate[]; readonly data: Dataset };
  /** Default 1. */
  readonly folds?: number;
  /** Trains and validates on one fold. The result is plain data; undefined if the candidate cannot be used. */
  score(session: Session, candidate: Candidate, fold: number): Promise<Fold | undefined>;
  /** Joins the scores of several folds. Default: `averageFolds`, for a `Total` that is a plain `Score`. */
  combine?(folds: readonly Fold[]): Total;
  /** True if the candidate slows the training down, or needs more of later data than the others do. */
  isCostly?(candidate: Candidate): boolean;
  /** The key of a fold's score, if stored checkpoints have another one than the default. */
  checkpointKey?(index: number, fold: number, candidate: Candidate): CheckpointKey;
};

/** The scores of each fold of the independent candidates, as far as forks can take them. The last one may have been cut short. */
function scoreAhead<Candidate, Fold extends Score>(
  session: Session,
  trial: Pick<Trial<Candidate, Fold>, 'independent' | 'folds' | 'score'>,
) {
  const { independent, folds = 1 } = trial;
  if (!independent || !canFork(session, independent.data)) return [];
  const { candidates, data } = independent;
  const goesOn = () => session.host.endedBy === undefined;
  return mapOnForks(session, { data, count: candidates.length * folds, goesOn }, async (own, i) => {
    const mark = own.host.arena.mark();
    const score = await trial.score(own, candidates[Math.floor(i / folds)]!, i % folds);
    own.host.arena.release(mark);
    return { score, hasEnded: own.host.endedBy !== undefined };
  });
}

/** All hosts of the session must call this, and get the same scores. */
export async function runTrial<Candidate, Fold extends Score, Total extends Score = Fold>(
  session: Session,
  trial: Trial<Candidate, Fold, Total>,
): Promise<Standings<Candidate, Total>> {
  const { name, folds = 1 } = trial;
  const { arena } = session.host;
  const startMs = performance.now();
  const scored: Scored<Candidate, Total>[] = [];
  const standings = { best: undefined as Scored<Candidate, Total> | undefined, scored };
  let [index, hasEnded] = [0, false];
  const ahead = await scoreAhead(session, trial);
  for await (const candidate of trial.candidates(standings)) {
    const scores: Fold[] = [];
    for (let fold = 0; fold < folds && scores.length === fold && !hasEnded; fold++) {
      const mark = arena.mark();
      const key = trial.checkpointKey?.(index, fold, candidate) ?? {
        name: `${name} ${index} fold ${fold}`,
      };
      const known = ahead[index * folds + fold];
      const score = known
        ? known.score
        : await runCheckpointedTrial(session, key, (own) => trial.score(own, candidate, fold));
      if (score) scores.push(score);
      hasEnded = known?.hasEnded ?? (await hasEndedEarly(session));
      // A job that is asked to end may save the model of its last fold.
      if (!hasEnded) arena.release(mark);
    }
    index += 1;
    // A score that was cut short counts only if there is no other.
    if (hasEnded ? scores.length > 0 && !standings.best : scores.length === folds) {
      const score = (folds === 1 ? scores[0] : (trial.combine ?? averageFolds)(scores)) as Total;
      scored.push({ candidate, score });
      if (!standings.best || isBetter(score, standings.best.score, trial.isCostly?.(candidate)))
        standings.best = { candidate, score };
    }
    if (hasEnded) break;
  }
  session.onTrial?.({ name, candidates: index, seconds: (performance.now() - startMs) / 1000 });
  return standings;
}
