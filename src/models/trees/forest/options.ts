// The options of the three models that forest's code trains, and what they mean for the trees.
import { msg } from '../../../base/message.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import {
  choice,
  dataDependent,
  flag,
  integer,
  number,
  orShare,
  withWords,
  type OptionValues,
} from '../../core/options/options.ts';
import { perRun } from '../../core/options/per-run.ts';
import { intervalOption } from '../../core/options/regression-loss.ts';
import { lockStepUnusedOptions, type Unused } from '../../core/options/unused.ts';
import { classWeightOption } from '../../core/prepare/class-weights.ts';
import { weightsOption } from '../../core/prepare/sample-weights.ts';
import { allWords, maxFeaturesOption } from '../feature-count.ts';
import type { EncodingSettings } from '../target-encoding/statistics.ts';

const treeCountOption = {
  nEstimators: perRun(
    integer('number of trees: more are slower, but do not overfit', {
      default: 100,
      min: 1,
      max: 10_000,
    }),
  ),
};

const defineTreeOptions = (defaultTexts: Readonly<Record<'leaf' | 'features', string>>) => ({
  task: choice('task type; auto: inferred from the labels', [
    'auto',
    'classification',
    'regression',
  ]),
  maxDepth: withWords(
    integer('maximum tree depth; 0: no limit', { default: 0, min: 0, max: 1000 }),
    { none: 0 },
  ),
  minSamplesLeaf: number('minimum number of rows in a leaf', {
    above: 0,
    max: 1e9,
    defaultText: defaultTexts.leaf,
  }),
  minSamplesSplit: orShare(
    integer('minimum number of distinct rows in a node that is split: a count or a fraction', {
      min: 2,
      max: 1e9,
    }),
  ),
  maxFeatures: maxFeaturesOption(defaultTexts.features),
  maxLeafNodes: integer('maximum number of leaves per tree, grown best first', {
    min: 2,
    max: 1e9,
  }),
  minWeightFractionLeaf: number("minimum weight of a leaf, as a fraction of the tree's total", {
    min: 0,
    max: 0.5,
  }),
  minImpurityDecrease: number(
    "minimum decrease of the impurity by a split, times the node's share of the rows",
    { min: 0, max: 1e30 },
  ),
  ccpAlpha: number(
    'cost-complexity pruning: a branch stays if it decreases the impurity by more than this per split',
    { min: 0, max: 1e30 },
  ),
  criterion: withWords(
    dataDependent(
      choice('impurity measure', ['gini', 'entropy', 'squared_error', 'poisson']),
      'gini; squared_error for regression',
    ),
    { log_loss: 'entropy', friedman_mse: 'squared_error' },
  ),
  ...classWeightOption,
});

const defineSamplingOptions = (bootstrap: boolean) => ({
  bootstrap: dataDependent(
    flag('grow each tree on rows drawn with replacement, not on all rows', bootstrap),
    bootstrap ? 'yes' : 'no',
  ),
  maxSamples: withWords(
    orShare(integer('rows drawn for each tree: a count or a fraction', { min: 2, max: 1e9 })),
    // JavaScript cannot tell 1 from 1.0, and a tree of one row is useless.
    { ...allWords, '1': 'all' },
  ),
  ...intervalOption,
});

export const randomForestOptions = {
  ...treeCountOption,
  ...defineTreeOptions({
    leaf: '1; for regression 5 or 2, whichever validates better; more if the forest would lose to a constant',
    features:
      'the square root of the number of features; for regression a third or all, whichever validates better',
  }),
  ...defineSamplingOptions(true),
  ...weightsOption,
};

export const extraTreesOptions = {
  ...treeCountOption,
  ...defineTreeOptions({ leaf: 'one row', features: 'sqrt; all for regression' }),
  ...defineSamplingOptions(false),
  ...weightsOption,
};

export const decisionTreeOptions = {
  ...defineTreeOptions({ leaf: 'one row', features: 'all' }),
  splitter: choice('best: the best threshold of each feature; random: a random one', [
    'best',
    'random',
  ]),
  ...weightsOption,
};

/** The options of any of the three, completed by its fixed settings. */
export type ForestOptions = EncodingSettings &
  OptionValues<typeof randomForestOptions> &
  Pick<OptionValues<typeof decisionTreeOptions>, 'splitter'> & {
    readonly model: string;
    /** False: several numeric targets count in their own units. */
    readonly scaleTargets?: boolean;
    /** False: `minSamplesLeaf` is a sum of weights in their own unit. */
    readonly scaleLeaves?: boolean;
    /** True: a row counts towards `minSamplesLeaf` by its class weight. */
    readonly weighsLeaves?: boolean;
    /** True: only the root of a tree ranks categories. */
    readonly ranksOnce?: boolean;
  };

/** The settings that rules and trials choose. Without a bootstrap, leaves have no minimum by default. */
export type TreeShape = Pick<ForestOptions, 'minSamplesLeaf'> & {
  readonly maxFeatures: NonNullable<ForestOptions['maxFeatures']>;
};

export const hasExactThresholds = ({ model, splitter }: Partial<ForestOptions>): boolean =>
  model === 'decision-tree' && splitter !== 'random';

export const isBootstrapped = ({ bootstrap = false }: Partial<ForestOptions>): boolean => bootstrap;

/** The draws of a tree from so many rows; 0 if it takes each row once. */
export function countDraws(options: Partial<ForestOptions>, rows: number): number {
  const { maxSamples = 'all' } = options;
  if (!isBootstrapped(options)) return 0;
  if (maxSamples === 'all') return rows;
  return maxSamples < 1 ? Math.max(1, Math.round(maxSamples * rows)) : maxSamples;
}

export function listUnusedForestOptions(
  options: Partial<ForestOptions>,
  { rows, labels, targets }: Samples,
): Unused<keyof ForestOptions> {
  const { task, minSamplesLeaf = 1, criterion } = options;
  const isNumber = (targets?.[0]?.labels ?? labels) === 'number';
  return {
    ...lockStepUnusedOptions,
    tol: 'because it grows a fixed number of trees',
    classWeight: task === 'regression' && msg`with --task regression`,
    minSamplesLeaf:
      minSamplesLeaf < 1 &&
      `below 1, because it is a number of rows: for that fraction, pass ${Math.ceil(minSamplesLeaf * rows)}`,
    criterion:
      isNumber !== (criterion === 'squared_error' || criterion === 'poisson') &&
      `${criterion} for ${isNumber ? 'regression' : 'classification'}`,
    maxSamples: !isBootstrapped(options) && msg`without --bootstrap`,
  };
}
