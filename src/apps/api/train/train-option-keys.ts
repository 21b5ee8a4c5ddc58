// The keys of the options of `train`, with their synonyms and released names.
import { renamedTrainOptions, upgradeKeys } from '../../../base/compat/flags.ts';
import { isString } from '../../../base/option-types.ts';
import { renamedRunOptions } from '../../../base/compat/options.ts';
import { catalogue } from '../../../models/catalogue.ts';
import { toMetricKey } from '../../../models/core/options/metrics.ts';
import { isKnownMetric } from '../../../models/metrics/compare.ts';
import type { SearchRange } from '../../../models/search/space.ts';
import { tableOptionKeys } from '../estimators/estimator.ts';
import {
  checkKeys,
  copyOptions,
  resolveOptions,
  warnOnce,
  type NestedKeys,
  type OptionKeys,
} from '../options/resolve-options.ts';
import { checkpointKeys } from '../options/checkpoint.ts';
import { resolveSynonyms } from '../options/option-values.ts';
import { textOptionKeys } from '../inputs/texts.ts';
import { thresholdOptionKeys } from '../options/threshold.ts';
import type {
  ClusterOptions,
  ReadOptions,
  TrainCallOptions,
  TrainSearchOptions,
} from './train-options.ts';

type Released = typeof renamedTrainOptions;

const readKeys: OptionKeys<ReadOptions> = {
  format: true,
  delimiter: true,
  header: 'boolean',
  encoding: true,
  sheet: true,
  tidy: 'boolean',
  label: true,
  table: tableOptionKeys,
  imageSize: { width: true, height: true } satisfies NestedKeys<ReadOptions, 'imageSize'>,
  ratings: { user: true, item: true, rating: true } satisfies NestedKeys<ReadOptions, 'ratings'>,
  texts: {
    ...textOptionKeys,
    vocabulary: true,
    documents: true,
    textColumn: true,
    dateColumn: true,
    nameColumn: true,
  } satisfies OptionKeys<NonNullable<ReadOptions['texts']>, keyof Released['texts']>,
};

const clusterKeys: OptionKeys<ClusterOptions> = {
  hosts: true,
  ssh: true,
  port: true,
  portRange: true,
  secret: true,
  insecure: 'boolean',
  maxRestarts: true,
  spares: true,
  minHosts: true,
  joinTimeout: true,
  linkRate: true,
  sendEarly: true,
  rebalance: true,
  sendOrder: true,
  deltaEncoding: true,
};

type Synonym = 'target' | 'groups' | 'cv' | 'posLabel';
type ReleasedKey = 'outElse' | keyof typeof renamedRunOptions;

const trainKeys: OptionKeys<TrainCallOptions, Synonym | ReleasedKey> = {
  model: true,
  data: true,
  options: true,
  sampleWeight: true,
  search: true,
  test: true,
  testSize: true,
  crossValidate: true,
  group: true,
  time: true,
  timeGap: true,
  out: true,
  fallbackOut: true,
  warmStart: true,
  threads: true,
  nJobs: true,
  partitions: true,
  memory: true,
  spill: true,
  consistency: true,
  staleness: true,
  maxIter: true,
  epochs: true,
  tol: true,
  randomState: true,
  audit: 'boolean',
  log: true,
  record: true,
  check: 'boolean',
  pushTimeout: true,
  signal: true,
  onEvent: 'function',
  checkpoint: checkpointKeys,
  ...readKeys,
  ...thresholdOptionKeys,
  ...clusterKeys,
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
  const keys: OptionKeys<TrainSearchOptions, keyof Released['search']> = {
    space,
    method: true,
    nIter: true,
    cv: true,
    scoring: true,
    budget: true,
  };
  checkKeys("train's search", search, keys);
}

/** Releases ignored these options of a search, so a value that cannot be used is a warning. */
function dropUnusableSearchOptions(request: TrainCallOptions): TrainCallOptions {
  const isBuiltIn = catalogue.some(({ name }) => name === request.model);
  const isUsable: Readonly<Record<string, (value: unknown) => boolean>> = {
    scoring: (value) => isString(value) && (!isBuiltIn || isKnownMetric(toMetricKey(value))),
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

/** Warns about unknown options, and gives all others their standard names. `onEvent` must be called on the original. */
export function resolveTrainOptions(given: TrainCallOptions): TrainCallOptions {
  const hasTestSet = (given.test ?? given.testSize) !== undefined;
  const upgraded = upgradeKeys(dropUnusableSearchOptions(given), {
    ...renamedRunOptions,
    ...renamedTrainOptions,
  });
  const request = resolveOptions<Omit<TrainCallOptions, ReleasedKey>, Synonym>(
    'train',
    hoistRunOptions(upgraded),
    trainKeys,
    {
      target: 'label',
      groups: ['group', isString],
      cv: ['crossValidate', (folds) => !hasTestSet && isFoldCount(folds)],
      posLabel: 'positive',
    },
  );
  if (request.search) checkSearchKeys(request.search);
  if ((request.sampleWeight ?? request.epochs ?? request.nJobs) === undefined) return request;
  return copyOptions(request, { ...resolveSynonyms(request), options: addWeights(request) });
}
