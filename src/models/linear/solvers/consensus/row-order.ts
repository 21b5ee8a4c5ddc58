// Decides whether the consensus solver shuffles the rows first. On several hosts, and with a softmax, a replica sees only
// its own range of rows, and the replicas of a file that is sorted by label do not agree in time.
import { broadcast, collective } from '../../../../base/collective.ts';
import { sumBy } from '../../../../base/lists.ts';
import type { Samples } from '../../../../engine/dataset/dataset.ts';
import type { Session } from '../../../core/model.ts';
import { estimateShuffleBytes } from '../../../core/shuffling.ts';
import type { ConsensusOptions } from './layout.ts';
import { readLabels } from '../../../core/read-labels.ts';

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

/** `handover`: the rows need a shuffle, but a host has no memory for it. */
type RowOrder = 'keep' | 'shuffle' | 'handover';

/** `solverBytes`: what the solver itself will allocate. All hosts must call it. */
export async function chooseRowOrder(
  { host, world, keeping, countFreeBytes }: Session,
  data: Samples,
  { solverBytes, loss }: Pick<ConsensusOptions, 'loss'> & { readonly solverBytes: number },
): Promise<RowOrder> {
  if (keeping?.next !== undefined) {
    // The duals of a checkpoint are in the order in which it was trained. Only rank 0 has its state.
    const state = keeping.next.kept.state as { readonly isShuffled?: boolean } | null;
    const order = state?.isShuffled === true ? 'shuffle' : 'keep';
    return broadcast(world, () => Promise.resolve<RowOrder>(order));
  }
  if (world.size === 1 && loss !== 'softmax') return 'keep';
  const classes = data.labels === 'number' ? 0 : data.classes.length;
  const own = {
    ...summarizeLabels(readLabels(host.arena, data), classes),
    fits: estimateShuffleBytes(data) + solverBytes <= (countFreeBytes?.() ?? 0),
  };
  const all = await collective(world, 'row order', (comm) => comm.allGather(own));
  const totals = own.totals.map((_, k) => sumBy(all, (part) => part.totals[k]!));
  const scatter = sumBy(all, ({ squares }) => squares) - sumBy(totals, (x) => x * x) / data.rows;
  // The Durbin-Watson statistic is about 2 (1 − autocorrelation).
  const statistic = sumBy(all, ({ differences }) => differences) / scatter;
  if (!(statistic < 2 * (1 - maxAutocorrelation))) return 'keep';
  return all.every(({ fits }) => fits) ? 'shuffle' : 'handover';
}
