// The options that a warm start cannot change. The settings show the saved model's value, which is the one in effect.
import { msg, type Message } from '../../base/message.ts';
import type { LooseModel } from '../../models/core/model.ts';
import type { ModelOptions } from '../../models/core/options/options.ts';
import { findSavedOption } from '../../models/core/warm-start/saved-options.ts';
import { applyChoice } from './choice.ts';
import type { DefaultsContext, TrainingSetup } from './data-defaults-types.ts';

type Context = Pick<DefaultsContext<never>, 'request'> & {
  readonly model: Pick<LooseModel, 'name' | 'keptOptions'>;
  readonly given: readonly string[];
  warnOfUnused(text: Message): void;
};

export function keepSavedOptions<Read>(
  { model, request: { from }, given, warnOfUnused }: Context,
  initial: TrainingSetup<Read>,
): TrainingSetup<Read> {
  if (from === undefined) return initial;
  let setup = initial;
  for (const [name, why] of Object.entries(model.keptOptions?.(initial.options) ?? {})) {
    const saved = findSavedOption(from, name);
    if (why === false || saved === initial.options[name]) continue;
    if (given.includes(name))
      warnOfUnused(msg`${model.name} ignores --${name} in a warm start, ${why}`);
    const options = { [name]: saved } as ModelOptions;
    if (saved !== undefined)
      setup = applyChoice(setup, { source: 'rule', by: 'warm-start', options });
  }
  // The options stay as given, because a checkpoint compares them with those of the command that resumes it.
  return { ...setup, options: initial.options };
}
