// Plans the trials (tune.ts), which choose the number and shape of the trees on part of the rows. Large tables gain little from
// them and pay most, so the trials fade out with size: their candidates, and then their result, approach the defaults.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { countEffectiveRows } from '../../core/prepare/sample-weights.ts';
import {
  defaultPatience,
  coarseShape,
  largeRows,
  maxTrialCells,
  rounds,
  smallRows,
  trialDepth,
  type Options,
} from './options.ts';
import { fitTreeSize, interpolate, selectRamp } from './shape.ts';
import type { BoostOptions } from './worker-group.ts';

type RoundOptions = Pick<
  Options,
  | 'earlyStopping'
  | 'evalMetric'
  | 'task'
  | 'nEstimators'
  | 'earlyStoppingRounds'
  | 'validationFraction'
>;
type Size = Pick<Samples, 'rows' | 'weights'>;

/**
 * An explicit patience asks for early stopping at any size. Without one, an explicit number of rounds is exact, unless rows
 * are held out. `auto`: early stopping, except on large data.
 */
export function resolveEarlyStopping(options: RoundOptions): boolean | 'auto' {
  const { earlyStopping, nEstimators, earlyStoppingRounds, validationFraction } = options;
  if (earlyStoppingRounds === 0) return false;
  if (earlyStopping !== undefined) return earlyStopping;
  if (earlyStoppingRounds !== undefined) return true;
  return nEstimators !== undefined && validationFraction === 0 ? false : 'auto';
}

/** 0 if the validation set, a fraction `held` of the rows, is only monitored. */
export const choosePatience = (options: RoundOptions, held: number): number =>
  options.earlyStoppingRounds ??
  (held > 0 && resolveEarlyStopping(options) === false ? 0 : defaultPatience);

/** How far the number of rounds moves from a trial's choice (0) to the maximum (1). `--n-estimators` takes over sooner, and twice as fast. */
function measureFade(options: RoundOptions, data: Size, isLegacy: boolean): number {
  const { evalMetric, nEstimators } = options;
  if (evalMetric !== 'loss' || resolveEarlyStopping(options) === true) return 0;
  const [ramp, rows] = [selectRamp(isLegacy), countEffectiveRows(data)];
  if (nEstimators === undefined && !isLegacy) return ramp(rows, largeRows);
  return Math.min(1, 2 * ramp(rows, smallRows));
}

/** True if a trial training has a say in the number of trees. */
export const tunesRounds = (options: RoundOptions, data: Size, isLegacy = false): boolean =>
  resolveEarlyStopping(options) !== false &&
  options.task !== 'ranking' &&
  measureFade(options, data, isLegacy) < 1;

/** 0 for a small table, up to 1 for one whose trials must be cheap. A `--eval-metric` metric asks for thorough ones. */
const measureSize = ({ evalMetric }: RoundOptions, data: Size): number =>
  evalMetric === 'loss' ? selectRamp(false)(countEffectiveRows(data), smallRows) : 0;

export const countMaxRounds = (options: RoundOptions, data: Size, tunes: boolean): number =>
  options.nEstimators ??
  Math.round(interpolate(rounds.found, rounds.usual, tunes ? measureSize(options, data) : 1));

export type TrialPlan = {
  /** Other shapes. They are tried in turn, each applied to the best options so far. */
  readonly alternatives: readonly Partial<BoostOptions>[];
  /** A last shape, for noisy targets. Without other alternatives it is tried only if the first trial overfits. */
  readonly coarse: Partial<BoostOptions> | undefined;
  /** A round of a trial stands for this many rounds, and has that multiple of the learning rate. */
  readonly speedup: number;
  /** See `measureFade`. */
  readonly fade: number;
  /** The number of folds on which each shape is validated. */
  readonly folds: number;
};

/** The learning rate up to which trials are sped up, and the largest speedup. */
const [maxTrialRate, maxSpeedup] = [0.3, 3];

export function planTrials(
  data: Samples,
  given: Options,
  {
    usual,
    isLegacy,
    folds,
  }: Pick<TrialPlan, 'folds'> & { readonly usual: BoostOptions; readonly isLegacy: boolean },
): TrialPlan {
  const size = measureSize(given, data);
  const cells = data.rows * data.columns * Math.max(1, data.classes.length);
  const cost = Math.max(size, selectRamp(isLegacy)(cells, maxTrialCells));
  const deeper = fitTreeSize(data, interpolate(2 ** trialDepth, usual.leaves, cost));
  const wider = { columnSample: interpolate(1, usual.columnSample, cost) };
  const isSizeOpen = given.maxDepth === undefined && given.maxLeaves === 0;
  // Several folds are not worth spending on trees with more leaves than there are rows.
  const triesDeeper = folds === 1 || data.rows > 2 ** trialDepth;
  const alternatives = [
    ...(isSizeOpen && triesDeeper ? [deeper] : []),
    ...(given.colsampleBytree === undefined && usual.columnSample < 1 ? [wider] : []),
  ];
  const fade = measureFade(given, data, isLegacy);
  const triesCoarse =
    given.task === 'regression' && isSizeOpen && given.minChildWeight === undefined && !isLegacy;
  const coarse = {
    depth: usual.depth,
    leaves: Math.min(usual.leaves, Math.round(interpolate(coarseShape.leaves, usual.leaves, fade))),
    minLeaf: usual.minLeaf * interpolate(coarseShape.rowsPerLeaf, 1, fade),
  };
  const fastest = Math.max(1, Math.min(maxSpeedup, maxTrialRate / usual.rate));
  return {
    alternatives: cost < 1 ? alternatives : [],
    speedup: interpolate(1, fastest, size),
    coarse: triesCoarse ? coarse : undefined,
    fade,
    folds,
  };
}
