// Principal components: the few directions in which rows vary most (Pearson 1901). The truncated SVD finds them without
// centring the columns, as latent semantic analysis does (Deerwester et al. 1990).
//
//   objective   `formula` below
//
// A row becomes z = Vᵀ y; with --whiten each component is divided by its standard deviation. A warm start begins with
// the model's components.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { defineModel } from '../../core/define.ts';
import type { TrainedModel } from '../../core/model.ts';
import {
  flag,
  integer,
  number,
  orShare,
  standardizeFlag,
  type OptionValues,
} from '../../core/options/options.ts';
import { perRun } from '../../core/options/per-run.ts';
import { lockStepUnusedOptions } from '../../core/options/unused.ts';
import { momentBytes } from '../../core/parallel/moments.ts';
import { countRowPartitions } from '../../core/parallel/partition-count.ts';
import { weightsOption } from '../../core/prepare/sample-weights.ts';
import { resolveThenTrain } from '../../core/settings/resolver.ts';
import type { SizeEstimate } from '../../core/train/size-estimate.ts';
import type { StateRules } from '../../store/stored-rules.ts';
import { chooseFactorPartitions, estimatePartitions } from '../partitions.ts';
import { codes, evaluate, predict } from './codes.ts';
import {
  assumedComponents,
  defaultComponents,
  directionBytes,
  maxComponents,
} from './directions.ts';
import { describeRefit } from './refit.ts';
import { defaultLimits, resolveComponents, trainComponents, type PcaFacts } from './train.ts';

export type { PcaFacts };
export { createDensityScorer, isSingular, raiseCovariance } from './likelihood.ts';

const options = {
  // A fraction is resolved once: an update has the saved number of components.
  nComponents: perRun(
    orShare(
      integer('number of components, or the fraction of variance to explain', {
        min: 1,
        max: maxComponents,
        defaultText: '10, or the number of features',
      }),
    ),
  ),
  whiten: flag('scale each component to unit variance', false),
  standardize: standardizeFlag('standardize numeric features to unit variance'),
  ...weightsOption,
};

const svdComponents = 2;

const svdOptions = {
  nComponents: integer('number of components', {
    min: 1,
    max: maxComponents,
    defaultText: `${svdComponents}, or the number of features`,
  }),
  ...weightsOption,
};

function estimateBytes(sizeEstimate: SizeEstimate<Samples>, requested: number): number {
  const nComponents =
    requested < 1 ? Math.min(assumedComponents, sizeEstimate.data.columns) : requested;
  const partitions = estimatePartitions(sizeEstimate);
  return momentBytes(sizeEstimate) + directionBytes(sizeEstimate, { nComponents, partitions });
}

const common = {
  traits: { duration: 'short' },
  nextSteps: [
    ['explain', '', 'component loadings'],
    ['predict', 'FILE', 'predict new rows'],
  ],
  rebalancing: 'portable',
  purpose: 'patterns',
  input: 'samples',
  labels: 'none',
  defaultMaxIter: defaultLimits.maxIter,
  tol: number('stop when ‖C v − θ v‖ ≤ tolerance · θ for each direction v of variance θ', {
    default: defaultLimits.tol,
    min: 0,
  }),
  unused: () => lockStepUnusedOptions,
  mustNotSpill: () => undefined,
  countPartitions: countRowPartitions,
  choosePartitions: chooseFactorPartitions,
  state(stored: StateRules) {
    const [count, features] = [stored.count('nComponents', 1), stored.count('features', 1)];
    stored.numbers('variances');
    stored.floats('components', [count, features]);
    stored.floats('means', [features]);
    stored.floats('scales', [features]);
  },
  // Components must stay orthonormal, so absent columns cannot keep their values.
  axes: (from: TrainedModel<PcaFacts>) => ({
    refit: describeRefit(from),
    tensors: { components: { column: 1 }, means: { column: 0 }, scales: { column: 0, initial: 1 } },
    scaling: {},
  }),
  predict,
  factors: 'components',
  codes,
  evaluate,
} as const;

export const pca = defineModel<'samples', typeof options, PcaFacts>({
  ...common,
  name: 'pca',
  summary: 'principal component analysis',
  formula: [
    '(1/n) Σ_i w_i ‖y_i − V Vᵀ y_i‖²',
    'y = s (x − mean), VᵀV = 1; s = 1, or 1/std of numeric features with --standardize',
    'w_i: sample weight, with mean 1',
  ].join('\n'),
  everyday: ['nComponents', 'standardize', 'sampleWeight'],
  options,
  refuseWarmStart: ({ nComponents = 1 }) =>
    nComponents < 1 ? 'the number of components depends on the data' : undefined,
  needs: (estimate, { nComponents = defaultComponents }) => estimateBytes(estimate, nComponents),
  train: resolveThenTrain(
    resolveComponents<OptionValues<typeof options>>(defaultComponents),
    (session, request) =>
      trainComponents(session, { ...request, options: { ...request.options, isCentred: true } }),
  ),
});

const uncentred = { whiten: false, standardize: false, isCentred: false };

export const truncatedSvd = defineModel<'samples', typeof svdOptions, PcaFacts>({
  ...common,
  name: 'truncated-svd',
  summary: 'truncated SVD: PCA without centering',
  otherNames: ['lsa'],
  formula: ['(1/n) Σ_i w_i ‖x_i − V Vᵀ x_i‖²', 'VᵀV = 1; w_i: sample weight, with mean 1'].join(
    '\n',
  ),
  everyday: ['nComponents', 'sampleWeight'],
  options: svdOptions,
  needsOrigin: 'truncated-svd does not center the columns',
  needs: (estimate, { nComponents = svdComponents }) => estimateBytes(estimate, nComponents),
  train: resolveThenTrain(
    resolveComponents<OptionValues<typeof svdOptions>>(svdComponents),
    (session, request) =>
      trainComponents(session, { ...request, options: { ...request.options, ...uncentred } }),
  ),
});
