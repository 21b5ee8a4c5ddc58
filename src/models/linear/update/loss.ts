// The loss that an update of a linear model minimizes, and its mean curvature, which gives the earlier rows their weight.
import type { ColumnFacts, TrainedModel } from '../../core/model.ts';
import { resolveOptions, type ModelOptions } from '../../core/options/options.ts';
import { encodeLoss } from '../general/losses.ts';
import type { RegressionFacts, SvmFacts } from '../shared/facts.ts';
import { isCoupled } from '../svm/couple.ts';
import { isSquared, svrOptions } from '../svm/options.ts';
import type { Loss, LossKind } from '../solvers/problem.ts';

/** As in `loss_evaluate` (assembly/primal/losses.ts). */
export type Smoothing = Readonly<Record<'sigma' | 'slack', number>>;

export const isJoint = ({ kind }: Loss): boolean => kind === 'softmax' || kind === 'crammer-singer';

function findSvmLoss(facts: SvmFacts & ColumnFacts, options: ModelOptions): LossKind {
  if (facts.together) return 'crammer-singer';
  if (isCoupled(facts, options['multi-class'])) return 'softmax';
  return options['loss'] === 'hinge' ? 'hinge' : 'squared-hinge';
}

/** The loss whose optimum the saved weights are. For two classes, its parameter is the class with the positive score. */
export function findSavedLoss({ model, facts }: TrainedModel, options: ModelOptions): Loss {
  const { loss, epsilon = 0 } = facts as Partial<RegressionFacts>;
  if (model === 'mlr') return { kind: 'softmax' };
  if (model === 'logistic') return { kind: 'logistic', parameter: 1 };
  if (model === 'svm')
    return { kind: findSvmLoss(facts as SvmFacts & ColumnFacts, options), parameter: 1 };
  if (model !== 'svr')
    return loss ? encodeLoss(loss) : { kind: 'squared', parameter: Number.MAX_VALUE };
  const kind = isSquared(resolveOptions(svrOptions, options))
    ? 'squared-epsilon-insensitive'
    : 'epsilon-insensitive';
  return { kind, parameter: epsilon };
}

/** Rounds the corner of a piecewise linear loss: over half a margin, or half a typical error, which outliers cannot enlarge. */
export function smoothLoss(
  { kind, parameter = 0 }: Loss,
  labelScale: number,
  meanLoss = Infinity,
): Smoothing {
  if (kind === 'hinge' || kind === 'crammer-singer') return { sigma: 2, slack: 0.25 };
  if (kind !== 'epsilon-insensitive') return { sigma: 0, slack: 0 };
  return { sigma: 2 / Math.min(labelScale, parameter + meanLoss || Infinity), slack: 0 };
}

/** The curvature of a row that the model knows nothing about. */
function guessCurvature({ kind }: Loss, { sigma }: Smoothing, outputs: number): number {
  if (kind === 'logistic') return 0.25;
  if (kind === 'softmax') return 1 / outputs;
  if (kind === 'squared' || kind === 'huber') return 1;
  return kind.startsWith('squared-') ? 2 : sigma / 2;
}

/** Of a batch at the saved weights. `sum`: of the rows' curvatures, over all outputs. `slope`: the first intercept's gradient. */
type BatchSums = Readonly<Record<'sum' | 'slope' | 'rows' | 'outputs', number>>;

/** The mean second derivative of a row's loss by one score. A few rows may all have none, so a guess counts as a further row. */
export function estimateCurvature(
  loss: Loss,
  smoothing: Smoothing,
  { sum, slope, rows, outputs }: BatchSums,
): number {
  // The expected curvature μ^(2 − p). The observed one grows with the labels, and would favour batches of small ones.
  if (loss.kind === 'deviance') return (sum + (loss.parameter! - 1) * slope) / rows;
  const directions = isJoint(loss) ? outputs - 1 : outputs;
  return (sum / directions + guessCurvature(loss, smoothing, outputs)) / (rows + 1);
}
