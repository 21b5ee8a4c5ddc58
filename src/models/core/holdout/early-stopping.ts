// The rule of early stopping, for boosting, networks and factorization machines. Pure.
//
//   wild rows   Steps are compared by a bounded loss (assembly/validation.ts), so a few rows cannot decide.
//               A deviance has no scale to bound it by. There, the bounded squared error overrules it if they clearly disagree.
//   plateaus    Interactions may take many steps to show. Until the model clearly beats its start, the patience is longer.
import { hasClearGain } from '../warm-start/evidence.ts';

/** `error`: the bounded squared error, if the loss is a deviance. */
export type ValidatedStep = Readonly<Record<'step' | 'loss', number>> & {
  readonly error?: number | undefined;
};

/** The loss of a model that has learned nothing, on `rows` validation rows. */
export type Plateau = Readonly<Record<'loss' | 'rows', number>> & { readonly isLogLoss: boolean };

export type StopRule = {
  /** Steps without an improvement. */
  readonly patience: number;
  /** Absent if the patience is exact: the user has set it, or the model of a warm start has learned already. */
  readonly plateau?: Plateau | undefined;
};

const plateauPatienceFactor = 3;
/** By how much the squared error must be above its minimum to overrule a deviance. */
const maxErrorRatio = 1.1;

const isOnPlateau = (loss: number, { plateau }: StopRule): boolean =>
  plateau !== undefined &&
  !hasClearGain({ before: plateau.loss, after: loss, rows: plateau.rows }, plateau.isLogLoss);

/** True if `now` replaces `best`. After the usual patience, a lower loss counts only if it leaves the plateau: else it is luck. */
export const improves = (best: ValidatedStep, now: ValidatedStep, rule: StopRule): boolean =>
  now.loss < best.loss && (now.step - best.step <= rule.patience || !isOnPlateau(now.loss, rule));

export const hasLostPatience = (best: ValidatedStep, step: number, rule: StopRule): boolean =>
  step - best.step >= rule.patience * (isOnPlateau(best.loss, rule) ? plateauPatienceFactor : 1);

/** The step to keep, of those with the least loss and with the least error. */
export const chooseStep = <Step extends ValidatedStep>(
  byLoss: Step,
  byError: Step | undefined,
): Step =>
  byError !== undefined && byLoss.error! > maxErrorRatio * byError.error! ? byError : byLoss;
