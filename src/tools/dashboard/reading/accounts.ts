// Accounts for the workers' time and the causes of their waits, summed over the status reports of every host. A participant
// is a host or, in a run of one host, a worker.
//
// A worker's waiting time is measured, but its cause is only sampled, once per status. So the time is split among the
// causes in proportion to how often each was seen:
//
//   status, 250 ms apart    waited 90 ms, for 1 │ waited 80 ms, pushes │ waited 70 ms, for 1
//                           account: 240 ms, all for 1
import type { HostStatus, WorkerStatus } from '../../../engine/program/events.ts';

/** A participant by its number, or the scheduler. */
export type WaitTarget = number | 'scheduler';

export type TimeAccount = {
  /** Total time of the participant's workers. All times here are in ms. */
  time: number;
  waited: number;
  folded: number;
  /** Time without work: nothing is running, or the schedule gave none. */
  idle: number;
  clocks: number;
  /** Number of status reports in which a worker waited for each target. */
  readonly waitSamples: Map<WaitTarget, number>;
};

const sums = ['time', 'waited', 'folded', 'idle', 'clocks'] as const;

const emptyAccount = (): TimeAccount => ({
  time: 0,
  waited: 0,
  folded: 0,
  idle: 0,
  clocks: 0,
  waitSamples: new Map(),
});

function scale(account: TimeAccount, factor: number): void {
  for (const name of sums) account[name] *= factor;
  for (const [target, times] of account.waitSamples)
    account.waitSamples.set(target, times * factor);
}

type RunKind = { readonly byWorker: boolean; readonly isScheduled: boolean };

function findWaitTarget(
  { waitsFor }: WorkerStatus,
  rank: number,
  run: RunKind,
): WaitTarget | undefined {
  if (waitsFor === undefined) return undefined;
  if ('scheduler' in waitsFor) return 'scheduler';
  if ('worker' in waitsFor) return run.byWorker ? waitsFor.worker : rank;
  if (run.byWorker) return undefined;
  // Other hosts wait for the schedule of rank 0.
  return run.isScheduled && rank > 0 && waitsFor.rank === 0 ? 'scheduler' : waitsFor.rank;
}

type WorkerAccount = {
  readonly rank: number;
  readonly worker: number;
  readonly account: TimeAccount;
  /** False as long as the worker has never had work, for example for lack of a partition. */
  isUsed: boolean;
};

/** Sum of several accounts. */
function sumAccounts(accounts: readonly TimeAccount[]): TimeAccount {
  const total = emptyAccount();
  for (const account of accounts) {
    for (const name of sums) total[name] += account[name];
    for (const [target, times] of account.waitSamples)
      total.waitSamples.set(target, (total.waitSamples.get(target) ?? 0) + times);
  }
  return total;
}

export class TimeAccounts {
  readonly byWorker: boolean;
  isScheduled = false;
  readonly #halfLifeMs: number;
  readonly #workers = new Map<string, WorkerAccount>();

  /** With a half-life, old values decay, so the accounts describe the recent past instead of the whole run. */
  constructor(byWorker: boolean, halfLifeMs = Infinity) {
    this.byWorker = byWorker;
    this.#halfLifeMs = halfLifeMs;
  }

  /** Accounts of workers, by host and number. Unused ones would dilute every share of the time, and are left out. */
  get workers(): readonly WorkerAccount[] {
    const all = [...this.#workers.values()].sort((a, b) => a.rank - b.rank || a.worker - b.worker);
    const used = all.filter(({ isUsed }) => isUsed);
    return used.length > 0 ? used : all;
  }

  get unusedWorkers(): number {
    return this.#workers.size - this.workers.length;
  }

  get participants(): readonly (readonly [number, TimeAccount])[] {
    const byParticipant = new Map<number, TimeAccount[]>();
    for (const { rank, worker, account } of this.workers) {
      const participant = this.byWorker ? worker : rank;
      byParticipant.set(participant, [...(byParticipant.get(participant) ?? []), account]);
    }
    return [...byParticipant].map(([participant, accounts]) => [
      participant,
      sumAccounts(accounts),
    ]);
  }

  get total(): TimeAccount {
    return sumAccounts(this.workers.map(({ account }) => account));
  }

  /** Adds the time between two status reports of a host. */
  add(before: HostStatus, now: HostStatus): void {
    const ms = now.atMs - before.atMs;
    if (ms <= 0) return;
    if (now.rank === 0) this.isScheduled = now.scheduler !== undefined;
    now.workers.forEach((worker, w) => {
      const last = before.workers[w];
      const entry = this.#getWorker(now.rank, w);
      const { account } = entry;
      entry.isUsed ||= worker.clock > 0 || worker.activity === 'push';
      scale(account, 0.5 ** (ms / this.#halfLifeMs));
      const waited = Math.min(ms, worker.waitedMs - (last?.waitedMs ?? 0));
      account.time += ms;
      account.waited += waited;
      // A model may run several programs, each from clock 0. So a clock that went back is counted from 0.
      account.clocks += worker.clock - (last && last.clock <= worker.clock ? last.clock : 0);
      if (worker.activity === 'fold') account.folded += ms - waited;
      if (worker.activity === 'idle') account.idle += ms - waited;
      const target = findWaitTarget(worker, now.rank, this);
      if (target !== undefined)
        account.waitSamples.set(target, (account.waitSamples.get(target) ?? 0) + 1);
    });
  }

  #getWorker(rank: number, worker: number): WorkerAccount {
    const key = `${rank} ${worker}`;
    const entry = this.#workers.get(key) ?? {
      rank,
      worker,
      account: emptyAccount(),
      isUsed: false,
    };
    this.#workers.set(key, entry);
    return entry;
  }
}

/** Share of its time that a participant waits for a target. */
export function waitShare({ time, waited, waitSamples }: TimeAccount, target: WaitTarget): number {
  const times = [...waitSamples.values()].reduce((all, one) => all + one, 0);
  return times === 0 ? 0 : ((waited / time) * (waitSamples.get(target) ?? 0)) / times;
}

/** Mean working time per clock of a participant's workers, in ms; undefined before the first clock ends. */
export function msPerClock({ time, waited, idle, clocks }: TimeAccount): number | undefined {
  return clocks > 0 ? (time - waited - idle) / clocks : undefined;
}
