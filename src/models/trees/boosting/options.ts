// The options of boosting, and the defaults that depend on the data.
import { classWeightOption } from '../../core/prepare/class-weights.ts';
import { evalMetricOption, validationOption } from '../../core/holdout/holdout.ts';
import {
  withCode,
  withForm,
  withShorthands,
  withAliases,
  withWords,
  dataDependent,
  choice,
  flag,
  integer,
  number,
  orAuto,
  text,
  type OptionValues,
} from '../../core/options/options.ts';
import { perRun } from '../../core/options/per-run.ts';
import { intervalOption, lossOptions } from '../../core/options/regression-loss.ts';
import { classMarginsOption } from '../../core/prepare/base-margin.ts';
import { weightsOption } from '../../core/prepare/sample-weights.ts';
import { maxFeaturesOption } from '../feature-count.ts';
import type { EncodingSettings } from '../target-encoding/statistics.ts';
import type { CustomObjective } from '../../core/options/custom-objective.ts';

/**
 * Tables with at most this many rows are easily overfitted. They get smaller trees, and more thorough trials.
 */
export const smallRows = 10_000;
/** From this many rows on, `earlyStopping: 'auto'` grows all explicit rounds. */
export const exactRoundsRows = 15_000;
/** Below this many rows, a trial still chooses the default number of rounds. */
export const largeRows = 200_000;
/** `usual`: default number of rounds. `found`: maximum number of rounds when a trial training chooses it. */
export const rounds = { usual: 200, found: 500 };
/** Default depths; `small` was tuned on half of the data sets in bench/peers/scripts/tables.R. Trials try `deep` and `coarse`. */
export const depths = { usual: 6, small: 5, deep: 8, coarse: 4 };
/** The share of the columns that a tree samples, for classification on small tables. */
export const smallTableShare = 0.5;
/** Deeper trees and all columns are tried only up to this many rows × columns × classes, so that trials take seconds. */
export const maxTrialCells = 500_000;
/** The minimum leaf of the coarse trees that regression tries. */
export const coarseRowsPerLeaf = 20;
/**
 * Default minimum weight of a leaf. It is lower with many classes: a row weighs 2p (1 − p), and the class probability
 * p is then small, so leaves of a few rows would never reach the usual minimum.
 */
export const defaultMinLeaf = { usual: 1, ofMany: 0.1, classes: 10 };
/** The default minimum leaf if Huber's δ follows the residuals. Smaller leaves memorize outliers while δ is still large. */
export const robustRowsPerLeaf = 5;
/** A ranking with fewer rows has a smaller minimum, in proportion: its Hessians are a few hundredths per row. */
export const smallRankingRows = 1000;

const depthLimit = 30;
export const defaultPatience = 20;

const classification = { sets: { task: 'classification' } };
const regression = (loss: string) => ({ sets: { task: 'regression', loss } });
const absoluteError = { sets: { ...regression('quantile').sets, quantile: 0.5 } };

/** XGBoost's objectives. */
const objectives = {
  'binary:logistic': classification,
  'multi:softprob': classification,
  'multi:softmax': classification,
  'reg:squarederror': regression('squared_error'),
  'reg:absoluteerror': absoluteError,
  'reg:quantileerror': regression('quantile'),
  'reg:gamma': regression('gamma'),
  'reg:tweedie': regression('tweedie'),
  'count:poisson': regression('poisson'),
  'rank:ndcg': { sets: { task: 'ranking' } },
};

export const options = {
  nEstimators: perRun(
    integer('number of boosting rounds; each adds one tree, or one per class for multiclass', {
      min: 1,
      max: 100_000,
      defaultText: `${rounds.usual}, or up to ${rounds.found} if --early-stopping chooses the number`,
    }),
  ),
  task: choice(
    'task type; auto: inferred from the labels; ranking: learning to rank within groups',
    ['auto', 'classification', 'regression', 'ranking'],
  ),
  group: text('ranking: query group column', {
    placeholder: 'COLUMN',
    defaultText: 'qid',
  }),
  top: integer('ranking: NDCG cutoff', { default: 10, min: 1, max: 1000 }),
  quantile: withAliases(
    withForm(
      number(
        'regression: predict this quantile instead of the mean, or several, as in 0.1,0.5,0.9',
        {
          above: 0,
          max: 0.9999,
        },
      ),
      'levels',
    ),
    {
      quantileAlpha: {},
      alpha: {
        requires: { loss: 'quantile' },
        peerDefault: 0.9,
        hint: 'use regAlpha for L1 regularization, or delta for the Huber loss',
      },
    },
  ),
  ...lossOptions,
  loss: withAliases(
    withCode<CustomObjective>()(
      withShorthands(
        dataDependent(
          { ...lossOptions.loss, help: 'regression loss, or a module with a custom objective' },
          'squared_error; tweedie for heavily skewed targets',
        ),
        { log_loss: classification, absolute_error: absoluteError },
      ),
    ),
    { objective: { values: objectives } },
  ),
  power: withAliases(lossOptions.power, { tweedieVariancePower: {} }),
  ...intervalOption,
  learningRate: withAliases(
    number('shrinkage of each tree: smaller values need more rounds, and often generalize better', {
      default: 0.1,
      above: 0,
      max: 1,
    }),
    { eta: {} },
  ),
  maxDepth: withWords(
    integer('maximum tree depth', {
      min: 1,
      max: depthLimit,
      defaultText: `${depths.usual}; ${depths.small} on small data sets; ${depths.coarse} or ${depths.deep} if that validates better`,
    }),
    { none: depthLimit, 0: depthLimit },
  ),
  maxLeaves: withAliases(
    withWords(
      integer(
        'maximum number of leaves per tree, grown best first; 0: as many as --max-depth allows',
        {
          default: 0,
          min: 0,
          max: 65_536,
        },
      ),
      { none: 0 },
    ),
    { maxLeafNodes: { defaults: { maxDepth: depthLimit } } },
  ),
  minChildWeight: number('minimum sum of Hessians in a leaf; 1 per row for squared loss', {
    above: 0,
    max: 1e30,
    defaultText: `${defaultMinLeaf.usual}, falling to ${defaultMinLeaf.ofMany} from ${defaultMinLeaf.classes / 2} to ${defaultMinLeaf.classes} classes; ${robustRowsPerLeaf} for the Huber loss without --delta; for regression ${coarseRowsPerLeaf} if that validates better; with --loss poisson or tweedie that of a typical row; less for a small ranking`,
  }),
  minSamplesLeaf: integer('minimum number of rows in a leaf, whatever their weights', {
    min: 1,
    max: 1e9,
  }),
  regLambda: withAliases(
    number('L2 regularization of leaf values', {
      min: 0,
      max: 1e30,
      defaultText: '1; with --loss poisson or tweedie the Hessian of a typical row',
    }),
    { l2Regularization: {} },
  ),
  regAlpha: number('L1 regularization of leaf values', { min: 0, max: 1e30 }),
  gamma: withAliases(number('minimum gain of a split, as in XGBoost', { min: 0, max: 1e30 }), {
    minSplitLoss: {},
  }),
  maxDeltaStep: number('maximum absolute value of a leaf before the learning rate; 0: no limit', {
    min: 0,
    max: 1e30,
    defaultText:
      '3 / η, and at most 1.5 / η², at the learning rate η; no limit for the squared, Huber and quantile losses',
  }),
  subsample: number('fraction of rows sampled per round', { default: 1, above: 0, max: 1 }),
  colsampleBytree: number('fraction of features sampled per tree', {
    above: 0,
    max: 1,
    defaultText:
      '1; for classification on small data sets without ' +
      `--max-depth, ${smallTableShare}, or all if that validates better`,
  }),
  // 1 is the default of the histogram classes and of XGBoost, where it is a fraction.
  maxFeatures: withAliases(maxFeaturesOption("all of the tree's", { '1': 'all' }), {
    colsampleBynode: {},
  }),
  growPolicy: dataDependent(
    choice('which leaf is split next, up to --max-leaves: the best one, or the shallowest', [
      'lossguide',
      'depthwise',
    ]),
    'lossguide',
  ),
  importanceType: dataDependent(
    choice(
      "what featureImportances measures: the gain or the Hessians (cover) of a feature's splits, in total or on average, or their number (weight)",
      ['total_gain', 'gain', 'total_cover', 'cover', 'weight'],
    ),
    'total_gain',
  ),
  interactionConstraints: withForm(
    text('interaction constraints: groups of features that can interact', {
      placeholder: 'A,B;C,D',
    }),
    'groups',
  ),
  validationFraction: perRun(
    number('validation fraction for early stopping', {
      default: 0,
      min: 0,
      max: 0.9,
    }),
  ),
  earlyStopping: perRun(
    orAuto(
      dataDependent(
        flag('first choose the number of rounds on a 20% validation set', true),
        'on with --early-stopping-rounds; otherwise on, except for large data sets and with --n-estimators',
      ),
    ),
  ),
  earlyStoppingRounds: perRun(
    withAliases(
      withWords(
        integer('early stopping: rounds without improvement on the validation set; 0: never stop', {
          defaultText: `${defaultPatience}`,
          min: 0,
          max: 100_000,
        }),
        { none: 0, false: 0 },
      ),
      { nIterNoChange: {} },
    ),
  ),
  ...validationOption,
  // The loss of a ranking is 1 − NDCG.
  evalMetric: withCode<(...args: never[]) => unknown>()(
    withShorthands(
      {
        ...evalMetricOption.evalMetric,
        help: 'validation metric for early stopping, or a module with a custom one',
      },
      {
        ndcg: { sets: { task: 'ranking', evalMetric: 'loss' } },
      },
    ),
  ),
  monotoneConstraints: withForm(
    text(
      'monotonic constraints: features in which the prediction can only increase (+) or decrease (-)',
      {
        placeholder: 'A:+,B:-',
      },
    ),
    'signs',
  ),
  ...classWeightOption,
  scalePosWeight: number('binary classification: weight of the positive class', {
    min: 1e-9,
    max: 1e9,
    defaultText: '1',
  }),
  ...weightsOption,
  ...classMarginsOption,
};

export type Options = Omit<OptionValues<typeof options>, 'task'> & { readonly task: string };

/** The settings that rules and trials choose. */
export type BoostSettings = EncodingSettings &
  Pick<Options, 'loss'> &
  Readonly<Record<ChosenNumber, number>> & {
    readonly earlyStopping: boolean;
    /** The rounds that early stopping has chosen, up to `nEstimators`. */
    readonly rounds?: number;
    /** The share of what those rounds would fit that a warm start keeps. */
    readonly updateShare?: number;
    /** The Hessian of a typical row, if a rule has chosen the Tweedie loss. `minChildWeight` and `regLambda` then count rows. */
    readonly hessianUnit?: number;
    /** The most leaves of a tree, if the user has set neither `maxDepth` nor `maxLeaves`. */
    readonly leafLimit?: number;
    /** Replaces `smallTableShare`. */
    readonly sampledShare?: number;
    /** The run numbers of a checkpoint that lie unused before the training. */
    readonly skippedRuns?: number;
  };

type ChosenNumber =
  | 'nEstimators'
  | 'earlyStoppingRounds'
  | 'maxDepth'
  | 'colsampleBytree'
  | 'minChildWeight'
  | 'regLambda';

/** Options that describe the trees completely. */
export type TreeOptions = Options & Pick<BoostSettings, ChosenNumber | 'leafLimit'>;
