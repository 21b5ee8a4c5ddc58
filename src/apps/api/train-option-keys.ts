// The keys of the options of `train`, and their aliases from scikit-learn.
import { toMetricKey } from '../../models/core/metrics.ts';
import { catalogue } from '../../models/catalogue.ts';
import type { SearchRange } from '../../models/search/space.ts';
import { tableOptionKeys } from './estimator.ts';
import { resolveOptions, warnOnce, type NestedKeys, type OptionKeys } from './resolve-options.ts';
import { textOptionKeys } from './texts.ts';
import { thresholdOptionKeys } from './threshold.ts';
import type {
  ClusterOptions,
  ReadOptions,
  TrainFilesOptions,
  TrainSearchOptions,
} from './train-options.ts';

const readKeys: OptionKeys<ReadOptions> = {
  format: true,
  delimiter: true,
  header: true,
  encoding: true,
  sheet: true,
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
  } satisfies NestedKeys<ReadOptions, 'texts'>,
};

const clusterKeys: OptionKeys<ClusterOptions> = {
  hosts: true,
  ssh: true,
  port: true,
  secret: true,
  insecure: true,
  maxRestarts: true,
  spares: true,
  joinTimeout: true,
  linkRate: true,
  sendEarly: true,
  rebalance: true,
  sendOrder: true,
  deltaEncoding: true,
};

const trainKeys: OptionKeys<
  TrainFilesOptions,
  'target' | 'groups' | 'cv' | 'posLabel' | 'randomState'
> = {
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
  outElse: true,
  warmStart: true,
  threads: true,
  partitions: true,
  memory: true,
  spill: true,
  consistency: true,
  staleness: true,
  passes: true,
  tolerance: true,
  seed: true,
  audit: true,
  log: true,
  record: true,
  check: true,
  pushTimeout: true,
  signal: true,
  onEvent: true,
  checkpoint: { directory: true, everySeconds: true, fresh: true } satisfies NestedKeys<
    TrainFilesOptions,
    'checkpoint'
  >,
  ...readKeys,
  ...thresholdOptionKeys,
  ...clusterKeys,
};

const rangeKeys: OptionKeys<SearchRange> = { min: true, max: true, log: true, integer: true };

const isString = (value: unknown) => typeof value === 'string';
const isIntegerFrom = (min: number) => (value: unknown) =>
  Number.isInteger(value) && (value as number) >= min;

/** The metrics that `scoring` can name. Releases ignored the option, so any other value is only a warning. */
const scoringMetrics: readonly unknown[] =
  'accuracy auc averagePrecision balancedAccuracy brier logLoss macroF1 meanAbsoluteError medianAbsoluteError r2 rmse'.split(
    ' ',
  );

function resolveSearch(search: TrainSearchOptions): TrainSearchOptions {
  const space = Object.fromEntries(
    Object.keys(search.space ?? {}).map((name) => [name, rangeKeys]),
  );
  return resolveOptions(
    "train's search",
    isString(search.scoring) ? { ...search, scoring: toMetricKey(search.scoring) } : search,
    { space, method: true, trials: true, folds: true, by: true, budget: true },
    {
      scoring: ['by', (key) => scoringMetrics.includes(key)],
      cv: ['folds', isIntegerFrom(2)],
      nIter: ['trials', isIntegerFrom(1)],
    },
  );
}

/** The hyperparameters, with `sampleWeight` as their `weights`. */
function addWeights({ model, options = {}, sampleWeight }: TrainFilesOptions) {
  if (sampleWeight === undefined) return options;
  const specs = catalogue.find(({ name }) => name === model)?.options ?? [];
  if (isString(sampleWeight) && specs.some(({ name }) => name === 'sample-weight'))
    return { weights: sampleWeight, ...options };
  warnOnce(
    'train ignores sampleWeight: it must name a column, and the model must support sample weights',
  );
  return options;
}

/** Warns about unknown options, and resolves the aliases. `onEvent` must be called on the original. */
export function resolveTrainOptions(given: TrainFilesOptions): TrainFilesOptions {
  const hasTestSet = (given.test ?? given.testSize) !== undefined;
  const request = resolveOptions('train', given, trainKeys, {
    target: 'label',
    groups: ['group', isString],
    cv: ['crossValidate', (folds) => !hasTestSet && isIntegerFrom(2)(folds)],
    posLabel: 'positive',
    randomState: ['seed', isIntegerFrom(0)],
  });
  const { search, sampleWeight } = request;
  if ((search ?? sampleWeight) === undefined) return request;
  return {
    ...request,
    options: addWeights(request),
    ...(search && { search: resolveSearch(search) }),
  };
}
