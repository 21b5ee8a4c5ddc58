// What the predictions of a classifier mean. Scorers, metrics and wrappers read it here, whatever wraps the model.
import { readPositiveClass } from '../../../models/metrics/positive-class.ts';
import type { ClassLabel } from '../inputs/labels.ts';
import type { ThresholdOptions } from '../options/threshold.ts';
import { getEstimator, hasEstimator } from './fitted-params.ts';
import { findFitted } from './fitted.ts';
import { findFinalModel } from './library-model.ts';

/** `threshold` is the one in effect, also if `costs` have chosen it. Of a user's own model, only `classes` are known. */
export type Decision = {
  /** In the order of the probabilities. */
  readonly classes?: readonly ClassLabel[] | undefined;
  readonly positive?: ClassLabel | undefined;
  readonly threshold?: number | undefined;
  readonly costs?: ThresholdOptions['costs'];
};

export function findDecision(model: object): Decision {
  const [{ classes }, final] = [model as Decision, findFinalModel(model)];
  const facts = findFitted(final)?.facts;
  if (facts?.classes?.length !== 2) return { classes };
  const { costs } = hasEstimator(final) ? (getEstimator(final).params as Decision) : {};
  const positive = classes?.[readPositiveClass(facts)];
  return { classes, positive, threshold: facts.operatingPoint?.threshold, costs };
}
