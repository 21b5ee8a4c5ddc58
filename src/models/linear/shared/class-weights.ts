// Weights of rows by their class.
import { SystemError } from '../../../base/errors.ts';
import { number, type OptionValues } from '../../core/options.ts';
import { classWeightOption } from '../../core/sample-weights.ts';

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
  classes: number,
): ClassWeights {
  const fail = (rule: string) => {
    throw new SystemError('ERR_CONFIG', `${rule}: leave --positive-weight ${positive} out`);
  };
  if (positive !== 1 && classWeight === 'balanced') {
    fail('--class-weight balanced sets the weights of all classes');
  }
  if (positive !== 1 && classes !== 2) fail(`--positive-weight needs 2 classes, got ${classes}`);
  if (classWeight === 'balanced') return 'balanced';
  return [1, positive, ...Array.from({ length: Math.max(0, classes - 2) }, () => 1)];
}
