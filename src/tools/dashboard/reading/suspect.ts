// Finds the straggler among the hosts, or among the workers of a single host. It is the party that others wait for, or
// else the host with the longest work per clock.
import { pace, waitOf, type Accounts } from './accounts.ts';

export type Suspect = {
  readonly party: number;
  /** Share of their time that other parties wait for this one. */
  readonly waited: number;
  /** Its work per clock, as a multiple of the median. */
  readonly times: number;
};

/** Minimum share of time spent waiting that is worth reporting. */
export const notable = 0.1;
/** A party is blamed if others wait for it at least this many times as long as for the runner-up. */
const standsOut = 2;
/** A party is slow if its work per clock is this many times the median. */
const slower = 1.3;

/** Share of their time that others wait for a party. */
function blameOf(party: number, parties: Accounts['parties']): number {
  const others = parties.filter(([other]) => other !== party).map(([, account]) => account);
  const waited = others.reduce((sum, one) => sum + one.time * waitOf(one, party), 0);
  const time = others.reduce((sum, one) => sum + one.time, 0);
  return time > 0 ? waited / time : 0;
}

export function suspectOf(accounts: Accounts): Suspect | undefined {
  const { parties } = accounts;
  if (parties.length < 2) return undefined;
  const paces = parties.map(([, account]) => pace(account) ?? 0).sort((a, b) => a - b);
  // For two hosts, the median is the faster one.
  const middle = paces[Math.floor((paces.length - 1) / 2)]!;
  const all = parties.map(([party, account]): Suspect => {
    const times = middle > 0 ? (pace(account) ?? 0) / middle : 1;
    return { party, waited: blameOf(party, parties), times };
  });
  const [first, second] = all.sort((a, b) => b.waited - a.waited);
  if (first!.waited >= notable && first!.waited >= standsOut * second!.waited) return first;
  const slowest = all.reduce((found, one) => (one.times > found.times ? one : found));
  // Workers of one host share its cores, so the slowest one changes all the time.
  return !accounts.byWorker && slowest.times >= slower ? slowest : undefined;
}
