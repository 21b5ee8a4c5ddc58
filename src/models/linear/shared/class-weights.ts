// Weights of rows by their class.
import { toOptionText } from '../../../base/option-text.ts';
import { listClassWeights, classWeightOption } from '../../core/prepare/class-weights.ts';
import { SystemError } from '../../../base/errors.ts';
import { msg, type Message } from '../../../base/message.ts';
import { number, type OptionValues } from '../../core/options/options.ts';
import { balanceClassWeights, weightOf } from '../../core/prepare/sample-weights.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Session } from '../../core/model.ts';
import { countLocalRows } from '../../core/parallel/rows.ts';
import { readLabels } from '../../core/prepare/read-labels.ts';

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

/** The data with a new array of row weights: the sample weights times the class weights. */
export async function computeRowCosts(session: Session, data: Samples, classWeights: ClassWeights) {
  const { arena } = session.host;
  const rows = countLocalRows(data);
  const at = arena.allocate(rows * 8);
  const costs = arena.f64.subarray(at / 8, at / 8 + rows).fill(1);
  if (data.weights !== undefined) arena.copy(at, data.weights.at, rows * 8);
  if (classWeights === 'balanced') await balanceClassWeights(session, data, costs);
  else readLabels(arena, data).forEach((k, row) => (costs[row]! *= classWeights[k]!));
  return { ...data, weights: { at, total: data.rows, sum: weightOf(data) } };
}

export const applyClassWeights = async (
  session: Session,
  data: Samples,
  classWeights: ClassWeights,
): Promise<Samples> =>
  classWeights !== 'balanced' && classWeights.every((weight) => weight === 1)
    ? data
    : computeRowCosts(session, data, classWeights);
