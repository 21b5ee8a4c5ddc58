// The monitor's decisions, as a pure state machine: when to stop or kill the host, what to print, and the exit code.
// monitor.ts handles the processes, timers and terminal.
//
//                     ready             done | fault
//     starting ─────────▶ working ───────────────────▶ closing ── hostExit ──▶ ended
//        │                   │                           ▲  │ ▲
//        └───────────────────┴── signal, deadline, … ────┘  │ │  closing: a verdict is known
//                                                    ending ▼ │ done, a second signal
//                                                         ending   the host ends its pass
//
// SIGTERM, SIGHUP and the deadline let a training finish its pass, if that gives a result. Ctrl-C does not wait.
//
// Once there is a verdict, only a `done` that was already under way can change it, because its work is complete. `exit`
// is output only after hostExit, so no host outlives the monitor. The exception is a host that survives SIGKILL for
// the whole grace period (a process stuck in the OS kernel).
import { assert } from '../../base/assert.ts';
import type { Fault } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import { brokenPipeCode, stopSignals } from '../../base/signals.ts';
import type { EarlyEnd, StopSignal, WarningSignal } from '../../base/signals.ts';
import { limits } from '../../base/limits.ts';
import { threadsRemedy } from '../../base/system-limits.ts';
import type { JobDone, JobEvent } from '../job.ts';
import {
  resultExitCode,
  requestsCheckpoint,
  formatEndingNote,
  formatModelStatus,
  makeOutageRetryable,
  orphanedFault,
  createBrokenProgramVerdict,
  createFinalOutputs,
  createRemark,
  createSignalVerdict,
  createVerdict,
  formatSignalWarning,
  type Verdict,
} from './verdicts.ts';
import { suggestRemedy, describeExit, detectLimit, type SilentEnd } from './exit-diagnosis.ts';
import type { Report } from './reports.ts';
import type { TerminalInput } from './terminal.ts';
import type { FromHost } from './channel.ts';
import { formatBytes } from '../../base/format.ts';
import { formatProgress } from '../../models/metrics/progress.ts';

/** End of a host process. */
export type RankEnd = SilentEnd & {
  /** The reason why the process was never started. */
  readonly fault?: Fault;
  /** Replaces the description of the exit, e.g. `its connection was lost`. */
  readonly how?: string;
};

export type MonitorInput =
  | { readonly kind: 'message'; readonly message: FromHost }
  /** The host process has ended, or failed to start. */
  | ({ readonly kind: 'hostExit' } & RankEnd)
  | { readonly kind: 'graceOver' }
  /** The job cannot begin: the other hosts of its run were not found. */
  | { readonly kind: 'refused'; readonly fault: Fault }
  | TerminalInput;

export type MonitorOutput =
  | { readonly kind: 'sendJob' }
  /** `reason`: the cause of the stop. If set, a training may finish its pass. */
  | { readonly kind: 'sendStop'; readonly after?: EarlyEnd }
  /** Ask for a checkpoint after the pass. */
  | { readonly kind: 'sendKeep' }
  /** SIGKILL to the host. */
  | { readonly kind: 'kill' }
  /** Send `graceOver` in `ms` (default: limits.killGraceMs). Replaces an earlier grace period. */
  | { readonly kind: 'startGrace'; readonly ms?: number }
  | { readonly kind: 'endGrace' }
  | Report
  | { readonly kind: 'show'; readonly event: JobEvent }
  | { readonly kind: 'exit'; readonly code: number };

export type MonitorConfig = {
  readonly deadlineMs: number | undefined;
  readonly silentTicksMax: number;
  /** The job's present activity: training, predicting, evaluating. */
  /** The model being trained, which decides what a step is called. */
  readonly model?: string | undefined;
  readonly activity: string;
  /** The job writes checkpoints. */
  readonly hasCheckpoints: boolean;
  /** The job runs a user's module: its faults are reported as that program's. */
  readonly isCustomProgram: boolean;
  /** The host is one of several, and not rank 0: it may train without ever reporting a clock. */
  readonly follows?: boolean;
  /** The host is a pod of `launch --kubernetes`. */
  readonly isPod?: boolean;
  /** Another program has started the host, and may decide by its exit code whether to do so again. */
  readonly mayBeRestarted?: boolean;
};

type Progress = Extract<JobEvent, { kind: 'progress' }>;
type Loading = Extract<JobEvent, { kind: 'load' }>;

export class MonitorMachine {
  readonly #config: MonitorConfig;
  #phase: 'starting' | 'working' | 'ending' | 'closing' | 'ended' = 'starting';
  /** The pending request for an early end: the host has not answered it yet, or is finishing its pass. */
  #endRequest: EarlyEnd | undefined;
  /** The message to show if there is no result. */
  #earlyFault: Fault | undefined;
  #verdict: Verdict | undefined;
  #killed = false;
  #silentTicks = 0;
  #progress: Progress | undefined;
  #loading: Loading | undefined;
  /** The folder where a run that was asked to end has saved its model, before scoring it. */
  #saved: string | undefined;

  constructor(config: MonitorConfig) {
    this.#config = config;
  }

  step(input: MonitorInput): readonly MonitorOutput[] {
    if (this.#phase === 'ended') return [];
    switch (input.kind) {
      case 'message':
        this.#silentTicks = 0;
        return this.#onMessage(input.message);
      case 'hostExit':
        this.#verdict ??= this.#unexpectedExit(input);
        return this.#end();
      case 'signal':
        return this.#onSignal(input.name);
      case 'deadline':
        // The host is already finishing its pass after an earlier request. The deadline limits the time for that.
        if (this.#phase === 'ending') return [{ kind: 'startGrace', ms: limits.lastPassMs }];
        return this.#stop(this.#deadlineVerdict(), 'deadline');
      case 'warned':
        return this.#onWarned(input.name);
      case 'orphaned':
        return this.#stop(createVerdict(orphanedFault(input.launcher)));
      case 'refused':
        return this.#stop(createVerdict(input.fault));
      case 'outputClosed':
        // Exits as if killed by SIGPIPE, like any other program that is piped into `head`.
        return this.#stop({ code: brokenPipeCode });
      case 'graceOver':
        if (this.#phase === 'ending') return this.#stop(this.#lateVerdict());
        if (this.#phase !== 'closing') return [];
        return this.#killed ? this.#end() : this.#kill();
      case 'tick':
        return this.#onTick();
    }
  }

  /** One line for tests and traces. */
  toString(): string {
    const code = this.#verdict === undefined ? '?' : this.#verdict.code;
    return `${this.#phase} code=${code}${this.#killed ? ' killed' : ''}`;
  }

  #onMessage(message: FromHost): readonly MonitorOutput[] {
    switch (message.kind) {
      case 'alive':
      case 'folder':
      case 'loaded':
      case 'paused':
      case 'notice':
      case 'inventory':
      case 'checkpointed':
      case 'result':
      case 'sync':
      case 'checked':
      case 'unfit':
        return [];
      case 'ending':
        return this.#onEnding();
      case 'ready':
        if (this.#phase !== 'starting') return [];
        this.#phase = 'working';
        return [{ kind: 'sendJob' }];
      case 'event':
        return this.#onEvent(message.event);
      case 'done':
        return this.#onDone(message.done);
      case 'fault': {
        this.#verdict ??= this.#faultVerdict(message.fault);
        return this.#close();
      }
    }
  }

  #onDone(done: JobDone): readonly MonitorOutput[] {
    const code = resultExitCode(done);
    const remark =
      this.#earlyFault === undefined || code === 0 ? [] : [createRemark(this.#earlyFault)];
    this.#verdict = { code };
    return [{ kind: 'result', done }, ...remark, ...this.#close()];
  }

  #onEvent(event: JobEvent): readonly MonitorOutput[] {
    if (event.kind === 'progress') this.#progress = event;
    if (event.kind === 'load') this.#loading = event;
    if (event.kind === 'finished') return [];
    if (event.kind === 'saved') return this.#onSaved(event.out);
    // While the job stops, only warnings and log lines are shown: they may explain why.
    const isMessage = event.kind === 'warning' || event.kind === 'log';
    if (this.#phase === 'closing' && !isMessage) return [];
    return [{ kind: 'show', event }];
  }

  #onWarned(name: WarningSignal): readonly MonitorOutput[] {
    const { hasCheckpoints } = this.#config;
    const warn: MonitorOutput = { kind: 'warn', text: formatSignalWarning(name, hasCheckpoints) };
    return requestsCheckpoint(name, hasCheckpoints) ? [warn, { kind: 'sendKeep' }] : [warn];
  }

  #onSaved(out: string | undefined): readonly MonitorOutput[] {
    this.#saved = out;
    return this.#phase === 'ending' ? [{ kind: 'startGrace', ms: limits.lastScoresMs }] : [];
  }

  #onSignal(name: StopSignal): readonly MonitorOutput[] {
    // The second Ctrl-C: the user does not want to wait.
    if (this.#phase === 'closing') return this.#kill();
    const isImmediate = name === 'SIGINT' || this.#phase === 'ending';
    return this.#stop(this.#signalVerdict(name), isImmediate ? undefined : name);
  }

  /** The host will have a result at the end of its pass. */
  #onEnding(): readonly MonitorOutput[] {
    if (this.#phase !== 'closing' || this.#killed || this.#endRequest === undefined) return [];
    this.#phase = 'ending';
    this.#earlyFault = this.#verdict?.fault;
    this.#verdict = undefined;
    const grace: MonitorOutput =
      this.#endRequest === 'deadline'
        ? { kind: 'startGrace', ms: limits.lastPassMs }
        : { kind: 'endGrace' };
    return [grace, { kind: 'warn', text: formatEndingNote(this.#endRequest) }];
  }

  #onTick(): readonly MonitorOutput[] {
    this.#silentTicks += 1;
    if (this.#phase === 'closing' || this.#silentTicks < this.#config.silentTicksMax) return [];
    const what = `the host process has not responded for ${this.#silentTicks} s ${this.#describeProgress()}`;
    // Node.js hangs at startup if the system refuses to create its internal threads.
    const remedy = this.#phase === 'starting' ? msg`\n${threadsRemedy}` : '';
    const message = msg`${what}; it was killed${remedy}`;
    this.#verdict = createVerdict({ code: 'ERR_TIMEOUT', message });
    return this.#kill();
  }

  /** Sets the verdict and asks the host to stop. With `after`, the host may finish its pass first. */
  #stop(verdict: Verdict, after?: EarlyEnd): readonly MonitorOutput[] {
    if (this.#phase === 'closing') return [];
    this.#verdict = verdict;
    this.#endRequest = after;
    return [{ kind: 'sendStop', ...(after !== undefined && { after }) }, ...this.#close()];
  }

  #close(): readonly MonitorOutput[] {
    this.#phase = 'closing';
    return [{ kind: 'startGrace' }];
  }

  #kill(): readonly MonitorOutput[] {
    this.#phase = 'closing';
    this.#killed = true;
    return [{ kind: 'kill' }, { kind: 'startGrace' }];
  }

  #end(): readonly MonitorOutput[] {
    assert(this.#verdict !== undefined, 'a run ends with a verdict');
    this.#phase = 'ended';
    return createFinalOutputs(this.#verdict);
  }

  /** The verdict on a fault of the host. After the join, its only timeouts are those of a push that does not return. */
  #faultVerdict(fault: Fault): Verdict {
    const { isPod = false, isCustomProgram, mayBeRestarted } = this.#config;
    if (mayBeRestarted && fault.isUnanswered)
      return createVerdict(makeOutageRetryable(fault, isPod));
    const isStuck = fault.code === 'ERR_TIMEOUT' && isCustomProgram && this.#loading !== undefined;
    const isBroken = isStuck || fault.code === 'ERR_PROGRAM';
    return isPod && isBroken ? createBrokenProgramVerdict(fault) : createVerdict(fault);
  }

  /** The verdict on a run that was asked to end, but did not end in time. */
  #lateVerdict(): Verdict {
    const by = this.#endRequest;
    const isSignal = by !== undefined && by !== 'deadline' && this.#saved !== undefined;
    return isSignal ? this.#signalVerdict(by) : this.#deadlineVerdict();
  }

  #signalVerdict(name: StopSignal): Verdict {
    return createSignalVerdict(name, `${this.#describeProgress()}${this.#modelStatus()}`);
  }

  #deadlineVerdict(): Verdict {
    const seconds = (this.#config.deadlineMs ?? 0) / 1000;
    const what = msg`--deadline ${seconds} s passed ${this.#describeProgress()}${this.#modelStatus()}`;
    const next = this.#progress
      ? msg`increase --deadline, or decrease --max-iter`
      : msg`increase --deadline or --threads`;
    return createVerdict({ code: 'ERR_DEADLINE', message: msg`${what}\n${next}` });
  }

  /** Describes the progress of the job. */
  #describeProgress(): string {
    const { activity, follows = false } = this.#config;
    if (this.#phase === 'starting') return 'while starting';
    if (this.#progress) {
      const step = formatProgress(this.#progress, { model: this.#config.model });
      return `while ${activity}${step === '' ? '' : `, at ${step}`}`;
    }
    if (this.#loading && this.#loading.bytesDone < this.#loading.bytesTotal) {
      const { bytesDone, bytesTotal } = this.#loading;
      return `while loading, ${formatBytes(bytesDone)} of ${formatBytes(bytesTotal)} read`;
    }
    if (!this.#loading) return 'while loading';
    return `while ${activity}${follows ? '' : ', before its first progress report'}`;
  }

  #modelStatus(): string {
    return this.#config.activity === 'training' ? formatModelStatus(this.#saved) : '';
  }

  /** The verdict on a host that ended without a message. */
  #unexpectedExit(exit: Extract<MonitorInput, { kind: 'hostExit' }>): Verdict {
    const { signal, outputTail, fault } = exit;
    if (fault !== undefined) return createVerdict(fault);
    // Ctrl-C reaches the whole process group; a host that has just begun does not ignore it yet.
    if (signal !== null && signal in stopSignals) return this.#signalVerdict(signal as StopSignal);
    const { isCustomProgram } = this.#config;
    const output = outputTail.length > 0 ? `; last output: ${outputTail.join(' | ')}` : '';
    const next = suggestRemedy(exit, isCustomProgram);
    const message = msg`the host process ${describeExit(exit)} ${this.#describeProgress()}${output}\n${next}`;
    const silent = isCustomProgram && signal !== 'SIGKILL' ? 'ERR_PROGRAM' : 'ERR_INTERNAL';
    return this.#faultVerdict({ code: detectLimit(exit) ?? silent, message });
  }
}
