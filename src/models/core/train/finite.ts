// Reports trainings that diverged: the message lists the options that the user changed, as likely causes.
import { getMessage, SystemError } from '../../../base/errors.ts';
import { msg, type Message } from '../../../base/message.ts';
import { formatOptionFlags, type ModelOptions, type OptionSpec } from '../options/options.ts';
import type { TrainOutcome } from '../model.ts';
import { hasUserCode } from '../../../base/program-path.ts';

/** The numeric options that differ from their defaults, such as `--lambda 1e+20 --learning-rate 5`. */
function formatChangedOptions(specs: readonly OptionSpec[], options: ModelOptions): Message {
  const changed = specs.filter(({ name, default: defaultValue }) => {
    return typeof options[name] === 'number' && options[name] !== defaultValue;
  });
  return formatOptionFlags(Object.fromEntries(changed.map(({ name }) => [name, options[name]!])));
}

/** @throws ERR_NOT_FINITE if the training diverges, or ends with an objective that is NaN or infinite */
export async function requireFinite(
  specs: readonly OptionSpec[],
  options: ModelOptions,
  training: Promise<TrainOutcome>,
): Promise<TrainOutcome> {
  const changed = formatChangedOptions(specs, options);
  const cause = changed === '' ? 'scale the data' : msg`the cause may be ${changed}`;
  const outcome = await training.catch((error: unknown) => {
    const hasDiverged = error instanceof SystemError && error.code === 'ERR_NOT_FINITE';
    if (!hasDiverged || changed === '' || hasUserCode(options)) throw error;
    // A user's program has named its options already.
    if (error.message.includes('the cause may be')) throw error;
    throw new SystemError(error.code, msg`${getMessage(error)}; ${cause}`, { cause: error });
  });
  // A user's program may lack an objective.
  const isCustom = 'program' in outcome.trained.facts;
  // So does a warm start that leaves its model as it is.
  const isUnchanged = outcome.clocks === 0 && outcome.nIter === 0;
  if (Number.isFinite(outcome.objective) || isCustom || isUnchanged) return outcome;
  const rule = `the objective must be a finite number, got ${outcome.objective}`;
  throw new SystemError('ERR_NOT_FINITE', msg`${rule}: ${cause}`);
}
