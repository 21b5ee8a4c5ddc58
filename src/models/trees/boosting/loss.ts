// Losses of boosting, and the conversion of scores to predictions.
import { collective } from '../../../base/collective.ts';
import { throwConfigError } from '../../../base/errors.ts';
import { msg } from '../../../base/message.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { COUNTERS } from '../../../engine/memory/bindings/trees/grower/leaves.ts';
import * as losses from '../../../engine/memory/bindings/trees/gradients.ts';
import type { Session } from '../../core/model.ts';
import {
  checkExposure,
  checkTargets,
  estimateQuantiles,
  type lossOptions,
} from '../../core/options/regression-loss.ts';
import type { OptionValues } from '../../core/options/options.ts';
import type { BinnedRows } from '../bins.ts';
import type { TreesMetadata } from '../stored.ts';
import { gatherLabelSample, resampleLabels } from './labels.ts';
import { runCooperatively } from '../../../base/run-cooperatively.ts';
import { assert } from '../../../base/assert.ts';
import type { QuantileLevels, UserCode } from '../../../base/option-text.ts';
import type { RoundParams } from './phases.ts';
import type { CodeSource } from './user-code.ts';

/** The kernels' codes for the losses. Formulas: assembly/trees/gradients.ts, and assembly/trees/rank.ts for ranking. */
export const lossCode = {
  rank: 0,
  custom: 0,
  softmax: losses.SOFTMAX,
  logistic: losses.LOGISTIC,
  squared: losses.SQUARES,
  quantile: losses.QUANTILE,
  huber: losses.HUBER,
  tweedie: losses.TWEEDIE,
} as const;

/** By default, the most that one tree changes a logarithm or a log odds: far from the optimum, Newton steps overshoot. */
export const maxLogStep = 3;

export type Loss = {
  readonly kind: keyof typeof lossCode;
  /** The loss's parameter: the quantile, Huber's δ or the Tweedie power; 0 for other losses. */
  readonly shape: number;
  /** Huber's δ follows the residuals, and `shape` is that of the first round. */
  readonly isAdaptive?: boolean;
  /** Prediction before the first tree, if it is not the mean. */
  readonly start?: number;
  /** For quantiles: the range outside of which labels count as outliers. */
  readonly usual?: readonly [least: number, most: number];
  /** Mean hessian per row (squared error has 1). Set only if a rule has replaced squared error by this loss. */
  readonly curvature?: number;
  /** Size of a typical row's gain, if it depends on the unit of the labels. */
  readonly unit?: number;
  /** For a custom objective. `initial`: the scores before the first tree, if it fixes them. `given`: the limits that the user has set. */
  readonly custom?: CodeSource & {
    readonly link: TreesMetadata['link'];
    readonly initial: readonly number[] | undefined;
    readonly given?: readonly string[];
  };
};

/** True for a custom objective whose derivatives may depend on the unit of the target. */
export const hasTargetUnit = ({ custom }: Loss) => custom?.link === 'sum' || custom?.link === 'exp';

/**
 * The bound on a leaf's value before the learning rate η. By default only losses whose Hessian can vanish have one. Over a step t
 * their Hessian grows at most by e^t, so a leaf lowers its loss if η (e^t − 1 − t) < t². That holds up to t = min(3, 1.5 / η).
 */
export function getMaxLeafValue({
  loss: { kind, custom },
  learningRate,
  maxDeltaStep,
}: {
  readonly loss: Loss;
  readonly learningRate: number;
  readonly maxDeltaStep: number | undefined;
}): number {
  if (maxDeltaStep !== undefined) return maxDeltaStep || Infinity;
  if (kind === 'squared' || kind === 'huber' || kind === 'quantile' || custom?.link === 'sum')
    return Infinity;
  return Math.min(maxLogStep, 1.5 / learningRate) / learningRate;
}

/** The counters with which a leaf is refitted to its residuals: assembly/trees/grower/leaves.ts. */
export const countLeafCounters = ({ kind }: Loss): number =>
  kind === 'quantile' ? COUNTERS : Number(kind === 'huber');

/** The limits of a round's trees that are measured in Hessians. */
export function describeLimits(
  { kind, unit = 1, custom }: Loss,
  { lambda, minHessian, gamma = 0 }: { lambda: number; minHessian: number; gamma?: number },
  { rowHessian = 1, secant }: RoundParams,
) {
  // The user's limits are meant for the user's Hessians.
  const getUnit = (name: string) =>
    !secant?.replaces && custom?.given?.includes(name) ? 1 : rowHessian;
  return {
    lambda: lambda * getUnit('regLambda'),
    minHessian: minHessian * getUnit('minChildWeight'),
    // Smaller gains are rounding errors.
    minGain: Math.max(gamma, 1e-10 * unit * rowHessian),
    // Categorical splits are smoothed by 10 rows.
    smoothing: 10 * (kind === 'tweedie' ? unit : rowHessian),
  };
}

/** The quantile loss. Labels more than 3 interquartile ranges beyond the quartiles count as outliers (Tukey 1977). */
export async function quantileLoss(
  labels: Int32Array | Float32Array,
  quantile: number,
): Promise<Loss> {
  const levels = [0, 0.25, quantile, 0.75, 1];
  const [min = 0, low = 0, level = 0, high = 0, max = 0] = await runCooperatively(
    estimateQuantiles(labels, levels),
    undefined,
  );
  // At the largest label all rows would have the same gradient, and no tree would split.
  const start = level < max ? level : max - (max - min) / 1000;
  const far = 3 * (high - low);
  return { kind: 'quantile', shape: quantile, start, usual: [low - far, high + far] };
}

type LossOptions = {
  readonly task: string;
  readonly loss: OptionValues<typeof lossOptions>['loss'] | UserCode | undefined;
  readonly power: number;
  readonly delta: number | undefined;
  readonly quantile: number | QuantileLevels | undefined;
  readonly exposure: string | undefined;
  readonly monotoneConstraints: object | undefined;
  readonly hessianUnit?: number | undefined;
};

/** The regression loss that the options ask for: --quantile implies the quantile loss. */
export const resolveLossName = ({
  loss = 'squared_error',
  quantile,
}: Partial<Pick<LossOptions, 'loss' | 'quantile'>>) =>
  typeof loss === 'object'
    ? 'custom'
    : loss === 'squared_error' && quantile !== undefined
      ? 'quantile'
      : loss;

/** @throws ERR_CONFIG for options that exclude each other */
export function checkLoss(options: LossOptions): void {
  const { task, quantile, monotoneConstraints } = options;
  const loss = resolveLossName(options);
  checkExposure({ ...options, loss });
  if (loss === 'custom' && quantile === undefined) return;
  if (loss === 'squared_error') return;
  const option = quantile === undefined ? msg`--loss ${loss}` : msg`--quantile`;
  if (task !== 'regression')
    throwConfigError(msg`${option} is for regression: add --task regression`);
  if (loss !== 'quantile') {
    if (quantile !== undefined)
      throwConfigError(msg`--quantile and --loss ${loss} are mutually exclusive`);
    return;
  }
  if (monotoneConstraints === undefined) return;
  throwConfigError(
    msg`${option} and --monotone-constraints are mutually exclusive: remove one of them`,
  );
}

/** The Tweedie power for skewed targets, if no loss is named. */
export const skewedPower = 1.5;

/** All hosts must call this. @throws ERR_DATA for labels that the loss cannot learn from */
export async function createLoss(
  session: Session,
  data: Samples,
  options: LossOptions,
  binned: BinnedRows,
): Promise<Loss> {
  const { task, power, delta, quantile = 0.5, hessianUnit } = options;
  assert(typeof quantile === 'number', 'each of several quantiles has a training of its own');
  const [{ length }, { labelScale = 1 }] = [data.classes, data];
  if (task === 'ranking') return { kind: 'rank', shape: 0 };
  if (length > 0) return { kind: length > 2 ? 'softmax' : 'logistic', shape: 0 };
  const loss = resolveLossName(options);
  assert(loss !== 'custom', 'a custom objective has its loss from open-code.ts');
  const { host, world } = session;
  await collective(world, 'targets', () =>
    Promise.resolve(checkTargets(host.arena, data, { loss })),
  );
  const createTweedie = (shape: number): Loss => {
    return { kind: 'tweedie', shape, ...(shape < 2 && { unit: labelScale ** (2 - shape) }) };
  };
  switch (loss) {
    case 'squared_error':
      return { kind: 'squared', shape: 0, unit: labelScale ** 2 };
    case 'quantile': {
      const labels = await resampleLabels(session, data, binned);
      return quantileLoss(await gatherLabelSample(world, labels), quantile);
    }
    case 'huber': {
      const [shape, isAdaptive] = [delta ?? labelScale, delta === undefined];
      const unit = Math.min(shape, labelScale) ** 2;
      return { kind: 'huber', shape, isAdaptive, start: data.labelMedian!, unit };
    }
    case 'poisson':
      return createTweedie(1);
    case 'gamma':
      return createTweedie(2);
    case 'tweedie':
      if (hessianUnit === undefined) return createTweedie(power);
      return { kind: 'tweedie', shape: skewedPower, curvature: hessianUnit, unit: hessianUnit };
  }
}

/**
 * The hessian of a typical row, which the defaults of `minChildWeight` and λ are multiples of. It is 1 if the options
 * themselves count rows: see `curvature`.
 */
export const getRowCurvature = ({ kind, curvature, unit = 1 }: Loss): number =>
  kind === 'tweedie' && curvature === undefined ? unit : 1;

/** The conversion of scores to predictions. */
export function inferLink({ kind, custom }: Loss): TreesMetadata['link'] {
  if (custom) return custom.link;
  if (kind === 'softmax' || kind === 'logistic' || kind === 'quantile') return kind;
  return kind === 'tweedie' ? 'exp' : 'sum';
}

/** The loss as model metadata, for evaluations. */
export function lossMetadata({
  kind,
  shape,
  curvature,
}: Loss): Pick<TreesMetadata, 'loss' | 'customObjective'> {
  if (kind === 'custom') return { customObjective: true };
  if (curvature !== undefined) return {};
  if (kind === 'quantile') return { loss: { kind, quantile: shape } };
  if (kind === 'huber') return { loss: { kind, delta: shape } };
  if (kind !== 'tweedie') return {};
  if (shape === 1 || shape === 2) return { loss: { kind: shape === 1 ? 'poisson' : 'gamma' } };
  return { loss: { kind, power: shape } };
}
