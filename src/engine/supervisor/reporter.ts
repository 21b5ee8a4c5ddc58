// Reports the status of a watched host a few times a second. Combines the gauges of its threads (src/engine/runtime/gauge.ts),
// the mailbox's view of other hosts, and the totals of earlier runs of the same job. It exists only while the host is
// watched.
import { maxBy } from '../../base/lists.ts';
import type { MailboxReport } from '../mailbox/actor.ts';
import type { Arena } from '../memory/arena.ts';
import type { HostStatus, WorkerStatus } from '../program/events.ts';
import { allocateGauges, readGauge } from '../runtime/gauge.ts';
import type { RunPlan } from '../runtime/plan.ts';
import { findWaitTarget, activityStatus, type ThreadState } from '../runtime/waiting.ts';
import type { Control } from '../parameter-server/control.ts';
import { readPolicy } from '../parameter-server/table.ts';
import { addLists } from './run-result.ts';
import { TableCounts } from './table-counts.ts';

/** Waiting time of a thread: `earlierMs` in earlier runs, `reportedMs` as last reported. `sinceMs`: time of its last step. */
type Wait = { earlierMs: number; reportedMs: number; steps: number; sinceMs: number };

type ReporterOptions = {
  readonly arena: Arena;
  readonly control: Control;
  readonly threads: number;
  readonly rank: () => number;
  /** Present if the host is profiled. */
  readonly kernelTimes: () => HostStatus['kernels'];
  /** Report of the mailbox; undefined if the host has no mailbox. */
  readonly queryMailbox: () => Promise<MailboxReport | undefined>;
  readonly onStatus: (status: HostStatus) => void;
  /** Time when the job began, by performance.now(). */
  readonly beganMs: number;
  readonly intervalMs: number;
};

type Run = {
  readonly plan: RunPlan;
  readonly gaugesAt: number;
  readonly program: string;
  /** True if the run's clocks and reads are added to the job's totals; false for runs that only evaluate. */
  readonly addsToTotals: boolean;
};

/** Final values of the last run with `addsToTotals` set. They are still reported during evaluation, and after the end. */
type FinalStatus = Pick<HostStatus, 'program' | 'stalenessBound' | 'hostClocks' | 'staleness'> & {
  /** Clocks by thread. */
  readonly clocks: readonly number[];
};

/** Users know hosts by the ranks with which they have joined. */
function toJoinedRanks(status: MailboxReport['clockStatus'], { cluster }: RunPlan) {
  const ranks = cluster?.joinedRanks;
  if (status === undefined || ranks === undefined) return status;
  const clocks: number[] = [];
  ranks.forEach((joined, rank) => (clocks[joined] = status.clocks[rank]!));
  return { clocks, waitsFor: status.waitsFor === undefined ? undefined : ranks[status.waitsFor] };
}

export class Reporter {
  readonly #options: ReporterOptions;
  readonly #tables = new TableCounts();
  readonly #waits: readonly Wait[];
  #run: Run | undefined;
  #final: FinalStatus = {
    program: '',
    stalenessBound: null,
    hostClocks: [],
    staleness: [],
    clocks: [],
  };
  #links: MailboxReport['links'] = [];
  #clockStatus: MailboxReport['clockStatus'];
  #reportedMs = -Infinity;
  /**
   * True while the mailbox has not answered. A report waits for the answer, so that all its values are equally fresh.
   */
  #isQuerying = false;

  constructor(options: ReporterOptions) {
    this.#options = options;
    // One for each worker, and one for the scheduler.
    this.#waits = Array.from({ length: options.threads + 1 }, () => ({
      earlierMs: 0,
      reportedMs: 0,
      steps: -1,
      sinceMs: 0,
    }));
  }

  /** Allocates the threads' gauges, and adds them to the plan of a new run. */
  begin(plan: RunPlan, program: string, isLocal: boolean): RunPlan {
    const gaugesAt = allocateGauges(this.#options.arena, this.#options.threads + 1);
    this.#run = { plan, gaugesAt, program, addsToTotals: !isLocal };
    this.#clockStatus = undefined;
    this.#tables.begin(plan.tables);
    return { ...plan, gauges: gaugesAt };
  }

  /** Called many times a second during a run. */
  tick(nowMs: number): void {
    if (nowMs - this.#reportedMs < this.#options.intervalMs) return;
    this.#reportedMs = nowMs;
    const emit = () => this.#options.onStatus(this.#status(performance.now()));
    // A busy mailbox answers late: then its previous answer is used.
    if (this.#isQuerying) return emit();
    this.#isQuerying = true;
    void this.#queryMailbox().then(() => {
      this.#isQuerying = false;
      emit();
    });
  }

  /** Adds the counts of a finished run to the counts of the job. */
  end(tableBytes: readonly number[]): void {
    this.#tables.setBytesSent(tableBytes);
    const { program, stalenessBound, staleness, hostClocks } = this.#status(performance.now());
    const clocks = this.#waits.map((_, thread) => this.#options.control.clock(thread));
    if (this.#run?.addsToTotals === true) {
      const maxClock = Math.max(maxBy(hostClocks), maxBy(clocks));
      const all = hostClocks.map(() => maxClock);
      this.#final = { program, stalenessBound, staleness, hostClocks: all, clocks };
    }
    for (const wait of this.#waits) wait.earlierMs = wait.reportedMs;
    this.#run = undefined;
  }

  /** Sends a last report with all counts when the job has ended. */
  async finish(): Promise<void> {
    await this.#queryMailbox();
    this.#options.onStatus(this.#status(performance.now()));
  }

  async #queryMailbox(): Promise<void> {
    const run = this.#run;
    const report = await this.#options.queryMailbox();
    if (report === undefined) return;
    this.#links = report.links;
    // The answer may arrive during another run.
    if (run === undefined || run !== this.#run) return;
    this.#clockStatus = toJoinedRanks(report.clockStatus, run.plan);
    this.#tables.setBytesSent(report.tableBytes);
  }

  #status(nowMs: number): HostStatus {
    const { rank, beganMs, kernelTimes } = this.#options;
    const kernels = kernelTimes();
    const { workers, scheduler, lags } = this.#threads(nowMs);
    return {
      kind: 'status',
      rank: rank(),
      atMs: Math.round(nowMs - beganMs),
      program: this.#run?.program ?? this.#final.program,
      workers,
      ...(scheduler && { scheduler }),
      ...this.#clocks(lags),
      links: this.#links.map(({ rank: to, bytesSent, bytesReceived }) => ({
        rank: to,
        bytesSent,
        bytesReceived,
      })),
      ...(kernels && { kernels }),
      tables: this.#tables.current,
      memoryBytes: process.memoryUsage.rss(),
    };
  }

  #clocks(lags: readonly number[]): Omit<FinalStatus, 'program' | 'clocks'> {
    const { control, rank } = this.#options;
    const { stalenessBound, staleness, hostClocks } = this.#final;
    if (this.#run?.addsToTotals !== true) return { stalenessBound, staleness, hostClocks };
    const { tables, policy, scheduled } = this.#run.plan;
    const read = readPolicy(tables, policy);
    const clocks = [...(this.#clockStatus?.clocks ?? [])];
    // This host's clock is read from its threads, since the mailbox's value lags behind.
    if (!scheduled || clocks.length === 0)
      clocks[rank()] = control.minClock(this.#run.plan.workers);
    const all = addLists(staleness, lags);
    return {
      stalenessBound: scheduled || read.consistency === 'async' ? null : read.staleness,
      staleness: all.slice(0, all.findLastIndex((reads) => reads > 0) + 1),
      hostClocks: Array.from(clocks, (clock = 0) => clock),
    };
  }

  #threads(nowMs: number) {
    const { threads, rank } = this.#options;
    const scheduled = this.#run?.plan.scheduled === true;
    const states = this.#waits.map((_, thread) => this.#readState(thread));
    const scheduler = scheduled && rank() === 0 ? states[threads] : undefined;
    const { waitsFor, clocks = [] } = this.#clockStatus ?? {};
    const host = waitsFor === undefined ? undefined : { rank: waitsFor, clock: clocks[waitsFor]! };
    const hostState = { workers: states.slice(0, threads), scheduler, scheduled, host };
    let lags: readonly number[] = [];
    const statuses = states.map((state, thread): WorkerStatus => {
      const gauge = this.#readGauge(thread, state, nowMs);
      lags = addLists(lags, gauge.lags);
      const waitsFor = state.activity === 'wait' ? findWaitTarget(hostState, thread) : undefined;
      const status = { clock: state.clock, activity: state.activity, waitedMs: gauge.waitedMs };
      return waitsFor === undefined ? status : { ...status, waitsFor };
    });
    return { workers: statuses.slice(0, threads), scheduler: scheduler && statuses[threads], lags };
  }

  #readState(thread: number): ThreadState {
    const { control, threads } = this.#options;
    const activity = activityStatus[control.activityOf(thread).now];
    const finishedPushes = thread < threads ? control.pushed(thread) : 0;
    const isFinal = this.#run?.addsToTotals !== true;
    return {
      clock: isFinal ? (this.#final.clocks[thread] ?? 0) : control.clock(thread),
      finishedPushes,
      activity,
    };
  }

  #readGauge(thread: number, { activity }: ThreadState, nowMs: number) {
    const wait = this.#waits[thread]!;
    const { steps } = this.#options.control.activityOf(thread);
    if (wait.steps !== steps) Object.assign(wait, { steps, sinceMs: nowMs });
    if (this.#run === undefined) return { waitedMs: Math.round(wait.reportedMs), lags: [] };
    const reading = readGauge(this.#options.arena, this.#run.gaugesAt, thread);
    this.#tables.addUpdates(reading.changedRows);
    const ongoingMs = activity === 'wait' ? nowMs - wait.sinceMs : 0;
    // A waiting time never decreases, not even by rounding.
    wait.reportedMs = Math.max(wait.reportedMs, wait.earlierMs + reading.waitedMs + ongoingMs);
    return { waitedMs: Math.round(wait.reportedMs), lags: reading.lags };
  }
}
