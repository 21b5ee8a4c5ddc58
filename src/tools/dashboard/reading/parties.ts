// Compares hosts or workers: their speed, and their progress.
import { pace, type Account } from './accounts.ts';
import type { Run } from './run.ts';
import { suspectOf } from './suspect.ts';

export type Party = {
  readonly name: string;
  /** Name of its machine. */
  readonly host: string;
  readonly account: Account;
  readonly clock: number;
  readonly isSlow: boolean;
};

const paceOf = ({ account }: { readonly account: Account }) => pace(account) ?? 0;

function hostsOf({ accounts: { all }, hosts }: Run): readonly Party[] {
  const slowest = suspectOf(all)?.party;
  return all.parties.map(([rank, account]) => {
    const track = hosts.find((one) => one.rank === rank);
    const clocks = track?.status?.workers.map(({ clock }) => clock) ?? [0];
    const own = { name: `host ${rank}`, host: track?.host ?? '', account };
    return { ...own, clock: Math.min(...clocks), isSlow: rank === slowest };
  });
}

function workersOf({ accounts: { all }, hosts }: Run): readonly Party[] {
  const slowest = suspectOf(all)?.party;
  const inSlowHost = all.workers.filter(({ rank }) => rank === slowest);
  const slow = all.byWorker
    ? all.workers.find(({ worker }) => worker === slowest)
    : [...inSlowHost].sort((a, b) => paceOf(b) - paceOf(a))[0];
  return all.workers.map((one) => {
    const { rank, worker, account } = one;
    const track = hosts.find((host) => host.rank === rank);
    const name = `${all.byWorker ? '' : `host ${rank}, `}worker ${worker}`;
    const clock = track?.status?.workers[worker]?.clock ?? 0;
    return { name, host: track?.host ?? '', account, clock, isSlow: one === slow };
  });
}

/** The slowest hosts or workers by time per clock: up to `most`, in index order. Empty until a clock has ended. */
export function partiesOf(run: Run, each: 'host' | 'worker', most: number) {
  const all = each === 'host' ? hostsOf(run) : workersOf(run);
  const begun = all.some(({ account }) => account.clocks > 0);
  const slowest = new Set([...all].sort((a, b) => paceOf(b) - paceOf(a)).slice(0, most));
  return { count: all.length, shown: begun ? all.filter((one) => slowest.has(one)) : [] };
}
