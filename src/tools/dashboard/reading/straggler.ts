// Finds the straggler among the hosts, or among the workers of a single host. It is the participant that others wait for, or
// else the host with the longest work per clock.
import { msPerClock, waitShare, type TimeAccounts } from './accounts.ts';

export type Straggler = {
  readonly participant: number;
  /** Share of their time that other participants wait for this one. */
  readonly waitShare: number;
  /** Its work per clock, as a multiple of the median. */
  readonly slowdown: number;
};

/** Minimum share of time spent waiting that is worth reporting. */
export const minWaitShare = 0.1;
/** A participant is blamed if others wait for it at least this many times as long as for the runner-up. */
const blameRatio = 2;
/** A participant is slow if its work per clock is this many times the median. */
const slowRatio = 1.3;

/** Share of their time that others wait for a participant. */
function computeBlame(participant: number, participants: TimeAccounts['participants']): number {
  const others = participants
    .filter(([other]) => other !== participant)
    .map(([, account]) => account);
  const waited = others.reduce((sum, one) => sum + one.time * waitShare(one, participant), 0);
  const time = others.reduce((sum, one) => sum + one.time, 0);
  return time > 0 ? waited / time : 0;
}

export function findStraggler(accounts: TimeAccounts): Straggler | undefined {
  const { participants } = accounts;
  if (participants.length < 2) return undefined;
  const paces = participants.map(([, account]) => msPerClock(account) ?? 0).sort((a, b) => a - b);
  // For two hosts, the median is the faster one.
  const median = paces[Math.floor((paces.length - 1) / 2)]!;
  const all = participants.map(([participant, account]): Straggler => {
    const slowdown = median > 0 ? (msPerClock(account) ?? 0) / median : 1;
    return { participant, waitShare: computeBlame(participant, participants), slowdown };
  });
  const [first, second] = all.sort((a, b) => b.waitShare - a.waitShare);
  if (first!.waitShare >= minWaitShare && first!.waitShare >= blameRatio * second!.waitShare)
    return first;
  const slowest = all.reduce((max, one) => (one.slowdown > max.slowdown ? one : max));
  // Workers of one host share its cores, so the slowest one changes all the time.
  return !accounts.byWorker && slowest.slowdown >= slowRatio ? slowest : undefined;
}
