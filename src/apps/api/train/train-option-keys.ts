// The keys of the options of `train`, with their synonyms.
import { configError, throwConfigError } from '../../../base/errors.ts';
import { isString, requireType } from '../../../base/option-types.ts';
import {
  corpusOptions,
  ratingOptions,
  stopWordsType,
  tableOptions,
} from '../../../jobs/options/input-options.ts';
import { flattenTable } from '../../../jobs/options/option.ts';
import { launchOptions, searchOptions, trainOptions } from '../../../jobs/options/train-options.ts';
import { catalogue } from '../../../models/catalogue.ts';
import { listAliases } from '../../../models/core/options/aliases.ts';
import type { WrittenOptions } from '../../../models/core/options/written-options.ts';
import { toMetricKey } from '../../../models/core/options/metrics.ts';
import { isReportedMetric } from '../../../models/metrics/directions.ts';
import type { SearchRange } from '../../../models/search/space.ts';
import {
  optionsObject,
  copyOptions,
  rejectConflicts,
  rejectUnknownKeys,
  requireOptionsObject,
  resolveOptions,
  throwConflict,
  toOptionKeys,
  type OptionKeys,
} from '../options/resolve-options.ts';
import { checkpointKeys } from '../options/checkpoint.ts';
import { resolveSynonyms, synonyms } from '../options/option-values.ts';
import { thresholdOptionKeys } from '../options/threshold.ts';
import type { TrainCallOptions } from './train-options.ts';
import { isUrl } from '../../../base/built-ins.ts';
import { toPath } from '../options/paths.ts';

const topLevel = { ...trainOptions, ...launchOptions };

type Synonym = Exclude<keyof WrittenOptions<typeof topLevel>, keyof typeof topLevel>;

const aliases = Object.fromEntries(
  listAliases(flattenTable(topLevel)).map(({ name, spec }) => [name, spec.key]),
) as Record<Synonym, keyof typeof topLevel>;

const trainKeys: OptionKeys<TrainCallOptions, Synonym> = {
  model: ['the name of a model, or the path of a module', isString],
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
  texts: { ...toOptionKeys(corpusOptions), stopWords: stopWordsType },
  checkpoint: checkpointKeys,
};

const rangeKeys: OptionKeys<SearchRange> = {
  min: true,
  max: true,
  log: 'boolean',
  integer: 'boolean',
};

/** @throws ERR_CONFIG */
function checkSearch({ model, search }: TrainCallOptions): void {
  const values = ['a list of values, or a range', Array.isArray, rangeKeys] as const;
  const space = Object.fromEntries(Object.keys(search?.space ?? {}).map((name) => [name, values]));
  const keys = {
    space,
    ...toOptionKeys(searchOptions, { checksRanges: false }),
    scoring: 'string',
  } as const;
  rejectUnknownKeys("train's search", search, keys);
  const { scoring } = search ?? {};
  const isBuiltIn = catalogue.some(({ name }) => name === model);
  if (scoring && isBuiltIn && !isReportedMetric(toMetricKey(scoring)))
    throw configError(
      "scoring of train's search must be a metric of score, such as 'roc_auc'",
      scoring,
    );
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
  if (sampleWeight === undefined || sampleWeight === null) return options;
  const specs = catalogue.find(({ name }) => name === model)?.options ?? [];
  if (!isString(sampleWeight))
    throw configError('sampleWeight of train must name a column', sampleWeight);
  if (!specs.some(({ name }) => name === 'sample-weight'))
    throwConfigError(`${model} does not support sample weights: remove sampleWeight`);
  if ((Reflect.get(options, 'sampleWeight') ?? sampleWeight) !== sampleWeight)
    throwConflict('train', 'sampleWeight', 'options.sampleWeight');
  return { ...options, sampleWeight };
}

/** Replaces each URL among the options, such as `out`, with its path. */
function convertUrls(request: TrainCallOptions): TrainCallOptions {
  const paths = Object.entries(request)
    .filter(([, value]) => isUrl(value))
    .map(([name, url]) => [name, toPath(url, name)] as const);
  return copyOptions(request, { ...request, ...Object.fromEntries(paths) });
}

/** Gives the options their standard names. @throws ERR_CONFIG */
export function resolveTrainOptions(given: TrainCallOptions): TrainCallOptions {
  requireOptionsObject('train', given, trainKeys);
  requireType('options of train', given?.options ?? undefined, optionsObject);
  const request = convertUrls(hoistRunOptions(given));
  rejectConflicts('train', request, synonyms);
  checkSearch(request);
  const resolved = resolveOptions<TrainCallOptions, Synonym>(
    'train',
    copyOptions(request, resolveSynonyms(request)),
    trainKeys,
    aliases,
  );
  return copyOptions(resolved, { ...resolved, options: addWeights(resolved) });
}
