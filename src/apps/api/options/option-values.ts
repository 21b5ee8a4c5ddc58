// Converts the options that a program writes to those of a model, as their declarations say. The estimator classes and
// `train` share it.
import { configError, formatExcerpt, throwConfigError } from '../../../base/errors.ts';
import { defaultThreads } from '../../../base/threads.ts';
import { expandAliases, listAliases } from '../../../models/core/options/aliases.ts';
import { findViolatedRule, resolveWord } from '../../../models/core/options/check-option.ts';
import { readForm } from '../../../models/core/options/forms.ts';
import {
  camelCase,
  type OptionSpec,
  type OptionTable,
} from '../../../models/core/options/options.ts';
import type { WrittenOptions } from '../../../models/core/options/written-options.ts';
import type { CommonOptions } from '../estimators/estimator.ts';
import { isUrl } from '../../../base/built-ins.ts';
import { toPath } from './paths.ts';

type Params = Readonly<Record<string, unknown>>;

/** The hyperparameters of a model, as programs may write them. */
export type NaturalSettings<Model extends { readonly table: OptionTable }> = WrittenOptions<
  Model['table']
>;

/** `null` selects the default, unless the option has the word `none`. */
function convertValue(spec: OptionSpec, value: unknown): unknown {
  const { form, name } = spec;
  if (value === null) return resolveWord(spec, 'none');
  if (form === 'sizes' && typeof value === 'number') return String(value);
  if (form === 'code' && isUrl(value)) return toPath(value, `${name} must be a module`);
  const isObject = typeof value === 'object' || typeof value === 'function';
  const read = form && isObject ? readForm(form, camelCase(name), value) : value;
  const isScalar = ['string', 'number', 'boolean'].includes(typeof read);
  return isScalar ? (resolveWord(spec, String(read)) ?? read) : read;
}

/** Moves a list to the option that takes it in place of the given one. */
function redirectLists(specs: readonly OptionSpec[], params: Params): Params {
  const entries = Object.entries(params).map(([key, value]) => {
    const { listAs } = specs.find(({ name }) => camelCase(name) === key) ?? {};
    if (listAs === undefined || !Array.isArray(value)) return [key, value] as const;
    if (value.length > 0 && value.length === (params[listAs.length] ?? value.length))
      return [listAs.option, value] as const;
    throw configError(
      `${key} must have one item for each of ${listAs.length}`,
      `${value.length} items`,
    );
  });
  return Object.fromEntries(entries);
}

/** Reports an invalid value under the name that the caller has used. */
function checkAliasValues(
  specs: readonly OptionSpec[],
  params: Params,
  report: (problem: string) => never,
): void {
  for (const { name, alias, spec } of listAliases(specs)) {
    const value = alias.values ? undefined : convertValue(spec, params[name]);
    const rule = value === undefined ? undefined : findViolatedRule(spec, value);
    if (rule === undefined) continue;
    report(
      [`${name} must be ${rule}, got ${formatExcerpt(value)}`, alias.hint ?? []].flat().join('; '),
    );
  }
}

type Route = {
  /** The name of the class or model, for messages. */
  readonly caller: string;
  readonly task?: string | undefined;
};

/**
 * Gives the options that `specs` lists their standard names and values. All names are in camel case. Other keys and
 * invalid values pass unchanged, for the caller to report. @throws ERR_CONFIG
 */
export function toOptionValues(
  specs: readonly OptionSpec[],
  params: Params,
  { caller, task }: Route,
): Params {
  const convertAll = (settings: Params) =>
    Object.entries(settings).flatMap(([key, value]): (readonly [string, unknown])[] => {
      const spec = specs.find(({ name }) => camelCase(name) === key);
      const converted = spec ? convertValue(spec, value) : value;
      return converted === undefined ? [] : [[key, converted]];
    });
  const report = (problem: string) => throwConfigError(`${caller}: ${problem}`);
  checkAliasValues(specs, params, report);
  const expanded = expandAliases(specs, redirectLists(specs, params), {
    task,
    report,
    spell: (name, value) => (value === undefined ? name : `${name}: ${formatExcerpt(value)}`),
  });
  return Object.fromEntries(convertAll(expanded));
}

/** The threads for scikit-learn's `nJobs`: -1 is all cores, -2 all but one, and so on. @throws ERR_CONFIG */
export function toThreadCount(nJobs: number | null | undefined): number | undefined {
  if (nJobs === undefined || nJobs === null) return undefined;
  if (!Number.isInteger(nJobs) || nJobs === 0)
    throw configError('nJobs must be a number of threads, or -1 for all cores', nJobs);
  return nJobs > 0 ? nJobs : Math.max(1, defaultThreads() + 1 + nJobs);
}

export const synonyms = { epochs: 'maxIter', nJobs: 'threads' } as const;

/** Replaces `epochs` by `maxIter`, and `nJobs` by `threads`. The default of `threads` is up to one per core already. */
export function resolveSynonyms<
  Options extends Pick<CommonOptions, 'epochs' | 'maxIter' | 'nJobs' | 'threads'>,
>({ epochs, nJobs, ...others }: Options) {
  const { maxIter = epochs, threads = nJobs === -1 ? undefined : toThreadCount(nJobs) } = others;
  return {
    ...others,
    ...(maxIter !== undefined && { maxIter }),
    ...(threads !== undefined && { threads }),
  };
}
