// The rotation of a G × G grid (Gemulla et al. 2011): row parts stay on their hosts, and column parts travel around the
// ring of hosts. Block (a, a + t) of stratum t must follow two blocks of stratum t − 1: that of row part a, and that of
// row part a + 1, which had its column part. Any order that keeps this rule gives the same result.
//
// A round is one clock. It may cover many strata, without the scheduler: a worker waits only for the
// next worker's signal that a column part has arrived, and takes that part through all of its rows.
//
//   order of the blocks     stratum    0  1  2  3
//   worker's row parts      p          0  2  5  8      the column part leaves, while the next blocks are computed
//                           p + 1      1  4  7 10
//                           p + 2      3  6  9 11      the column part arrives, from the next worker's p
import { findPartitionWorker, workerPartitions } from '../../../base/assignment.ts';
import type { Range } from '../../../base/ranges.ts';
import type { PushContext, Setup } from '../../../engine/program/program.ts';
import { ranges } from '../../../engine/scheduler/rotation.ts';

type Topology = Pick<Setup<unknown>, 'hosts' | 'workers'>;

/** The strata [first, last) of a grid. */
export type Round = Range & { readonly grid: number };

/** The largest G. */
export const maxBlocks = 256;

/** Bytes of the column parts that may pile up on a slow host during a round. One part is always allowed. */
const maxRoundBytes = 16 * 2 ** 20;

/** Maximum number of strata in a round, if a column part in transit takes `partBytes`. On one host none is in transit. */
export const chooseDepth = ({ hosts }: Topology, grid: number, partBytes: number): number =>
  hosts.length === 1 ? grid : Math.max(1, Math.min(grid, Math.floor(maxRoundBytes / partBytes)));

/** The rounds of a pass, which visits each block once and leaves the column parts on their home hosts. */
export const listRounds = (grid: number, depth: number): readonly Round[] =>
  ranges(grid, Math.ceil(grid / depth)).map((strata) => ({ grid, ...strata }));

export const findStratum = (block: number, grid: number): number =>
  ((block % grid) - Math.floor(block / grid) + grid) % grid;

/** Those of the assigned blocks that may all run at once. Signals order the round's later strata. */
export const listUnorderedBlocks = (
  blocks: readonly number[],
  { grid, first, last }: Round,
): readonly number[] =>
  blocks.filter((block) => findStratum(block, grid) <= first || findStratum(block, grid) >= last);

/** The blocks of a worker's row parts in a round, in the order drawn above. */
export function listRoundBlocks(rows: Range, { grid, first, last }: Round): readonly number[] {
  const blocks: number[] = [];
  for (let column = rows.first + first; column < rows.last + last - 1; column++) {
    const lowest = Math.max(rows.first, column - last + 1);
    for (let row = Math.min(rows.last - 1, column - first); row >= lowest; row--) {
      blocks.push(row * grid + (column % grid));
    }
  }
  return blocks;
}

type RingMember = Pick<
  PushContext<unknown, unknown>,
  'worker' | 'hosts' | 'signal' | 'afterSignal' | 'flush'
>;

/** A worker's push in a round. `process` computes a block, and queues its column part if that leaves the host. */
export function pushRound<Answer>(
  ctx: RingMember,
  { round, blocks }: { readonly round: Round; readonly blocks: readonly number[] },
  process: (block: number) => Answer,
): readonly Answer[] {
  const { grid } = round;
  const rows = workerPartitions(ctx.hosts, grid, ctx.worker);
  const previousRow = (rows.first + grid - 1) % grid;
  const previous = findPartitionWorker(ctx.hosts, grid, previousRow);
  const answers: Answer[] = [];
  const resume = (hasSignal: boolean) => {
    for (const [i, block] of blocks.slice(answers.length).entries()) {
      const [row, t] = [Math.floor(block / grid), findStratum(block, grid)];
      if (row === rows.last - 1 && t > round.first && !(hasSignal && i === 0)) {
        ctx.afterSignal(() => resume(true));
        break;
      }
      answers.push(process(block));
      if (row === rows.first && t < round.last - 1) ctx.signal(previous);
      // What the last block shares with the scheduler goes with the report.
      else if (answers.length < blocks.length) ctx.flush();
    }
    return answers;
  };
  return resume(false);
}
