// The trial runner: scores candidate settings on validation rows, and returns the best (winner.ts). It runs the folds,
// frees their memory, keeps their scores in checkpoints, stops when the job is asked to end, and reports the time.
import type { Dataset } from '../../../engine/dataset/dataset.ts';
import type { Session } from '../model.ts';
import type { Trial as CheckpointKey } from '../model/checkpointer.ts';
import { runCheckpointedTrial } from '../train/checkpoint-hooks.ts';
import { canFork, createForkMapper } from '../train/forks.ts';
import { hasEndedEarly } from '../train/run.ts';
import { averageFolds, isBetter, type Score } from './winner.ts';

export type Scored<Candidate, Total> = { readonly candidate: Candidate; readonly score: Total };

/** The results of a trial so far. `best` is undefined until a candidate has a score. */
export type Standings<Candidate, Total> = {
  readonly best: Scored<Candidate, Total> | undefined;
  readonly scored: readonly Scored<Candidate, Total>[];
};

/** A candidate, or a list of candidates that do not depend on each other's scores. */
type Wave<Candidate> = Candidate | readonly Candidate[];
type Candidates<Candidate> = Iterable<Wave<Candidate>> | AsyncIterable<Wave<Candidate>>;

export type Trial<Candidate, Fold extends Score, Total extends Score = Fold> = {
  /** Its name in docs/reference/rules.md. */
  readonly name: string;
  /** In order of preference. A generator sees the standings change as it yields. */
  candidates(standings: Standings<Candidate, Total>): Candidates<Candidate>;
  /**
   * The data that the candidates are trained on, if the folds and candidates of a wave may be scored side by side. `score`
   * must then use no other host than that of its session.
   */
  readonly forkedData?: Dataset | undefined;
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

/** Yields each candidate, with the scores of its folds if forks can take them. The last of these may have been cut short. */
async function* scoreAhead<Candidate, Fold extends Score>(
  session: Session,
  trial: Pick<Trial<Candidate, Fold>, 'forkedData' | 'folds' | 'score'>,
  waves: Candidates<Candidate>,
) {
  const { forkedData: data, folds = 1 } = trial;
  const goesOn = () => session.host.endedBy === undefined;
  const mapOnForks = data && canFork(session, data) && createForkMapper(session, { data, goesOn });
  for await (const wave of waves) {
    const candidates = (Array.isArray(wave) ? wave : [wave]) as readonly Candidate[];
    const scoreFold = async (own: Session, i: number) => {
      const mark = own.host.arena.mark();
      const score = await trial.score(own, candidates[Math.floor(i / folds)]!, i % folds);
      own.host.arena.release(mark);
      return { score, hasEnded: own.host.endedBy !== undefined };
    };
    const scores = mapOnForks ? await mapOnForks(candidates.length * folds, scoreFold) : [];
    for (const candidate of candidates) yield { candidate, ahead: scores.splice(0, folds) };
  }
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
  for await (const { candidate, ahead } of scoreAhead(
    session,
    trial,
    trial.candidates(standings),
  )) {
    const scores: Fold[] = [];
    for (let fold = 0; fold < folds && scores.length === fold && !hasEnded; fold++) {
      const mark = arena.mark();
      const key = trial.checkpointKey?.(index, fold, candidate) ?? {
        name: `${name} ${index} fold ${fold}`,
      };
      const known = ahead[fold];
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
