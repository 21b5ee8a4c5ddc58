// Where a training's progress goes besides the terminal: log, dashboard, profile. Their code is loaded on demand.
import { join } from 'node:path';
import { absolutePath } from '../../base/files/address.ts';
import type { TrainJob } from '../../jobs/job.ts';
import type { WatchRequest } from './arguments/request.ts';
import type { Renderer } from './render.ts';
import type { Watcher } from '../../jobs/launcher/watcher.ts';
import type { RunCard, RunInfo } from '../../tools/dashboard/run-card.ts';
import type { LineListener } from '../../tools/dashboard/run-lines.ts';

export type WatchedRun = {
  readonly job: TrainJob;
  readonly hosts: RunCard['hosts'];
  /** Rank of this host, in a run that an external launcher has started. */
  readonly rank: number;
  /** Number of processes that write a log of this run. */
  readonly logs: number;
  /** The arguments of the command line. */
  readonly command: readonly string[];
  readonly launch?: unknown;
  readonly renderer: Renderer;
  /** Progress is shown on a terminal. */
  readonly showsProgressBlock: boolean;
  /** `perpetuum status` shows the run. */
  readonly isListed: boolean;
};

/** Clears the progress block on Ctrl-Z, so that the prompt takes its place. After `fg`, the next tick redraws it. */
function clearWhenStopped(renderer: Renderer): void {
  process.on('SIGTSTP', () => {
    renderer.clear();
    process.kill(process.pid, 'SIGSTOP');
  });
}

async function createListeners(
  { log, dashboard, tokenFile, extraListener }: WatchRequest,
  { rank, logs, renderer, showsProgressBlock, isListed }: WatchedRun,
  facts: RunInfo,
): Promise<readonly LineListener[]> {
  const listeners: LineListener[] = extraListener === undefined ? [] : [extraListener];
  if (log !== undefined) {
    const { openRunLog } = await import('../../tools/dashboard/run-directory.ts');
    const warn = (text: string) => renderer.show({ kind: 'warning', text });
    listeners.push(await openRunLog({ directory: log, facts, rank, logs, warn }));
  }
  if (showsProgressBlock) {
    const { TerminalBlock } = await import('../../tools/dashboard/terminal-block.ts');
    const terminalBlock = new TerminalBlock();
    renderer.follow(terminalBlock);
    clearWhenStopped(renderer);
    listeners.push(terminalBlock);
  }
  let page: string | null = null;
  // Under an external launcher, only rank 0 has a dashboard.
  if (dashboard !== undefined && rank === 0) {
    const { startDashboard } = await import('../../tools/dashboard/serve/dashboard.ts');
    const opened = await startDashboard({ port: dashboard, name: facts.job.model, tokenFile });
    renderer.passThrough(`dashboard: ${opened.address}\n`);
    listeners.push(opened);
    page = opened.address;
  }
  if (isListed) {
    const { createRunRecorder } = await import('../../tools/dashboard/listing/listed-run.ts');
    const { out } = facts.job;
    listeners.push(createRunRecorder({ page, out: out === undefined ? null : absolutePath(out) }));
  }
  return listeners;
}

/** Opens the log and the dashboard for the lines of a run. */
async function createLineWatcher(request: WatchRequest, run: WatchedRun): Promise<Watcher> {
  const { job, hosts, command, launch } = run;
  const startedAt = new Date().toISOString();
  const runInfo = { job, hosts, command, startedAt, ...(launch !== undefined && { launch }) };
  const listeners = await createListeners(request, run, runInfo);
  const { watchRun } = await import('../../tools/dashboard/run-lines.ts');
  return watchRun({ runInfo, listeners, nowMs: () => performance.now() });
}

/** Profiles the run. Under an external launcher, each host writes its own files. */
async function createProfileWatcher(
  profile: string,
  capture: string | undefined,
  run: WatchedRun,
): Promise<Watcher> {
  const { job, hosts, rank, renderer } = run;
  const { createProfileCollector } = await import('../../tools/profiler/collector.ts');
  return createProfileCollector({
    directory: rank === 0 ? profile : join(profile, `host-${rank}`),
    capture: rank === 0 ? capture : undefined,
    model: job.model,
    hosts: hosts.length,
    print(text, fields) {
      // Rank 0 prints for all hosts.
      if (rank === 0) renderer.print(text, { event: 'profile', ...fields });
    },
    warn: (text) => renderer.show({ kind: 'warning', text }),
  });
}

/** Opens the run's listeners, and returns the job with `watched` and `profiled` set. @throws ERR_CONFIG, ERR_LIMIT */
export async function attachWatchers(
  request: WatchRequest | undefined,
  run: WatchedRun,
): Promise<{ readonly job: TrainJob; readonly watcher?: Watcher }> {
  const { job } = run;
  run.renderer.setTraining(job);
  const { profile, capture, ...lines } = request ?? {};
  const isShown = run.showsProgressBlock || Object.keys(lines).length > 0;
  const watched = isShown || run.isListed;
  if (!watched && profile === undefined) return { job };
  const watchers = [
    ...(watched ? [await createLineWatcher(lines, run)] : []),
    ...(profile === undefined ? [] : [await createProfileWatcher(profile, capture, run)]),
  ];
  const profiled = profile !== undefined && {
    profiled: capture === undefined || ('capturing' as const),
  };
  return {
    job: { ...job, ...(watched && { watched: isShown || 'listed' }), ...profiled },
    watcher: {
      event: (rank, event) => watchers.forEach((watcher) => watcher.event(rank, event)),
      fault: (rank, fault) => watchers.forEach((watcher) => watcher.fault(rank, fault)),
      async end(end) {
        for (const watcher of watchers) await watcher.end(end);
      },
    },
  };
}
