// The launcher starts one host process per rank, locally or over ssh. Like the monitor of a single host, it owns the
// terminal, the deadline and the exit code. This file decides nothing: it feeds every event to the state machine
// (launcher-machine.ts), and executes the outputs.
//
//   terminal, timers ──▶ launch ──▶ machine
//                         │ ▲
//           job, stop     ▼ │    events, done | fault       (channel.ts)
//                   host process × N
//                     forked, or over ssh (remote/protocol.ts)
import { limits } from '../../base/limits.ts';
import { isLoopback } from '../../base/cluster-config.ts';
import type { DistributedJob } from '../job.ts';
import { Alarm } from './alarm.ts';
import {
  Attempt,
  createRankStarter,
  type AttemptListener,
  type HostProgram,
  type AttemptSettings,
} from './attempt.ts';
import type { LauncherInput } from './launcher-machine.ts';
import { restrictPlan, usesSsh, type LaunchPlan } from './plan.ts';
import type { Renderer } from './renderer.ts';
import { deliverReport, type ReportTargets } from './reports.ts';
import {
  restartEvent,
  RestartMachine,
  type Restart,
  type RestartOutput,
} from './restart-machine.ts';
import { generateSecret } from './secret.ts';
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
  readonly joinTimeoutMs: number;
  /** Maximum number of restarts after a lost host. By default only a run with checkpoints or spares restarts. */
  readonly restartsMax: number | undefined;
  /** Feeds signals and ticks, until the returned function is called. Default: those of this process and its terminal. */
  readonly listen?: (feed: (input: TerminalInput) => void) => () => void;
  readonly spread?: ReportTargets['spread'];
};

function createMachine({ plan, job, isCustomProgram, deadlineMs, restartsMax }: LaunchOptions) {
  const hasCheckpoints = job.command === 'train' && job.checkpoint !== undefined;
  return new RestartMachine({
    hosts: [...plan.ranks, ...plan.spares].map(({ host }) => host),
    spares: plan.spares.length,
    port: plan.port,
    isCustomProgram,
    hasCheckpoints,
    ...(job.command !== 'train' && { activity: activities[job.command] }),
    deadlineMs,
    silentTicksMax: limits.hostSilenceMs / limits.aliveMs,
    restartsMax: restartsMax ?? (hasCheckpoints || plan.spares.length ? limits.restartsDefault : 0),
  });
}

/** Settings shared by all attempts. */
function createSettings(options: LaunchOptions, machine: RestartMachine): AttemptSettings {
  const { plan, secret, insecure, joinTimeoutMs, renderer } = options;
  // Links within this machine need no encryption, but processes are still authenticated.
  const isLocal = !usesSsh(plan) && isLoopback(plan.rankZeroHost);
  return {
    start: createRankStarter(plan, options),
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

/**
 * Runs the job on all ranks, to its end. Resolves to the exit code; no process is left.
 * @throws ERR_CONFIG when the package for other hosts cannot be read; nothing was started then.
 */
export function launch(options: LaunchOptions): Promise<number> {
  const { plan, renderer, job, spread } = options;
  const machine = createMachine(options);
  const settings = createSettings(options, machine);
  const notifier = new WatcherNotifier(options.watcher);
  const audience = { notifier, renderer, job, isReporter: true, prefix: () => '', spread };

  return new Promise((resolve) => {
    const listener: AttemptListener = {
      message(rank, message) {
        notifier.onMessage(rank, message);
        feed({ kind: 'message', rank, message });
      },
      ended: (rank, end) => feed({ kind: 'exit', rank, end }),
    };
    let attempt = new Attempt(plan, job, settings, listener);
    const grace = new Alarm(() => feed({ kind: 'graceOver' }));
    const causeGrace = new Alarm(() => feed({ kind: 'causeOver' }));
    const releaseAttempt = () => {
      grace.clear();
      causeGrace.clear();
      attempt.release();
    };
    const restart = ({ members, ...event }: Restart) => {
      releaseAttempt();
      attempt = new Attempt(restrictPlan(plan, members), job, settings, listener);
      const restarted = restartEvent({ ...event, hosts: members.length });
      notifier.emit(restarted);
      renderer.show(restarted);
    };
    const execute = (output: RestartOutput): void => {
      switch (output.kind) {
        case 'start':
        case 'sendJob':
        case 'sendStop':
        case 'sendKeep':
        case 'kill':
        case 'show':
          return attempt.execute(output);
        case 'startCauseGrace':
          return causeGrace.set(limits.causeGraceMs);
        case 'startGrace':
          return grace.set(output.ms ?? limits.killGraceMs);
        case 'endGrace':
          return grace.clear();
        case 'restart':
          return restart(output);
        case 'exit':
          unlisten();
          releaseAttempt();
          void notifier.end(output.code).then(() => resolve(output.code));
          return;
        case 'warn':
        case 'result':
        case 'remark':
        case 'failure':
          return deliverReport(audience, output);
      }
    };
    const feed = (input: LauncherInput) => machine.step(input).forEach(execute);
    const unlisten = listenForInput(options, (input) => {
      if (input.kind === 'tick') {
        attempt.sendHeartbeat();
        renderer.tick();
      }
      feed(input);
    });
    feed({ kind: 'begin' });
  });
}
