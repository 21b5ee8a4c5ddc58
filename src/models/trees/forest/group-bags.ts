// Bagging of grouped rows. A bootstrap sample has some row of nearly every group, so out-of-bag scores, and the leaf size and
// intervals that come from them, would not hold for new groups. Each tree therefore draws from all folds of groups but one,
// and only that fold counts as out of its bag.
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { allocateIntegers } from '../../../engine/memory/integer-arrays.ts';
import { planFolds } from '../../core/holdout/inner-splits.ts';
import type { Session } from '../../core/model.ts';
import { concatHosts } from '../../core/parallel/host-scan.ts';
import { countLocalRows } from '../../core/parallel/rows.ts';
import { planBootstrap, type GroupBags } from './draws.ts';

const foldCount = 5;

/** `weights`: those of the rows of all hosts, which must all call this. */
export async function planGroupBags(
  session: Session,
  data: Samples,
  { weights, seed }: { readonly weights: Float32Array | undefined; readonly seed: number },
): Promise<GroupBags | undefined> {
  if (data.groups === undefined) return undefined;
  const { arena } = session.host;
  const mark = arena.mark();
  const { count, table: own } = await planFolds(session, data, { count: foldCount, seed });
  // With fewer groups than folds, a tree would miss too much of the data.
  if (own === undefined || count < foldCount) return void arena.release(mark);
  const first = own / 4 + data.first;
  // A tree draws from the rows of all hosts.
  const folds = await concatHosts(
    session.world,
    arena.i32.slice(first, first + countLocalRows(data)),
  );
  arena.release(mark);
  const table = allocateIntegers(arena, folds);
  const ends = Array.from({ length: foldCount }, (_, left) => {
    const others = Float32Array.from(folds, (fold, row) =>
      fold === left ? 0 : (weights?.[row] ?? 1),
    );
    return planBootstrap(arena, others).ends;
  });
  return { rows: data.rows, table, ends };
}
