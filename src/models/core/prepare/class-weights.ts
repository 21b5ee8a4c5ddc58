// The option --class-weight: none, balanced, or a weight for each listed class.
import { SystemError } from '../../../base/errors.ts';
import { msg } from '../../../base/message.ts';
import { choice, withForm } from '../options/options.ts';

export const classWeightOption = {
  classWeight: withForm(
    choice('balanced: inverse class frequencies; or weights, as in yes=5,no=1', [
      'none',
      'balanced',
    ]),
    'weights',
  ),
};

export type ClassWeight = typeof classWeightOption.classWeight.default;

const [minWeight, maxWeight] = [1e-9, 1e9];

/** A number also matches its other spellings: 1 is +1 and 1.0. */
function findClass(classes: readonly string[], label: string): number {
  const exact = classes.indexOf(label);
  return exact >= 0 ? exact : classes.findIndex((name) => Number(name) === Number(label));
}

/** The weight of each class; 1 for a class that is not listed. @throws ERR_CONFIG */
export function listClassWeights(
  option: Exclude<ClassWeight, 'balanced'>,
  classes: readonly string[],
): readonly number[] {
  const weights = classes.map((): number | undefined => undefined);
  const fail = (rule: string): never => {
    throw new SystemError('ERR_CONFIG', msg`--class-weight ${rule}`);
  };
  let unknown: string | undefined;
  for (const [label, weight] of option === 'none' ? [] : option.weights) {
    if (!(weight >= minWeight && weight <= maxWeight))
      fail(
        `needs a class and a weight from 1e-9 to 1e9, as in yes=5,no=1; got "${label}=${weight}"`,
      );
    const index = findClass(classes, label);
    if (index < 0) unknown = label;
    else if (weights[index] === undefined) weights[index] = weight;
    else fail(`lists the class "${label}" twice: remove one`);
  }
  // A fold may lack a rare class, so a list that covers all classes may name more.
  if (unknown !== undefined && weights.includes(undefined))
    fail(
      `names "${unknown}", which is not a class: choose from ${classes.slice(0, 20).join(', ')}`,
    );
  return weights.map((weight) => weight ?? 1);
}
