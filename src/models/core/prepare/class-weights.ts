// The option --class-weight: none, balanced, or a weight for each listed class; and --positive-weight.
import { SystemError } from '../../../base/errors.ts';
import { msg, type Message } from '../../../base/message.ts';
import { toOptionText } from '../../../base/option-text.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { choice, number, withForm, type OptionValues } from '../options/options.ts';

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

export const classWeightOptions = {
  ...classWeightOption,
  positiveWeight: number('weight of the second class; the first has weight 1', {
    default: 1,
    above: 0,
    max: 1e9,
  }),
};

/** Weight of a row of each class, or 'balanced' to give all classes the same total weight. */
export type ClassWeights = readonly [number, number, ...number[]] | 'balanced';

/** @throws ERR_CONFIG */
export function resolveClassWeights(
  { classWeight, positiveWeight: positive }: OptionValues<typeof classWeightOptions>,
  { classes }: Pick<Samples, 'classes'>,
): ClassWeights {
  const fail = (rule: Message) => {
    throw new SystemError('ERR_CONFIG', msg`${rule}: leave --positive-weight ${positive} out`);
  };
  if (positive !== 1 && classWeight !== 'none') {
    fail(msg`--class-weight ${toOptionText(classWeight)} sets the weights of all classes`);
  }
  if (positive !== 1 && classes.length !== 2)
    fail(msg`--positive-weight needs 2 classes, got ${classes.length}`);
  if (classWeight === 'balanced') return 'balanced';
  const [first = 1, second = 1, ...others] = listClassWeights(classWeight, classes);
  return [first, second * positive, ...others];
}
