// The options of fm, and the defaults that follow from the size of the data.
import { classWeightOption } from '../../core/prepare/class-weights.ts';
import { chooseWorkersForShortSteps } from '../../../base/threads.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { align } from '../../../engine/memory/address.ts';
import {
  countAccumulators,
  countRowFloats,
} from '../../../engine/memory/bindings/models/fm-layout.ts';
import { validationOption } from '../../core/holdout/holdout.ts';
import type { TrainRequest } from '../../core/model.ts';
import {
  withAutoDefault,
  choice,
  dataDependent,
  flag,
  integer,
  number,
  type OptionValues,
} from '../../core/options/options.ts';
import { perRun } from '../../core/options/per-run.ts';
import { countEntries } from '../../core/train/run.ts';
import { weightsOption } from '../../core/prepare/sample-weights.ts';
import type { Resolved } from '../../core/settings/resolver.ts';
import { countOutputs, type FmFacts } from './stored.ts';

export const [defaultMaxIter, defaultLambda] = [30, 1];
/** With fewer rows, the validation loss is too noisy to choose the number of epochs. */
export const minFmHoldoutRows = 2000;
/** Ten epochs, or fewer if they have a million rows: interactions show after a number of steps, not of epochs. */
export const choosePatience = ({ rows }: Samples): number => Math.min(10, Math.ceil(1e6 / rows));
/** A larger table is sharded over the hosts. */
const tableBudgetBytes = 2 ** 29;

export const fmOptions = {
  task: choice('task type; auto: inferred from the labels', [
    'auto',
    'classification',
    'regression',
  ]),
  nComponents: integer('number of factors per feature', { default: 16, min: 1, max: 1024 }),
  lambda: number('L2 regularization strength; if not given, it is tuned on a small table', {
    default: defaultLambda,
    min: 0,
    max: 1e6,
  }),
  learningRate: number('AdaGrad learning rate; divided by the root mean square of ‖x‖', {
    default: 0.25,
    min: 1e-20,
    max: 1000,
  }),
  minFactorCount: integer('features in fewer rows get a weight, but no factors', {
    min: 1,
    max: 1e9,
    defaultText: 'up to 32, as needed to leave 65,536 features with factors',
  }),
  batchSize: withAutoDefault(
    integer('rows per clock, summed over all partitions; every row takes a step', {
      min: 1,
      max: 1e9,
      defaultText:
        'rows / 128, less above 4 hosts; at least 32; at most 8192 with bsp or a sharded table',
    }),
  ),
  standardize: dataDependent(
    flag('standardize numeric features', true),
    'on, except for sparse data with small values',
  ),
  shuffle: dataDependent(
    flag('shuffle the rows once', true),
    'on, except for large data whose labels are in random order',
  ),
  ...validationOption,
  validationFraction: perRun(
    number('validation fraction, used to choose the number of epochs', {
      min: 0,
      max: 0.9,
      defaultText: `0.1; 0 with --max-iter or fewer than ${minFmHoldoutRows} rows`,
    }),
  ),
  cacheRows: integer(
    'replicate the factors of this many features, and shard the others over the hosts',
    {
      min: 1,
      max: 1e9,
      defaultText: 'what fits into 512 MiB',
    },
  ),
  ...classWeightOption,
  ...weightsOption,
};

export type FmOptions = OptionValues<typeof fmOptions>;
export type FmRequest = TrainRequest<Samples, FmOptions, FmFacts>;

/** `epochs`: the number that early stopping has chosen, if there are validation rows. */
export type FmChoices = Readonly<Record<'minFactorCount' | 'validationFraction', number>> & {
  readonly standardize: boolean;
  readonly epochs?: number;
  /** False in a checkpoint of an earlier release. */
  readonly carriesBestEpoch?: boolean;
};
export type ResolvedFmRequest = TrainRequest<Samples, Resolved<FmOptions, FmChoices>, FmFacts>;

/** The columns of the tables of frequent and of rare features. */
export function describeRows(data: Samples, nComponents: number) {
  const outputs = countOutputs(data);
  const describe = (hasFactors: number) => ({
    columns: countRowFloats(outputs, nComponents, hasFactors),
    accumulators: countAccumulators(outputs, hasFactors),
  });
  return { frequent: describe(1), rare: describe(0) };
}

export const countRowBytes = (data: Samples, { nComponents }: FmOptions): number =>
  align(4 * describeRows(data, nComponents).frequent.columns, 16);

/** The most features whose factors every host has. */
export const countReplicatedRows = (data: Samples, options: FmOptions): number =>
  options.cacheRows ?? Math.floor(tableBudgetBytes / countRowBytes(data, options));

/** True if each host ends up with a part of the model. */
export const shardsModel = (data: Samples, options: FmOptions, hosts: number): boolean =>
  hosts > 1 &&
  (options.cacheRows !== undefined || data.columns > countReplicatedRows(data, options));

/**
 * `copiesRows`: a push works on copies of its rows, which take memory, and which other pushes of the clock do not see.
 * Otherwise, the more hosts there are, the more often they must merge their steps.
 */
export function chooseBatchSize(
  { rows }: Samples,
  { batchSize }: FmOptions,
  { copiesRows = false, hosts = 1 } = {},
): number {
  const preferred = copiesRows
    ? Math.min(8192, Math.ceil(rows / 128))
    : Math.ceil(rows / Math.max(128, 32 * hosts));
  return Math.min(rows, batchSize ?? Math.max(32, preferred));
}

/** The entries of a clock in which pushes copy their rows. */
export const countBatchEntries = (data: Samples, options: FmOptions): number =>
  Math.ceil(
    (chooseBatchSize(data, options, { copiesRows: true }) * countEntries(data)) / data.rows,
  );

/** A row takes about 100 ns, and half a nanosecond for each byte of its parameters. */
export const estimateEpochNs = (data: Samples, options: FmOptions): number =>
  100 * data.rows + (countEntries(data) * countRowBytes(data, options)) / 2;

export function countUsefulWorkers(data: Samples, options: FmOptions, threads: number): number {
  const clocks = data.rows / chooseBatchSize(data, options);
  const work = { steps: defaultMaxIter * clocks, stepNs: estimateEpochNs(data, options) / clocks };
  return chooseWorkersForShortSteps(work, threads);
}

/** True if the default batches are too small to share among workers. */
export const trainsSerially = (data: Samples, options: FmOptions): boolean =>
  (options.batchSize ?? options.cacheRows) === undefined &&
  countUsefulWorkers(data, options, 2) === 1;

/**
 * The rows of the sharded table that a host may need at once. Besides the stale clocks: the current batch, the prefetched one,
 * and one that is being sent. Twice that for long rows.
 */
export const countRowsInFlight = (data: Samples, options: FmOptions, staleness: number): number =>
  2 * (staleness + 3) * countBatchEntries(data, options);
