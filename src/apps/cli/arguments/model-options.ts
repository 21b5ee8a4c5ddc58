// Reads the options of a built-in model (from its option table) or of a user's program.
import { expandAliases, omitLibraryAliases } from '../../../models/core/options/aliases.ts';
import { checkOptions } from '../../../models/core/options/check-option.ts';
import { camelCase, kebabCase, type ScalarOptions } from '../../../models/core/options/options.ts';
import type { Flags } from './option.ts';
import type { ModelInfo } from './request.ts';
import { usageError } from './values.ts';

type Options = Record<string, number | string | boolean>;

/**
 * The given options of a model: `--name value` for declared ones, or `--set name=value` for a user's program. With
 * --set, numbers and true/false are parsed, and everything else is a string.
 */
export function parseModelOptions(
  settings: readonly string[],
  model: Pick<ModelInfo, 'options'> | undefined,
  flags: Flags,
): ScalarOptions {
  const options: Options = {};
  for (const { name } of model?.options ?? []) {
    const value = flags[name];
    if (value !== undefined && typeof value !== 'object') options[name] = value;
  }
  for (const setting of settings) {
    const [, name, text] = /^([A-Za-z_][\w.-]*)=(.*)$/s.exec(setting) ?? [];
    if (name === undefined || text === undefined) {
      throw usageError(
        `--set must be NAME=VALUE, got "${setting}"`,
        'for example --set lambda=0.1',
      );
    }
    if (Object.hasOwn(options, name)) {
      throw usageError(`--set ${name} must be given once`, 'remove one of them');
    }
    const number = text.trim() === '' ? NaN : Number(text);
    const boolean = text === 'true' || text === 'false';
    options[name] = Number.isNaN(number) ? (boolean ? text === 'true' : text) : number;
  }
  return options;
}

const renameKeys = (flags: object, rename: (name: string) => string) =>
  Object.fromEntries(Object.entries(flags).map(([name, value]) => [rename(name), value])) as Flags;

/** Replaces the aliases and shorthands of a model's options. @throws ERR_CONFIG */
export function expandFlags({ options }: ModelInfo, flags: Flags, context: string): Flags {
  if (!options.some(({ aliases, shorthands }) => aliases ?? shorthands)) return flags;
  const expanded = expandAliases(omitLibraryAliases(options), renameKeys(flags, camelCase), {
    report(problem) {
      throw usageError(problem, `${context} --help all explains all options`);
    },
    spell: (name, value) => [`--${kebabCase(name)}`, value ?? []].flat().join(' '),
  });
  checkOptions(options, expanded);
  return renameKeys(expanded, kebabCase);
}
