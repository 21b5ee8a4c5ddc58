// Converts the values that programs write to the numbers, strings and booleans of the option tables. The estimator
// classes and `train` share it.
//
//     hiddenLayerSizes: [64, 32]  ──>  '64,32'        monotoneConstraints: { age: 1 }  ──>  'age:+'
import { resolveWord } from '../../../models/core/options/check-option.ts';
import { configError } from '../../../base/errors.ts';
import {
  camelCase,
  type OptionSpec,
  type OptionTable,
} from '../../../models/core/options/options.ts';
import { quoteName } from '../../../models/core/options/option-lists.ts';
import { defaultThreads } from '../../../base/threads.ts';
import type { CommonOptions } from '../estimators/estimator.ts';

/** What options take in addition to the type in their table. */
type NaturalValues = {
  activation: 'logistic';
  batchSize: 'auto';
  classWeight: Readonly<Record<string, number>> | null;
  earlyStoppingRounds: false | null;
  evalMetric: (string & {}) | readonly string[];
  hiddenLayerSizes: number | readonly number[];
  init: readonly ArrayLike<number>[];
  interactionConstraints: readonly (readonly (string | number)[])[] | null;
  layers: readonly (string | number)[];
  maxDepth: null;
  maxFeatures: null;
  maxLeaves: null;
  monotoneConstraints: Readonly<Record<string, number>> | readonly number[] | null;
  sampleWeight: ArrayLike<number> | null;
  scoring: string & {};
  solver: 'cd' | 'mu';
  transformAlgorithm: 'lasso_cd' | 'lasso_lars';
};

/** The hyperparameters of a model, as programs may write them. */
export type NaturalSettings<Model extends { readonly table: OptionTable }> = {
  readonly [Name in keyof Model['table']]?:
    | NonNullable<Model['table'][Name]['default']>
    | NaturalValues[Name & keyof NaturalValues];
};

const listEntries = (value: object): [unknown, unknown][] =>
  value instanceof Map ? [...value] : Object.entries(value);

function formatMonotone(signs: object): string {
  const parts = listEntries(signs).flatMap(([column, sign]) => {
    if (sign === 1 || sign === -1) return `${quoteName(column)}:${sign === 1 ? '+' : '-'}`;
    if (sign === 0) return [];
    throw configError(`monotoneConstraints of ${String(column)} must be 1, -1 or 0`, sign);
  });
  return parts.join();
}

/** k-means takes its initial centers as JSON, in place of a file name. */
function formatCenters(
  centers: readonly ArrayLike<number>[],
  { nClusters = centers.length }: { readonly nClusters?: unknown },
): string {
  if (nClusters !== centers.length || nClusters === 0)
    throw configError(
      'init must have one center for each of nClusters',
      `${centers.length} centers`,
    );
  return JSON.stringify(centers.map((center) => Array.from(center)));
}

function convertObject(spec: OptionSpec, name: string, value: object): unknown {
  if (name === 'monotoneConstraints') return formatMonotone(value);
  if (name === 'classWeight')
    return listEntries(value)
      .map(([label, weight]) => `${quoteName(label)}=${String(weight)}`)
      .join();
  if (!Array.isArray(value)) return value;
  // XGBoost stops by the last of several metrics.
  if (name === 'evalMetric') return convertValue(spec, name, value.at(-1));
  if (name === 'interactionConstraints' && value.every(Array.isArray))
    return value.map((group) => group.map(quoteName).join()).join(';');
  return name === 'hiddenLayerSizes' || name === 'layers' ? value.join() : value;
}

function convertValue(spec: OptionSpec, name: string, value: unknown): unknown {
  if (name === 'earlyStoppingRounds' && (value === false || value === null)) return 0;
  if (value === null) return resolveWord(spec, 'none');
  if (value === 'auto' && name === 'batchSize') return undefined;
  if (typeof value === 'object') return convertObject(spec, name, value);
  if (typeof value === 'string') return resolveWord(spec, value) ?? value;
  return name === 'hiddenLayerSizes' && typeof value === 'number' ? String(value) : value;
}

/**
 * Converts the options that `specs` lists, by their standard names in camel case or kebab case. `null` selects the
 * default. Other keys and invalid values pass unchanged, for `checkOptions` to report. @throws ERR_CONFIG
 */
export function toOptionValues(
  specs: readonly OptionSpec[],
  options: object,
): Record<string, unknown> {
  const entries = Object.entries(options).flatMap(
    ([key, value]: [string, unknown]): (readonly [string, unknown])[] => {
      const name = camelCase(key);
      const spec = specs.find((candidate) => camelCase(candidate.name) === name);
      if (
        spec &&
        name === 'init' &&
        Array.isArray(value) &&
        specs.some((other) => other.name === 'centers')
      )
        return [['centers', formatCenters(value, options)] as const];
      const converted = spec ? convertValue(spec, name, value) : value;
      return converted === undefined ? [] : [[key, converted] as const];
    },
  );
  return Object.fromEntries(entries);
}

/** The threads for scikit-learn's `nJobs`: -1 is all cores, -2 all but one, and so on. @throws ERR_CONFIG */
export function toThreadCount(nJobs: number | null | undefined): number | undefined {
  if (nJobs === undefined || nJobs === null) return undefined;
  if (!Number.isInteger(nJobs) || nJobs === 0)
    throw configError('nJobs must be a number of threads, or -1 for all cores', nJobs);
  return nJobs > 0 ? nJobs : Math.max(1, defaultThreads() + 1 + nJobs);
}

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
