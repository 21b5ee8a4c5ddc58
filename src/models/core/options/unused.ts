// How a model declares the options that have no effect. src/jobs/options/unused-warnings.ts warns of them.
import { joinMessages, msg, type Message } from '../../../base/message.ts';

/** Options that every training accepts, and some models ignore. */
export const runSettings = ['consistency', 'staleness', 'tol', 'maxIter', 'audit'] as const;

/**
 * Maps options to the reason why they have no effect, worded to follow "lasso ignores --cv". `false` means that the
 * option has an effect.
 */
export type Unused<Names extends PropertyKey> = {
  readonly [Name in Names | (typeof runSettings)[number]]?: Message | false;
};

export const lockStepReason = 'because it is synchronous';
/** Options without effect in models whose reads are never stale. */
export const lockStepOnly = { consistency: lockStepReason, staleness: lockStepReason };
/** Like `lockStepOnly`, but also marks --audit as unused, for models that have no message of their own for it. */
export const lockStepUnusedOptions = { ...lockStepOnly, audit: lockStepReason };

/** Marks all run settings as unused, for a model that does not iterate. */
export const singlePassOptions = (reason: string): Unused<never> =>
  Object.fromEntries(runSettings.map((name) => [name, reason]));

/** Lists options by their flags, as in `--a, --b and --c`. */
export function formatFlagList(names: readonly string[]): Message {
  const flags = names.map((name) => msg`--${name}`);
  const last = flags.pop() ?? '';
  return flags.length === 0 ? last : msg`${joinMessages(flags, ', ')} and ${last}`;
}
