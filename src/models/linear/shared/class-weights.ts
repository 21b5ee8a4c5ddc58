// Weights of rows by their class.
import type { ClassWeights } from '../../core/prepare/class-weights.ts';
import { balanceClassWeights, weightOf } from '../../core/prepare/sample-weights.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Session } from '../../core/model.ts';
import { countLocalRows } from '../../core/parallel/rows.ts';
import { readLabels } from '../../core/prepare/read-labels.ts';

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
