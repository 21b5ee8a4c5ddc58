// One attempt of a launch: the host processes that start together. A restart begins another attempt, in which late
// messages of this one are ignored.
import type { ChildProcess } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { bindAddress } from '../../base/place.ts';
import type { TrainJob } from '../job.ts';
import type { FromHost } from './channel.ts';
import type { LauncherOutput } from './launcher-machine.ts';
import { headOf, HeadedLines, isOwn } from './line-head.ts';
import { threadsOf, type LaunchPlan, type RankPlan } from './plan.ts';
import { forkRank, type RankListener, type RankProcess } from './rank-process.ts';
import type { Renderer } from './renderer.ts';
import { entryName, packCode } from './remote/bootstrap.ts';
import { startRemoteRank } from './remote/remote-rank.ts';
import type { RankEnd } from './guardian-machine.ts';

/** Settings shared by all attempts of a launch. */
export type Settings = {
  readonly start: Starter;
  readonly secret: Uint8Array;
  readonly insecure: boolean;
  readonly joinTimeoutMs: number;
  readonly renderer: Renderer;
  readonly err: NodeJS.WriteStream;
};

export type Listener = {
  message(rank: number, message: FromHost): void;
  ended(rank: number, end: RankEnd): void;
};

type Starter = (rank: RankPlan, listener: RankListener) => RankProcess;

export type Program = {
  readonly hostEntry: URL;
  /** Starts a host process on this machine, or returns one that was started ahead. */
  readonly startHost: () => ChildProcess;
  /** The ssh command, split into arguments. */
  readonly ssh: readonly string[];
};

/**
 * Returns a function that starts a rank's process, locally or over ssh. The code for remote hosts is packed only once.
 * @throws ERR_CONFIG if that code cannot be read
 */
export function starterOf(plan: LaunchPlan, { hostEntry, startHost, ssh }: Program): Starter {
  const remote = [...plan.ranks, ...plan.spares].some((rank) => rank.ssh !== undefined);
  const code = remote ? packCode(hostEntry) : Buffer.alloc(0);
  const entry = entryName(hostEntry);
  const cwd = process.cwd();
  return (rank, listener) => {
    if (rank.ssh === undefined) return forkRank(startHost(), listener, 'a host process');
    return startRemoteRank({ ssh, host: rank.ssh, code, entry, cwd }, listener);
  };
}

type ForRank = Extract<
  LauncherOutput,
  { readonly kind: 'start' | 'sendJob' | 'sendStop' | 'sendKeep' | 'kill' | 'show' }
>;

export class Attempt {
  readonly #plan: LaunchPlan;
  readonly #job: TrainJob;
  readonly #settings: Settings;
  readonly #listener: Listener;
  readonly #runId = randomBytes(8).toString('hex');
  readonly #processes: RankProcess[] = [];
  #released = false;

  constructor(plan: LaunchPlan, job: TrainJob, settings: Settings, listener: Listener) {
    this.#plan = plan;
    this.#job = job;
    this.#settings = settings;
    this.#listener = listener;
  }

  /** Carries out an output of the state machine that concerns one host. */
  act(output: ForRank): void {
    const { rank } = output;
    const host = this.#processes[rank];
    switch (output.kind) {
      case 'start':
        return this.#begin(rank);
      case 'sendJob':
        return this.#sendJob(rank, output.port);
      case 'sendStop':
        return host?.send({ kind: 'stop', after: output.after });
      case 'sendKeep':
        return host?.send({ kind: 'keep' });
      case 'kill':
        return host?.kill();
      case 'show': {
        const head = isOwn(output.event) ? this.#headOf(rank)() : '';
        return this.#settings.renderer.show(output.event, head);
      }
    }
  }

  #begin(rank: number): void {
    const plannedAs = this.#plan.ranks[rank];
    if (plannedAs === undefined) return;
    const { start, renderer, err } = this.#settings;
    const lines = new HeadedLines(this.#headOf(rank));
    this.#processes[rank] = start(plannedAs, {
      err,
      message: (told) => {
        if (!this.#released) this.#listener.message(rank, told);
      },
      text: (text) => renderer.foreign(lines.push(text)),
      ended: (end) => {
        renderer.foreign(lines.flush());
        if (!this.#released) this.#listener.ended(rank, end);
      },
    });
  }

  #sendJob(rank: number, port: number): void {
    const plannedAs = this.#plan.ranks[rank];
    const host = this.#processes[rank];
    if (plannedAs === undefined || host === undefined) return;
    host.send({ kind: 'job', job: this.#jobOf(plannedAs, host.cores(), port) });
  }

  /** Sends a heartbeat to every process. */
  beat(): void {
    for (const one of this.#processes) one.beat();
  }

  /** Releases all processes; later messages from them are ignored. */
  release(): void {
    this.#released = true;
    for (const one of this.#processes) one.release();
  }

  #headOf(rank: number): () => string {
    return headOf(rank, this.#plan.ranks[rank]?.host ?? '');
  }

  #jobOf(rank: RankPlan, cores: number, port: number): TrainJob {
    const { secret, insecure, joinTimeoutMs } = this.#settings;
    const threads = threadsOf(rank, cores);
    const size = this.#plan.ranks.length;
    if (size === 1) return { ...this.#job, threads };
    const rankZero = { host: this.#plan.rankZeroHost, port };
    const cluster = {
      rank: rank.rank,
      size,
      host: rank.host,
      hostsHere: rank.share,
      rankZero,
      bind: bindAddress(rankZero.host, rank.host),
      secret,
      insecure,
      runId: this.#runId,
      joinTimeoutMs,
    };
    return { ...this.#job, threads, cluster };
  }
}
