// Decides whether the per-column vectors are sharded over the hosts (sharded-vectors.ts). Sharding suits wide sparse
// rows. Columns with large values, such as raw counts or standardized rare columns, need other solvers.
import { collective } from '../../../base/collective.ts';
import { maxBy, sumBy } from '../../../base/lists.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import { createBlockCopier } from '../../../engine/dataset/rows/file-blocks.ts';
import type { Session } from '../../core/model.ts';
import {
  canShardVectors,
  chooseWidePartitions,
  hasSweepColumns,
  largeData,
  maxNarrowColumns,
} from '../solvers/newton/layout.ts';
import { ownedPieceName } from './sharded-vectors.ts';

/** Number of hosts that train, or that wrote the checkpoint which the job resumes. */
export const countTrainingHosts = ({ world, keeping }: Session): number =>
  keeping?.hosts ?? world.size;

/**
 * True if the next run resumes a checkpoint with sharded vectors, false if it has whole vectors, undefined without a
 * checkpoint. A resumed run keeps that layout on any number of hosts.
 */
export const isCheckpointSharded = ({ keeping }: Session): boolean | undefined =>
  keeping?.next?.parts.some((name) => name.split(' ')[0] === ownedPieceName);

/** With fewer entries per column than this, the per-column vectors take more memory than the rows. */
export const maxEntriesPerColumn = 12;
/** From this many columns on, full-length vectors take more than 100 MB on each host. */
export const minLargeColumns = 1 << 20;
/**
 * Up to this many rows, the solution fits into a block (../solvers/newton/block.ts): L1 selects no more columns than
 * there are rows.
 */
export const maxBlockSolutionRows = 3072;

/**
 * True if the vectors are sharded even with L1. They must take more memory than the rows, and either they are large or
 * the solution is small. Otherwise each host keeps whole vectors: those solvers take fewer passes when thousands of
 * correlated columns have nonzero weights.
 */
export const shouldShardL1 = (hosts: number, { rows, columns, nonzeros }: Samples): boolean =>
  hosts > 1 &&
  nonzeros < maxEntriesPerColumn * columns &&
  (columns >= minLargeColumns || rows <= maxBlockSolutionRows);

/** On wide dense data only a single host has a fast dual ascent: several take five to seven times its CPU time. */
export const minWideDenseHosts = 8;

/**
 * Returns one partition, and so one host, for wide data that is not large. The multi-host solvers of mlr, svm and svr
 * take three to ten times as much CPU time as the single-host solvers. A loss that is not smooth takes hundreds of
 * all-reduces of whole vectors, so it gets several hosts only for data that is both large and narrow.
 */
export function preferSingleHost(
  data: Samples,
  hosts: number,
  isSmooth = true,
): number | undefined {
  const entries = data.storage === 'csr' ? data.nonzeros : data.rows * data.columns;
  const [isWide, isSmall] = [canShardVectors(data), entries < largeData.entries];
  const isSlower = isSmooth ? isWide && isSmall : isWide || isSmall;
  const isWideDense = data.storage !== 'csr' && data.columns > maxNarrowColumns;
  const hasTooFewHosts = isWideDense && hosts < minWideDenseHosts;
  return hosts > 1 && (isSlower || hasTooFewHosts) ? 1 : undefined;
}

/**
 * Partitions for logistic regression, whose penalty has the fraction `alpha` of L1. Rank 0 trains alone on wide data that
 * is not large, and with L1 wherever one host can sweep over the columns: several hosts need many times the passes.
 */
export function chooseLogisticPartitions(
  data: Samples,
  hosts: number,
  alpha = 0,
): number | undefined {
  if (alpha > 0) return hosts > 1 && hasSweepColumns(data) ? 1 : undefined;
  // Data with few entries is also large if it has very many columns: its vectors then fill the memory.
  const partitions = chooseWidePartitions(data);
  return partitions === undefined ? undefined : (preferSingleHost(data, hosts) ?? partitions);
}

/** Rows count as short if their mean ‖x‖²/nλ is at most this. */
export const maxMeanNorm = 100;

/** The mean ‖x‖²/nλ of the rows of all hosts. `data` must be sparse. */
export async function computeMeanNorm(
  { host, world }: Session,
  data: Samples,
  lambda: number,
): Promise<number> {
  const { arena, kernels } = host;
  const copier = data.spill && createBlockCopier(host, data, data.spill);
  const mark = arena.mark();
  const buffer = copier ? arena.allocate(maxBy(data.blocks, copier.copiedBytes, 0)) : 0;
  let squares = 0;
  for (const block of data.blocks) {
    const { rows, rowStart, value } = copier?.copy([block], buffer)[0] ?? block;
    const [first, last] = [arena.i32[rowStart / 4]!, arena.i32[rowStart / 4 + rows]!];
    squares += kernels.f32_sum_squares(last - first, value + first * 4);
    // This is the supervisor's thread, which must keep sending heartbeats while a long file is read.
    if (copier) await new Promise((resolve) => setImmediate(resolve));
  }
  arena.release(mark);
  const hostSquares = await collective(world, 'lengths', (comm) => comm.allGather(squares));
  return sumBy(hostSquares) / (data.rows ** 2 * lambda);
}

/** True if the vectors are sharded over the hosts. A resumed run follows its checkpoint. */
export async function hasShardedVectors(
  session: Session,
  data: Samples,
  lambda: number,
): Promise<boolean> {
  const isWorthwhile = async () =>
    countTrainingHosts(session) > 1 &&
    canShardVectors(data) &&
    (await computeMeanNorm(session, data, lambda)) <= maxMeanNorm;
  return isCheckpointSharded(session) ?? isWorthwhile();
}
