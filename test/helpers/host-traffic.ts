// Counts the messages, bytes and memory of each host in a whole training job on simulated hosts, by phase.
// Packets go straight to their receivers, since sessions would take most of the time of 64 hosts. So frames count with
// their headers, but acknowledgements and heartbeats do not. On a link with delay, it also counts sequential round trips.
import { setMaxListeners } from 'node:events';
import { SystemError, toFault } from '../../src/base/errors.ts';
import { limits } from '../../src/base/limits.ts';
import { incrementCount, sumBy, upTo } from '../../src/base/lists.ts';
import type { World } from '../../src/base/world.ts';
import { PacketDispatcher } from '../../src/engine/mailbox/dispatcher.ts';
import { createMemory } from '../../src/engine/memory/arena.ts';
import { compileKernels } from '../../src/engine/memory/kernels.ts';
import { defaultSendOptions } from '../../src/engine/runtime/plan.ts';
import { noFaults } from '../../src/engine/simulator/faults.ts';
import {
  awaitAllHosts,
  createJobHosts,
  type HostRun,
} from '../../src/engine/simulator/job-hosts.ts';
import {
  simulateRun,
  type SimulatedRunOptions,
} from '../../src/engine/simulator/simulated-runs.ts';
import type { JobHost } from '../../src/engine/supervisor/host.ts';
import { decodeHeader, encodeHeader, frameBytes } from '../../src/engine/transport/frame.ts';
import type { Network, NetworkListener } from '../../src/engine/transport/network.ts';
import { releasePayload } from '../../src/engine/transport/payloads.ts';
import { createInlineLoader } from '../../src/jobs/host/inline-host.ts';
import type { Trained, TrainJob } from '../../src/jobs/job.ts';
import { trainJob } from '../../src/jobs/train/train.ts';
import { hashModel } from '../../src/models/store/weights.ts';
import { isShardedTensor } from '../../src/models/store/windows.ts';
import { readIdleBytes, readLiveBytes } from './garbage.ts';

export const phases = ['load', 'train', 'evaluate', 'save'] as const;
export type Phase = (typeof phases)[number];

/** One kind of packet of a program, or a collective between runs, which has no `program`. */
type Source = { readonly phase: Phase; readonly program?: string; readonly kind: string };

/** By rank: sent plus received. */
type Traffic = Readonly<Record<'messages' | 'bytes', number[]>>;
type OnMessage = (kind: string, from: number, to: number, bytes: number) => void;

function readProcessorMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}

export class HostCounts {
  /** Clocks of the training, by program. */
  readonly clocks = new Map<string, number>();
  /** By rank: the peak of the allocated shared memory, which includes the host's rows. */
  readonly arenaBytes: Record<Phase, number[]>;
  /** By rank: the sum of the training's allocations. Unlike a peak, it hides no stage behind a larger one. */
  readonly allocatedBytes: number[];
  /** The peak of a host's live objects and buffers between runs. It is a mean, because the hosts share one heap. */
  readonly heapBytes: Record<Phase, number> = { load: 0, train: 0, evaluate: 0, save: 0 };
  /** By rank: the hash of the model's tensors that every host must have. */
  readonly copyHashes: string[] = [];
  /**
   * Sequential round trips, on a link with delay: until the training begins, in it, and after it. Joining takes further ones.
   * `runs` has the part of the training that is spent in each program.
   */
  readonly trips = { start: 0, train: 0, end: 0, runs: new Map<string, number>() };
  /** A host's processor time for loading: also a mean. It includes the collections that `heapBytes` needs. */
  loadMs = 0;
  #startMs = 0;
  readonly size: number;
  readonly #sources = new Map<string, Source & Traffic>();

  constructor(size: number) {
    this.size = size;
    const zeros = () => upTo(size).fill(0);
    this.arenaBytes = { load: zeros(), train: zeros(), evaluate: zeros(), save: zeros() };
    this.allocatedBytes = zeros();
  }

  startLoading(): void {
    this.#startMs = readProcessorMs();
  }

  /** Hosts load in lockstep, so the first to finish stops the clock. */
  finishLoading(): void {
    this.loadMs ||= (readProcessorMs() - this.#startMs) / this.size;
  }

  get sources(): readonly (Source & Traffic)[] {
    return [...this.#sources.values()];
  }

  /** The program of the training that has the most clocks. */
  get mainProgram(): string | undefined {
    return [...this.clocks].sort(([, a], [, b]) => b - a)[0]?.[0];
  }

  /** The busiest host's messages in a clock of the main program. */
  get messagesPerClock(): number {
    const { mainProgram } = this;
    if (mainProgram === undefined) return 0;
    return Math.max(...this.sum('messages', 'train', mainProgram)) / this.clocks.get(mainProgram)!;
  }

  /** Sequential round trips in a clock of the main program. */
  get tripsPerClock(): number {
    const { mainProgram } = this;
    return mainProgram ? this.trips.runs.get(mainProgram)! / this.clocks.get(mainProgram)! : 0;
  }

  /** By rank. */
  sum(field: keyof Traffic, phase?: Phase, program?: string): number[] {
    const sources = this.sources.filter(
      (each) => each.phase === (phase ?? each.phase) && each.program === (program ?? each.program),
    );
    return upTo(this.size).map((rank) => sumBy(sources, (source) => source[field][rank]!));
  }

  createCounter(origin: Omit<Source, 'kind'>): OnMessage {
    const byKind: Record<string, Traffic> = {};
    return (kind, from, to, length) => {
      const { messages, bytes } = (byKind[kind] ??= this.#open({ ...origin, kind }));
      for (const rank of [from, to]) {
        messages[rank]! += 1;
        bytes[rank]! += length;
      }
    };
  }

  #open(source: Source): Traffic {
    const key = JSON.stringify(source);
    if (!this.#sources.has(key)) {
      const [messages, bytes] = [upTo(this.size).fill(0), upTo(this.size).fill(0)];
      this.#sources.set(key, { ...source, messages, bytes });
    }
    return this.#sources.get(key)!;
  }
}

/** The busiest host's count over the median host's. */
export function computeImbalance(counts: readonly number[]): number {
  const sorted = counts.toSorted((a, b) => b - a);
  return sorted[0] === 0 ? 1 : sorted[0]! / sorted[sorted.length >> 1]!;
}

/** Returns a function that queues a delivery. `schedule` is called once for all that are queued together. */
function createBatcher(schedule: (deliverAll: () => void) => void) {
  const queue: (() => void)[] = [];
  return (deliver: () => void) => {
    if (queue.push(deliver) === 1) schedule(() => queue.splice(0).forEach((each) => each()));
  };
}

function createNetworks(
  getListener: (rank: number) => NetworkListener,
  { size, defer }: { readonly size: number; defer(deliver: () => void): void },
  onMessage: OnMessage,
): readonly Network[] {
  return upTo(size).map((rank) => ({
    rank,
    size,
    canSend: () => true,
    statistics: () => [],
    send(to, { header, payload }) {
      const encoded = encodeHeader(header);
      const { kind, name = kind } = header as { kind: string; name?: string };
      onMessage(name, rank, to, frameBytes(encoded.length, payload.length));
      defer(() => {
        const decoded = decodeHeader(encoded);
        if ('problem' in decoded) throw new Error(decoded.problem);
        getListener(to).packet(rank, { header: decoded.value, payload });
        releasePayload(payload);
      });
    },
  }));
}

export function connectRun(
  onMessage: OnMessage,
  latencyMs = 0,
): NonNullable<SimulatedRunOptions['connect']> {
  return (hosts, time) => {
    const schedule = (deliver: () => void) => time.scheduleAfter(latencyMs, 'packets', deliver);
    const defer = latencyMs > 0 ? schedule : createBatcher(schedule);
    return createNetworks((rank) => hosts[rank]!, { size: hosts.length, defer }, onMessage);
  };
}

/** The mailboxes' ends of the collectives between runs, by rank. `onHop`: the packets that were sent together arrive. */
export function connectDispatchers(size: number, onMessage: OnMessage, onHop?: () => void) {
  const defer = createBatcher((deliverAll) => {
    onHop?.();
    queueMicrotask(deliverAll);
  });
  const dispatchers: readonly PacketDispatcher[] = createNetworks(
    (rank) => dispatchers[rank]!,
    { size, defer },
    onMessage,
  ).map((network) => new PacketDispatcher(network, () => Promise.reject(new Error('no files'))));
  return dispatchers;
}

/** Lets all hosts begin a gather at the same moment, so that its hops can be counted. */
function createRendezvous(size: number) {
  const waiting = new Map<string, (() => void)[]>();
  return (name: string) =>
    new Promise<void>((resolve) => {
      const all = [...(waiting.get(name) ?? []), resolve];
      waiting.set(name, all);
      if (all.length === size && waiting.delete(name)) all.forEach((each) => each());
    });
}

/** Follows one host through the phases of its job. */
function watchHost(
  host: JobHost,
  counts: HostCounts,
  { allGather, onlyLoads }: Pick<World, 'allGather'> & Pick<MeasuredCluster, 'onlyLoads'>,
) {
  const { arena, world } = host;
  const { rank } = world;
  let phase: Phase = 'load';
  let stage: 'start' | 'train' | 'end' = 'start';
  let counted = 0;
  const enter = (next: Phase) => {
    if (phase === 'train') counts.allocatedBytes[rank]! += arena.mark() - counted;
    counted = arena.mark();
    const peaks = counts.arenaBytes[phase];
    peaks[rank] = Math.max(peaks[rank]!, arena.mark() - arena.layout.arenaAt);
    if (next === phase) return;
    counts.finishLoading();
    if (onlyLoads) throw new SystemError('ERR_ABORTED', 'the data is loaded');
    phase = next;
  };
  const { release } = arena;
  arena.release = (mark) => {
    enter(phase);
    release(mark);
    counted = mark;
  };
  const watched: JobHost = {
    ...host,
    world: { ...world, allGather },
    report() {
      enter('train');
      stage = 'train';
      return () => Promise.resolve(void (stage = 'end'));
    },
    arrived: () => enter('evaluate'),
    close() {
      enter(phase);
      return host.close();
    },
  };
  const hooks = {
    makeHost: () => watched,
    // Before the training, the test set is compared with the training set.
    onCanEndEarly: () => enter('evaluate'),
    async onTrained({ outcome: { trained } }: Trained) {
      enter('save');
      const tensors = trained.tensors.filter((tensor) => !isShardedTensor(tensor));
      counts.copyHashes[rank] = await hashModel(arena, { ...trained, tensors });
    },
  };
  return { hooks, getPhase: () => phase, getStage: () => stage };
}

/** Memories by rank, which jobs use one after the other. */
const memories: WebAssembly.Memory[] = [];

export type MeasuredCluster = {
  readonly hosts: number;
  /** Of each host. Default: 1. */
  readonly workers?: number;
  /** The phases whose `heapBytes` to measure, at the cost of a garbage collection in each round. See `stopCompilers`. */
  readonly heapPhases?: readonly Phase[];
  /** Ends the job before it trains. It then has no results. */
  readonly onlyLoads?: boolean | undefined;
  /** The link's round trip, and the duration of a push; by default it takes no time, so that only the link does. */
  readonly delay?: { readonly roundTripMs: number; readonly pushMs?: number } | undefined;
};

/** Trains on simulated hosts. The results are by rank. */
export async function measureHostTraffic(job: TrainJob, measured: MeasuredCluster) {
  const { hosts: size, workers = 1, heapPhases = [], onlyLoads, delay } = measured;
  const { roundTripMs = 0, pushMs = delay ? 0 : 1 } = delay ?? {};
  const [counts, threads] = [new HostCounts(size), upTo(size).fill(workers)];
  const [module, { signal }] = [compileKernels('release'), new AbortController()];
  setMaxListeners(0, signal);
  const hooks = { signal, onEvent: () => undefined };
  const faults = { ...noFaults, link: { ...noFaults.link, latencyMs: roundTripMs / 2 } };
  const cluster = { threads, faults, transient: undefined, pushMs, seed: 1 };
  const addTrips = (trips: number) => void (counts.trips[watchers[0]!.getStage()] += trips);
  const sending = job.sending ?? defaultSendOptions;
  const runAll = async (runs: readonly HostRun[]) => {
    const [phase, source] = [watchers[0]!.getPhase(), runs[0]!.request.program];
    const program = 'builtIn' in source ? source.builtIn : 'custom';
    const connect = connectRun(counts.createCounter({ phase, program }), roundTripMs / 2);
    const options = { ...cluster, ...hooks, module, run: 1, sending, connect };
    const { results, virtual } = await simulateRun(options, runs);
    if (phase === 'train') incrementCount(counts.clocks, program, virtual.clocks);
    const trips = delay ? Math.round((2000 * virtual.seconds) / roundTripMs) / 2 : 0;
    if (phase === 'train') incrementCount(counts.trips.runs, program, trips);
    addTrips(trips);
    return results;
  };
  const hosts = createJobHosts({
    createTaskRunner: createInlineLoader,
    threads,
    roundTripMs,
    module,
    memories: upTo(size).map((rank) => (memories[rank] ??= createMemory(limits.memoryBytes))),
    runAll,
  });
  const counters = new Map(phases.map((phase) => [phase, counts.createCounter({ phase })]));
  const dispatchers = connectDispatchers(
    size,
    (name, from, to, bytes) =>
      counters.get(watchers[from]!.getPhase())!(name.replace(/ [\d.]+$/, ''), from, to, bytes),
    delay && (() => addTrips(0.5)),
  );
  const meet = createRendezvous(size);
  const idleBytes = heapPhases.length > 0 ? await readIdleBytes() : 0;
  let gathers = 0;
  const sampleHeap = (phase: Phase) => {
    if (++gathers % size !== 0 || !heapPhases.includes(phase)) return;
    const read = () => (readLiveBytes() - idleBytes) / size;
    // What a native object held goes only in the collection after it, so a new peak is read again.
    if (read() > counts.heapBytes[phase])
      counts.heapBytes[phase] = Math.max(counts.heapBytes[phase], read());
  };
  const watchers: readonly ReturnType<typeof watchHost>[] = hosts.map((host, rank) =>
    watchHost(host, counts, {
      onlyLoads,
      allGather(...gather) {
        sampleHeap(watchers[rank]!.getPhase());
        const start = () => dispatchers[rank]!.gather(...gather);
        return delay ? meet(gather[0]).then(start) : start();
      },
    }),
  );
  const train = { ...job, threads: workers, byWork: undefined, watched: true };
  counts.startLoading();
  const jobs = watchers.map((watcher, rank) =>
    trainJob(train, { ...hooks, ...watcher.hooks }).catch((error: unknown) => {
      const fault = toFault(new SystemError('ERR_PEER_LOST', `rank ${rank} has failed`));
      for (const dispatcher of dispatchers) dispatcher.lost(rank, fault);
      throw error;
    }),
  );
  const results = await awaitAllHosts(jobs).catch((error: unknown) => {
    if (onlyLoads && toFault(error).code === 'ERR_ABORTED') return [];
    throw error;
  });
  return { results, counts };
}
