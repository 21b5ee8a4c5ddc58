// Tells the user what a move has changed.
import { sumBy } from '../../base/lists.ts';
import type { Snapshot } from '../../engine/program/passes.ts';
import type { JobEvent } from '../job.ts';
import { leavesRankZeroAlone, type Move } from './policy.ts';

const percent = (fraction: number) => `${Math.round(100 * fraction)}%`;
const toFractions = (counts: readonly number[]) => counts.map((count) => count / sumBy(counts));

/** `state`: of the paused run; undefined while the data is loading. */
export function describeMove(
  move: Move,
  state: Pick<Snapshot, 'pass'> | undefined,
): Extract<JobEvent, { kind: 'rebalance' }> {
  const [before, shares, { speeds }] = [toFractions(move.before), toFractions(move.shares), move];
  const changes = shares.map((share, rank) => Math.abs(Math.log(share / before[rank]!)));
  const rank = changes.indexOf(Math.max(...changes));
  const iteration = state?.pass ?? 0;
  const cause = `rank ${rank} runs at ${percent(speeds[rank]!)} of the fastest host's speed`;
  const effect = `its share of the rows goes from ${percent(before[rank]!)} to ${percent(shares[rank]!)}`;
  const change = leavesRankZeroAlone(move)
    ? 'waiting for the other hosts takes longer than their work would; rank 0 goes on alone'
    : `${cause}; ${effect}`;
  const text = `rebalancing ${state ? `after pass ${iteration}` : 'while loading'}: ${change}`;
  return { kind: 'rebalance', iteration, speeds, before, shares, text };
}
