// Who has set each option of a training. The record is built where the call enters, and is the only answer to "what has
// the user set": rules, trials, replays, warm starts, checkpoints and warnings all ask it.
import { camelCase, kebabCase } from '../../../base/name-case.ts';

/**
 * `user`: written in this call. `implied`: it follows from what the user has written, now or for a loaded model.
 * `class`: an estimator class has its own value. `replay`: the settings of another model.
 */
type OptionSource = 'user' | 'implied' | 'class' | 'replay';

/** By the names in programs. An option without an entry is open: it has its default, or the value of a warm start. */
export type OptionSources = Readonly<Record<string, OptionSource>>;

/** An option keeps the source that it has. Here and below, names may also be those of the command line. */
export function addSources(sources: OptionSources, names: readonly string[], source: OptionSource) {
  const added = { ...sources };
  for (const name of names) if (!isFixed(added, name)) added[camelCase(name)] = source;
  return added;
}

/** True if no rule, trial or warm start may choose the option. */
export const isFixed = (sources: OptionSources, name: string): boolean =>
  Object.hasOwn(sources, camelCase(name));

export const isSetByUser = (sources: OptionSources, name: string): boolean =>
  sources[camelCase(name)] === 'user' || sources[camelCase(name)] === 'implied';

/** The command-line names of the options that the user has written, and is told about if they have no effect. */
export const listWrittenFlags = (sources: OptionSources): string[] =>
  Object.keys(sources).flatMap((name) => (sources[name] === 'user' ? kebabCase(name) : []));
