// One attempt of a launch: the host processes that start together. A restart begins another attempt, in which late
// messages of this one are ignored.
import type { ChildProcess } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { readWideTilesSetting } from '../../base/revectorizer.ts';
import { bindAddress } from '../../base/cluster-config.ts';
import { maxBy } from '../../base/lists.ts';
import type { DistributedJob, LaunchInfo } from '../job.ts';
import type { FromHost } from './channel.ts';
import type { RestartOutput } from './restart-machine.ts';
import { createLinePrefix, LinePrefixer, isHostSpecific } from './line-prefix.ts';
import { countRankThreads, usesSsh, type LaunchPlan, type RankPlan } from './plan.ts';
import { forkRank, type RankListener, type RankProcess } from './rank-process.ts';
import type { Renderer } from './renderer.ts';
import { entryName, packCode } from './remote/bootstrap.ts';
import { startRemoteRank } from './remote/remote-rank.ts';
import type { RankEnd } from './monitor-machine.ts';

export type AttemptSettings = {
  /** Returns the process of a rank. */
  readonly start: RankStarter;
  readonly secret: Uint8Array;
  readonly insecure: boolean;
  readonly joinTimeoutMs: number;
  readonly getThreadsMax: () => number;
  /** `cores`: those of the attempt's largest machine. */
  readonly describeLaunch: (cores: number) => LaunchInfo | undefined;
  readonly renderer: Renderer;
  readonly err: NodeJS.WriteStream;
};

export type AttemptListener = {
  message(rank: number, message: FromHost): void;
  ended(rank: number, end: RankEnd): void;
};

export type RankStarter = (rank: RankPlan, listener: RankListener) => RankProcess;

export type HostProgram = {
  readonly hostEntry: URL;
  /** Starts a host process on this machine, or returns one that was started ahead. */
  readonly startHost: () => ChildProcess;
  /** The ssh command, split into arguments. */
  readonly ssh: readonly string[];
};

export const savesCheckpoints = (job: DistributedJob): boolean =>
  job.command === 'train' && job.checkpoint !== undefined;

/**
 * Returns a function that starts a rank's process, locally or over ssh. The code for remote hosts is packed only once.
 * @throws ERR_CONFIG if that code cannot be read
 */
export function createRankStarter(
  plan: LaunchPlan,
  { hostEntry, startHost, ssh, job }: HostProgram & { readonly job: DistributedJob },
): RankStarter {
  const code = usesSsh(plan) ? packCode(hostEntry) : undefined;
  const start = {
    entry: entryName(hostEntry),
    cwd: process.cwd(),
    wideTiles: readWideTilesSetting(),
    acceptsNotice: savesCheckpoints(job),
  };
  return (rank, listener) => {
    if (rank.ssh === undefined) return forkRank(startHost(), listener, 'a host process');
    return startRemoteRank({ ssh, host: rank.ssh, code: code!, ...start }, listener);
  };
}

type RankOutput = Extract<
  RestartOutput,
  { readonly kind: 'start' | `send${string}` | 'kill' | 'show' }
>;

export class Attempt {
  readonly #plan: LaunchPlan;
  readonly #job: DistributedJob;
  readonly #settings: AttemptSettings;
  readonly #listener: AttemptListener;
  readonly #runId = randomBytes(8).toString('hex');
  readonly #processes: RankProcess[] = [];
  #released = false;

  constructor(
    plan: LaunchPlan,
    job: DistributedJob,
    settings: AttemptSettings,
    listener: AttemptListener,
  ) {
    this.#plan = plan;
    this.#job = job;
    this.#settings = settings;
    this.#listener = listener;
  }

  /** Executes an output of the state machine that concerns one host. */
  execute(output: RankOutput): void {
    const { rank } = output;
    const host = this.#processes[rank];
    switch (output.kind) {
      case 'start':
        return this.#start(rank);
      case 'sendJob':
        return this.#sendJob(rank, output.port);
      case 'sendStop':
        return host?.send({ kind: 'stop', after: output.after });
      case 'sendKeep':
        return host?.send({ kind: 'keep' });
      case 'sendPause':
        return host?.send({ kind: 'pause' });
      case 'sendCommit':
        return host?.send({ kind: 'commit' });
      case 'kill':
        return host?.kill();
      case 'show': {
        const prefix = isHostSpecific(output.event) ? this.#linePrefix(rank)() : '';
        return this.#settings.renderer.show(output.event, prefix);
      }
    }
  }

  #start(rank: number): void {
    const rankPlan = this.#plan.ranks[rank];
    if (rankPlan === undefined) return;
    const { start, renderer, err } = this.#settings;
    const lines = new LinePrefixer(this.#linePrefix(rank));
    this.#processes[rank] = start(rankPlan, {
      err,
      message: (message) => {
        if (!this.#released) this.#listener.message(rank, message);
      },
      text: (text) => renderer.passThrough(lines.push(text)),
      ended: (end) => {
        renderer.passThrough(lines.flush());
        if (!this.#released) this.#listener.ended(rank, end);
      },
    });
  }

  #sendJob(rank: number, port: number): void {
    const rankPlan = this.#plan.ranks[rank];
    const host = this.#processes[rank];
    if (rankPlan === undefined || host === undefined) return;
    host.send({ kind: 'job', job: this.#createJob(rankPlan, host.cores(), port) });
  }

  /** Sends a heartbeat to every process. */
  sendHeartbeat(): void {
    for (const child of this.#processes) child.sendHeartbeat();
  }

  /** Releases all processes; later messages from them are ignored. */
  release(): void {
    this.#released = true;
    for (const child of this.#processes) child.release();
  }

  #linePrefix(rank: number): () => string {
    return createLinePrefix(rank, this.#plan.ranks[rank]?.host ?? '');
  }

  #createJob(rank: RankPlan, cores: number, port: number): DistributedJob {
    const { secret, insecure, joinTimeoutMs, getThreadsMax, describeLaunch } = this.#settings;
    const launch = describeLaunch(maxBy(this.#processes, (host) => host.cores()));
    const threads = Math.min(countRankThreads(rank, cores), getThreadsMax());
    const size = this.#plan.ranks.length;
    if (size === 1) return { ...this.#job, threads, launch };
    const rankZero = { host: this.#plan.rankZeroHost, port };
    const cluster = {
      rank: rank.rank,
      size,
      host: rank.host,
      hostsHere: rank.localRanks,
      rankZero,
      bind: bindAddress(rankZero.host, rank),
      secret,
      insecure,
      runId: this.#runId,
      joinTimeoutMs,
      portRange: this.#plan.portRange,
      hostNames: this.#plan.ranks.map(({ host }) => host),
    };
    return { ...this.#job, threads, launch, cluster };
  }
}
