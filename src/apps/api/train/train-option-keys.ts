// The keys of the options of `train`, with their synonyms and released names.
import { renamedTrainOptions, upgradeKeys } from '../../../base/compat/flags.ts';
import { isString } from '../../../base/option-types.ts';
import { renamedRunOptions } from '../../../base/compat/options.ts';
import { corpusOptions, ratingOptions, tableOptions } from '../../../jobs/options/input-options.ts';
import { flattenTable } from '../../../jobs/options/option.ts';
import { launchOptions, searchOptions, trainOptions } from '../../../jobs/options/train-options.ts';
import { catalogue } from '../../../models/catalogue.ts';
import { listAliases } from '../../../models/core/options/aliases.ts';
import type { WrittenOptions } from '../../../models/core/options/written-options.ts';
import { toMetricKey } from '../../../models/core/options/metrics.ts';
import { isReportedMetric } from '../../../models/metrics/directions.ts';
import type { SearchRange } from '../../../models/search/space.ts';
import {
  checkKeys,
  copyOptions,
  resolveOptions,
  warnOnce,
  toOptionKeys,
  type OptionKeys,
} from '../options/resolve-options.ts';
import { checkpointKeys } from '../options/checkpoint.ts';
import { resolveSynonyms } from '../options/option-values.ts';
import { thresholdOptionKeys } from '../options/threshold.ts';
import type { TrainCallOptions, TrainSearchOptions } from './train-options.ts';
import { isUrl } from '../../../base/built-ins.ts';
import { toPath } from '../options/paths.ts';

const topLevel = { ...trainOptions, ...launchOptions };

type Synonym = Exclude<keyof WrittenOptions<typeof topLevel>, keyof typeof topLevel>;
type ReleasedKey = 'outElse' | keyof typeof renamedRunOptions;

const aliases = Object.fromEntries(
  listAliases(flattenTable(topLevel)).map(({ name, spec }) => [name, spec.key]),
) as Record<Synonym, keyof typeof topLevel>;

const trainKeys: OptionKeys<TrainCallOptions, Synonym | ReleasedKey> = {
  model: true,
  data: true,
  options: true,
  sampleWeight: true,
  search: true,
  testSize: true,
  hosts: true,
  signal: true,
  onEvent: 'function',
  ...toOptionKeys(topLevel, { checksRanges: false }),
  ...thresholdOptionKeys,
  imageSize: { width: true, height: true },
  table: toOptionKeys(tableOptions),
  ratings: toOptionKeys(ratingOptions),
  texts: toOptionKeys(corpusOptions),
  checkpoint: checkpointKeys,
};

const rangeKeys: OptionKeys<SearchRange> = {
  min: true,
  max: true,
  log: 'boolean',
  integer: 'boolean',
};

const isFoldCount = (value: unknown) => Number.isInteger(value) && (value as number) >= 2;

function checkSearchKeys(search: TrainSearchOptions<unknown>): void {
  const space = Object.fromEntries(
    Object.keys(search.space ?? {}).map((name) => [name, rangeKeys]),
  );
  const keys = { space, ...toOptionKeys(searchOptions, { checksRanges: false }) };
  checkKeys("train's search", search, keys);
}

/** Releases ignored these options of a search, so a value that cannot be used is a warning. */
function dropUnusableSearchOptions(request: TrainCallOptions): TrainCallOptions {
  const isBuiltIn = catalogue.some(({ name }) => name === request.model);
  const isUsable: Readonly<Record<string, (value: unknown) => boolean>> = {
    scoring: (value) => isString(value) && (!isBuiltIn || isReportedMetric(toMetricKey(value))),
    cv: isFoldCount,
    nIter: (value) => Number.isInteger(value) && (value as number) >= 1,
  };
  const entries = Object.entries(request.search ?? {});
  const usable = entries.filter(([name, value]) => {
    if (value === undefined || isUsable[name]?.(value) !== false) return true;
    warnOnce(
      `train's search ignores this value of ${name}: use one like scoring: 'roc_auc', cv: 5, nIter: 20`,
    );
    return false;
  });
  return usable.length === entries.length
    ? request
    : copyOptions(request, {
        ...request,
        search: Object.fromEntries(usable) as TrainSearchOptions,
      });
}

/** Estimators take these among their hyperparameters, so `options` may have them, too. */
const runKeys = new Set(['maxIter', 'epochs', 'tol', 'randomState', 'nJobs']);

/** Moves `runKeys` out of the hyperparameters of a built-in model, unless `train` got them itself. */
function hoistRunOptions(request: TrainCallOptions): TrainCallOptions {
  if (!catalogue.some(({ name }) => name === request.model)) return request;
  const entries = Object.entries(request.options ?? {});
  const hoisted = entries.filter(
    ([name]) => runKeys.has(name) && Reflect.get(request, name) === undefined,
  );
  if (hoisted.length === 0) return request;
  const options = Object.fromEntries(entries.filter((entry) => !hoisted.includes(entry)));
  return copyOptions(request, { ...request, ...Object.fromEntries(hoisted), options });
}

/** The hyperparameters, including `sampleWeight`. */
function addWeights({ model, options = {}, sampleWeight }: TrainCallOptions) {
  if (sampleWeight === undefined) return options;
  const specs = catalogue.find(({ name }) => name === model)?.options ?? [];
  if (isString(sampleWeight) && specs.some(({ name }) => name === 'sample-weight'))
    return { sampleWeight, ...options };
  warnOnce(
    'train ignores sampleWeight: it must name a column, and the model must support sample weights',
  );
  return options;
}

/** Replaces each URL among the options, such as `out`, with its path. */
function convertUrls(request: TrainCallOptions): TrainCallOptions {
  const paths = Object.entries(request)
    .filter(([, value]) => isUrl(value))
    .map(([name, url]) => [name, toPath(url, name)] as const);
  return copyOptions(request, { ...request, ...Object.fromEntries(paths) });
}

/** Warns about unknown options, and gives all others their standard names. `onEvent` must be called on the original. */
export function resolveTrainOptions(given: TrainCallOptions): TrainCallOptions {
  const hasTestSet = (given.test ?? given.testSize) !== undefined;
  const upgraded = upgradeKeys(dropUnusableSearchOptions(given), {
    ...renamedRunOptions,
    ...renamedTrainOptions,
  });
  const request = convertUrls(hoistRunOptions(upgraded));
  if (request.search) checkSearchKeys(request.search);
  return resolveOptions<Omit<TrainCallOptions, ReleasedKey>, Synonym>(
    'train',
    copyOptions(request, { ...resolveSynonyms(request), options: addWeights(request) }),
    trainKeys,
    {
      ...aliases,
      groups: [aliases.groups, isString],
      cv: [aliases.cv, (folds) => !hasTestSet && isFoldCount(folds)],
    },
  );
}
