// Keeps track of the best round of boosting, by the rule of ../../core/holdout/early-stopping.ts. Checkpoints store the standings.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import {
  chooseStep,
  hasLostPatience,
  improves,
  type StopRule,
} from '../../core/holdout/early-stopping.ts';
import type { BoostContext } from './buffers.ts';

/** `score`: the bounded loss, or the negated metric. `objective` is always the loss. `error`: see `ValidatedStep`. */
type Round = Readonly<Record<'turn' | 'score' | 'objective', number>> & { readonly error?: number };

export type Standings = {
  /** The rounds with the lowest score and with the lowest error so far. */
  best: Round;
  leastError?: Round;
  /** Before the first round: the objective, the held-out share of the weight, and the bounded loss. */
  start?: readonly [objective: number, held: number, loss?: number];
  /** In a fold of a trial: the score and the error of each round so far; NaN for a round that cannot be the best. */
  curve?: number[];
  errors?: number[];
};

type Ctx = Pick<BoostContext, 'options' | 'data'>;

const toStep = (round: Round) => ({ ...round, step: round.turn, loss: round.score });

function getStopRule({ options, data }: Ctx, { start }: Standings): StopRule {
  const [{ rows, classes }, [, held = 0, loss] = []] = [data as Samples, start];
  // The loss of a custom objective is known only up to a constant.
  const waits = options.waitsOnPlateau === true && loss !== undefined && !options.loss.custom;
  const plateau = waits ? { loss, rows: held * rows, isLogLoss: classes.length > 0 } : undefined;
  return { patience: options.earlyStoppingRounds, plateau };
}

export function recordRound(ctx: Ctx, standings: Standings, round: Round): void {
  const { best, leastError } = standings;
  if (improves(toStep(best), toStep(round), getStopRule(ctx, standings))) standings.best = round;
  if (round.error! < (leastError?.error ?? Infinity)) standings.leastError = round;
  if (ctx.options.fold === undefined) return;
  (standings.curve ??= [NaN])[round.turn] = round.score;
  if (round.error !== undefined) (standings.errors ??= [NaN])[round.turn] = round.error;
}

export const findBestRound = ({ best, leastError }: Standings) =>
  chooseStep(toStep(best), leastError && toStep(leastError));

/** While the error overrules the score, either may still improve. */
export const isPastBest = (ctx: Ctx, standings: Standings, turn: number): boolean =>
  [toStep(standings.best), findBestRound(standings)].every((best) =>
    hasLostPatience(best, turn, getStopRule(ctx, standings)),
  );
