// Chooses how boosting stores its binned rows, and estimates their memory. The choice does not change a tree.
import { collective } from '../../../base/collective.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Session } from '../../core/model.ts';
import { areEntriesSmaller, countLocalRows, isMostlyZeros } from '../../core/parallel/rows.ts';
import type { SizeEstimate } from '../../core/train/size-estimate.ts';
import { binnedBytes } from '../bins.ts';
import { maxScratchRows } from './grower-plan.ts';
import type { Options } from './options.ts';
import { countOutputs } from './worker-group.ts';

/** Maximum number of interleaved columns: a cache line. */
const widthMax = 64;
export const chooseGroupWidth = (columns: number): number =>
  Math.ceil(columns / Math.ceil(columns / widthMax));

/** Bytes of a host's training, with the faster layout of the bins. */
export function estimateBoostingBytes(
  estimate: SizeEstimate,
  options: Partial<Options> = {},
): number {
  const { data } = estimate;
  const rows = countLocalRows(data);
  const layout = { width: chooseGroupWidth(data.columns), sparse: isMostlyZeros(data) };
  // Scores, gradients and a row order for each output. An exposure is an initial score.
  const rowBytes =
    16 * countOutputs(data) +
    ((options.exposure ?? options.baseMargin) === undefined ? 0 : 4 * (countOutputs(data) + 1));
  const customBytes = typeof options.loss === 'object' ? 8 * countOutputs(data) : 0;
  const scratch = 5 * Math.min(rows, maxScratchRows);
  return binnedBytes(estimate, layout, options) + rows * (rowBytes + customBytes) + scratch;
}

/**
 * True if sparse bins are faster, or if they are smaller and dense ones do not fit on some host. A job plans its memory
 * from a sample of the file, which can be sparser than the whole. All hosts must call this.
 */
export async function usesSparseBins(session: Session, data: Samples): Promise<boolean> {
  if (isMostlyZeros(data)) return true;
  if (!areEntriesSmaller(data)) return false;
  const { host, world, countFreeBytes } = session;
  const fits =
    estimateBoostingBytes({ data, threads: host.threads }) <= (countFreeBytes?.() ?? Infinity);
  return (await collective(world, 'bins', (comm) => comm.allGather(fits))).includes(false);
}
