// Rewrites the released hyperparameter flags of a command line to the standard ones, before it is parsed. Two names of
// an option with different values are then an option that is given twice.
import {
  hasStandardWeights,
  listImpliedOptions,
  listRenamedOptions,
  upgradeName,
  upgradeValue,
} from '../../../base/compat/options.ts';
import { kebabCase } from '../../../models/core/options.ts';
import { isOption } from './values.ts';

/** Translates the `NAME=VALUES` of --search. */
function upgradeSearch(model: string, setting: string): string {
  const [, name, values] = /^([^=]+)=(.+)$/s.exec(setting) ?? [];
  // No release could search the weight column, so `weights` is the option of neighbours.
  if (name === undefined || values === undefined || name === 'weights') return setting;
  const list = name === 'balanced' ? values.replace('yes', 'true').replace('no', 'false') : values;
  return `${upgradeName(model, name)}=${list.replace(/[^,| ]+/g, (word) => upgradeValue(model, name, word))}`;
}

/** The flags that replace `--name`, and whether they include `value`, the word after it. */
function upgradeFlag(
  model: string,
  name: string,
  value: string | undefined,
): readonly [flags: readonly string[], hasValue: boolean] {
  const renamed = listRenamedOptions(model);
  const [, no = '', base = ''] = /^(no-)?(.*)$/s.exec(name)!;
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

export function upgradeModelFlags(model: string, args: readonly string[]): readonly string[] {
  const end = args.includes('--') ? args.indexOf('--') : args.length;
  const given = listGiven(args.slice(0, end));
  const upgraded = Object.entries(listImpliedOptions(model, given)).map(
    ([name, value]) => `--${kebabCase(name)}=${value}`,
  );
  for (let at = 0; at < end; at++) {
    const { name, attached, value } = splitFlag(args[at]!, args[at + 1]) ?? {};
    if (name === undefined || (name === 'weights' && hasStandardWeights(model, given))) {
      upgraded.push(args[at]!);
      continue;
    }
    const [flags, hasValue] = upgradeFlag(model, name, value);
    const suffix = hasValue || attached === undefined ? '' : `=${attached}`;
    upgraded.push(...flags.map((flag) => flag + suffix));
    if (hasValue && attached === undefined) at++;
  }
  return [...upgraded, ...args.slice(end)];
}
