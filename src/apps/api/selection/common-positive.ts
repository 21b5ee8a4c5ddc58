// The positive class of a cross-validation: that of all rows, which its folds must not choose for themselves.
import { cellCost, forEachRange, type Steps } from '../../../base/steps.ts';
import { choosePositiveClass } from '../../../models/metrics/positive-class.ts';
import type { Split } from '../../../models/splits/attributes.ts';
import { createMissingTest, indexLabels, type Labels } from '../inputs/labels.ts';

/** The two labels in order of appearance, and for each row its index in them, or 2 without one. Undefined for more or fewer. */
function* encodeTwoClasses(labels: ArrayLike<unknown>) {
  const [found, sides] = [[] as unknown[], new Uint8Array(labels.length)];
  const isMissing = createMissingTest(labels);
  yield* forEachRange(labels.length, cellCost, (first, last) => {
    for (let row = first; row < last && found.length < 3; row++) {
      const label = labels[row];
      const side = found.indexOf(label);
      sides[row] = side >= 0 ? side : isMissing(label) ? 2 : found.push(label) - 1;
    }
  });
  return found.length === 2 ? { found, sides } : undefined;
}

/** The weight of each side among some rows, by default all. */
function* sumSides(sides: Uint8Array, weights: Float64Array | undefined, rows?: Int32Array) {
  const sums = new Float64Array(3);
  yield* forEachRange((rows ?? sides).length, 1, (first, last) => {
    for (let i = first; i < last; i++) {
      const row = rows ? rows[i]! : i;
      sums[sides[row]!]! += weights?.[row] ?? 1;
    }
  });
  return sums;
}

/**
 * `isDisputed`: the classifier of some fold would take the other class, because that is rarer in its rows. The average precisions
 * of the folds would then be those of different classes.
 */
export function* findCommonPositive(
  labels: ArrayLike<unknown>,
  splits: readonly Split[],
  weights: Float64Array | undefined,
): Steps<{ readonly label: unknown; readonly isDisputed: boolean } | undefined> {
  const encoded = yield* encodeTwoClasses(labels);
  if (encoded === undefined) return undefined;
  const { found, sides } = encoded;
  const { classes } = indexLabels(found as Labels);
  const all = yield* sumSides(sides, weights);
  const sums = [all];
  for (const split of splits) {
    // Listing the training rows takes longer than a subtraction.
    const own = yield* sumSides(sides, weights, split.trainsOnRest ? split.holdout : split.train);
    sums.push(split.trainsOnRest ? own.map((held, side) => all[side]! - held) : own);
  }
  const counts = sums.map((own) => classes.map((label) => own[found.indexOf(label)] ?? 0));
  const choices = counts.map((rows) => choosePositiveClass(classes.map(String), rows));
  const isDisputed = new Set(choices).size > 1 && counts.flat().every(Boolean);
  return { label: classes[choices[0]!], isDisputed };
}
