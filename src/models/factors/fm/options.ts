// The options of fm, and the defaults that follow from the size of the data.
import { classWeightOption } from '../../core/class-weights.ts';
import { chooseWorkersForShortSteps } from '../../../base/threads.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { align } from '../../../engine/memory/address.ts';
import { validationOption } from '../../core/holdout.ts';
import type { TrainRequest } from '../../core/model.ts';
import {
  choice,
  dataDependent,
  flag,
  integer,
  number,
  type OptionValues,
} from '../../core/options.ts';
import { countEntries } from '../../core/run.ts';
import { weightsOption } from '../../core/sample-weights.ts';
import { countOutputs } from './stored.ts';

export const defaultPasses = 30;
/** With fewer rows, the validation loss is too noisy to choose the number of epochs. */
export const minFmHoldoutRows = 2000;
/** A host caches as many rows as fit into this beside its own. Optimizer state and pending gradients come on top. */
const tableBudgetBytes = 2 ** 29;

export const fmOptions = {
  task: choice('task type; auto: inferred from the labels', [
    'auto',
    'classification',
    'regression',
  ]),
  nComponents: integer('number of factors per feature', { default: 16, min: 1, max: 1024 }),
  lambda: number('L2 regularization strength: larger values give a simpler model', {
    default: 1,
    min: 0,
    max: 1e6,
  }),
  learningRate: number('AdaGrad learning rate; divided by the root mean square of ‖x‖', {
    default: 0.25,
    min: 1e-20,
    max: 1000,
  }),
  batchSize: integer('mini-batch size, summed over all partitions', {
    min: 1,
    max: 1e9,
    defaultText: 'rows / 128, from 32 to 8192',
  }),
  standardize: dataDependent(
    flag('standardize numeric features', true),
    'on, except for sparse data with small values',
  ),
  shuffle: dataDependent(
    flag('shuffle the rows once', true),
    'on, except for large data whose labels are in random order',
  ),
  ...validationOption,
  validationFraction: number('validation fraction, used to choose the number of epochs', {
    min: 0,
    max: 0.9,
    defaultText: `0.1; 0 with --max-iter or fewer than ${minFmHoldoutRows} rows`,
  }),
  cacheRows: integer(
    "shard the table over the hosts, and cache this many of the others' features",
    {
      min: 1,
      max: 1e9,
      defaultText: 'what fits into 512 MiB per host, and at least the batches in flight',
    },
  ),
  ...classWeightOption,
  ...weightsOption,
};

export type FmOptions = OptionValues<typeof fmOptions>;
export type FmRequest = TrainRequest<Samples, FmOptions>;

export const chooseBatchSize = ({ rows }: Samples, { batchSize }: FmOptions): number =>
  Math.min(rows, batchSize ?? Math.max(32, Math.min(8192, Math.ceil(rows / 128))));

export const countBatchEntries = (data: Samples, options: FmOptions): number =>
  Math.ceil((chooseBatchSize(data, options) * countEntries(data)) / data.rows);

/** True if the table is no larger than a mini-batch, so that the optimizer state of AdaRevision costs little. */
export const affordsRevision = (data: Samples, options: FmOptions): boolean =>
  data.columns <= countBatchEntries(data, options);

export const countRowBytes = (data: Samples, { nComponents }: FmOptions): number =>
  align(4 * countOutputs(data) * (nComponents + 1), 16);

/** A row takes about 100 ns, and 1 ns for each byte of its embeddings. */
export function countUsefulWorkers(data: Samples, options: FmOptions, threads: number): number {
  const rows = chooseBatchSize(data, options);
  const stepNs = 100 * rows + countBatchEntries(data, options) * countRowBytes(data, options);
  return chooseWorkersForShortSteps({ steps: (defaultPasses * data.rows) / rows, stepNs }, threads);
}

/** True if the default batches are too small to share among workers. */
export const trainsSerially = (data: Samples, options: FmOptions): boolean =>
  (options.batchSize ?? options.cacheRows) === undefined &&
  countUsefulWorkers(data, options, 2) === 1;

export const chooseHeldOut = ({ data, passes, validation, options }: FmRequest): number =>
  options.validationFraction ??
  ((passes ?? validation) === undefined && data.rows >= minFmHoldoutRows ? 0.1 : 0);

type Execution = Readonly<Record<'hosts' | 'staleness', number>>;

/**
 * The cache rows that one mini-batch per clock needs. Besides the stale clocks: the current batch, the prefetched one, and one
 * that is being sent. Twice that for long rows.
 */
export const countRowsInFlight = (
  data: Samples,
  options: FmOptions,
  { hosts, staleness }: Execution,
) => Math.ceil((2 * (staleness + 3) * countBatchEntries(data, options)) / hosts);

/** Undefined if every host has the whole table. */
export function chooseCacheRows(
  data: Samples,
  options: FmOptions,
  execution: Execution,
): number | undefined {
  if (execution.hosts === 1) return undefined;
  const affordable = Math.floor(tableBudgetBytes / countRowBytes(data, options));
  if (data.columns <= affordable) return options.cacheRows;
  const spare = affordable - Math.ceil(data.columns / execution.hosts);
  const wanted = Math.max(spare, countRowsInFlight(data, options, execution));
  return options.cacheRows ?? Math.min(data.columns, wanted);
}
