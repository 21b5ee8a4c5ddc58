// An elastic launch, as a pure state machine. restart-machine.ts decides whether another attempt follows, and
// membership.ts when and on which hosts. This one connects the two, and answers the terminal while no attempt runs.
//
//   waiting ── enough hosts stand by ──▶ attempt ── a result, a fault that ends the run ──▶ exit
//    │   ▲                                  │
//    │   └── a pause, a notice, a loss ─────┘
//    └── timeout, signal, deadline ──▶ exit
//
// Once the files of the launch are known, a host stands by only after it has checked its own against them.
import { pushAll } from '../../base/lists.ts';
import type { Fault } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { formatMessage, joinMessages, msg, splitLines, type Message } from '../../base/message.ts';
import { brokenPipeCode } from '../../base/signals.ts';
import type { FromHost } from './channel.ts';
import type { LauncherInput } from './launcher-machine.ts';
import type { Ledger } from './ledger.ts';
import { Membership, type MembershipInput, type MembershipOutput } from './membership.ts';
import type { RankEnd } from './monitor-machine.ts';
import { describeExit } from './exit-diagnosis.ts';
import { RestartMachine, type RestartConfig, type RestartOutput } from './restart-machine.ts';
import {
  createDeadlineVerdict,
  createFinalOutputs,
  createSignalVerdict,
  createVerdict,
  formatModelStatus,
  orphanedFault,
  type Verdict,
} from './verdicts.ts';

export type ElasticConfig = RestartConfig & {
  readonly hostsMin: number;
  /** See `MembershipConfig`. */
  readonly timeoutMs: number | undefined;
};

export type StandbyInput =
  | { readonly kind: 'standbyMessage'; readonly member: number; readonly message: FromHost }
  | { readonly kind: 'standbyExit'; readonly member: number; readonly end: RankEnd };

export type ElasticOutput =
  | Exclude<RestartOutput, { readonly kind: 'setAside' }>
  /** Ask a host that stands by to check its files. */
  | { readonly kind: 'check'; readonly member: number }
  | Extract<MembershipOutput, { readonly kind: 'connect' | 'disconnect' }>
  /** The attempt's processes are gone. A `restart` or `resize` follows when enough hosts are up. */
  | { readonly kind: 'release' }
  | { readonly kind: 'note' | 'caution'; readonly text: Message };

type NextAttempt = Extract<RestartOutput, { readonly kind: 'restart' | 'resize' }>;
type Outputs = readonly ElasticOutput[];

const isNextAttempt = (output: RestartOutput): output is NextAttempt =>
  output.kind === 'restart' || output.kind === 'resize';

export class ElasticMachine {
  readonly #config: ElasticConfig;
  readonly #restarts: RestartMachine;
  readonly #membership: Membership;
  /** Set while no attempt runs. Its members are not chosen yet. */
  #next: NextAttempt | undefined = { kind: 'resize', members: [] };
  #members: readonly number[] = [];
  /** Why each host was last found absent. */
  readonly #absences = new Map<number, Message>();
  /** The reasons that have been shown for each host, without their numbers. */
  readonly #reported = new Map<number, Set<string>>();
  /** Hosts that were ever set aside. Taking part does not show that their reasons are over. */
  readonly #suspects = new Set<number>();
  /** Hosts that were ready before the files of the launch were known. */
  readonly #unchecked = new Set<number>();
  /** Counted in ticks, so that a suspended launcher does not time out. */
  #nowMs = 0;
  #isOver = false;

  constructor(config: ElasticConfig) {
    const { hosts, spares, hostsMin, timeoutMs } = config;
    this.#config = config;
    this.#restarts = new RestartMachine(config);
    const hostsMax = hosts.length - spares;
    this.#membership = new Membership({ hosts: hosts.length, hostsMin, hostsMax, timeoutMs });
  }

  /** Threads that a host of the current attempt may use. */
  get threadsMax(): number {
    return this.#restarts.threadsMax;
  }

  get ledger(): Ledger {
    return this.#restarts.ledger;
  }

  step(input: LauncherInput | StandbyInput): Outputs {
    if (this.#isOver) return [];
    if (input.kind === 'tick') this.#nowMs += limits.aliveMs;
    if (input.kind === 'standbyMessage') return this.#onStandby(input.member, input.message);
    if (input.kind === 'standbyExit') {
      const { member, end } = input;
      const how = end.how ?? `its host process ${describeExit(end)}`;
      const reason = end.fault?.message ?? `${this.#config.hosts[member]}: ${how}`;
      this.#absences.set(member, splitLines(reason)[0]);
      return this.#inform({ kind: 'lost', member });
    }
    const outputs = this.#next ? this.#stepWaiting(input) : this.#stepAttempt(input);
    const isTick = input.kind === 'tick' || input.kind === 'begin';
    return isTick ? [...outputs, ...this.#inform({ kind: 'tick' })] : outputs;
  }

  #onStandby(member: number, message: FromHost): Outputs {
    const { kind } = message;
    if (kind === 'notice') return this.#onNotice(member);
    if (kind === 'unfit' || kind === 'fault')
      return [...this.#setAside(member, message.fault), ...this.#inform({ kind: 'unfit', member })];
    if (kind !== 'ready')
      return this.#inform({ kind: kind === 'checked' ? 'ready' : 'alive', member });
    if (this.ledger.history.inventory !== undefined) return this.#check(member);
    this.#unchecked.add(member);
    return this.#inform({ kind, member });
  }

  #check(member: number): Outputs {
    this.#unchecked.delete(member);
    return [{ kind: 'check', member }, ...this.#inform({ kind: 'checking', member })];
  }

  #setAside(member: number, { message }: Fault): Outputs {
    this.#suspects.add(member);
    this.#absences.set(member, msg`${this.#config.hosts[member]}: ${splitLines(message)[0]}`);
    return this.#report(member, 'caution', 'the host is set aside, and will be tried again');
  }

  #onNotice(member: number): Outputs {
    this.#absences.set(member, `${this.#config.hosts[member]}: it received SIGTERM`);
    return this.#inform({ kind: 'notice', member });
  }

  #stepAttempt(input: LauncherInput): Outputs {
    const outputs: ElasticOutput[] = [];
    let blamed: readonly number[] = [];
    for (const output of this.#restarts.step(input)) {
      if (isNextAttempt(output)) {
        this.#next = output;
        return [...outputs, { kind: 'release' }, ...this.#inform({ kind: 'ended', blamed })];
      }
      if (output.kind === 'setAside') {
        blamed = output.members;
        pushAll(
          outputs,
          blamed.flatMap((member) => this.#setAside(member, output.fault)),
        );
      } else outputs.push(output);
    }
    this.#isOver = outputs.at(-1)?.kind === 'exit';
    if (input.kind !== 'message') return outputs;
    const { rank, message } = input;
    if (message.kind === 'notice') return [...outputs, ...this.#onNotice(this.#members[rank]!)];
    if (message.kind === 'inventory')
      return [...outputs, ...[...this.#unchecked].flatMap((member) => this.#check(member))];
    const isLoaded = rank === 0 && message.kind === 'loaded';
    return isLoaded ? [...outputs, ...this.#inform({ kind: 'loaded' })] : outputs;
  }

  #stepWaiting(input: LauncherInput): Outputs {
    const where = `while waiting for hosts${formatModelStatus(undefined)}`;
    if (input.kind === 'signal') return this.#end(createSignalVerdict(input.name, where));
    if (input.kind === 'deadline')
      return this.#end(createDeadlineVerdict(this.#config.deadlineMs, where, 'add hosts'));
    if (input.kind === 'orphaned') return this.#end(createVerdict(orphanedFault(input.launcher)));
    return input.kind === 'outputClosed' ? this.#end({ code: brokenPipeCode }) : [];
  }

  #end(verdict: Verdict): Outputs {
    this.#isOver = true;
    const { code, fault } = verdict;
    return createFinalOutputs({ code, ...(fault && { fault: this.ledger.completeFault(fault) }) });
  }

  #inform(input: MembershipInput): Outputs {
    if (this.#isOver) return [];
    return this.#membership.step(input, this.#nowMs).flatMap((output) => this.#execute(output));
  }

  #execute(output: MembershipOutput): Outputs {
    const { hosts, hostsMin } = this.#config;
    switch (output.kind) {
      case 'connect':
      case 'disconnect':
        this.#unchecked.delete(output.member);
        return [output];
      case 'unreachable':
        if (output.isSilent) this.#absences.delete(output.member);
        return this.#report(output.member, 'note', 'it joins when it answers');
      case 'waiting': {
        const text = msg`waiting up to ${output.timeoutMs / 1000} s for --min-hosts ${hostsMin}`;
        return [{ kind: 'note', text }];
      }
      case 'pause': {
        if (!this.#restarts.canPause) return [];
        const names = output.members.map((member) => hosts[member]).join(', ');
        const text = `${names} will join at the next checkpoint`;
        return [{ kind: 'note', text }, ...(this.#restarts.step({ kind: 'pause' }) as Outputs)];
      }
      case 'begin': {
        const { members } = output;
        const next = { ...this.#next!, members };
        [this.#next, this.#members] = [undefined, members];
        for (const member of members) {
          this.#absences.delete(member);
          this.#unchecked.delete(member);
          if (!this.#suspects.has(member)) this.#reported.delete(member);
        }
        return [next, ...(this.#restarts.beginOn(members) as Outputs)];
      }
      case 'timeout':
        return this.#end(createVerdict(this.#createTimeoutFault(output)));
    }
  }

  /** Shows why a host is absent, unless that reason has been shown. */
  #report(member: number, kind: 'note' | 'caution', outlook: string): Outputs {
    const reason = this.#describeAbsence(member);
    // Ports and the size of a growing copy differ from try to try.
    const key = formatMessage(reason).replace(/\d+/g, '');
    const reported = this.#reported.get(member) ?? new Set();
    if (reported.has(key) || reported.size === limits.hostReasonsMax) return [];
    this.#reported.set(member, reported.add(key));
    return [{ kind, text: msg`${reason}; ${outlook}` }];
  }

  #describeAbsence(member: number): Message {
    return this.#absences.get(member) ?? `${this.#config.hosts[member]}: it has not responded`;
  }

  #createTimeoutFault({
    timeoutMs,
    members,
  }: Extract<MembershipOutput, { kind: 'timeout' }>): Fault {
    const { hosts, hostsMin } = this.#config;
    const count = `only ${hosts.length - members.length} of ${hosts.length} hosts were up after ${timeoutMs / 1000} s`;
    const reasons = members.map((member) => this.#describeAbsence(member));
    const remedy = msg`increase --join-timeout, or run the command again: it resumes from its checkpoint`;
    const message = msg`--min-hosts ${hostsMin}: ${count}\n${joinMessages(reasons, '\n')}\n${remedy}`;
    return { code: 'ERR_PEER_LOST', message };
  }
}
