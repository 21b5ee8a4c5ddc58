// An elastic launch, as a pure state machine. restart-machine.ts decides whether another attempt follows, and
// membership.ts when and on which hosts. This one connects the two, and answers the terminal while no attempt runs.
//
//   waiting ── enough hosts stand by ──▶ attempt ── a result, a fault that ends the run ──▶ exit
//    │   ▲                                  │
//    │   └── a pause, a notice, a loss ─────┘
//    └── timeout, signal, deadline ──▶ exit
import type { Fault } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { joinMessages, msg, splitLines, type Message } from '../../base/message.ts';
import { brokenPipeCode } from '../../base/signals.ts';
import type { FromHost } from './channel.ts';
import type { LauncherInput } from './launcher-machine.ts';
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
  | RestartOutput
  | Extract<MembershipOutput, { readonly kind: 'connect' | 'disconnect' }>
  /** The attempt's processes are gone. A `restart` or `resize` follows when enough hosts are up. */
  | { readonly kind: 'release' }
  | { readonly kind: 'note'; readonly text: Message };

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

  get history(): RestartMachine['history'] {
    return this.#restarts.history;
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

  #onStandby(member: number, { kind }: FromHost): Outputs {
    if (kind === 'notice') return this.#onNotice(member);
    return this.#inform({ kind: kind === 'ready' ? kind : 'alive', member });
  }

  #onNotice(member: number): Outputs {
    this.#absences.set(member, `${this.#config.hosts[member]}: it received SIGTERM`);
    return this.#inform({ kind: 'notice', member });
  }

  #stepAttempt(input: LauncherInput): Outputs {
    const outputs = this.#restarts.step(input);
    const at = outputs.findIndex(isNextAttempt);
    if (at >= 0) {
      this.#next = outputs.find(isNextAttempt);
      return [...outputs.slice(0, at), { kind: 'release' }, ...this.#inform({ kind: 'ended' })];
    }
    this.#isOver = outputs.at(-1)?.kind === 'exit';
    if (input.kind !== 'message') return outputs;
    const { rank, message } = input;
    if (message.kind === 'notice') return [...outputs, ...this.#onNotice(this.#members[rank]!)];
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
    return createFinalOutputs(verdict);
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
        return [output];
      case 'unreachable': {
        const text = msg`${this.#describeAbsence(output.member)}; it joins when it answers`;
        return [{ kind: 'note', text }];
      }
      case 'waiting': {
        const text = msg`waiting up to ${output.timeoutMs / 1000} s for --min-hosts ${hostsMin}`;
        return [{ kind: 'note', text }];
      }
      case 'pause': {
        if (!this.#restarts.canPause) return [];
        const names = output.members.map((member) => hosts[member]).join(', ');
        const text = `${names} will join at the next checkpoint`;
        return [{ kind: 'note', text }, ...this.#restarts.step({ kind: 'pause' })];
      }
      case 'begin': {
        const { members } = output;
        const next = { ...this.#next!, members };
        [this.#next, this.#members] = [undefined, members];
        for (const member of members) this.#absences.delete(member);
        return [next, ...this.#restarts.beginOn(members)];
      }
      case 'timeout':
        return this.#end(createVerdict(this.#createTimeoutFault(output)));
    }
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
