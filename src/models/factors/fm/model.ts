// fm: factorization machines (Rendle 2010) for classification and regression.
//
// The penalty on a feature's factors has two terms. The first grows like the noise in their gradient, so frequent
// features learn only interactions that stand out from it. The second keeps rare features from memorizing their rows.
// In predictions, the interactions clip outliers beyond the range of the training rows: a product of two would be
// extrapolated quadratically.
import { findTensor, type Axes } from '../../core/warm-start/axes.ts';
import { defineModel } from '../../core/define.ts';
import { labellingForTask } from '../../core/prepare/labels.ts';
import type { TrainedModel } from '../../core/model.ts';
import { countEntries } from '../../core/train/run.ts';
import type { SizeEstimate } from '../../core/train/size-estimate.ts';
import { throwWarmStartError } from '../../core/warm-start/warm-start-checks.ts';
import { estimateStandardizeBytes } from '../../linear/shared/scaled-rows.ts';
import { fetchRows } from './fetch-rows.ts';
import { factorRule } from './layout.ts';
import {
  countBatchEntries,
  countReplicatedRows,
  countRowBytes,
  defaultLambda,
  defaultMaxIter,
  fmOptions,
  minFmHoldoutRows,
  shardsModel,
  type FmOptions,
} from './options.ts';
import { chooseFmPartitions } from './parallelism.ts';
import { predictFm } from './predict.ts';
import { hasRandomOrder } from './row-order.ts';
import { widenScales } from './scaling.ts';
import { checkFmState, countOutputs, type FmFacts } from './stored.ts';
import { trainFm } from './train.ts';
import { msg } from '../../../base/message.ts';
import { countSharedOnes } from '../../../engine/dataset/shared-ones.ts';

export type { FmFacts };

function declareAxes(from: TrainedModel<FmFacts>, options: FmOptions): Axes {
  const { classes, nComponents } = from.facts;
  const isScaled = findTensor(from, 'scales') !== undefined;
  if (options.standardize === !isScaled)
    throwWarmStartError(
      `the model's features are ${isScaled ? '' : 'not '}standardized`,
      isScaled ? msg`remove --no-standardize` : msg`remove --standardize`,
    );
  if (nComponents !== options.nComponents)
    throwWarmStartError(
      `the model has rank ${nComponents}, not ${options.nComponents}`,
      msg`pass --n-components ${nComponents}`,
    );
  const scaling = {
    centres: { column: 0 },
    scales: { column: 0, initial: 1 },
    peaks: { column: 0 },
    featureRows: { column: 0 },
  };
  const common = {
    sharedParameters: 'updated factors of the other columns',
    scaling: { centres: 'centres', constantScale: 1 },
    adapt: widenScales,
  };
  return classes.length > 2
    ? {
        tensors: { ...scaling, embeddings: { column: 0, class: 1 }, intercept: { class: 0 } },
        ...common,
      }
    : { tensors: { ...scaling, embeddings: { column: 0 } }, fixedClasses: true, ...common };
}

function estimateBytes({ data, threads, hosts = 1 }: SizeEstimate, options: FmOptions): number {
  const { columns } = data;
  const rowBytes = countRowBytes(data, options);
  const entries = hosts * countEntries(data);
  // The counts are not known yet, but no more features can have enough occurrences.
  const { features, minCount } = factorRule;
  const frequent = Math.min(
    columns,
    Math.max(features, entries / (options.minFactorCount ?? minCount)),
  );
  const replicated = Math.min(frequent, countReplicatedRows(data, options));
  const rareBytes = Math.min(columns, entries) * (16 + 8 * countOutputs(data));
  // On several hosts a replica has a base, and a shard has its reducer's state and is fetched once more.
  const tableBytes =
    hosts === 1
      ? frequent * rowBytes + rareBytes
      : 2 * (replicated * rowBytes + rareBytes) + (4 * (frequent - replicated) * rowBytes) / hosts;
  const copiedBytes = 2 * Math.min(countBatchEntries(data, options), threads * frequent) * rowBytes;
  const modelRows = shardsModel(data, options, hosts) ? columns / hosts : columns;
  const modelBytes = 4 * modelRows * countOutputs(data) * (options.nComponents + 1);
  // By default, ones are not scaled.
  const standardize = options.standardize ?? countSharedOnes(data) === 0;
  return (
    tableBytes +
    copiedBytes +
    modelBytes +
    16 * columns +
    estimateStandardizeBytes(data, { standardize })
  );
}

export const fm = defineModel<'samples', typeof fmOptions, FmFacts>({
  name: 'fm',
  summary: 'factorization machine, for clicks and recommendations',
  traits: { family: 'factorization', stepUnit: 'epoch', isBlackBox: true },
  classPrefix: 'FM',
  formula: [
    '(1/n) Σ_i c_i loss(y_i, b + Σ_j w_j x_ij + Σ_{j<k} ⟨v_j, v_k⟩ x_ij x_ik)',
    'loss: log loss, or half the squared error; c_i: sample weight times class weight',
    'reported as the mean over the last epoch, without the regularization term',
  ].join('\n'),
  purpose: 'column',
  everyday: ['nComponents', 'lambda', 'maxIter', 'task', 'sampleWeight'],
  input: 'samples',
  rebalancing: 'exact',
  labelsBy: ({ task = 'auto' }) => labellingForTask(String(task)),
  options: fmOptions,
  linkedSettings: [['epochs', 'maxIter', 'validation', 'validationFraction']],
  defaultMaxIter,
  unused: () => ({ tol: 'because it stops by the validation loss' }),
  takesManyCategories: () => true,
  hasRatingIds: true,
  columnJudge: 'linear',
  // Larger tables stop early. In a warm start, a penalty that suits the batch would erase what the model has learned.
  scalePenalty: ({ data, isWarmStart }, factor) =>
    data.rows >= minFmHoldoutRows || isWarmStart ? undefined : { lambda: factor * defaultLambda },
  prefersPartitionPerWorker: true,
  defaultStalenessMax: 1,
  shuffles: ({ shuffle }) => shuffle !== false,
  skipsShuffle: async (session, { data, options }) =>
    options['shuffle'] === undefined &&
    data.targets === undefined &&
    (await hasRandomOrder(session, data)),
  choosePartitions: chooseFmPartitions,
  spreads: ({ storage }) => storage === 'csr',
  mustNotSpill: () => undefined,
  needs: estimateBytes,
  state: checkFmState,
  axes: declareAxes,
  sampleWeights: { byClass: true },
  train: trainFm,
  predict: predictFm,
  predictsByRows: ['embeddings'],
  servesByRows: ['embeddings'],
  fetchShards: fetchRows,
});
