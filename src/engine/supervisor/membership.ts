// A host as a member of a job of several hosts: the supervisor's calls to its mailbox thread, from joining to leaving.
import { maxBy, minBy } from '../../base/lists.ts';
import { proxy, transfer } from 'comlink';
import { collective } from '../../base/collective.ts';
import { detectPlacement, sharesCores } from '../../base/core-sharing.ts';
import { fromFault, type Fault } from '../../base/errors.ts';
import { limits } from '../../base/limits.ts';
import { detectMemoryPools, divideMemory } from '../../base/memory-sharing.ts';
import type { World } from '../../base/world.ts';
import type { JoinOptions, JoinCallbacks, MailboxActor } from '../mailbox/actor.ts';
import { chooseGatherRoutes } from '../mailbox/gather-relay.ts';
import type { MailboxSummary } from '../mailbox/run.ts';
import type { Outcome } from '../runtime/actor.ts';
import { addIdleTimes, noIdleTime, splitWaits, type IdleTime } from '../runtime/idle-time.ts';
import type { ClusterInfo, SendOptions } from '../runtime/plan.ts';
import type { LinkStatistics } from '../transport/network.ts';
import type { ActorHandle } from './actor-handle.ts';

type MailboxHandle = ActorHandle<MailboxSummary, MailboxActor>;

export class Membership {
  readonly mailbox: MailboxHandle;
  readonly #sending: SendOptions;
  /** Number of the last run of all hosts. */
  #run = 0;
  #idleTime = noIdleTime;

  constructor(mailbox: MailboxHandle, sending: SendOptions) {
    this.mailbox = mailbox;
    this.#sending = sending;
  }

  /** @throws the mailbox's fault */
  async #call<T>(call: (actor: MailboxActor) => Promise<Outcome<T>>): Promise<T> {
    const outcome = await this.mailbox.call(call);
    if (outcome.ok) return outcome.value;
    throw fromFault(outcome.fault);
  }

  /** @throws ERR_PEER_LOST naming the ranks that did not join; ERR_CONFIG when this host is refused */
  async join(mesh: JoinOptions, callbacks: JoinCallbacks, variant: string): Promise<World> {
    const { threads } = await this.#call((actor) => actor.join(mesh, proxy(callbacks)));
    const world: World = {
      rank: mesh.rank,
      size: mesh.size,
      threads,
      // Buffers are transferred, not shared: V8 frees shared ones so late that gigabytes pile up while a model is saved.
      allGather: async (name, bytes, receivers) => {
        const startMs = performance.now();
        const all = await this.#call((actor) =>
          actor.gather(name, transfer(bytes, [bytes.buffer]), receivers),
        );
        const { roundTripMs = 0 } = receivers ?? {};
        const linkMs = (chooseGatherRoutes(mesh.size, { roundTripMs }).hops * roundTripMs) / 2;
        if (!receivers?.isBackground)
          this.addIdleTime(splitWaits(performance.now() - startMs, linkMs));
        return all;
      },
      readRemote: (file, from, bytes) => this.#call((actor) => actor.read(file, from, bytes)),
      ping: (rank) => this.#call((actor) => actor.ping(rank)),
    };
    // A host that is still connecting would answer probes late.
    await callbacks.met?.(world);
    // Rank 0 finishes that gather first, and leads the next steps. So it measures, and the last rank does not.
    const isLast = mesh.rank === mesh.size - 1;
    const roundTripMs = isLast ? 0 : await this.#call((actor) => actor.measureLink());
    const platform = `${process.arch} ${process.versions.v8} ${variant}`;
    const placements = await collective(world, 'cores', (comm) =>
      comm.allGather({
        ...detectPlacement(mesh.threads),
        pools: detectMemoryPools(),
        roundTripMs,
        platform,
      }),
    );
    const isCrowded = sharesCores(placements);
    const measured = placements
      .slice(0, Math.max(1, mesh.size - 1))
      .map((host) => host.roundTripMs);
    return {
      ...world,
      // Hosts that compete for cores mostly measure their wait for one.
      roundTripMs: isCrowded ? minBy(measured) : maxBy(measured),
      sharesCores: isCrowded,
      isMixed: placements.some((host) => host.platform !== platform),
      memoryShares: divideMemory(placements),
    };
  }

  /** Idle time since the last call, in runs and in gathers between them. */
  takeIdleTime(): IdleTime {
    const time = this.#idleTime;
    this.#idleTime = noIdleTime;
    return time;
  }

  addIdleTime(time: IdleTime): void {
    this.#idleTime = addIdleTimes(this.#idleTime, time);
  }

  /** Numbers the next run of all hosts, and returns this host's topology. */
  nextRun({ rank, size, threads, roundTripMs, joinedRanks, isMixed }: World): ClusterInfo {
    this.#run += 1;
    return {
      rank,
      size,
      threads,
      roundTripMs,
      joinedRanks,
      isMixed,
      run: this.#run,
      sending: this.#sending,
    };
  }

  /** Tells the other hosts why the current run fails here, so that none waits for this host. */
  broadcastFault(fault: Fault): void {
    void this.mailbox.call((actor) => actor.fail(fault, this.#run));
  }

  /** Traffic of a watched run; undefined if the mailbox has failed. */
  report() {
    return this.#call((actor) => actor.report()).catch(() => undefined);
  }

  /** Traffic of the links so far; empty if the mailbox has failed. */
  linkStatistics(): Promise<readonly LinkStatistics[]> {
    return this.#call((actor) => actor.statistics()).catch(() => []);
  }

  /** Leaves the other hosts, which receive all packets sent so far. With `fault`, they report this host as lost. */
  async leave(fault: Fault | undefined): Promise<void> {
    // A failed host must not wait for others that may be gone.
    const timeoutMs = fault === undefined ? limits.leaveMs : limits.leaveFailedMs;
    const timer = setTimeout(() => void this.mailbox.terminate(), timeoutMs);
    await this.mailbox.call((actor) => actor.leave(fault));
    clearTimeout(timer);
  }
}
