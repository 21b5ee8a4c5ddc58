// The class of interest: the label that means yes, or the rarer of two. Predictions are sorted by its probability,
// and explanations and scores of two classes are about it.
import { truthPairs } from '../../base/truths.ts';

export type OperatingPoint = {
  /** The class of interest. */
  readonly label: string;
  /** Minimum probability for a row to be assigned to this class. */
  readonly threshold: number;
};

/** Pairs of labels for yes and no, in addition to `truthPairs`, which apply to any column. */
const others = 'ja/nee waar/onwaar verdadeiro/falso j/n o/n s/n v/f w/f 1/0 1/-1';

/** A label without its accents and capitals. */
const plain = (label: string) =>
  label.normalize('NFKD').replace(/\p{M}/gu, '').trim().toLowerCase();

/** True if `label` means yes or `other` means no, in any of the languages supported for dates. */
function isYes(label: string, other: string): boolean {
  const answers = [...truthPairs, ...others.split(' ').map((pair) => pair.split('/'))];
  return answers.some((pair) => {
    const [yes = '', no = ''] = pair.map(plain);
    if (label === yes && other === no) return true;
    // A word such as "yes" counts on its own. A single letter or a number counts only in its pair: y/n, 1/0.
    return (label === yes || other === no) && /^\p{L}{2}/u.test(label === yes ? yes : no);
  });
}

/**
 * Index of the class of interest; −1 unless there are two classes. If neither label means yes, it is the class with
 * fewer `rows`, or the second in a tie.
 */
export function wantedClass(classes: readonly string[], rows: readonly number[] = []): number {
  if (classes.length !== 2) return -1;
  const [one = '', other = ''] = classes.map(plain);
  const [isOne, isOther] = [isYes(one, other), isYes(other, one)];
  if (isOne !== isOther) return isOne ? 0 : 1;
  return (rows[0] ?? 0) < (rows[1] ?? 0) ? 0 : 1;
}

/** Index of a saved model's class of interest, from its facts. Cards of earlier versions do not name the class. */
export function wantedIn(facts: Readonly<Record<string, unknown>>): number {
  const {
    classes = [],
    wanted,
    operatingPoint,
  } = facts as {
    readonly classes?: readonly string[];
    readonly wanted?: string;
    readonly operatingPoint?: OperatingPoint;
  };
  const label = wanted ?? operatingPoint?.label;
  return label === undefined ? wantedClass(classes) : classes.indexOf(label);
}

/** Heading for the probabilities of a class; without a class, for the probabilities of all. */
export const chanceName = (label?: string) =>
  label === undefined ? 'chance' : `chance of ${label}`;
