// The launcher's decisions for N host processes, as a pure state machine: when each gets its job, when to stop or kill
// them, what to print, and the exit code. launch.ts handles the processes and timers.
//
//              rank 0 listens                        done of rank 0, a cause, signal, deadline
//   starting ─────────────────▶ working ─────────────────────────────────▶ closing ──▶ ended
//      │                           │                                         ▲    all gone
//      └───────────┬───────────────┘                                         │
//                  └── ERR_PEER_LOST of a rank ──▶ failing ── causeOver, or a cause
//
// All processes start at once. Rank 0 gets its job as soon as it is ready; the others get theirs when rank 0 has
// reported its port, so no port is ever guessed. Over ssh, rank 0 waits until all are ready: a login or the transfer of
// the code may take longer than it would wait for them to join.
//
// SIGTERM, SIGHUP and the deadline let a training finish its pass. All hosts are asked. If they answer that they will
// have a result, the run continues in the phase `ending`.
//
// To move a training to other hosts, `pause` asks rank 0 for a checkpoint. All hosts are stopped once it is saved.
//
// A cause is a host's own fault, or a host that ended or fell silent without a message. A host that only lost a peer is
// a symptom: the machine then waits up to limits.causeGraceMs for the cause.
import { maxBy } from '../../base/lists.ts';
import { assert } from '../../base/assert.ts';
import type { Fault } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import { limits } from '../../base/limits.ts';
import { brokenPipeCode, stopSignals } from '../../base/signals.ts';
import type { EarlyEnd, StopSignal, WarningSignal } from '../../base/signals.ts';
import type { FromHost } from './channel.ts';
import type { JobDone, JobEvent } from '../job.ts';
import {
  resultExitCode,
  requestsCheckpoint,
  formatEndingNote,
  formatModelStatus,
  orphanedFault,
  createDeadlineVerdict,
  createFinalOutputs,
  createRemark,
  createSignalVerdict,
  createVerdict,
  formatSignalWarning,
  type Verdict,
} from './verdicts.ts';
import type { MonitorConfig, RankEnd } from './monitor-machine.ts';
import { suggestRemedy, describeExit, isSelfInflicted } from './exit-diagnosis.ts';
import type { Report } from './reports.ts';
import type { TerminalInput } from './terminal.ts';

export type LauncherInput =
  /** The first input. */
  | { readonly kind: 'begin' }
  | { readonly kind: 'message'; readonly rank: number; readonly message: FromHost }
  /** The process has ended, or failed to start. */
  | { readonly kind: 'exit'; readonly rank: number; readonly end: RankEnd }
  /** End the run at its next checkpoint, so that it can continue on other hosts. */
  | { readonly kind: 'pause' }
  | { readonly kind: 'causeOver' }
  | { readonly kind: 'graceOver' }
  | TerminalInput;

export type LauncherOutput =
  | { readonly kind: 'start'; readonly rank: number }
  /** Send the host its job, with the port that rank 0 listens on. */
  | { readonly kind: 'sendJob'; readonly rank: number; readonly port: number }
  /** `reason`: the cause of the stop. If set, a training may finish its pass. */
  | { readonly kind: 'sendStop'; readonly rank: number; readonly after?: EarlyEnd }
  /** Ask for a checkpoint after the pass. */
  | { readonly kind: 'sendKeep'; readonly rank: number }
  | { readonly kind: 'sendPause'; readonly rank: number }
  | { readonly kind: 'kill'; readonly rank: number }
  /** Send `causeOver` after limits.causeGraceMs. */
  | { readonly kind: 'startCauseGrace' }
  /** Send `graceOver` in `ms` (default: limits.killGraceMs). Replaces an earlier grace period. */
  | { readonly kind: 'startGrace'; readonly ms?: number }
  | { readonly kind: 'endGrace' }
  | Report
  | { readonly kind: 'show'; readonly rank: number; readonly event: JobEvent }
  /** The last output. All remaining processes are ended with it. */
  | { readonly kind: 'exit'; readonly code: number };

export type LauncherConfig = Omit<MonitorConfig, 'activity'> & {
  /** What the job does, unless it trains. */
  readonly activity?: string;
  /** Names of the hosts, by rank. */
  readonly hosts: readonly string[];
  /** Port for rank 0 to listen on; 0 lets it choose one. */
  readonly port: number;
  /** No host gets its job while another one is still starting. */
  readonly waitsForAll?: boolean;
};

type RankState = {
  readonly rank: number;
  /** over: its last message has arrived. gone: its process has exited, too. */
  state: 'waiting' | 'starting' | 'ready' | 'working' | 'over' | 'gone';
  silentTicks: number;
  loading: boolean;
  clock: number | undefined;
};

/** A host that was lost although the run was not asked to end. */
export type Loss = {
  /** Undefined if a connection between two hosts broke, and it is unknown which host failed. */
  readonly rank: number | undefined;
  /** The last reported clock; undefined before the first one. */
  readonly clock: number | undefined;
  /** Set if the host never started: it was unreachable or unfit, or silent like a machine that is switched off. */
  readonly unreachable: 'refused' | 'silent' | undefined;
  /** True if the process itself is the cause: it would fail again on the same work. */
  readonly isSelfInflicted: boolean;
};

type Outputs = readonly LauncherOutput[];

export class LauncherMachine {
  readonly #config: LauncherConfig;
  readonly #ranks: readonly RankState[];
  #phase: 'starting' | 'working' | 'ending' | 'failing' | 'closing' | 'ended' = 'starting';
  #verdict: Verdict | undefined;
  /** The request for an early end, and the message if there is no result. */
  #endRequest: { readonly by: EarlyEnd; readonly verdict: Verdict } | undefined;
  /** The first message of a host that lost another one. */
  #symptom: Fault | undefined;
  #port: number | undefined;
  #killed = false;
  #loss: Loss | undefined;
  /** The run must end for an external reason: a signal, the deadline, or the end of its parent or its reader. */
  #isCancelled = false;
  /** The folder where a run that was asked to end has saved its model, before scoring it. */
  #saved: string | undefined;
  /** Rank 0 has the complete result, and can save the model without the other hosts. */
  #isFinished = false;
  #pause: 'asked' | 'reached' | undefined;

  constructor(config: LauncherConfig) {
    assert(config.hosts.length > 0, 'a run has hosts');
    this.#config = config;
    this.#ranks = config.hosts.map((_, rank) => ({
      rank,
      state: 'waiting',
      silentTicks: 0,
      loading: false,
      clock: undefined,
    }));
  }

  step(input: LauncherInput): Outputs {
    if (this.#phase === 'ended') return [];
    this.#isCancelled ||= ['signal', 'deadline', 'orphaned', 'outputClosed'].includes(input.kind);
    switch (input.kind) {
      case 'begin':
        return this.#ranks.map((host) => {
          host.state = 'starting';
          return { kind: 'start', rank: host.rank };
        });
      case 'message':
        return this.#onMessage(this.#rankState(input.rank), input.message);
      case 'exit':
        return this.#onExit(this.#rankState(input.rank), input.end);
      case 'signal':
        return this.#onSignal(input.name);
      case 'deadline':
        if (this.#phase === 'ending') return [{ kind: 'startGrace', ms: limits.lastPassMs }];
        return this.#stop(this.#deadlineVerdict(), 'deadline');
      case 'warned':
        return this.#onWarned(input.name);
      case 'orphaned':
        return this.#stop(createVerdict(orphanedFault(input.launcher)));
      case 'outputClosed':
        return this.#stop({ code: brokenPipeCode });
      case 'pause':
        return this.#askPause();
      case 'causeOver':
        return this.#phase === 'failing' ? this.#stop(undefined) : [];
      case 'graceOver':
        if (this.#phase === 'ending') return this.#stopFor(this.#lateVerdict());
        if (this.#phase !== 'closing') return [];
        return this.#killed ? this.#end() : this.#killAll();
      case 'tick':
        return this.#onTick();
    }
  }

  /** The loss that ended the run, if there was one. */
  get loss(): Loss | undefined {
    return this.#isCancelled ? undefined : this.#loss;
  }

  /** True if the user or the deadline has ended the run. */
  get isCancelled(): boolean {
    return this.#isCancelled;
  }

  /** True if the run was stopped at a pause, so that no finished pass is lost. */
  get isPaused(): boolean {
    return this.#pause === 'reached' && !this.#isCancelled;
  }

  /** True while the hosts work towards a result that needs all of them. */
  get canPause(): boolean {
    return (this.#phase === 'starting' || this.#phase === 'working') && !this.#isFinished;
  }

  /** One line for tests and traces. */
  toString(): string {
    const states = this.#ranks.map(({ state }) => state).join(' ');
    return `${this.#phase} code=${this.#verdict?.code ?? '?'} [${states}]`;
  }

  #rankState(rank: number): RankState {
    const host = this.#ranks[rank];
    assert(host !== undefined, 'inputs name ranks of the run');
    return host;
  }

  #onMessage(host: RankState, message: FromHost): Outputs {
    host.silentTicks = 0;
    if (host.state === 'over' || host.state === 'gone') return [];
    switch (message.kind) {
      case 'alive':
      case 'folder':
      case 'loaded':
      case 'notice':
      case 'checked':
      case 'inventory':
      case 'checkpointed':
      case 'sync':
      case 'result':
        return [];
      case 'paused':
        return this.#onPaused();
      case 'ending':
        return this.#onEnding();
      case 'ready':
        if (host.state !== 'starting') return [];
        host.state = 'ready';
        return this.#dispatchJobs();
      case 'event':
        return this.#onEvent(host, message.event);
      case 'done':
        host.state = 'over';
        return host.rank === 0 ? this.#onResult(message.done) : [];
      case 'fault':
        host.state = 'over';
        return this.#onFault(host, message.fault);
      case 'unfit':
        host.state = 'over';
        if (this.#verdict === undefined)
          this.#loss = {
            rank: host.rank,
            clock: undefined,
            unreachable: 'refused',
            isSelfInflicted: false,
          };
        return this.#onFault(host, message.fault);
    }
  }

  /** Sends the job to every host that is ready. Hosts other than rank 0 wait until the port of rank 0 is known. */
  #dispatchJobs(): Outputs {
    if (this.#phase !== 'starting' && this.#phase !== 'working') return [];
    if (this.#config.waitsForAll && this.#ranks.some(({ state }) => state === 'starting'))
      return [];
    const outputs: LauncherOutput[] = [];
    for (const host of this.#ranks) {
      const port = host.rank === 0 ? this.#config.port : this.#port;
      if (host.state !== 'ready' || port === undefined) continue;
      host.state = 'working';
      outputs.push({ kind: 'sendJob', rank: host.rank, port });
    }
    return outputs;
  }

  #onEvent(host: RankState, event: JobEvent): Outputs {
    const { rank } = host;
    switch (event.kind) {
      case 'listening':
        if (rank !== 0 || this.#port !== undefined) return [];
        this.#port = event.port;
        if (this.#phase === 'starting') this.#phase = 'working';
        return this.#dispatchJobs();
      case 'status':
      case 'warning':
      case 'log':
        // Shown even while the run stops: the message may contain the reason.
        return [{ kind: 'show', rank, event }];
      case 'profile':
      case 'restart':
      case 'resize':
        return [];
      case 'finished':
        return rank === 0 ? this.#onFinished() : [];
      case 'saved':
        this.#saved = event.out;
        return this.#phase === 'ending' ? [{ kind: 'startGrace', ms: limits.lastScoresMs }] : [];
      case 'progress':
        host.clock = event.clock;
        break;
      case 'load':
        host.loading = event.bytesDone < event.bytesTotal;
        break;
      case 'facts':
      case 'rebalance':
      case 'schedule':
      case 'output':
        break;
    }
    // All hosts report the same, so the message of rank 0 is enough.
    return rank === 0 && this.#phase !== 'closing' ? [{ kind: 'show', rank, event }] : [];
  }

  #askPause(): Outputs {
    if (!this.canPause || this.#pause !== undefined) return [];
    this.#pause = 'asked';
    const hasJob = this.#rankState(0).state === 'working';
    return hasJob ? [{ kind: 'sendPause', rank: 0 }] : this.#onPaused();
  }

  #onPaused(): Outputs {
    if (!this.canPause || this.#pause !== 'asked') return [];
    this.#pause = 'reached';
    const message = 'the run was paused to change its hosts';
    return this.#stopFor(createVerdict({ code: 'ERR_ABORTED', message }));
  }

  /** Rank 0 continues to its result, even if it was asked to stop because another host was lost. */
  #onFinished(): Outputs {
    this.#isFinished = true;
    if (this.#loss === undefined || this.#isCancelled || this.#killed) return [];
    this.#phase = 'working';
    this.#loss = this.#verdict = this.#symptom = undefined;
    return [{ kind: 'endGrace' }];
  }

  /** Rank 0 has the result. Its work is complete, even if a stop was under way. */
  #onResult(done: JobDone): Outputs {
    const code = resultExitCode(done);
    const early = this.#endRequest?.verdict.fault;
    const remark = early === undefined || code === 0 ? [] : [createRemark(early)];
    [this.#pause, this.#verdict] = [undefined, { code }];
    this.#phase = 'closing';
    // Stops only the hosts that have no job yet: they would wait for one. The other hosts end by themselves.
    const idle = this.#ranks.filter(({ state }) => state === 'starting' || state === 'ready');
    const stops = idle.map(({ rank }): LauncherOutput => ({ kind: 'sendStop', rank }));
    return [{ kind: 'result', done }, ...remark, ...stops, { kind: 'startGrace' }];
  }

  #onFault(host: RankState, reported: Fault): Outputs {
    if (this.#verdict !== undefined || this.#isDispensable(host)) return [];
    // The host was asked to end early and aborted without a result, so the verdict of that request applies.
    if (this.#endRequest && reported.code === 'ERR_ABORTED')
      return this.#stopFor(this.#endRequest.verdict);
    const fault = {
      ...reported,
      message: msg`${reported.message}\nreported by ${this.#name(host)}`,
    };
    if (fault.code !== 'ERR_PEER_LOST') return this.#stopFor(createVerdict(fault));
    if (this.#symptom !== undefined) return [];
    this.#symptom = fault;
    // If a host never began, the others have only given up waiting for it.
    const late = this.#ranks.find(({ state }) => state === 'starting');
    const unreachable = late && 'silent';
    this.#loss = { rank: late?.rank, clock: this.#clock, unreachable, isSelfInflicted: false };
    this.#phase = 'failing';
    return [{ kind: 'startCauseGrace' }];
  }

  #onExit(host: RankState, end: RankEnd): Outputs {
    if (host.state === 'gone') return [];
    const expected =
      host.state === 'over' || this.#verdict !== undefined || this.#isDispensable(host);
    const verdict = expected ? undefined : this.#unexpectedExit(host, end);
    host.state = 'gone';
    const outputs = verdict === undefined ? [] : this.#stopFor(verdict);
    const all = this.#ranks.every(({ state }) => state === 'gone');
    return all ? [...outputs, ...this.#end()] : outputs;
  }

  #onTick(): Outputs {
    for (const host of this.#ranks) host.silentTicks += 1;
    if (this.#phase === 'closing') return [];
    const { silentTicksMax } = this.#config;
    const silent = this.#ranks.find(
      ({ state, silentTicks }) =>
        state !== 'over' && state !== 'gone' && silentTicks >= silentTicksMax,
    );
    if (silent === undefined) return [];
    if (this.#isDispensable(silent)) {
      silent.state = 'over';
      return [{ kind: 'kill', rank: silent.rank }];
    }
    const what = `${this.#name(silent)} has not responded for ${silentTicksMax} s`;
    const unreachable = silent.state === 'starting' ? 'silent' : undefined;
    this.#loss = { rank: silent.rank, clock: this.#clock, unreachable, isSelfInflicted: false };
    const message = `${what}, ${this.#describeProgress(silent)}; it was killed\nis its machine up and reachable?`;
    const verdict = createVerdict({ code: 'ERR_PEER_LOST', message });
    return [{ kind: 'kill', rank: silent.rank }, ...this.#stopFor(verdict)];
  }

  #onWarned(name: WarningSignal): Outputs {
    const { hasCheckpoints } = this.#config;
    const warn: LauncherOutput = { kind: 'warn', text: formatSignalWarning(name, hasCheckpoints) };
    if (!requestsCheckpoint(name, hasCheckpoints)) return [warn];
    return [
      warn,
      ...this.#running().map(({ rank }): LauncherOutput => ({ kind: 'sendKeep', rank })),
    ];
  }

  #onSignal(name: StopSignal): Outputs {
    // The second Ctrl-C: the user does not want to wait.
    if (this.#phase === 'closing' && this.#pause !== 'reached') return this.#killAll();
    const isImmediate = name === 'SIGINT' || this.#phase === 'ending';
    return this.#stop(this.#signalVerdict(name), isImmediate ? undefined : name);
  }

  /** If one host will have a result at the end of its pass, all will: they run the same program. */
  #onEnding(): Outputs {
    if (this.#phase !== 'closing' || this.#killed || this.#endRequest === undefined) return [];
    // If a host has already stopped, the others cannot finish the pass without it.
    if (this.#ranks.some(({ state }) => state === 'over' || state === 'gone')) return [];
    const { by } = this.#endRequest;
    this.#phase = 'ending';
    this.#verdict = undefined;
    const grace: LauncherOutput =
      by === 'deadline' ? { kind: 'startGrace', ms: limits.lastPassMs } : { kind: 'endGrace' };
    return [grace, { kind: 'warn', text: formatEndingNote(by) }];
  }

  /** Handles an external request to stop. A run that is already failing keeps that failure as its verdict. */
  #stop(verdict: Verdict | undefined, after?: EarlyEnd): Outputs {
    if (this.#pause === 'reached') {
      // The hosts are stopping already, and now nothing follows them.
      [this.#pause, this.#verdict] = [undefined, verdict];
    }
    if (this.#phase === 'closing') return [];
    const effective = this.#symptom === undefined ? verdict : createVerdict(this.#symptom);
    assert(effective !== undefined, 'who stops a run says why');
    this.#endRequest = after && { by: after, verdict: effective };
    return this.#stopFor(effective, after);
  }

  #stopFor(verdict: Verdict, after?: EarlyEnd): Outputs {
    if (this.#phase === 'closing') return [];
    this.#verdict = verdict;
    this.#phase = 'closing';
    const stops = this.#running().map(({ rank }): LauncherOutput => ({
      kind: 'sendStop',
      rank,
      ...(after !== undefined && { after }),
    }));
    return [...stops, { kind: 'startGrace' }];
  }

  /** True if the result does not depend on this host any more. */
  #isDispensable({ rank }: RankState): boolean {
    return this.#isFinished && rank > 0;
  }

  #running(): readonly RankState[] {
    return this.#ranks.filter(({ state }) => state !== 'over' && state !== 'gone');
  }

  #killAll(): Outputs {
    this.#killed = true;
    const remaining = this.#ranks.filter(({ state }) => state !== 'gone');
    const kills = remaining.map(({ rank }): LauncherOutput => ({ kind: 'kill', rank }));
    return [...kills, { kind: 'startGrace' }];
  }

  #end(): Outputs {
    // There is no verdict yet if all hosts ended while the machine waited for a cause, or for the last pass.
    this.#verdict ??= this.#symptom ? createVerdict(this.#symptom) : this.#endRequest?.verdict;
    assert(this.#verdict !== undefined, 'a run ends with a verdict');
    this.#phase = 'ended';
    return createFinalOutputs(this.#verdict);
  }

  /** The highest clock of any host. Hosts that only work for another host's scheduler report no clock. */
  get #clock(): number | undefined {
    const clocks = this.#ranks.flatMap(({ clock }) => clock ?? []);
    return clocks.length === 0 ? undefined : maxBy(clocks);
  }

  /** Describes the progress of a host. */
  #describeProgress({ state, clock = this.#clock, loading }: RankState): string {
    if (state === 'waiting' || state === 'starting') return 'while starting';
    if (state === 'ready') return 'while waiting for rank 0';
    if (this.#config.activity !== undefined) return `while ${this.#config.activity}`;
    if (clock !== undefined) return `while training, at clock ${clock}`;
    return loading ? 'while loading' : 'before its first progress report';
  }

  /** The progress of rank 0, and what became of a training's model. */
  #describeRun(): string {
    const status = this.#config.activity === undefined ? formatModelStatus(this.#saved) : '';
    return this.#describeProgress(this.#rankState(0)) + status;
  }

  #name({ rank }: RankState): string {
    return `rank ${rank} (${this.#config.hosts[rank]})`;
  }

  /** The verdict on a run that was asked to end, but did not end in time. */
  #lateVerdict(): Verdict {
    const by = this.#endRequest?.by;
    const isSignal = by !== undefined && by !== 'deadline' && this.#saved !== undefined;
    return isSignal ? this.#signalVerdict(by) : this.#deadlineVerdict();
  }

  #signalVerdict(name: StopSignal): Verdict {
    return createSignalVerdict(name, this.#describeRun());
  }

  #deadlineVerdict(): Verdict {
    const remedy = this.#config.activity === undefined ? msg`decrease --max-iter` : 'add hosts';
    return createDeadlineVerdict(this.#config.deadlineMs, this.#describeRun(), remedy);
  }

  /** The verdict on a host that ended without a message. */
  #unexpectedExit(host: RankState, end: RankEnd): Verdict {
    const { signal, outputTail, fault } = end;
    const unreachable = fault && 'refused';
    this.#loss = {
      rank: host.rank,
      clock: this.#clock,
      unreachable,
      isSelfInflicted: isSelfInflicted(end),
    };
    if (fault !== undefined) return createVerdict(fault);
    // Ctrl-C reaches the whole process group; a host that has just begun does not ignore it yet.
    if (signal !== null && signal in stopSignals) return this.#signalVerdict(signal as StopSignal);
    const how = end.how ?? `its host process ${describeExit(end)}`;
    const output = outputTail.length > 0 ? `; last output: ${outputTail.join(' | ')}` : '';
    const { isCustomProgram } = this.#config;
    const what = `${this.#name(host)} is lost: ${how} ${this.#describeProgress(host)}${output}`;
    const advice =
      end.how === undefined ? suggestRemedy(end, isCustomProgram) : 'is its network up?';
    const message = msg`${what}\n${advice}`;
    const byProgram = isCustomProgram && signal === null && end.how === undefined;
    return createVerdict({ code: byProgram ? 'ERR_PROGRAM' : 'ERR_PEER_LOST', message });
  }
}
