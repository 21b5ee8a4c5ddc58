// Decides which hosts take part in an elastic launch, and when that changes. A pure state machine for elastic-machine.ts.
//
//             connect               ready             begin
//   absent ───────────▶ starting ─────────▶ standby ─────────▶ active
//      ▲                   │ lost              │ lost            │ the attempt has ended
//      └───────────────────┴───────────────────┴─────────────────┘
//
// An attempt begins when the minimum of hosts stands by. A host that comes later makes it pause, but only after it has
// trained for as long as it took to load: however often hosts come, they cost at most half of the time.
//
// A host that fails its check, or is blamed for a failed attempt, is set aside for a time that doubles with each failure.
// The other hosts of that attempt go on alone. Blamed ones return one at a time, so that the next failure shows which it was.
//
// A host that has given notice still answers for a while. It is not used until it has been away, or limits.noticeMs is over.
import { limits } from '../../base/limits.ts';

export type MembershipConfig = {
  /** Number of listed hosts. A `member` is an index into that list. */
  readonly hosts: number;
  readonly hostsMin: number;
  readonly hostsMax: number;
  /** Time to wait for the minimum. Default: limits.joinTimeoutMs at first, and later limits.rejoinTimeoutMs. */
  readonly timeoutMs: number | undefined;
};

/**
 * `ready`: the host can take part. `checking`: that is open again. `unfit`: it cannot. `alive`: any other message. `lost`: its
 * process has ended, or could not be started.
 */
type HostNews = 'alive' | 'ready' | 'checking' | 'unfit' | 'notice' | 'lost';

export type MembershipInput =
  | { readonly kind: 'tick' }
  | { readonly kind: HostNews; readonly member: number }
  /** The attempt has read its data. */
  | { readonly kind: 'loaded' }
  /** The attempt is over, and its processes are gone. */
  | { readonly kind: 'ended'; readonly blamed?: readonly number[] };

export type MembershipOutput =
  /** Start or end a process that stands by. */
  | { readonly kind: 'connect' | 'disconnect'; readonly member: number }
  /** A start of the host has failed. */
  | { readonly kind: 'unreachable'; readonly member: number; readonly isSilent: boolean }
  /** Too few hosts are up. Reported once for each wait. */
  | { readonly kind: 'waiting'; readonly timeoutMs: number }
  /** Ask the attempt to end at a checkpoint, for these new hosts. */
  | { readonly kind: 'pause'; readonly members: readonly number[] }
  /** Begin an attempt with the processes of these hosts, by rank. */
  | { readonly kind: 'begin'; readonly members: readonly number[] }
  /** The minimum was not reached. `members`: the hosts that are missing. The last output. */
  | { readonly kind: 'timeout'; readonly timeoutMs: number; readonly members: readonly number[] };

type HostState = {
  readonly member: number;
  state: 'absent' | 'starting' | 'standby' | 'active';
  /** For an absent host the time of the next try; else that of its last message. */
  atMs: number;
  /** Its last start failed, so nobody waits for it. */
  isUnreachable: boolean;
  /** It was in the last attempt, so the next one waits until it has started again or failed to. */
  wasActive: boolean;
  noticeEndMs: number;
  /** When its current start began, and whether it has shown a sign of life since. */
  start: { readonly atMs: number; hasAnswered: boolean };
  /** Times that it was set aside since it last took part without blame. */
  failures: number;
  isBlamed: boolean;
};

type Phase =
  | { readonly kind: 'waiting'; readonly sinceMs: number; isReported: boolean }
  /** `growMs`: the earliest time for a pause. */
  | { readonly kind: 'running'; readonly sinceMs: number; growMs: number | undefined }
  | { readonly kind: 'pausing'; readonly sinceMs: number }
  | { readonly kind: 'over' };

type Outputs = readonly MembershipOutput[];

const listMembers = (hosts: readonly HostState[]) => hosts.map(({ member }) => member);

export class Membership {
  readonly #config: MembershipConfig;
  readonly #hosts: readonly HostState[];
  #phase: Phase = { kind: 'waiting', sinceMs: 0, isReported: false };
  /** The host that was rank 0 last. It keeps that rank, since it has the checkpoints even without shared storage. */
  #leader: number | undefined;
  /** Since when enough hosts stand by for the next change. */
  #enoughSinceMs: number | undefined;
  /** The last attempt has failed because of some of its hosts, and the next has not begun. */
  #isRecovering = false;

  constructor(config: MembershipConfig) {
    this.#config = config;
    this.#hosts = Array.from({ length: config.hosts }, (_, member) => {
      return {
        member,
        state: 'absent',
        atMs: 0,
        isUnreachable: false,
        wasActive: false,
        noticeEndMs: 0,
        start: { atMs: 0, hasAnswered: false },
        failures: 0,
        isBlamed: false,
      };
    });
  }

  /** `nowMs` counts from the start of the launch. */
  step(input: MembershipInput, nowMs: number): Outputs {
    if (this.#phase.kind === 'over') return [];
    return [...this.#apply(input, nowMs), ...this.#connect(nowMs), ...this.#decide(nowMs)];
  }

  #apply(input: MembershipInput, nowMs: number): Outputs {
    if ('member' in input) return this.#onHost(this.#hosts[input.member]!, input.kind, nowMs);
    const phase = this.#phase;
    switch (input.kind) {
      case 'loaded':
        if (phase.kind === 'running') phase.growMs ??= nowMs + (nowMs - phase.sinceMs);
        return [];
      case 'ended':
        for (const host of this.#select('active')) {
          [host.state, host.atMs] = ['absent', nowMs];
          host.isBlamed = input.blamed?.includes(host.member) === true;
          if (!host.isBlamed) host.failures = 0;
          else if ('sinceMs' in phase) this.#setAside(host, nowMs, nowMs - phase.sinceMs);
        }
        this.#isRecovering = (input.blamed?.length ?? 0) > 0;
        this.#phase = { kind: 'waiting', sinceMs: nowMs, isReported: false };
        this.#enoughSinceMs = undefined;
        return [];
      case 'tick':
        return this.#select('starting', 'standby')
          .filter(({ atMs }) => nowMs - atMs >= limits.hostSilenceMs)
          .flatMap((host) => this.#onHost(host, 'silent', nowMs));
    }
  }

  /** `costMs`: the time that the run has lost by the host. */
  #setAside(host: HostState, nowMs: number, costMs: number): void {
    const factor = 2 ** Math.min(host.failures++, limits.setAsideDoublingsMax);
    const waitMs = Math.min((limits.hostRetryMs + costMs) * factor, limits.rejoinTimeoutMs / 2);
    [host.atMs, host.isUnreachable, host.wasActive] = [nowMs + waitMs, true, false];
  }

  #onHost(host: HostState, news: HostNews | 'silent', nowMs: number): Outputs {
    const { member, state } = host;
    if (news === 'notice') host.noticeEndMs = nowMs + limits.noticeMs;
    if (state === 'absent' || state === 'active') return [];
    if (news === 'alive' || news === 'ready' || news === 'checking') {
      [host.atMs, host.start.hasAnswered] = [nowMs, true];
      if (news === 'checking') host.state = 'starting';
      if (news === 'ready') [host.state, host.isUnreachable] = ['standby', false];
      return [];
    }
    // After a notice, too: a machine that shuts down waits for its processes.
    [host.state, host.atMs] = ['absent', nowMs + limits.hostRetryMs];
    const disconnect = { kind: 'disconnect', member } as const;
    if (news === 'unfit') this.#setAside(host, nowMs, 0);
    if (news === 'notice' || news === 'unfit') return [disconnect];
    host.noticeEndMs = 0;
    if (state === 'standby') return [disconnect];
    host.isUnreachable = true;
    return [disconnect, { kind: 'unreachable', member, isSilent: news === 'silent' }];
  }

  #select(...states: readonly HostState['state'][]): readonly HostState[] {
    return this.#hosts.filter(({ state }) => states.includes(state));
  }

  #connect(nowMs: number): Outputs {
    const due = this.#select('absent').filter(({ atMs }) => atMs <= nowMs);
    for (const host of due)
      [host.state, host.atMs, host.start] = [
        'starting',
        nowMs,
        { atMs: nowMs, hasAnswered: false },
      ];
    return due.map(({ member }) => ({ kind: 'connect', member }));
  }

  #decide(nowMs: number): Outputs {
    const { hostsMin, hostsMax } = this.#config;
    const phase = this.#phase;
    const isUsable = ({ noticeEndMs }: HostState) => noticeEndMs <= nowMs;
    const available = this.#limitBlamed(this.#select('standby').filter(isUsable));
    const expected = this.#select('starting').filter((one) => isUsable(one) && !one.isUnreachable);
    const vacancies = hostsMax - this.#select('active').length;
    const isEnough = vacancies > 0 && available.length >= (phase.kind === 'waiting' ? hostsMin : 1);
    this.#enoughSinceMs = isEnough ? (this.#enoughSinceMs ?? nowMs) : undefined;
    if (this.#enoughSinceMs === undefined) {
      const mayReachMinimum = available.length + expected.length >= hostsMin;
      return this.#wait({ available, mayReachMinimum }, nowMs);
    }
    if (expected.some(({ wasActive }) => wasActive)) return [];
    const isLastCall = expected.length > 0 && nowMs - this.#enoughSinceMs < limits.lastCallMs;
    // A spare must not take the place of a host that is listed before it and only starts a little later.
    const last = available[vacancies - 1];
    if (isLastCall && (!last || expected[0]!.member < last.member)) return [];
    if (phase.kind === 'waiting') return this.#begin(available, nowMs);
    if (phase.kind !== 'running' || nowMs < (phase.growMs ?? Infinity)) return [];
    this.#phase = { kind: 'pausing', sinceMs: phase.sinceMs };
    return [{ kind: 'pause', members: listMembers(available.slice(0, vacancies)) }];
  }

  /** Leaves one blamed host, or as many as the minimum needs. Those with the fewest failures are preferred. */
  #limitBlamed(hosts: readonly HostState[]): readonly HostState[] {
    const cleared = hosts.filter(({ wasActive }) => wasActive);
    if (this.#isRecovering && cleared.length >= this.#config.hostsMin) return cleared;
    const blamed = hosts.filter(({ isBlamed }) => isBlamed).sort((a, b) => a.failures - b.failures);
    const others = hosts.filter(({ isBlamed }) => !isBlamed);
    const needed = this.#config.hostsMin - this.#select('active').length - others.length;
    return [...others, ...blamed.slice(0, Math.max(1, needed))];
  }

  #wait(
    hosts: { readonly available: readonly HostState[]; readonly mayReachMinimum: boolean },
    nowMs: number,
  ): Outputs {
    const phase = this.#phase;
    if (phase.kind !== 'waiting') return [];
    const byDefault = this.#leader === undefined ? limits.joinTimeoutMs : limits.rejoinTimeoutMs;
    const { timeoutMs = byDefault } = this.#config;
    const endMs = phase.sinceMs + timeoutMs;
    // A host that was reached in time may take longer to receive its code.
    const isComing = ({ start }: HostState) => start.hasAnswered && start.atMs <= endMs;
    if (nowMs >= endMs && !this.#select('starting').some(isComing)) {
      this.#phase = { kind: 'over' };
      const missing = this.#hosts.filter((host) => !hosts.available.includes(host));
      return [{ kind: 'timeout', timeoutMs, members: listMembers(missing) }];
    }
    if (phase.isReported || hosts.mayReachMinimum) return [];
    phase.isReported = true;
    return [{ kind: 'waiting', timeoutMs }];
  }

  #begin(available: readonly HostState[], nowMs: number): Outputs {
    const isLeader = ({ member }: HostState) => member === this.#leader;
    const ordered = [...available.filter(isLeader), ...available.filter((one) => !isLeader(one))];
    const chosen = ordered.slice(0, this.#config.hostsMax);
    for (const host of this.#hosts) host.wasActive = chosen.includes(host);
    for (const host of chosen) host.state = 'active';
    [this.#leader, this.#isRecovering] = [chosen[0]!.member, false];
    this.#phase = { kind: 'running', sinceMs: nowMs, growMs: undefined };
    this.#enoughSinceMs = undefined;
    return [{ kind: 'begin', members: listMembers(chosen) }];
  }
}
