// Rewrites the released hyperparameter flags of a command line to the standard ones, before it is parsed. Two names of
// an option with different values are then an option that is given twice.
import {
  impliesEarlyStopping,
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
    if (value === 'no') return [['--no-early-stopping'], true];
    if (value === 'auto') return [['--early-stopping=auto'], true];
  }
  const flag = `--${no}${base === kebabCase(base) ? upgradeName(model, base) : base}`;
  if (value === undefined) return [[flag], false];
  const upgraded =
    name === 'search' ? upgradeSearch(model, value) : upgradeValue(model, name, value);
  return upgraded === value ? [[flag], false] : [[`${flag}=${upgraded}`], true];
}

export function upgradeModelFlags(model: string, args: readonly string[]): readonly string[] {
  const [upgraded, names]: [string[], string[]] = [[], []];
  let at = 0;
  for (; at < args.length && args[at] !== '--'; at++) {
    const [, name, attached] = /^--([^=]+)(?:=(.*))?$/s.exec(args[at]!) ?? [];
    if (name === undefined) {
      upgraded.push(args[at]!);
      continue;
    }
    const value = attached ?? (isOption(args[at + 1] ?? '--') ? undefined : args[at + 1]);
    const [flags, hasValue] = upgradeFlag(model, name, value);
    upgraded.push(
      ...flags.map((flag) => (hasValue || attached === undefined ? flag : `${flag}=${attached}`)),
    );
    if (hasValue && attached === undefined) at++;
    names.push(name === 'search' ? String(value).split('=')[0]! : name.replace(/^no-/, ''));
  }
  const implied = impliesEarlyStopping(model, names) ? ['--early-stopping=auto'] : [];
  return [...implied, ...upgraded, ...args.slice(at)];
}
