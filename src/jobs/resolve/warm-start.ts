// The options of a warm start: those that it inherits, its own defaults, and those that it cannot change.
import { editMessage, SystemError } from '../../base/errors.ts';
import { msg, type Message } from '../../base/message.ts';
import type { LooseModel } from '../../models/core/model.ts';
import type { ModelOptions } from '../../models/core/options/options.ts';
import { formatFlagList } from '../../models/core/options/unused.ts';
import { findSavedOption } from '../../models/core/warm-start/saved-options.ts';
import { applyChoice } from './choice.ts';
import type { DefaultsContext, TrainingSetup } from './data-defaults-types.ts';
import type { WithData } from './scorer.ts';
import { isFixed, listWrittenFlags } from '../../models/core/settings/sources.ts';

type Context = Pick<DefaultsContext<never>, 'request' | 'sources'> & {
  readonly model: Pick<LooseModel, 'name' | 'keptOptions' | 'updateDefaults'>;
  warnOfUnused(text: Message): void;
};

const source = { source: 'rule', by: 'warm-start' } as const;

/** Records the source of the inherited options, which the setup has already. */
export const markInherited = <Read>(setup: TrainingSetup<Read>, inherited: ModelOptions = {}) => ({
  ...applyChoice(setup, { ...source, options: inherited }),
  options: setup.options,
});

/** Says where the options came from that an update refuses. */
export function explainInheritedOptions(thrown: unknown, inherited: ModelOptions = {}): unknown {
  const names = Object.keys(inherited);
  if (!(thrown instanceof SystemError) || thrown.code !== 'ERR_CONFIG' || names.length === 0)
    return thrown;
  const hint = msg`the warm start has inherited ${formatFlagList(names)} from the saved model`;
  return editMessage(thrown, (text) => msg`${text}\n${hint}`);
}

function applyUpdateDefaults<Read extends WithData>(
  { model, request: { from }, sources }: Context,
  setup: TrainingSetup<Read>,
): TrainingSetup<Read> {
  const { data } = setup.read;
  if (model.updateDefaults === undefined || data.kind !== 'samples') return setup;
  const options = model.updateDefaults(from!, { data, options: setup.options });
  // These values suit only each other.
  if (Object.keys(options).some((name) => isFixed(sources, name))) return setup;
  return applyChoice(setup, { source: 'rule', by: 'added-trees', options });
}

/** The settings show the saved model's value of an option that cannot change, since that is the one in effect. */
export function keepSavedOptions<Read extends WithData>(
  context: Context & { readonly isResumed?: boolean },
  resolved: TrainingSetup<Read>,
): TrainingSetup<Read> {
  const { model, request, sources, warnOfUnused } = context;
  const { from } = request;
  if (from === undefined) return resolved;
  const initial = context.isResumed ? resolved : applyUpdateDefaults(context, resolved);
  let setup = initial;
  for (const [name, why] of Object.entries(model.keptOptions?.(initial.options) ?? {})) {
    const saved = findSavedOption(from, name);
    if (why === false || saved === initial.options[name]) continue;
    if (listWrittenFlags(sources).includes(name))
      warnOfUnused(msg`${model.name} ignores --${name} in a warm start, ${why}`);
    const options = { [name]: saved } as ModelOptions;
    if (saved !== undefined) setup = applyChoice(setup, { ...source, options });
  }
  // The options stay as given, because a checkpoint compares them with those of the command that resumes it.
  return { ...setup, options: initial.options };
}
