// Decides whether the per-column vectors are spread over the hosts (spread.ts). Spreading suits wide sparse rows.
// Columns with large values, such as raw counts or standardized rare columns, need other solvers.
import { together } from '../../../base/together.ts';
import type { Samples } from '../../../engine/dataset/dataset.ts';
import type { Session } from '../../core/model.ts';
import { canSpread, large } from '../solvers/newton/layout.ts';
import { ownPieces } from './spread.ts';

/** Number of hosts that train, or that wrote the checkpoint which the job resumes. */
export const hostsOf = ({ world, keeping }: Session): number => keeping?.hosts ?? world.size;

/**
 * True if the next run resumes a checkpoint with spread vectors, false if it has whole vectors, undefined without a
 * checkpoint. A resumed run keeps that layout on any number of hosts.
 */
export const wasSpread = ({ keeping }: Session): boolean | undefined =>
  keeping?.next?.parts.some((name) => name.split(' ')[0] === ownPieces);

/** With fewer entries per column than this, the per-column vectors take more memory than the rows. */
const entriesMax = 12;
/** From this many columns on, full-length vectors take more than 100 MB on each host. */
export const columnsMin = 1 << 20;
/**
 * Up to this many rows, the solution fits into a block (../solvers/newton/block.ts): L1 selects no more columns than
 * there are rows.
 */
const rowsMax = 3072;

/**
 * True if the vectors are spread even with L1. They must take more memory than the rows, and either they are large or
 * the solution is small. Otherwise each host keeps whole vectors: those solvers take fewer passes when thousands of
 * correlated columns have nonzero weights.
 */
export const areShared = (hosts: number, { rows, columns, nonzeros }: Samples): boolean =>
  hosts > 1 && nonzeros < entriesMax * columns && (columns >= columnsMin || rows <= rowsMax);

/**
 * Returns one partition, and so one host, for wide data that is not large. The multi-host solvers of mlr, svm and svr
 * take three to ten times as much CPU time as the single-host solvers. A loss that is not smooth gets one host at any
 * size: its solver cannot spread the vectors, and sends a whole copy for each partition.
 */
export function oneHostFor(data: Samples, hosts: number, isSmooth = true): number | undefined {
  const isSlower = !isSmooth || data.nonzeros < large.entries;
  return hosts > 1 && canSpread(data) && isSlower ? 1 : undefined;
}

/** Rows count as short if their mean ‖x‖²/nλ is at most this. */
const longestMean = 100;

/** True if the rows of all hosts have small norms (see `longestMean`). `data` must be sparse and in memory. */
async function hasShortRows(
  { host, world }: Session,
  data: Samples,
  lambda: number,
): Promise<boolean> {
  const { arena, kernels } = host;
  const own = data.blocks.map(({ rows, rowStart, value }) => {
    const [first, last] = [arena.i32[rowStart / 4]!, arena.i32[rowStart / 4 + rows]!];
    return kernels.f32_sum_squares(last - first, value + first * 4);
  });
  const sumOf = (values: readonly number[]) => values.reduce((sum, squares) => sum + squares, 0);
  const all = await together(world, 'lengths', (talk) => talk.exchange(sumOf(own)));
  return sumOf(all) <= longestMean * data.rows ** 2 * lambda;
}

/** True if the vectors are spread over the hosts. A resumed run follows its checkpoint. */
export async function haveSharedVectors(
  session: Session,
  data: Samples,
  lambda: number,
): Promise<boolean> {
  const isWorth = () =>
    hostsOf(session) > 1 && canSpread(data) && hasShortRows(session, data, lambda);
  return wasSpread(session) ?? isWorth();
}
