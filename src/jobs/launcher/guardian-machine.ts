// The guardian's decisions, as a pure state machine: when to stop or kill the host, what to print, and the exit code.
// guardian.ts handles the processes, timers and terminal.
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
// is output only after hostExit, so no host outlives the guardian. The exception is a host that survives SIGKILL for
// the whole grace period (a process stuck in the OS kernel).
import { assert } from '../../base/assert.ts';
import type { Fault } from '../../base/errors.ts';
import { brokenPipeCode, stopSignals } from '../../base/signals.ts';
import type { EarlyEnd, StopSignal, WarningSignal } from '../../base/signals.ts';
import { limits } from '../../base/limits.ts';
import { threadsRemedy } from '../../base/system-limits.ts';
import type { JobDone, JobEvent } from '../job.ts';
import {
  codeOfDone,
  asksForState,
  endingText,
  modelText,
  orphanedFault,
  lastOutputs,
  remarkOn,
  stoppedBy,
  verdictOf,
  warnedText,
  type Verdict,
} from './endings.ts';
import { adviceOn, howEnded, limitOn, type SilentEnd } from './last-words.ts';
import type { Report } from './reports.ts';
import type { TerminalInput } from './terminal.ts';
import type { FromHost } from './channel.ts';
import { bytesText, valuesText } from '../../base/format.ts';

/** End of a host process. */
export type RankEnd = SilentEnd & {
  /** The reason why the process was never started. */
  readonly fault?: Fault;
  /** Replaces the description of the exit, e.g. `its connection was lost`. */
  readonly how?: string;
};

export type GuardianInput =
  | { readonly kind: 'message'; readonly message: FromHost }
  /** The host process has ended, or failed to start. */
  | ({ readonly kind: 'hostExit' } & RankEnd)
  | { readonly kind: 'graceOver' }
  /** The job cannot begin: the other hosts of its run were not found. */
  | { readonly kind: 'refused'; readonly fault: Fault }
  | TerminalInput;

export type GuardianOutput =
  | { readonly kind: 'sendJob' }
  /** `after`: the cause of the stop. If set, a training may finish its pass. */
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

export type GuardianConfig = {
  readonly deadlineMs: number | undefined;
  readonly silentTicksMax: number;
  /** The job's present activity: training, predicting, evaluating. */
  readonly activity: string;
  /** The job writes checkpoints. */
  readonly keepsStates: boolean;
  /** The job runs a user's module: its faults are reported as that program's. */
  readonly ownProgram: boolean;
  /** The host is one of several, and not rank 0: it may train without ever reporting a clock. */
  readonly follows?: boolean;
};

type Progress = Extract<JobEvent, { kind: 'progress' }>;
type Loading = Extract<JobEvent, { kind: 'load' }>;

export class GuardianMachine {
  readonly #config: GuardianConfig;
  #phase: 'starting' | 'working' | 'ending' | 'closing' | 'ended' = 'starting';
  /** The pending request for an early end: the host has not answered it yet, or is finishing its pass. */
  #after: EarlyEnd | undefined;
  /** The message to show if there is no result. */
  #early: Fault | undefined;
  #verdict: Verdict | undefined;
  #killed = false;
  #silentTicks = 0;
  #progress: Progress | undefined;
  #loading: Loading | undefined;
  /** The folder where a run that was asked to end has saved its model, before scoring it. */
  #saved: string | undefined;

  constructor(config: GuardianConfig) {
    this.#config = config;
  }

  step(input: GuardianInput): readonly GuardianOutput[] {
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
        return this.#stop(verdictOf(orphanedFault(input.launcher)));
      case 'refused':
        return this.#stop(verdictOf(input.fault));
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

  #onMessage(message: FromHost): readonly GuardianOutput[] {
    switch (message.kind) {
      case 'alive':
      case 'folder':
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
        this.#verdict ??= verdictOf(message.fault);
        return this.#close();
      }
    }
  }

  #onDone(done: JobDone): readonly GuardianOutput[] {
    const code = codeOfDone(done);
    const remark = this.#early === undefined || code === 0 ? [] : [remarkOn(this.#early)];
    this.#verdict = { code };
    return [{ kind: 'result', done }, ...remark, ...this.#close()];
  }

  #onEvent(event: JobEvent): readonly GuardianOutput[] {
    if (event.kind === 'progress') this.#progress = event;
    if (event.kind === 'load') this.#loading = event;
    if (event.kind === 'finished') return [];
    if (event.kind === 'saved') return this.#onSaved(event.out);
    // While the job stops, only warnings and log lines are shown: they may explain why.
    const said = event.kind === 'warning' || event.kind === 'log';
    if (this.#phase === 'closing' && !said) return [];
    return [{ kind: 'show', event }];
  }

  #onWarned(name: WarningSignal): readonly GuardianOutput[] {
    const { keepsStates } = this.#config;
    const warn: GuardianOutput = { kind: 'warn', text: warnedText(name, keepsStates) };
    return asksForState(name, keepsStates) ? [warn, { kind: 'sendKeep' }] : [warn];
  }

  #onSaved(out: string | undefined): readonly GuardianOutput[] {
    this.#saved = out;
    return this.#phase === 'ending' ? [{ kind: 'startGrace', ms: limits.lastScoresMs }] : [];
  }

  #onSignal(name: StopSignal): readonly GuardianOutput[] {
    // The second Ctrl-C: the user does not want to wait.
    if (this.#phase === 'closing') return this.#kill();
    const now = name === 'SIGINT' || this.#phase === 'ending';
    return this.#stop(this.#signalVerdict(name), now ? undefined : name);
  }

  /** The host will have a result at the end of its pass. */
  #onEnding(): readonly GuardianOutput[] {
    if (this.#phase !== 'closing' || this.#killed || this.#after === undefined) return [];
    this.#phase = 'ending';
    this.#early = this.#verdict?.fault;
    this.#verdict = undefined;
    const grace: GuardianOutput =
      this.#after === 'deadline'
        ? { kind: 'startGrace', ms: limits.lastPassMs }
        : { kind: 'endGrace' };
    return [grace, { kind: 'warn', text: endingText(this.#after) }];
  }

  #onTick(): readonly GuardianOutput[] {
    this.#silentTicks += 1;
    if (this.#phase === 'closing' || this.#silentTicks < this.#config.silentTicksMax) return [];
    const what = `the host process has not answered for ${this.#silentTicks} s ${this.#where()}`;
    // Node.js hangs at startup if the system refuses to create its internal threads.
    const remedy = this.#phase === 'starting' ? `\n${threadsRemedy}` : '';
    const message = `${what}; it was killed${remedy}`;
    this.#verdict = verdictOf({ code: 'ERR_TIMEOUT', message });
    return this.#kill();
  }

  /** Sets the verdict and asks the host to stop. With `after`, the host may finish its pass first. */
  #stop(verdict: Verdict, after?: EarlyEnd): readonly GuardianOutput[] {
    if (this.#phase === 'closing') return [];
    this.#verdict = verdict;
    this.#after = after;
    return [{ kind: 'sendStop', ...(after !== undefined && { after }) }, ...this.#close()];
  }

  #close(): readonly GuardianOutput[] {
    this.#phase = 'closing';
    return [{ kind: 'startGrace' }];
  }

  #kill(): readonly GuardianOutput[] {
    this.#phase = 'closing';
    this.#killed = true;
    return [{ kind: 'kill' }, { kind: 'startGrace' }];
  }

  #end(): readonly GuardianOutput[] {
    assert(this.#verdict !== undefined, 'a run ends with a verdict');
    this.#phase = 'ended';
    return lastOutputs(this.#verdict);
  }

  /** The verdict on a run that was asked to end, but did not end in time. */
  #lateVerdict(): Verdict {
    const by = this.#after;
    const isSignal = by !== undefined && by !== 'deadline' && this.#saved !== undefined;
    return isSignal ? this.#signalVerdict(by) : this.#deadlineVerdict();
  }

  #signalVerdict(name: StopSignal): Verdict {
    return stoppedBy(name, `${this.#where()}${this.#unsaved()}`);
  }

  #deadlineVerdict(): Verdict {
    const seconds = (this.#config.deadlineMs ?? 0) / 1000;
    const what = `--deadline ${seconds} s passed ${this.#where()}${this.#unsaved()}`;
    const next = this.#progress
      ? 'allow more seconds or fewer --passes'
      : 'allow more seconds, or use more --threads';
    return verdictOf({ code: 'ERR_DEADLINE', message: `${what}\n${next}` });
  }

  /** Describes the progress of the job. */
  #where(): string {
    const { activity, follows = false } = this.#config;
    if (this.#phase === 'starting') return 'while starting';
    if (this.#progress) {
      const { clock, values } = this.#progress;
      const numbers = valuesText(values);
      return `while ${activity}, at clock ${clock}${numbers === '' ? '' : ` (${numbers})`}`;
    }
    if (this.#loading && this.#loading.bytesDone < this.#loading.bytesTotal) {
      const { bytesDone, bytesTotal } = this.#loading;
      return `while loading, ${bytesText(bytesDone)} of ${bytesText(bytesTotal)} read`;
    }
    if (!this.#loading) return 'while loading';
    return `while ${activity}${follows ? '' : ', before the first clock since its start'}`;
  }

  #unsaved(): string {
    return this.#config.activity === 'training' ? modelText(this.#saved) : '';
  }

  /** The verdict on a host that ended without a message. */
  #unexpectedExit(exit: Extract<GuardianInput, { kind: 'hostExit' }>): Verdict {
    const { signal, lastWords, fault } = exit;
    if (fault !== undefined) return verdictOf(fault);
    // Ctrl-C reaches the whole process group; a host that has just begun does not ignore it yet.
    if (signal !== null && signal in stopSignals) return this.#signalVerdict(signal as StopSignal);
    const { ownProgram } = this.#config;
    const words = lastWords.length > 0 ? `; it last wrote: ${lastWords.join(' | ')}` : '';
    const next = adviceOn(exit, ownProgram);
    const message = `the host process ${howEnded(exit)} ${this.#where()}${words}\n${next}`;
    const silent = ownProgram && signal !== 'SIGKILL' ? 'ERR_PROGRAM' : 'ERR_INTERNAL';
    return verdictOf({ code: limitOn(exit) ?? silent, message });
  }
}
