// Rewrites released flags, and the synonyms that users know from other libraries, to the standard flags before a command
// line is parsed. Two names of an option with different values are then an option that is given twice.
import { renamedFlags } from '../../../base/compat/flags.ts';
import {
  hasStandardWeights,
  listImpliedOptions,
  listRenamedOptions,
  renamedRunOptions,
  upgradeName,
  upgradeValue,
} from '../../../base/compat/options.ts';
import { SystemError } from '../../../base/errors.ts';
import { jobOptions } from '../../../jobs/options/train-options.ts';
import { listAliases, omitLibraryAliases } from '../../../models/core/options/aliases.ts';
import { kebabCase } from '../../../models/core/options/options.ts';
import type { CommandOption } from '../../../jobs/options/option.ts';
import { isOption } from './option.ts';

export type AliasScope = {
  readonly options: readonly CommandOption[];
  /** The model that is trained. */
  readonly model?: string;
  /** Names of a custom algorithm's options. No alias stands for them. */
  readonly declared?: readonly string[];
};

const toFlagPairs = (renamed: Readonly<Record<string, string>>) =>
  Object.entries(renamed).map(
    ([released, standard]) => [kebabCase(released), kebabCase(standard)] as const,
  );

/** Released name → standard name, for flags that do not depend on the model. */
export const releasedFlags: ReadonlyMap<string, string> = new Map(
  [renamedRunOptions, ...Object.values(renamedFlags)].flatMap(toFlagPairs),
);

const synonyms: ReadonlyMap<string, string> = new Map([
  ...listAliases(omitLibraryAliases(jobOptions)).map(
    ({ name, spec }) => [kebabCase(name), spec.name] as const,
  ),
  ['test-size', 'test'],
]);

/** With --search, these mean what they do in scikit-learn's searches. */
const searchSynonyms: ReadonlyMap<string, string> = new Map([
  ...synonyms,
  ['cv', 'search-folds'],
  ['n-iter', 'search-trials'],
]);

const hasOption = ({ options }: AliasScope, name: string) =>
  options.some((option) => option.name === name);

/** Splits `no-header` into `no-` and `header`. */
const splitNegation = (name: string) =>
  name.startsWith('no-') ? (['no-', name.slice(3)] as const) : (['', name] as const);

/** The flag that `name` stands for, apart from a model's released hyperparameters. An option of that name prevails. */
export function resolveAlias(name: string, scope: AliasScope, known = synonyms): string {
  const [no, base] = splitNegation(name);
  const target = releasedFlags.get(base) ?? known.get(base);
  if (target === undefined || hasOption(scope, name) || hasOption(scope, base)) return name;
  return hasOption(scope, target) && !scope.declared?.includes(target) ? no + target : name;
}

/** The aliases that a misspelled flag may mean, each with the flag to suggest: never a deprecated one. */
export function listAliasSpellings(scope: AliasScope): ReadonlyMap<string, string> {
  const released = [...releasedFlags, ...toFlagPairs(listRenamedOptions(scope.model ?? ''))];
  const accepted = [...synonyms.keys()].filter((name) => resolveAlias(name, scope) !== name);
  return new Map([
    ...released.filter(([name, standard]) => !hasOption(scope, name) && hasOption(scope, standard)),
    ...accepted.map((name) => [name, name] as const),
  ]);
}

/** The flags that replace a flag, and whether they include its value. */
type Replacement = readonly [flags: readonly string[], hasValue: boolean];

/** @throws ERR_CONFIG for a value that the standard flag would read differently */
function replaceAlias(name: string, standard: string, value = ''): Replacement {
  const refuse = (rule: string, example: string) =>
    new SystemError(
      'ERR_CONFIG',
      `--${name} must be ${rule}, got "${value}"\nfor example --${name} ${example}`,
    );
  if (name === 'n-jobs') {
    // By default each host uses all of its cores.
    if (value === '-1') return [[], true];
    if (!(Number(value) >= 1)) throw refuse('a number of threads, or -1 for all cores', '4');
  }
  if (name !== 'test-size') return [[`--${standard}`], false];
  const percent = value.endsWith('%') ? Number(value.slice(0, -1)) : 100 * Number(value);
  if (percent > 0 && percent < 100) return [[`--${standard}=${Number(percent.toFixed(6))}%`], true];
  throw refuse('a fraction between 0 and 1', '0.2');
}

/** Translates the `NAME=VALUES` of --search. */
function upgradeSearch(model: string, setting: string): string {
  const [, name, values] = /^([^=]+)=(.+)$/s.exec(setting) ?? [];
  // No release could search the weight column, so `weights` is the option of neighbours.
  if (name === undefined || values === undefined || name === 'weights') return setting;
  if (name === 'epochs' && 'passes' in listRenamedOptions(model)) return `max-iter=${values}`;
  const list = name === 'balanced' ? values.replace('yes', 'true').replace('no', 'false') : values;
  return `${upgradeName(model, name)}=${list.replace(/[^,| ]+/g, (word) => upgradeValue(model, name, word))}`;
}

/** Translates a hyperparameter. `value` is the word after it. */
function upgradeFlag(model: string, name: string, value: string | undefined): Replacement {
  const renamed = listRenamedOptions(model);
  const [no, base] = splitNegation(name);
  if (base === 'balanced' && base in renamed) return [no ? [] : ['--class-weight=balanced'], false];
  if (name === 'early-stopping' && model === 'boosting') {
    if (value === 'no' || value === 'false') return [['--no-early-stopping'], true];
    if (value === 'yes' || value === 'true') return [['--early-stopping'], true];
    if (value === 'auto') return [['--early-stopping=auto'], true];
  }
  const flag = `--${no}${base === kebabCase(base) ? upgradeName(model, base) : base}`;
  // --tries was always a count, whereas --max-features 1.0 is a fraction.
  if (name === 'tries' && name in renamed && value === '1.0') return [[`${flag}=1`], true];
  if (value === undefined) return [[flag], false];
  const upgraded =
    name === 'search' ? upgradeSearch(model, value) : upgradeValue(model, name, value);
  return upgraded === value ? [[flag], false] : [[`${flag}=${upgraded}`], true];
}

/** A flag's name, and its attached value or else the word after it. Undefined for other arguments. */
function splitFlag(argument: string, next = '--') {
  const [, name, attached] = /^--([^=]+)(?:=(.*))?$/s.exec(argument) ?? [];
  if (name === undefined) return undefined;
  return { name, attached, value: attached ?? (isOption(next) ? undefined : next) };
}

/** The typed values by their flags, and the searched ones as lists. */
function listGiven(args: readonly string[]): Readonly<Record<string, unknown>> {
  const flags = args.flatMap((argument, at) => splitFlag(argument, args[at + 1]) ?? []);
  return Object.fromEntries(
    flags.map(({ name, value = '' }): [string, unknown] => {
      const [searched = '', ...values] = value.split(/[=,|]/);
      return name === 'search' ? [searched, values] : [name.replace(/^no-/, ''), value];
    }),
  );
}

/** @throws ERR_CONFIG for an invalid value of a synonym */
export function standardizeFlags(args: readonly string[], scope: AliasScope): readonly string[] {
  const { model = '' } = scope;
  const end = args.includes('--') ? args.indexOf('--') : args.length;
  const given = listGiven(args.slice(0, end));
  const known = Object.values(given).some(Array.isArray) ? searchSynonyms : synonyms;
  const upgraded = Object.entries(listImpliedOptions(model, given)).map(
    ([name, value]) => `--${kebabCase(name)}=${value}`,
  );
  for (let at = 0; at < end; at++) {
    const { name, attached, value } = splitFlag(args[at]!, args[at + 1]) ?? {};
    if (name === undefined || (name === 'weights' && hasStandardWeights(model, given))) {
      upgraded.push(args[at]!);
      continue;
    }
    const standard = resolveAlias(name, scope, known);
    const [flags, hasValue] =
      standard === name ? upgradeFlag(model, name, value) : replaceAlias(name, standard, value);
    const suffix = hasValue || attached === undefined ? '' : `=${attached}`;
    upgraded.push(...flags.map((flag) => flag + suffix));
    if (hasValue && attached === undefined) at++;
  }
  return [...upgraded, ...args.slice(end)];
}
