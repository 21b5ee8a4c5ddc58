// The positive class of a metric function: the one that its options name, that of the model which a scorer is scoring, or
// the one that a model would choose for the true labels.
import { throwConfigError } from '../../../base/errors.ts';
import { choosePositiveClass, findYesClass } from '../../../models/metrics/positive-class.ts';
import { indexLabels, type ClassLabel } from '../inputs/labels.ts';
import type { Decision } from '../fitted/decision.ts';

/** What a scorer knows of the model. `isSelected`: the response has been reduced to the column of `positive`. */
export type ScoredModel = Decision & { readonly isSelected?: boolean };

const modelsByLabels = new WeakMap<object, ScoredModel>();

/** Lets the metric functions find the model behind these true labels, also when a user's function calls them. */
export function attachScoredModel<List extends object>(labels: List, model: ScoredModel): List {
  modelsByLabels.set(labels, model);
  return labels;
}

export const findScoredModel = (labels: object): ScoredModel => modelsByLabels.get(labels) ?? {};

/** The true classes of the rows, and their weights. */
type TrueClasses = {
  readonly classes: readonly ClassLabel[];
  readonly truth: Int32Array;
  readonly weights: Float64Array | undefined;
};

/** The indices of two classes in the order of a model. */
export function sortTwoClasses(classes: readonly ClassLabel[]): readonly [number, number] {
  return indexLabels(classes).targets[0] === 0 ? [0, 1] : [1, 0];
}

export const throwAmbiguous = (caller: string, reason: string): never =>
  throwConfigError(`${caller} needs the option positive, since ${reason}`);

/** The index of the positive one of two classes, by the rule of a model; undefined if the rows lack the class to compare with. */
export function derivePositive({ classes, truth, weights }: TrueClasses): number | undefined {
  const rows = [0, 0];
  for (let row = 0; row < truth.length; row++) rows[truth[row]!]! += weights?.[row] ?? 1;
  const order = sortTwoClasses(classes);
  const names = order.map((k) => String(classes[k]));
  if (rows.includes(0) && findYesClass(names) === undefined) return undefined;
  return order[
    choosePositiveClass(
      names,
      order.map((k) => rows[k]!),
    )
  ];
}
