// Bagging of grouped rows. A bootstrap sample has some row of nearly every group, so out-of-bag scores, and the leaf size and
// intervals that come from them, would not hold for new groups. Each tree therefore draws from all folds of groups but one,
// and only that fold counts as out of its bag.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { findDependence, planFolds } from '../../core/holdout/inner-splits.ts';
import type { Session } from '../../core/model.ts';
import { planBootstrap, type GroupBags } from './draws.ts';

const foldCount = 5;

/** With fewer groups than folds, a tree would miss too much of the data. */
const hasGroupBags = (data: Samples): boolean =>
  data.groups !== undefined && (findDependence(data)?.units ?? 0) >= foldCount;

/** `weights`: those of the rows of all hosts, which must all call this. */
export async function planGroupBags(
  session: Session,
  data: Samples,
  { weights, seed }: { readonly weights: Float32Array | undefined; readonly seed: number },
): Promise<GroupBags | undefined> {
  if (!hasGroupBags(data)) return undefined;
  const { arena } = session.host;
  const table = (await planFolds(session, data, { count: foldCount, seed })).table!;
  const folds = arena.i32.subarray(table / 4, table / 4 + data.rows);
  const ends = Array.from({ length: foldCount }, (_, left) => {
    const others = Float32Array.from(folds, (fold, row) =>
      fold === left ? 0 : (weights?.[row] ?? 1),
    );
    return planBootstrap(arena, others).ends;
  });
  return { rows: data.rows, table, ends };
}
