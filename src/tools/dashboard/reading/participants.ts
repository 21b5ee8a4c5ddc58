// Compares hosts or workers: their speed, and their progress.
import { minBy } from '../../../base/lists.ts';
import { msPerClock, type TimeAccount } from './accounts.ts';
import type { Run } from './run.ts';
import { findStraggler } from './straggler.ts';

export type Participant = {
  readonly name: string;
  /** Name of its machine. */
  readonly host: string;
  readonly account: TimeAccount;
  readonly clock: number;
  readonly isSlow: boolean;
};

const clockMs = ({ account }: { readonly account: TimeAccount }) => msPerClock(account) ?? 0;

function listHosts({ accounts: { all }, hosts }: Run): readonly Participant[] {
  const slowest = findStraggler(all)?.participant;
  return all.participants.map(([rank, account]) => {
    const track = hosts.find((one) => one.rank === rank);
    const clocks = track?.status?.workers.map(({ clock }) => clock) ?? [0];
    const identity = { name: `host ${rank}`, host: track?.host ?? '', account };
    return { ...identity, clock: minBy(clocks), isSlow: rank === slowest };
  });
}

function listWorkers({ accounts: { all }, hosts }: Run): readonly Participant[] {
  const slowest = findStraggler(all)?.participant;
  const inSlowHost = all.workers.filter(({ rank }) => rank === slowest);
  const slow = all.byWorker
    ? all.workers.find(({ worker }) => worker === slowest)
    : [...inSlowHost].sort((a, b) => clockMs(b) - clockMs(a))[0];
  return all.workers.map((one) => {
    const { rank, worker, account } = one;
    const track = hosts.find((host) => host.rank === rank);
    const name = `${all.byWorker ? '' : `host ${rank}, `}worker ${worker}`;
    const clock = track?.status?.workers[worker]?.clock ?? 0;
    return { name, host: track?.host ?? '', account, clock, isSlow: one === slow };
  });
}

/** The slowest hosts or workers by time per clock: up to `limit`, in index order. Empty until a clock has ended. */
export function listSlowest(run: Run, unit: 'host' | 'worker', limit: number) {
  const all = unit === 'host' ? listHosts(run) : listWorkers(run);
  const hasClocks = all.some(({ account }) => account.clocks > 0);
  const slowest = new Set([...all].sort((a, b) => clockMs(b) - clockMs(a)).slice(0, limit));
  return { count: all.length, shown: hasClocks ? all.filter((one) => slowest.has(one)) : [] };
}
