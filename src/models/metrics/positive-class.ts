// The positive class: the label that means yes, or the rarer of two. Predictions are sorted by its probability,
// and explanations and scores of two classes are about it.
import { booleanWordPairs } from '../../base/booleans.ts';

export type OperatingPoint = {
  /** The positive class. */
  readonly label: string;
  /** Minimum probability for a row to be assigned to this class. */
  readonly threshold: number;
};

/** The class of each row by its probabilities. */
export function applyThreshold(
  classes: readonly string[],
  probabilities: ArrayLike<number>,
  { label, threshold }: OperatingPoint,
): Int32Array {
  const [positive, best] = [classes.indexOf(label), new Int32Array(probabilities.length / 2)];
  for (let row = 0; row < best.length; row++)
    best[row] = probabilities[2 * row + positive]! >= threshold ? positive : 1 - positive;
  return best;
}

/** Pairs of labels for yes and no, in addition to `booleanWordPairs`, which apply to any column. */
const extraPairs = 'ja/nee waar/onwaar verdadeiro/falso j/n o/n s/n v/f w/f 1/0 1/-1';

/** A label without its accents and capitals. */
const normalizeLabel = (label: string) =>
  label.normalize('NFKD').replace(/\p{M}/gu, '').trim().toLowerCase();

let answers: readonly (readonly string[])[] | undefined;

/** True if `label` means yes or `other` means no, in any of the languages supported for dates. */
function isYes(label: string, other: string): boolean {
  answers ??= [...booleanWordPairs, ...extraPairs.split(' ').map((pair) => pair.split('/'))].map(
    (pair) => pair.map(normalizeLabel),
  );
  return answers.some(([yes = '', no = '']) => {
    if (label === yes && other === no) return true;
    // A word such as "yes" counts on its own. A single letter or a number counts only in its pair: y/n, 1/0.
    return (label === yes || other === no) && /^\p{L}{2}/u.test(label === yes ? yes : no);
  });
}

/** Index of the one of two classes that means yes, if there is one. */
export function findYesClass(classes: readonly string[]): number | undefined {
  const [one = '', other = ''] = classes.map(normalizeLabel);
  const [isOne, isOther] = [isYes(one, other), isYes(other, one)];
  return isOne === isOther ? undefined : Number(isOther);
}

/**
 * Index of the positive class; −1 unless there are two classes. If neither label means yes, it is the class with
 * fewer `rows`, or the second in a tie.
 */
export function choosePositiveClass(
  classes: readonly string[],
  rows: readonly number[] = [],
): number {
  if (classes.length !== 2) return -1;
  // Sums of weights that are equal in one unit differ by rounding in another.
  return findYesClass(classes) ?? ((rows[0] ?? 0) < (1 - 1e-9) * (rows[1] ?? 0) ? 0 : 1);
}

/** Index of a saved model's positive class, from its metadata. Cards of earlier versions do not name the class. */
export function readPositiveClass({
  classes = [],
  wanted,
  positiveClass = wanted,
  operatingPoint,
}: {
  readonly classes?: readonly string[];
  /** The positive class of a data set, and of a model. */
  readonly wanted?: string;
  readonly positiveClass?: string | undefined;
  readonly operatingPoint?: OperatingPoint;
}): number {
  const label = positiveClass ?? operatingPoint?.label;
  return label === undefined ? choosePositiveClass(classes) : classes.indexOf(label);
}

/** Heading for the probabilities of a class; without a class, for the probabilities of all. */
export const probabilityHeader = (label?: string) =>
  label === undefined ? 'chance' : `chance of ${label}`;
