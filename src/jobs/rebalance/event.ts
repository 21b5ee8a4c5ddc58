// Tells the user what a move has changed.
import { findIndices, maxBy, sumBy, upTo } from '../../base/lists.ts';
import type { Snapshot } from '../../engine/program/passes.ts';
import type { JobEvent } from '../job.ts';
import type { Move } from './policy.ts';

const percent = (fraction: number) => `${Math.round(100 * fraction)}%`;
const toFractions = (counts: readonly number[]) => counts.map((count) => count / sumBy(counts));

function describeChange({ before, shares, speeds }: Move, joinedRanks: readonly number[]): string {
  const leftOut = findIndices(shares, (share) => share === 0).map((rank) => joinedRanks[rank]);
  if (leftOut.length === shares.length - 1)
    return 'waiting for the other hosts takes longer than their work would; rank 0 goes on alone';
  if (leftOut.length > 0) {
    const [ranks, their] = leftOut.length > 1 ? ['ranks', 'their'] : ['rank', 'its'];
    return `waiting for ${ranks} ${leftOut.join(', ')} takes longer than ${their} work would; the other hosts go on`;
  }
  const changes = shares.map((share, rank) => Math.abs(Math.log(share / before[rank]!)));
  const rank = changes.indexOf(maxBy(changes));
  const cause = `rank ${joinedRanks[rank]} runs at ${percent(speeds[rank]!)} of the fastest host's speed`;
  return `${cause}; its share of the rows goes from ${percent(before[rank]!)} to ${percent(shares[rank]!)}`;
}

/** `state`: of the paused run; undefined while the data is loading. */
export function describeMove(
  move: Move,
  state: Pick<Snapshot, 'pass'> | undefined,
  joinedRanks: readonly number[] = upTo(move.shares.length),
): Extract<JobEvent, { kind: 'rebalance' }> {
  const [before, shares, { speeds }] = [toFractions(move.before), toFractions(move.shares), move];
  const iteration = state?.pass ?? 0;
  const change = describeChange({ before, shares, speeds }, joinedRanks);
  const text = `rebalancing ${state ? `after pass ${iteration}` : 'while loading'}: ${change}`;
  return { kind: 'rebalance', iteration, speeds, before, shares, text };
}
