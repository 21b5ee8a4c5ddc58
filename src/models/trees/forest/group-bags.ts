// Bagging of grouped or copied rows. A bootstrap sample has some row of nearly every group, so out-of-bag scores, and the leaf size
// that comes from them, would not hold for new groups. Each tree therefore draws from all folds of groups but one,
// and only that fold counts as out of its bag. Where the groups are copies, a row without any is in no fold, and is bagged as usual.
import { countOccurrences } from '../../../base/lists.ts';
import { mix } from '../../../base/mix.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { allocateIntegers } from '../../../engine/memory/integer-arrays.ts';
import { findCopyGroups, planFolds } from '../../core/holdout/inner-splits.ts';
import type { Session } from '../../core/model.ts';
import { concatHosts } from '../../core/parallel/host-scan.ts';
import { countLocalRows } from '../../core/parallel/rows.ts';
import { planBootstrap, type GroupBags } from './draws.ts';

const foldCount = 5;

/** The folds of the rows of all hosts. With fewer groups than folds, a tree would miss too much of the data. */
async function foldGroups(session: Session, data: Samples, randomState: number) {
  const { arena } = session.host;
  const mark = arena.mark();
  const { count, table } = await planFolds(session, data, { count: foldCount, randomState });
  const first = (table ?? 0) / 4 + data.first;
  const own =
    table !== undefined &&
    count === foldCount &&
    arena.i32.slice(first, first + countLocalRows(data));
  arena.release(mark);
  // A tree draws from the rows of all hosts.
  return own ? concatHosts(session.world, own) : undefined;
}

/** The folds of the rows of all hosts that have copies; −1 for the others. */
async function foldCopies(session: Session, data: Samples, seed: number) {
  const own = data.bagsIgnoreCopies ? undefined : await findCopyGroups(session, data);
  if (own === undefined) return undefined;
  const groups = await concatHosts(session.world, own);
  const sizes = countOccurrences(groups);
  return groups.map((group) => (sizes.get(group)! > 1 ? mix(seed, group) % foldCount : -1));
}

/** `weights`: those of the rows of all hosts, which must all call this. */
export async function planGroupBags(
  session: Session,
  data: Samples,
  {
    weights,
    randomState,
  }: { readonly weights: Float32Array | undefined; readonly randomState: number },
): Promise<GroupBags | undefined> {
  const { arena } = session.host;
  const folds = await (data.groups ? foldGroups : foldCopies)(session, data, randomState);
  if (folds === undefined) return undefined;
  const table = allocateIntegers(arena, folds);
  // A row that every tree may draw must not be drawn more often than the others.
  const scale = (fold: number) => (fold < 0 ? 1 - 1 / foldCount : 1);
  const ends = Array.from({ length: foldCount }, (_, left) => {
    const others = Float32Array.from(folds, (fold, row) =>
      fold === left ? 0 : scale(fold) * (weights?.[row] ?? 1),
    );
    return planBootstrap(arena, others).ends;
  });
  return { rows: data.rows, table, ends };
}
