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
// reported its port, so no port is ever guessed.
//
// SIGTERM, SIGHUP and the deadline let a training finish its pass. All hosts are asked. If they answer that they will
// have a result, the run continues in the phase `ending`.
//
// A cause is a host's own fault, or a host that ended or fell silent without a message. A host that only lost a peer is
// a symptom: the machine then waits up to limits.causeGraceMs for the cause.
import { assert } from '../../base/assert.ts';
import type { Fault } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { brokenPipeCode, stopSignals } from '../../base/signals.ts';
import type { EarlyEnd, StopSignal, WarningSignal } from '../../base/signals.ts';
import type { FromHost } from './channel.ts';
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
import type { GuardianConfig, RankEnd } from './guardian-machine.ts';
import { adviceOn, howEnded, isOwnEnd } from './last-words.ts';
import type { Report } from './reports.ts';
import type { TerminalInput } from './terminal.ts';

export type LauncherInput =
  /** The first input. */
  | { readonly kind: 'begin' }
  | { readonly kind: 'message'; readonly rank: number; readonly message: FromHost }
  /** The process has ended, or failed to start. */
  | { readonly kind: 'exit'; readonly rank: number; readonly end: RankEnd }
  | { readonly kind: 'causeOver' }
  | { readonly kind: 'graceOver' }
  | TerminalInput;

export type LauncherOutput =
  | { readonly kind: 'start'; readonly rank: number }
  /** Send the host its job, with the port that rank 0 listens on. */
  | { readonly kind: 'sendJob'; readonly rank: number; readonly port: number }
  /** `after`: the cause of the stop. If set, a training may finish its pass. */
  | { readonly kind: 'sendStop'; readonly rank: number; readonly after?: EarlyEnd }
  /** Ask for a checkpoint after the pass. */
  | { readonly kind: 'sendKeep'; readonly rank: number }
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

export type LauncherConfig = Omit<GuardianConfig, 'activity'> & {
  /** Names of the hosts, by rank. */
  readonly hosts: readonly string[];
  /** Port for rank 0 to listen on; 0 is any free port. */
  readonly port: number;
};

type Rank = {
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
  /** Set if the host never started: it was unreachable, or silent like a machine that is switched off. */
  readonly away: 'refused' | 'silent' | undefined;
  /** True if the process itself is the cause: it would fail again on the same work. */
  readonly isOwn: boolean;
};

type Outputs = readonly LauncherOutput[];

export class LauncherMachine {
  readonly #config: LauncherConfig;
  readonly #ranks: readonly Rank[];
  #phase: 'starting' | 'working' | 'ending' | 'failing' | 'closing' | 'ended' = 'starting';
  #verdict: Verdict | undefined;
  /** The request for an early end, and the message if there is no result. */
  #asked: { readonly by: EarlyEnd; readonly verdict: Verdict } | undefined;
  /** The first message of a host that lost another one. */
  #symptom: Fault | undefined;
  #port: number | undefined;
  #killed = false;
  #loss: Loss | undefined;
  /** The run must end for an external reason: a signal, the deadline, or the end of its parent or its reader. */
  #isUnwanted = false;
  /** The folder where a run that was asked to end has saved its model, before scoring it. */
  #saved: string | undefined;
  /** Rank 0 has the complete result, and can save the model without the other hosts. */
  #isFinished = false;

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
    this.#isUnwanted ||= ['signal', 'deadline', 'orphaned', 'outputClosed'].includes(input.kind);
    switch (input.kind) {
      case 'begin':
        return this.#ranks.map((one) => {
          one.state = 'starting';
          return { kind: 'start', rank: one.rank };
        });
      case 'message':
        return this.#onMessage(this.#at(input.rank), input.message);
      case 'exit':
        return this.#onExit(this.#at(input.rank), input.end);
      case 'signal':
        return this.#onSignal(input.name);
      case 'deadline':
        if (this.#phase === 'ending') return [{ kind: 'startGrace', ms: limits.lastPassMs }];
        return this.#stop(this.#byDeadline(), 'deadline');
      case 'warned':
        return this.#onWarned(input.name);
      case 'orphaned':
        return this.#stop(verdictOf(orphanedFault(input.launcher)));
      case 'outputClosed':
        return this.#stop({ code: brokenPipeCode });
      case 'causeOver':
        return this.#phase === 'failing' ? this.#stop(undefined) : [];
      case 'graceOver':
        if (this.#phase === 'ending') return this.#stopFor(this.#late());
        if (this.#phase !== 'closing') return [];
        return this.#killed ? this.#end() : this.#killAll();
      case 'tick':
        return this.#onTick();
    }
  }

  /** The loss that ended the run, if there was one. */
  get loss(): Loss | undefined {
    return this.#isUnwanted ? undefined : this.#loss;
  }

  /** One line for tests and traces. */
  toString(): string {
    const states = this.#ranks.map(({ state }) => state).join(' ');
    return `${this.#phase} code=${this.#verdict?.code ?? '?'} [${states}]`;
  }

  #at(rank: number): Rank {
    const one = this.#ranks[rank];
    assert(one !== undefined, 'inputs name ranks of the run');
    return one;
  }

  #onMessage(one: Rank, message: FromHost): Outputs {
    one.silentTicks = 0;
    if (one.state === 'over' || one.state === 'gone') return [];
    switch (message.kind) {
      case 'alive':
      case 'folder':
        return [];
      case 'ending':
        return this.#onEnding();
      case 'ready':
        if (one.state !== 'starting') return [];
        one.state = 'ready';
        return this.#deal();
      case 'event':
        return this.#onEvent(one, message.event);
      case 'done':
        one.state = 'over';
        return one.rank === 0 ? this.#onResult(message.done) : [];
      case 'fault':
        one.state = 'over';
        return this.#onFault(one, message.fault);
    }
  }

  /** Sends the job to every host that is ready. Hosts other than rank 0 wait until the port of rank 0 is known. */
  #deal(): Outputs {
    if (this.#phase !== 'starting' && this.#phase !== 'working') return [];
    const outputs: LauncherOutput[] = [];
    for (const one of this.#ranks) {
      const port = one.rank === 0 ? this.#config.port : this.#port;
      if (one.state !== 'ready' || port === undefined) continue;
      one.state = 'working';
      outputs.push({ kind: 'sendJob', rank: one.rank, port });
    }
    return outputs;
  }

  #onEvent(one: Rank, event: JobEvent): Outputs {
    const { rank } = one;
    switch (event.kind) {
      case 'listening':
        if (rank !== 0 || this.#port !== undefined) return [];
        this.#port = event.port;
        if (this.#phase === 'starting') this.#phase = 'working';
        return this.#deal();
      case 'status':
      case 'warning':
      case 'log':
        // Shown even while the run stops: the message may contain the reason.
        return [{ kind: 'show', rank, event }];
      case 'profile':
      case 'restart':
        return [];
      case 'finished':
        return rank === 0 ? this.#onFinished() : [];
      case 'saved':
        this.#saved = event.out;
        return this.#phase === 'ending' ? [{ kind: 'startGrace', ms: limits.lastScoresMs }] : [];
      case 'progress':
        one.clock = event.clock;
        break;
      case 'load':
        one.loading = event.bytesDone < event.bytesTotal;
        break;
      case 'facts':
      case 'schedule':
      case 'output':
        break;
    }
    // All hosts report the same, so the message of rank 0 is enough.
    return rank === 0 && this.#phase !== 'closing' ? [{ kind: 'show', rank, event }] : [];
  }

  /** Rank 0 continues to its result, even if it was asked to stop because another host was lost. */
  #onFinished(): Outputs {
    this.#isFinished = true;
    if (this.#loss === undefined || this.#isUnwanted || this.#killed) return [];
    this.#phase = 'working';
    this.#loss = this.#verdict = this.#symptom = undefined;
    return [{ kind: 'endGrace' }];
  }

  /** Rank 0 has the result. Its work is complete, even if a stop was under way. */
  #onResult(done: JobDone): Outputs {
    const code = codeOfDone(done);
    const early = this.#asked?.verdict.fault;
    const remark = early === undefined || code === 0 ? [] : [remarkOn(early)];
    this.#verdict = { code };
    this.#phase = 'closing';
    // Stops only the hosts that have no job yet: they would wait for one. The other hosts end by themselves.
    const idle = this.#ranks.filter(({ state }) => state === 'starting' || state === 'ready');
    const stops = idle.map(({ rank }): LauncherOutput => ({ kind: 'sendStop', rank }));
    return [{ kind: 'result', done }, ...remark, ...stops, { kind: 'startGrace' }];
  }

  #onFault(one: Rank, said: Fault): Outputs {
    if (this.#verdict !== undefined || this.#isSpare(one)) return [];
    // The host was asked to end early and aborted without a result, so the verdict of that request applies.
    if (this.#asked && said.code === 'ERR_ABORTED') return this.#stopFor(this.#asked.verdict);
    const fault = { ...said, message: `${said.message}\nreported by ${this.#name(one)}` };
    if (fault.code !== 'ERR_PEER_LOST') return this.#stopFor(verdictOf(fault));
    if (this.#symptom !== undefined) return [];
    this.#symptom = fault;
    // If a host never began, the others have only given up waiting for it.
    const late = this.#ranks.find(({ state }) => state === 'starting');
    const away = late && 'silent';
    this.#loss = { rank: late?.rank, clock: this.#clock, away, isOwn: false };
    this.#phase = 'failing';
    return [{ kind: 'startCauseGrace' }];
  }

  #onExit(one: Rank, end: RankEnd): Outputs {
    if (one.state === 'gone') return [];
    const expected = one.state === 'over' || this.#verdict !== undefined || this.#isSpare(one);
    const verdict = expected ? undefined : this.#unexpected(one, end);
    one.state = 'gone';
    const outputs = verdict === undefined ? [] : this.#stopFor(verdict);
    const all = this.#ranks.every(({ state }) => state === 'gone');
    return all ? [...outputs, ...this.#end()] : outputs;
  }

  #onTick(): Outputs {
    for (const one of this.#ranks) one.silentTicks += 1;
    if (this.#phase === 'closing') return [];
    const { silentTicksMax } = this.#config;
    const silent = this.#ranks.find(
      ({ state, silentTicks }) =>
        state !== 'over' && state !== 'gone' && silentTicks >= silentTicksMax,
    );
    if (silent === undefined) return [];
    if (this.#isSpare(silent)) {
      silent.state = 'over';
      return [{ kind: 'kill', rank: silent.rank }];
    }
    const what = `${this.#name(silent)} has not answered for ${silentTicksMax} s`;
    const away = silent.state === 'starting' ? 'silent' : undefined;
    this.#loss = { rank: silent.rank, clock: this.#clock, away, isOwn: false };
    const message = `${what}, ${this.#where(silent)}; it was killed\nis its machine up and reachable?`;
    const verdict = verdictOf({ code: 'ERR_PEER_LOST', message });
    return [{ kind: 'kill', rank: silent.rank }, ...this.#stopFor(verdict)];
  }

  #onWarned(name: WarningSignal): Outputs {
    const { keepsStates } = this.#config;
    const warn: LauncherOutput = { kind: 'warn', text: warnedText(name, keepsStates) };
    if (!asksForState(name, keepsStates)) return [warn];
    return [
      warn,
      ...this.#running().map(({ rank }): LauncherOutput => ({ kind: 'sendKeep', rank })),
    ];
  }

  #onSignal(name: StopSignal): Outputs {
    // The second Ctrl-C: the user does not want to wait.
    if (this.#phase === 'closing') return this.#killAll();
    const now = name === 'SIGINT' || this.#phase === 'ending';
    return this.#stop(this.#bySignal(name), now ? undefined : name);
  }

  /** If one host will have a result at the end of its pass, all will: they run the same program. */
  #onEnding(): Outputs {
    if (this.#phase !== 'closing' || this.#killed || this.#asked === undefined) return [];
    // If a host has already stopped, the others cannot finish the pass without it.
    if (this.#ranks.some(({ state }) => state === 'over' || state === 'gone')) return [];
    const { by } = this.#asked;
    this.#phase = 'ending';
    this.#verdict = undefined;
    const grace: LauncherOutput =
      by === 'deadline' ? { kind: 'startGrace', ms: limits.lastPassMs } : { kind: 'endGrace' };
    return [grace, { kind: 'warn', text: endingText(by) }];
  }

  /** Handles an external request to stop. A run that is already failing keeps that failure as its verdict. */
  #stop(verdict: Verdict | undefined, after?: EarlyEnd): Outputs {
    if (this.#phase === 'closing') return [];
    const own = this.#symptom === undefined ? verdict : verdictOf(this.#symptom);
    assert(own !== undefined, 'who stops a run says why');
    this.#asked = after && { by: after, verdict: own };
    return this.#stopFor(own, after);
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
  #isSpare({ rank }: Rank): boolean {
    return this.#isFinished && rank > 0;
  }

  #running(): readonly Rank[] {
    return this.#ranks.filter(({ state }) => state !== 'over' && state !== 'gone');
  }

  #killAll(): Outputs {
    this.#killed = true;
    const left = this.#ranks.filter(({ state }) => state !== 'gone');
    const kills = left.map(({ rank }): LauncherOutput => ({ kind: 'kill', rank }));
    return [...kills, { kind: 'startGrace' }];
  }

  #end(): Outputs {
    // There is no verdict yet if all hosts ended while the machine waited for a cause, or for the last pass.
    this.#verdict ??= this.#symptom ? verdictOf(this.#symptom) : this.#asked?.verdict;
    assert(this.#verdict !== undefined, 'a run ends with a verdict');
    this.#phase = 'ended';
    return lastOutputs(this.#verdict);
  }

  /** The highest clock of any host. Hosts that only work for another host's scheduler report no clock. */
  get #clock(): number | undefined {
    const clocks = this.#ranks.flatMap(({ clock }) => clock ?? []);
    return clocks.length === 0 ? undefined : Math.max(...clocks);
  }

  /** Describes the progress of a host. */
  #where({ state, clock = this.#clock, loading }: Rank): string {
    if (state === 'waiting' || state === 'starting') return 'while starting';
    if (state === 'ready') return 'while waiting for rank 0';
    if (clock !== undefined) return `while training, at clock ${clock}`;
    return loading ? 'while loading' : 'before the first clock since its start';
  }

  #name({ rank }: Rank): string {
    return `rank ${rank} (${this.#config.hosts[rank]})`;
  }

  /** The verdict on a run that was asked to end, but did not end in time. */
  #late(): Verdict {
    const by = this.#asked?.by;
    const isSignal = by !== undefined && by !== 'deadline' && this.#saved !== undefined;
    return isSignal ? this.#bySignal(by) : this.#byDeadline();
  }

  #bySignal(name: StopSignal): Verdict {
    return stoppedBy(name, `${this.#where(this.#at(0))}${modelText(this.#saved)}`);
  }

  #byDeadline(): Verdict {
    const seconds = (this.#config.deadlineMs ?? 0) / 1000;
    const what = `--deadline ${seconds} s passed ${this.#where(this.#at(0))}${modelText(this.#saved)}`;
    return verdictOf({
      code: 'ERR_DEADLINE',
      message: `${what}\nallow more seconds or fewer --passes`,
    });
  }

  /** The verdict on a host that ended without a message. */
  #unexpected(one: Rank, end: RankEnd): Verdict {
    const { signal, lastWords, fault } = end;
    const away = fault && 'refused';
    this.#loss = { rank: one.rank, clock: this.#clock, away, isOwn: isOwnEnd(end) };
    if (fault !== undefined) return verdictOf(fault);
    // Ctrl-C reaches the whole process group; a host that has just begun does not ignore it yet.
    if (signal !== null && signal in stopSignals) return this.#bySignal(signal as StopSignal);
    const how = end.how ?? `its host process ${howEnded(end)}`;
    const words = lastWords.length > 0 ? `; it last wrote: ${lastWords.join(' | ')}` : '';
    const { ownProgram } = this.#config;
    const what = `${this.#name(one)} is lost: ${how} ${this.#where(one)}${words}`;
    const advice = end.how === undefined ? adviceOn(end, ownProgram) : 'is its network up?';
    const message = `${what}\n${advice}`;
    const byProgram = ownProgram && signal === null && end.how === undefined;
    return verdictOf({ code: byProgram ? 'ERR_PROGRAM' : 'ERR_PEER_LOST', message });
  }
}
