// Rewrites synonyms, such as those that users know from other libraries, to the standard flags before a command line
// is parsed. Two names of an option with different values are then an option that is given twice.
import { pushAll } from '../../../base/lists.ts';
import { renamedFlags } from '../../../base/stored-names/flags.ts';
import { listRenamedOptions, renamedRunOptions } from '../../../base/stored-names/options.ts';
import { SystemError } from '../../../base/errors.ts';
import { jobOptions } from '../../../jobs/options/train-options.ts';
import { listAliases, omitLibraryAliases } from '../../../models/core/options/aliases.ts';
import { kebabCase } from '../../../models/core/options/options.ts';
import type { CommandOption } from '../../../jobs/options/option.ts';
import { isOption } from './option.ts';

export type AliasScope = {
  readonly options: readonly CommandOption[];
  /** The model that is trained. */
  readonly model?: string | undefined;
  /** Names of a custom algorithm's options. No synonym stands for them. */
  readonly declared?: readonly string[];
};

/** The name in stored files → the flag, where they differ. A user who types the former gets a hint. */
export const listRenamedFlags = (model = ''): ReadonlyMap<string, string> =>
  new Map(
    [renamedRunOptions, ...Object.values(renamedFlags), listRenamedOptions(model)]
      .flatMap((renamed) => Object.entries<string>(renamed))
      .map(([stored, standard]) => [kebabCase(stored), kebabCase(standard)]),
  );

export const synonyms: ReadonlyMap<string, string> = new Map([
  ...listAliases(omitLibraryAliases(jobOptions)).map(
    ({ name, spec }) => [kebabCase(name), spec.name] as const,
  ),
  ['test-size', 'test'],
  ['json-version', 'json'],
]);

/** With --search, these mean what they do in scikit-learn's searches. */
const searchSynonyms: ReadonlyMap<string, string> = new Map([
  ...synonyms,
  ['cv', 'search-folds'],
  ['n-iter', 'search-trials'],
]);

export const hasOption = ({ options }: AliasScope, name: string) =>
  options.some((option) => option.name === name);

/** The flag that a synonym stands for; each takes a value. An option of that name prevails. */
export function resolveSynonym(name: string, scope: AliasScope, known = synonyms) {
  const target = known.get(name);
  if (target === undefined || hasOption(scope, name)) return undefined;
  return hasOption(scope, target) && !scope.declared?.includes(target) ? target : undefined;
}

/** The arguments for a synonym and its value; undefined if the value stays. @throws ERR_CONFIG for an invalid value */
function convertValue(name: string, value = ''): readonly string[] | undefined {
  const refuse = (rule: string, remedy: string) =>
    new SystemError('ERR_CONFIG', `--${name} must be ${rule}, got "${value}"\n${remedy}`);
  switch (name) {
    case 'json-version':
      if (value === '2') return ['--json'];
      throw refuse('2', 'write --json, which prints version 2');
    case 'n-jobs':
      // By default each host uses all of its cores.
      if (value === '-1') return [];
      if (Number(value) >= 1) return undefined;
      throw refuse('a number of threads, or -1 for all cores', 'for example --n-jobs 4');
    case 'test-size': {
      const percent = value.endsWith('%') ? Number(value.slice(0, -1)) : 100 * Number(value);
      if (percent > 0 && percent < 100) return [`--test=${Number(percent.toFixed(6))}%`];
      throw refuse('a fraction between 0 and 1', 'for example --test-size 0.2');
    }
    default:
      return undefined;
  }
}

/** @throws ERR_CONFIG for an invalid value of a synonym */
export function replaceSynonyms(args: readonly string[], scope: AliasScope): readonly string[] {
  const end = args.includes('--') ? args.indexOf('--') : args.length;
  const isSearch = args.slice(0, end).some((argument) => /^--search(=|$)/.test(argument));
  const replaced: string[] = [];
  for (let at = 0; at < end; at++) {
    const [argument = '', next = '--'] = args.slice(at);
    const [, name = '', attached] = /^--([^=]+)(?:=(.*))?$/s.exec(argument) ?? [];
    const target = resolveSynonym(name, scope, isSearch ? searchSynonyms : synonyms);
    const converted = target && convertValue(name, attached ?? (isOption(next) ? '' : next));
    pushAll(replaced, converted || [target ? argument.replace(name, target) : argument]);
    if (converted && attached === undefined) at++;
  }
  return [...replaced, ...args.slice(end)];
}
