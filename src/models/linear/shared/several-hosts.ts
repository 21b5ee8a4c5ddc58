// Decides whether several hosts share the vectors over the columns (spread.ts). Hosts do so for wide sparse rows. Large
// columns, such as raw counts, or rare columns scaled to one deviation, need other solvers.
import { together } from '../../../base/together.ts';
import type { Samples } from '../../../data/dataset.ts';
import type { Session } from '../../contract/model.ts';
import { canSpread, fewLanes } from '../logistic/solver/layout.ts';
import { ownPieces } from './spread.ts';

/** Number of hosts that train, or that wrote the state from which the job goes on. */
export const hostsOf = ({ world, keeping }: Session): number => keeping?.hosts ?? world.size;

/**
 * True if the next run goes on from a state with spread vectors, false if its state has whole ones, and undefined if
 * it begins anew. A run keeps the form of its state on any number of hosts.
 */
export const wasSpread = ({ keeping }: Session): boolean | undefined =>
  keeping?.next?.parts.some((name) => name.split(' ')[0] === ownPieces);

/** Entries per column: with fewer, vectors over the columns take more memory than the rows. */
const entriesMax = 12;
/** Number of columns whose whole vectors take more than 100 MB on each host. */
export const columnsMin = 1 << 20;
/**
 * Number of rows whose solution fits into a block (../logistic/solver/block.ts): L1 uses no more columns than there
 * are rows.
 */
const rowsMax = 3072;

/**
 * True if hosts share the vectors even with L1: if the vectors take more memory than the rows, and are large or the
 * solution is small. Otherwise each host has whole vectors, as solvers with whole vectors take fewer passes when
 * thousands of correlated columns are in use.
 */
export const areShared = (hosts: number, { rows, columns, nonzeros }: Samples): boolean =>
  hosts > 1 && nonzeros < entriesMax * columns && (columns >= columnsMin || rows <= rowsMax);

/** Weights that two hosts hold with ease. */
const weightsMax = 1 << 23;

/**
 * Two partitions where several hosts would share the vectors of a small model with little data. Each further partition
 * has most of the columns once more, and 16 take two to four times as long.
 */
export function pairFor(data: Samples, hosts: number): number | undefined {
  const weights = Math.min(data.columns, data.nonzeros) * Math.max(1, data.classes.length);
  return hosts > 1 && canSpread(data) && fewLanes(data) === 2 && weights < weightsMax
    ? 2
    : undefined;
}

/** Largest mean of ‖x‖²/nλ. */
const longestMean = 100;

/** `data`: sparse rows in memory. */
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

/** True if the hosts share the vectors, or did so in the state that the run goes on from. */
export async function haveSharedVectors(
  session: Session,
  data: Samples,
  lambda: number,
): Promise<boolean> {
  const isWorth = () =>
    hostsOf(session) > 1 && canSpread(data) && hasShortRows(session, data, lambda);
  return wasSpread(session) ?? isWorth();
}
