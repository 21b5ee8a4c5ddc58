// Decides which rows the replicas of the dual ascent get. They must see similar rows: with its own range of a file that
// is sorted by label, each would fit other weights.
import { broadcast, collective } from '../../../../base/collective.ts';
import { sumBy } from '../../../../base/lists.ts';
import type { Samples } from '../../../../engine/dataset/dataset.ts';
import type { Session } from '../../../core/model.ts';
import { estimateShuffleBytes } from '../../../core/prepare/shuffling.ts';
import { readLabels } from '../../../core/prepare/read-labels.ts';

/** Above this correlation of adjacent labels, the rows count as sorted. */
const maxAutocorrelation = 0.15;

/** Sums of the labels y, of y², and of the squared differences of adjacent ones. A class is a one-hot vector. */
function summarizeLabels(labels: Int32Array | Float32Array, classes: number) {
  const totals = new Float64Array(Math.max(1, classes));
  let [squares, differences] = [0, 0];
  for (let row = 0, previous = labels[0]!; row < labels.length; previous = labels[row++]!) {
    const y = labels[row]!;
    if (classes > 0) {
      totals[y]! += 1;
      squares += 1;
      differences += y === previous ? 0 : 2;
    } else {
      totals[0]! += y;
      squares += y * y;
      differences += (y - previous) ** 2;
    }
  }
  return { totals: [...totals], squares, differences };
}

/** True if adjacent labels are correlated. All hosts must call it. */
export async function isSortedByLabel({ host, world }: Session, data: Samples): Promise<boolean> {
  const classes = data.labels === 'number' ? 0 : data.classes.length;
  const local = summarizeLabels(readLabels(host.arena, data), classes);
  const all = await collective(world, 'row order', (comm) => comm.allGather(local));
  const totals = local.totals.map((_, k) => sumBy(all, (part) => part.totals[k]!));
  const scatter = sumBy(all, ({ squares }) => squares) - sumBy(totals, (x) => x * x) / data.rows;
  // The Durbin-Watson statistic is about 2 (1 − autocorrelation).
  const statistic = sumBy(all, ({ differences }) => differences) / scatter;
  return statistic < 2 * (1 - maxAutocorrelation);
}

/** `mixed`: each replica draws from all partitions. Otherwise it has its own, of the rows as they are or `shuffled`. */
type RowOrder = 'kept' | 'mixed' | 'shuffled';

/** `solverBytes`: what the solver itself will allocate. All hosts must call it. */
export async function chooseRowOrder(
  session: Session,
  data: Samples,
  { solverBytes, mayMix }: { readonly solverBytes: number; readonly mayMix: boolean },
): Promise<RowOrder> {
  const { world, checkpointer, countFreeBytes } = session;
  const canMix = world.size === 1 && data.spill === undefined;
  if (checkpointer?.next !== undefined) {
    // The duals of a checkpoint are in the order in which it was trained. Only rank 0 has its state.
    const { order = 'kept' } = (checkpointer.next.kept.state ?? {}) as {
      readonly order?: RowOrder;
    };
    return broadcast(world, () => Promise.resolve(order === 'mixed' && !canMix ? 'kept' : order));
  }
  if (canMix && mayMix) return 'mixed';
  if (!(await isSortedByLabel(session, data))) return 'kept';
  const fits = estimateShuffleBytes(data) + solverBytes <= (countFreeBytes?.() ?? 0);
  const all = await collective(world, 'shuffle memory', (comm) => comm.allGather(fits));
  return all.every(Boolean) ? 'shuffled' : 'kept';
}
