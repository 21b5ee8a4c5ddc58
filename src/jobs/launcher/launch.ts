// The launcher starts one host process per rank, locally or over ssh. Like the monitor of a single host, it owns the
// terminal, the deadline and the exit code. This file decides nothing: it feeds every event to the state machine
// (restart-machine.ts, or elastic-machine.ts), and executes the outputs.
//
//   terminal, timers ──▶ launch ──▶ machine
//                         │ ▲
//           job, stop     ▼ │    events, done | fault       (channel.ts)
//                   host process × N
//                     forked, or over ssh (remote/protocol.ts)
import { randomUUID } from 'node:crypto';
import { SystemError } from '../../base/errors.ts';
import { msg } from '../../base/message.ts';
import { limits } from '../../base/limits.ts';
import { isLoopback } from '../../base/cluster-config.ts';
import type { DistributedJob, JobEvent } from '../job.ts';
import { Alarm } from './alarm.ts';
import {
  Attempt,
  createRankStarter,
  savesCheckpoints,
  type RankStarter,
  type AttemptListener,
  type HostProgram,
  type AttemptSettings,
} from './attempt.ts';
import type { FromHost } from './channel.ts';
import { ElasticMachine, type ElasticOutput } from './elastic-machine.ts';
import type { LauncherInput } from './launcher-machine.ts';
import {
  listHosts,
  planGrowth,
  restrictPlan,
  usesSsh,
  type LaunchPlan,
  type RankPlan,
} from './plan.ts';
import { LoginQueue } from './remote/login-queue.ts';
import type { Renderer } from './renderer.ts';
import { deliverReport, type ReportTargets } from './reports.ts';
import { restartEvent, resizeEvent, RestartMachine } from './restart-machine.ts';
import { generateSecret } from './secret.ts';
import { StandbyPool } from './standby.ts';
import { listenToTerminal, type TerminalInput } from './terminal.ts';
import { activities } from './verdicts.ts';
import { WatcherNotifier, type Watcher } from './watcher.ts';

export type LaunchOptions = HostProgram & {
  readonly plan: LaunchPlan;
  readonly job: DistributedJob;
  /** The job runs a module of the user's. */
  readonly isCustomProgram: boolean;
  readonly deadlineMs: number | undefined;
  readonly renderer: Renderer;
  readonly watcher?: Watcher | undefined;
  readonly streams: { readonly out: NodeJS.WriteStream; readonly err: NodeJS.WriteStream };
  /** If undefined, a new secret is generated. */
  readonly secret: Uint8Array | undefined;
  readonly insecure: boolean;
  /** Default: limits.joinTimeoutMs; for an elastic run, see membership.ts. */
  readonly joinTimeoutMs: number | undefined;
  /** Maximum number of restarts after a lost host. By default only a run with checkpoints or spares restarts. */
  readonly restartsMax: number | undefined;
  /** Feeds signals and ticks, until the returned function is called. Default: those of this process and its terminal. */
  readonly listen?: (feed: (input: TerminalInput) => void) => () => void;
  readonly spread?: ReportTargets['spread'];
  /** Replaces real processes and timers, for a simulation. */
  readonly system?: {
    readonly start: RankStarter;
    readonly createAlarm: (callback: () => void) => Pick<Alarm, 'set' | 'clear'>;
  };
};

/** @throws ERR_CONFIG if the launch is elastic, and its job cannot move to other hosts */
export function checkElasticJob({ minHosts }: LaunchPlan, job: DistributedJob): void {
  if (minHosts === undefined || savesCheckpoints(job)) return;
  const message =
    job.command === 'train'
      ? msg`--min-hosts needs --checkpoint, from which the run continues on other hosts\nset it to a folder that all hosts share, or to s3://bucket/state`
      : msg`--min-hosts is for train: ${job.command} has no checkpoints\nuse --max-restarts or --spares to survive a lost host`;
  throw new SystemError('ERR_CONFIG', message);
}

const countAllowedRestarts = ({ plan, job, restartsMax }: LaunchOptions): number =>
  restartsMax ?? (savesCheckpoints(job) || plan.spares.length ? limits.restartsDefault : 0);

function createMachine(options: LaunchOptions): RestartMachine | ElasticMachine {
  const { plan, job, isCustomProgram, deadlineMs, joinTimeoutMs } = options;
  const { minHosts } = plan;
  const [hosts, hasCheckpoints] = [listHosts(plan), savesCheckpoints(job)];
  // A signal to the launcher's process group reaches its local hosts, too. Only an elastic run takes that for a notice.
  const isPreemptible = ({ ssh }: RankPlan) =>
    hasCheckpoints && (ssh !== undefined || minHosts !== undefined);
  const config = {
    hosts: hosts.map(({ host }) => host),
    spares: plan.spares.length,
    preemptible: hosts.flatMap((host, member) => (isPreemptible(host) ? [member] : [])),
    port: plan.port,
    waitsForAll: usesSsh(plan),
    out: job.command === 'train' ? job.out : undefined,
    isCustomProgram,
    hasCheckpoints,
    ...(job.command !== 'train' && { activity: activities[job.command] }),
    deadlineMs,
    silentTicksMax: limits.hostSilenceMs / limits.aliveMs,
    restartsMax: countAllowedRestarts(options),
  };
  return minHosts === undefined
    ? new RestartMachine(config)
    : new ElasticMachine({ ...config, hostsMin: minHosts, timeoutMs: joinTimeoutMs });
}

/** Settings shared by all attempts. */
function createSettings(
  options: LaunchOptions,
  machine: RestartMachine | ElasticMachine,
  logins: LoginQueue,
): AttemptSettings {
  const { plan, secret, insecure, joinTimeoutMs = limits.joinTimeoutMs, renderer } = options;
  // Links within this machine need no encryption, but processes are still authenticated.
  const isLocal = !usesSsh(plan) && isLoopback(plan.rankZeroHost);
  const start = options.system?.start ?? createRankStarter(plan, options);
  const id = randomUUID();
  const mayRestart = savesCheckpoints(options.job) || countAllowedRestarts(options) > 0;
  return {
    start: (host, listener) =>
      host.ssh === undefined
        ? start(host, listener)
        : logins.start(host.ssh, (own) => start(host, own), listener),
    describeLaunch: (cores) =>
      mayRestart
        ? { by: 'launch', id, ...machine.ledger.history, planned: planGrowth(plan, cores) }
        : undefined,
    secret: secret ?? generateSecret(),
    insecure: insecure || (secret === undefined && isLocal),
    joinTimeoutMs,
    getThreadsMax: () => machine.threadsMax,
    renderer,
    err: options.streams.err,
  };
}

const listenForInput = (
  { listen, deadlineMs, streams }: LaunchOptions,
  feed: (input: TerminalInput) => void,
) => listen?.(feed) ?? listenToTerminal({ deadlineMs, out: streams.out }, feed);

/** The processes and timers of a launch. */
class Launcher {
  readonly #options: LaunchOptions;
  readonly #machine: RestartMachine | ElasticMachine;
  readonly #settings: AttemptSettings;
  readonly #logins = new LoginQueue();
  readonly #notifier: WatcherNotifier;
  readonly #grace: Pick<Alarm, 'set' | 'clear'>;
  readonly #causeGrace: Pick<Alarm, 'set' | 'clear'>;
  readonly #onExit: (code: number) => void;
  /** Only in an elastic launch. */
  readonly #standbys: StandbyPool | undefined;
  /** The step that is being executed, and those that its outputs have caused. */
  readonly #steps: (() => readonly ElasticOutput[])[] = [];
  #attempt: Attempt | undefined;
  /** The hosts of the latest attempt, as indices into all hosts. */
  #members: readonly number[] = [];
  #unlisten: (() => void) | undefined;

  constructor(options: LaunchOptions, onExit: (code: number) => void) {
    const { plan, watcher, system } = options;
    const machine = createMachine(options);
    [this.#options, this.#machine, this.#onExit] = [options, machine, onExit];
    const createAlarm = system?.createAlarm ?? ((callback) => new Alarm(callback));
    this.#grace = createAlarm(() => this.#feed({ kind: 'graceOver' }));
    this.#causeGrace = createAlarm(() => this.#feed({ kind: 'causeOver' }));
    this.#settings = createSettings(options, machine, this.#logins);
    this.#notifier = new WatcherNotifier(watcher);
    if (machine instanceof ElasticMachine) {
      this.#standbys = new StandbyPool({
        ...this.#settings,
        hosts: listHosts(plan),
        feed: (input) => this.#run(() => machine.step(input)),
      });
    } else this.#replaceAttempt(plan.ranks.map(({ rank }) => rank));
  }

  begin(): void {
    this.#unlisten = listenForInput(this.#options, (input) => {
      if (input.kind === 'tick') {
        this.#attempt?.sendHeartbeat();
        this.#standbys?.sendHeartbeat();
        this.#logins.tick();
        this.#options.renderer.tick();
      }
      this.#feed(input);
    });
    this.#feed({ kind: 'begin' });
  }

  #feed(input: LauncherInput): void {
    // Only an elastic launch sets hosts aside, and its machine handles that itself.
    this.#run(() => this.#machine.step(input) as readonly ElasticOutput[]);
  }

  /** A step begins only when all outputs of the one before have been executed. */
  #run(step: () => readonly ElasticOutput[]): void {
    if (this.#steps.push(step) > 1) return;
    for (; this.#steps.length > 0; this.#steps.shift())
      for (const output of this.#steps[0]!()) this.#execute(output);
  }

  #onMessage(rank: number, message: FromHost): void {
    this.#notifier.onMessage(rank, message);
    this.#feed({ kind: 'message', rank, message });
  }

  #releaseAttempt(): void {
    this.#grace.clear();
    this.#causeGrace.clear();
    this.#attempt?.release();
    this.#attempt = undefined;
  }

  #replaceAttempt(members: readonly number[]): void {
    this.#releaseAttempt();
    const start: RankStarter = (host, listener) =>
      this.#standbys?.take(members[host.rank]!, listener) ?? this.#settings.start(host, listener);
    const listener: AttemptListener = {
      message: (rank, message) => this.#onMessage(rank, message),
      ended: (rank, end) => this.#feed({ kind: 'exit', rank, end }),
    };
    const plan = restrictPlan(this.#options.plan, members);
    this.#attempt = new Attempt(plan, this.#options.job, { ...this.#settings, start }, listener);
    this.#members = members;
  }

  #announce(event: JobEvent): void {
    this.#notifier.emit(event);
    this.#options.renderer.show(event);
  }

  #execute(output: ElasticOutput): void {
    const { plan, renderer, job, spread } = this.#options;
    switch (output.kind) {
      case 'start':
      case 'sendJob':
      case 'sendStop':
      case 'sendKeep':
      case 'sendPause':
      case 'sendCommit':
      case 'kill':
      case 'show':
        return this.#attempt?.execute(output);
      case 'startCauseGrace':
        return this.#causeGrace.set(limits.causeGraceMs);
      case 'startGrace':
        return this.#grace.set(output.ms ?? limits.killGraceMs);
      case 'endGrace':
        return this.#grace.clear();
      case 'connect':
      case 'disconnect':
        return this.#standbys?.[output.kind](output.member);
      case 'check': {
        const checked = { ...job, launch: this.#settings.describeLaunch(1) };
        return this.#standbys?.send(output.member, { kind: 'check', job: checked });
      }
      case 'release':
        return this.#releaseAttempt();
      case 'restart': {
        const { members, ...restart } = output;
        this.#announce(restartEvent({ ...restart, hosts: members.length }));
        return this.#replaceAttempt(members);
      }
      case 'resize': {
        const names = listHosts(plan).map(({ host }) => host);
        this.#announce(resizeEvent(names, this.#members, output.members));
        return this.#replaceAttempt(output.members);
      }
      case 'note':
      case 'caution':
        return this.#announce({
          kind: output.kind === 'note' ? 'facts' : 'warning',
          text: output.text,
        });
      case 'exit':
        this.#unlisten?.();
        this.#releaseAttempt();
        this.#standbys?.release();
        return void this.#notifier.end(output.code).then(() => this.#onExit(output.code));
      case 'warn':
      case 'result':
      case 'remark':
      case 'failure': {
        const targets = { notifier: this.#notifier, renderer, job, spread };
        return deliverReport({ ...targets, isReporter: true, prefix: () => '' }, output);
      }
    }
  }
}

/**
 * Runs the job on all ranks, to its end. Resolves to the exit code; no process is left.
 * Rejects with ERR_CONFIG when the package for other hosts cannot be read; nothing was started then.
 */
export const launch = (options: LaunchOptions): Promise<number> =>
  new Promise((resolve) => new Launcher(options, resolve).begin());
