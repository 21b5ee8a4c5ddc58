// The launcher's restarts, as a pure state machine around launcher-machine.ts, which handles a single attempt:
//
//   attempt ── a host is lost ──▶ all processes gone ──▶ the next attempt, from the last checkpoint ──▶ …
//      │                                    └── no restart is left, or the same fault again ──▶ exit
//      └── a result, another fault, a signal, the deadline ──▶ exit
//
// If a host does not come back, a spare host replaces it; without a spare, the others continue alone. Each restart
// tries the absent hosts again, up to the original number of hosts. If a process fails by itself twice, on the same
// host at the same clock, a restart will not help, and the run ends. Hosts that fill their memory restart on fewer
// threads, which does not count as a restart.
//
// Nor does a notice, by which a host announces its shutdown: the attempt pauses at a checkpoint, and the next one goes
// without that host. A store that gives no final answer counts like a lost host. In an elastic launch, probation.ts may put
// a failure down to hosts that the run can do without.
import { assert } from '../../base/assert.ts';
import { countOccurrences } from '../../base/lists.ts';
import type { Fault } from '../../base/errors.ts';
import { msg, splitLines } from '../../base/message.ts';
import type { JobEvent } from '../job.ts';
import type { FromHost } from './channel.ts';
import {
  LauncherMachine,
  type LauncherConfig,
  type LauncherInput,
  type LauncherOutput,
} from './launcher-machine.ts';
import { Ledger } from './ledger.ts';
import { Probation } from './probation.ts';

export type RestartConfig = LauncherConfig & {
  /** Number of spare hosts. They are the last entries of `hosts`, and are used only to replace others. */
  readonly spares: number;
  /** Attempts after the first one. */
  readonly restartsMax: number;
  /** The hosts whose SIGTERM is a notice, as indices into `hosts`. Default: none. */
  readonly preemptible?: readonly number[];
  /** Set if the launch is elastic. */
  readonly hostsMin?: number;
  /** The folder of a training's model. */
  readonly out?: string | undefined;
};

type Restart = {
  /** The hosts of the next attempt by rank, as indices into `hosts` of the config. */
  readonly members: readonly number[];
  /** Number of the restart, from 1. It is 0 while spares only replace hosts that never started. */
  readonly restart: number;
  readonly restartsMax: number;
  /** The reason why the previous attempt ended. */
  readonly fault: Fault;
};

export type RestartOutput =
  | LauncherOutput
  /** Let rank 0 go on: see ledger.ts. */
  | { readonly kind: 'sendCommit'; readonly rank: number }
  /** The attempt has failed because of these hosts. A `resize` follows. */
  | { readonly kind: 'setAside'; readonly members: readonly number[]; readonly fault: Fault }
  /** All processes are gone; later events and all ranks belong to the next attempt. */
  | ({ readonly kind: 'restart' } & Restart)
  /** The same after a pause or a notice. */
  | { readonly kind: 'resize'; readonly members: readonly number[] };

const formatHostNames = (names: readonly string[]): string =>
  Array.from(countOccurrences(names), ([name, count]) =>
    count === 1 ? name : `${count} hosts on ${name}`,
  ).join(', ');

/** `before`, `after`: the hosts of two attempts, as indices into `names`. */
export function resizeEvent(
  names: readonly string[],
  before: readonly number[],
  after: readonly number[],
): Extract<JobEvent, { kind: 'resize' }> {
  const listMissing = (members: readonly number[], others: readonly number[]) =>
    members.filter((member) => !others.includes(member)).map((member) => names[member]!);
  const [joined, left] = [listMissing(after, before), listMissing(before, after)];
  const changes = Object.entries({ joined, left })
    .filter(([, hosts]) => hosts.length > 0)
    .map(([verb, hosts]) => `; ${formatHostNames(hosts)} ${verb}`);
  const count = `${after.length} of ${names.length} hosts`;
  const text =
    before.length === 0 ? `starting on ${count}` : `continuing on ${count}${changes.join('')}`;
  return { kind: 'resize', hosts: after.length, joined, left, text };
}

export function restartEvent({
  fault,
  hosts,
  ...numbers
}: Omit<Restart, 'members'> & { readonly hosts: number }): Extract<JobEvent, { kind: 'restart' }> {
  const [what] = splitLines(fault.message);
  // Before the first restart, a new attempt only puts a spare host in place of one that never began.
  const isFirst = numbers.restart === 0;
  const number = isFirst
    ? 'a spare replaces it'
    : `restart ${numbers.restart} of ${numbers.restartsMax}`;
  const step =
    fault.threads === undefined ? number : msg`restarting with --threads ${fault.threads}`;
  const text = msg`${what}\n${step}, on ${hosts} ${hosts === 1 ? 'host' : 'hosts'}`;
  return { kind: 'restart', ...numbers, hosts, text };
}

/** Where a fault happened: the host's index in the config, if known, and the clock of the run. */
type FaultLocation = { readonly member: number | undefined; readonly clock: number | undefined };

export class RestartMachine {
  readonly #config: RestartConfig;
  readonly #size: number;
  #members: readonly number[];
  /** Hosts that failed to start since the last counted restart. */
  #unreachable: readonly number[] = [];
  #attempt: LauncherMachine;
  #restarts = 0;
  #threadsMax = Infinity;
  #lastFault: FaultLocation | undefined;
  /** Hosts of the current attempt that have given notice. */
  #leaving: readonly number[] = [];
  #hasResized = false;
  readonly ledger: Ledger;
  readonly #probation: Probation | undefined;

  constructor(config: RestartConfig) {
    const { hosts, hostsMin, out } = config;
    this.#config = config;
    this.ledger = new Ledger(out);
    if (hostsMin !== undefined) this.#probation = new Probation({ hosts: hosts.length, hostsMin });
    this.#size = config.hosts.length - config.spares;
    this.#members = this.#availableMembers();
    this.#attempt = this.#createAttempt();
  }

  step(input: LauncherInput): readonly RestartOutput[] {
    const isNotice = input.kind === 'message' && input.message.kind === 'notice';
    if (isNotice) return this.#onNotice(input.rank);
    const answers = input.kind === 'message' && input.rank === 0 ? this.#record(input.message) : [];
    const outputs = [...answers, ...this.#attempt.step(input).map((one) => this.#complete(one))];
    const failure = outputs.at(-2);
    if (outputs.at(-1)?.kind !== 'exit' || failure?.kind !== 'failure') return outputs;
    const { fault, exitCode } = failure;
    const earlier = outputs.slice(0, -2);
    const next = this.#next(fault);
    if (typeof next !== 'string') {
      this.ledger.endAttempt();
      return [...earlier, ...next];
    }
    const annotated = this.ledger.completeFault({
      ...fault,
      message: msg`${fault.message}${next}`,
    });
    return [...earlier, { ...failure, fault: annotated }, { kind: 'exit', code: exitCode }];
  }

  #record(message: FromHost): readonly RestartOutput[] {
    const isProgress = message.kind === 'event' && message.event.kind === 'progress';
    if (isProgress || message.kind === 'result') this.#probation?.onProgress(this.#members);
    return this.ledger.onMessage(message);
  }

  /** Begins the next attempt on these hosts, in place of those that this machine has chosen. */
  beginOn(members: readonly number[]): readonly RestartOutput[] {
    [this.#members, this.#unreachable] = [members, []];
    return this.#begin();
  }

  #begin(): readonly RestartOutput[] {
    this.#leaving = [];
    this.#attempt = this.#createAttempt();
    return this.#attempt.step({ kind: 'begin' });
  }

  #onNotice(rank: number): readonly RestartOutput[] {
    const { hosts, preemptible = [] } = this.#config;
    const member = this.#members[rank]!;
    if (!preemptible.includes(member) || this.#leaving.includes(member)) return [];
    this.#leaving = [...this.#leaving, member];
    if (!this.canPause) return [];
    const text = `rank ${rank} (${hosts[member]}) received SIGTERM: it leaves at the next checkpoint`;
    return [{ kind: 'warn', text }, ...this.#attempt.step({ kind: 'pause' })];
  }

  /** Continues without the hosts that have given notice. If no other host is left, they are tried again. */
  #resize(): readonly RestartOutput[] {
    this.#hasResized = true;
    this.#unreachable = [...this.#unreachable, ...this.#leaving];
    if (this.#availableMembers().length === 0) this.#unreachable = [];
    this.#members = this.#availableMembers();
    return [{ kind: 'resize', members: this.#members }, ...this.#begin()];
  }

  /** The hosts of the next attempt: as many as at the start, if enough are left. */
  #availableMembers(): readonly number[] {
    const all = this.#config.hosts.map((_, member) => member);
    return all.filter((member) => !this.#unreachable.includes(member)).slice(0, this.#size);
  }

  #createAttempt(): LauncherMachine {
    const names = this.#members.map((member) => this.#config.hosts[member]);
    assert(
      names.every((name) => name !== undefined),
      'members are hosts of the run',
    );
    return new LauncherMachine({ ...this.#config, hosts: names });
  }

  /** Threads that a host of the current attempt may use. */
  get threadsMax(): number {
    return this.#threadsMax;
  }

  get canPause(): boolean {
    return this.#attempt.canPause;
  }

  /** One line for tests and traces. */
  toString(): string {
    return `restart ${this.#restarts} hosts ${this.#members.join()}: ${this.#attempt.toString()}`;
  }

  /** Adds what earlier attempts know to the result of a training, and the number of restarts. */
  #complete(output: LauncherOutput): LauncherOutput {
    if (output.kind !== 'result') return output;
    const done = this.ledger.completeResult(output.done);
    if (done.command !== 'train' || this.#restarts === 0) return { ...output, done };
    return { ...output, done: { ...done, result: { ...done.result, restarts: this.#restarts } } };
  }

  /** Returns the outputs that start the next attempt or, if the run ends, a text to append to its error message. */
  #next(fault: Fault): readonly RestartOutput[] | string {
    const { loss, isCancelled, isPaused } = this.#attempt;
    if (isCancelled) return '';
    const members = this.#probation?.judge({ members: this.#members, fault, loss }) ?? [];
    const { threads = Infinity } = fault;
    if (threads < this.#threadsMax) {
      this.#threadsMax = threads;
      return this.#restart(fault);
    }
    // A host that has given notice may be gone before the checkpoint is saved.
    if (isPaused || (loss && fault.code === 'ERR_PEER_LOST' && this.#leaving.length > 0))
      return this.#resize();
    if (members.length > 0) return [{ kind: 'setAside', members, fault }, ...this.#resize()];
    if (fault.isUnanswered)
      return this.#countRestart(fault, { member: undefined, clock: undefined });
    if (loss === undefined) return '';
    // A lost machine's DNS name or ssh key may be gone, too. That counts as a loss, not as a configuration error.
    if (fault.code !== 'ERR_PEER_LOST' && loss.unreachable !== 'refused') return '';
    const member = loss.rank === undefined ? undefined : this.#members[loss.rank];
    // An elastic launch chooses its hosts anew for each attempt, so dropping one here would never end.
    const mayDrop = loss.unreachable !== undefined && this.#probation === undefined;
    if (mayDrop && this.#tryDropHost(member)) return this.#restart(fault);
    if (loss.unreachable === 'refused')
      return this.#lastFault === undefined || !mayDrop ? '' : '\nno host is left';
    const before = this.#lastFault;
    const isSame = before !== undefined && before.member === member && before.clock === loss.clock;
    if (isSame && loss.isSelfInflicted)
      return '\nit failed in the same way before the restart, so another restart would not help';
    return this.#countRestart(fault, { member, clock: loss.clock });
  }

  #countRestart(fault: Fault, location: FaultLocation) {
    const { restartsMax } = this.#config;
    if (restartsMax === 0) return '';
    if (this.#restarts === restartsMax)
      return `\ngiving up after ${restartsMax} ${restartsMax === 1 ? 'restart' : 'restarts'}`;
    this.#lastFault = location;
    this.#restarts += 1;
    this.#unreachable = [];
    this.#members = this.#availableMembers();
    return this.#restart(fault);
  }

  #restart(fault: Fault): readonly RestartOutput[] {
    const { restartsMax } = this.#config;
    const restart = { members: this.#members, restart: this.#restarts, restartsMax, fault };
    return [{ kind: 'restart', ...restart }, ...this.#begin()];
  }

  /** Drops a host that failed to start. This does not count as a restart. False if the run needs the host. */
  #tryDropHost(member: number | undefined): boolean {
    if (member === undefined) return false;
    const before = this.#unreachable;
    this.#unreachable = [...before, member];
    const members = this.#availableMembers();
    // The first attempt needs the full number of hosts. After a restart, one is enough.
    const isFirst = this.#lastFault === undefined && !this.#hasResized;
    const isEnough = members.length >= (isFirst ? this.#size : 1);
    if (isEnough) this.#members = members;
    else this.#unreachable = before;
    return isEnough;
  }
}
