// The monitor owns the terminal, the deadline and the exit code of a job that runs in another process. A thread that
// runs out of heap can abort that whole process, and the user must still learn why. This file decides nothing: it feeds
// every event to the state machine (monitor-machine.ts), and executes the outputs.
//
//   terminal, timers ──▶ monitor ───▶ machine
//                           │ ▲
//             job, stop     ▼ │   events, done | fault         (channel.ts)
//                        host process
//
// The host stays in the same process group, so Ctrl-Z and a closed terminal reach both.
import { toFault } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { importsUserCode } from '../../base/program-path.ts';
import type { Job, JobEvent } from '../job.ts';
import { Alarm } from './alarm.ts';
import type { JoinedRun } from './join.ts';
import type { HostProcess } from './in-process-host.ts';
import { createLinePrefix, LinePrefixer, isHostSpecific } from './line-prefix.ts';
import { forkRank, type RankListener } from './rank-process.ts';
import { deliverReport, type ReportTargets } from './reports.ts';
import { listenToTerminal } from './terminal.ts';
import { MonitorMachine } from './monitor-machine.ts';
import type { MonitorInput, MonitorOutput } from './monitor-machine.ts';
import type { Renderer } from './renderer.ts';
import { activities } from './verdicts.ts';
import { WatcherNotifier, type Watcher } from './watcher.ts';

/** A rank of a run that another program started, as join.ts returns it. */
export type Membership = Pick<
  JoinedRun,
  'rankInfo' | 'host' | 'launcher' | 'resolveCluster' | 'announce' | 'close'
>;

export type MonitorOptions = {
  readonly job: Job;
  /** Undefined if this host runs alone. */
  readonly membership?: Membership | undefined;
  readonly deadlineMs: number | undefined;
  readonly renderer: Renderer;
  readonly watcher?: Watcher | undefined;
  /** Starts the host process, or returns one that was started ahead and still runs. */
  readonly startHost: () => HostProcess;
  /** The monitor's streams. `out` closes when its reader ends. `err` applies backpressure to the host's output. */
  readonly streams: { readonly out: NodeJS.WriteStream; readonly err: NodeJS.WriteStream };
  readonly spread?: ReportTargets['spread'];
};

/** The job with this host's place in its run, once that is known. */
async function addClusterPlace(job: Job, membership: Membership | undefined): Promise<Job> {
  if (membership === undefined) return job;
  return { ...job, cluster: await membership.resolveCluster() } as Job;
}

/** Announces this host's port to the others; closes the rendezvous when all hosts have found each other. */
function advanceRendezvous(
  membership: Membership,
  event: JobEvent,
  refuse: (thrown: unknown) => void,
): void {
  if (event.kind === 'listening') membership.announce(event.port).catch(refuse);
  // A host reads data only when all hosts have joined.
  if (event.kind === 'load') membership.close();
}

function createMachine({ job, deadlineMs, membership }: MonitorOptions): MonitorMachine {
  const by = 'launch' in job ? job.launch?.by : undefined;
  return new MonitorMachine({
    deadlineMs,
    silentTicksMax: limits.hostSilenceMs / limits.aliveMs,
    activity: activities[job.command],
    model: job.command === 'train' ? job.model : undefined,
    isCustomProgram: job.command === 'train' && importsUserCode(job),
    hasCheckpoints: job.command === 'train' && job.checkpoint !== undefined,
    follows: (membership?.rankInfo.rank ?? 0) > 0,
    isPod: by === 'kubernetes',
    mayBeRestarted: by !== undefined || membership !== undefined,
  });
}

/** Feeds terminal events to the machine; a tick also redraws and checks the launcher. Returns a function that stops it. */
function watchTerminal(
  { deadlineMs, streams, renderer, membership }: MonitorOptions,
  feed: (input: MonitorInput) => void,
): () => void {
  return listenToTerminal({ deadlineMs, out: streams.out }, (input) => {
    if (input.kind === 'tick') renderer.tick();
    const isGone = input.kind === 'tick' && membership?.launcher?.isRunning() === false;
    feed(isGone ? { kind: 'orphaned', launcher: membership.rankInfo.source } : input);
  });
}

/** Shows an event, if it is specific to this host or this host is the reporter. */
function renderEvent({ renderer, prefix, isReporter }: ReportTargets, event: JobEvent): void {
  if (isHostSpecific(event)) renderer.show(event, prefix());
  else if (isReporter) renderer.show(event);
}

/** Runs the job in a host process, to its end. Resolves to the exit code; no process is left. */
export function monitorJob(options: MonitorOptions): Promise<number> {
  const { job, renderer, membership, spread, streams } = options;
  const rank = membership?.rankInfo.rank ?? 0;
  const prefix = membership ? createLinePrefix(rank, membership.host) : () => '';
  const machine = createMachine(options);
  const notifier = new WatcherNotifier(options.watcher, rank);
  // All hosts report progress and the result, but only rank 0's reports are shown.
  const audience = { notifier, renderer, job, isReporter: rank === 0, prefix, spread };
  return new Promise((resolve) => {
    const child = options.startHost();
    const listener: RankListener = {
      message(message) {
        notifier.onMessage(rank, message);
        feed({ kind: 'message', message });
      },
      text: (text) => renderer.passThrough(membership ? lines.push(text) : text),
      ended: (end) => feed({ kind: 'hostExit', ...end }),
      err: streams.err,
    };
    const host = forkRank(child, listener, 'the host process');
    const grace = new Alarm(() => feed({ kind: 'graceOver' }));
    const execute = (output: MonitorOutput): void => {
      switch (output.kind) {
        case 'sendJob':
          void addClusterPlace(job, membership).then(
            (placedJob) => host.send({ kind: 'job', job: placedJob }),
            refuse,
          );
          return;
        case 'sendStop':
          return host.send({ kind: 'stop', after: output.after });
        case 'sendKeep':
          return host.send({ kind: 'keep' });
        case 'kill':
          return void child.kill('SIGKILL');
        case 'startGrace':
          return grace.set(output.ms ?? limits.killGraceMs);
        case 'endGrace':
          return grace.clear();
        case 'show':
          return show(output.event);
        case 'exit':
          unlisten();
          grace.clear();
          membership?.close();
          if (membership) renderer.passThrough(lines.flush());
          host.release();
          void notifier.end(output.code).then(() => resolve(output.code));
          return;
        case 'warn':
        case 'result':
        case 'remark':
        case 'failure':
          return deliverReport(audience, output);
      }
    };
    const show = (event: JobEvent) => {
      if (membership) advanceRendezvous(membership, event, refuse);
      renderEvent(audience, event);
      // The callback of an empty write runs when all earlier writes are done.
      if (event.kind === 'output') streams.out.write('', () => host.send({ kind: 'taken' }));
    };
    const feed = (input: MonitorInput) => machine.step(input).forEach(execute);
    const refuse = (thrown: unknown) => feed({ kind: 'refused', fault: toFault(thrown) });
    const unlisten = watchTerminal(options, feed);
    const lines = new LinePrefixer(prefix);
  });
}
