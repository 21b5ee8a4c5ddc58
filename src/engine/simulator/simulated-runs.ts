// Runs of all hosts on virtual time: the real program, workers, server nodes and sessions, over a simulated network with
// the chosen faults. Real time passes only for the computation.
import { maxBy } from '../../base/lists.ts';
import { fromFault, SystemError } from '../../base/errors.ts';
import { createPrng } from '../../base/prng.ts';
import type { Event } from '../runtime/messages.ts';
import { adoptTables } from '../runtime/created-tables.ts';
import type { SendOptions } from '../runtime/plan.ts';
import type { AnyProgram } from '../program/program.ts';
import type { LinkStatistics, Network, NetworkListener } from '../transport/network.ts';
import { drawTransientStragglers, type FaultPlan, type Slowdown } from './faults.ts';
import type { TransientStraggler } from './options.ts';
import { SimulatedHost } from './simulated-host.ts';
import { createVirtualNetwork, type VirtualNetwork } from './virtual-network.ts';
import { VirtualTime } from './virtual-time.ts';
import type { RunResult } from '../supervisor/host.ts';
import { sumLags, type HostRun } from './job-hosts.ts';
import { Observer, type Observation } from './observer.ts';
import { nextTurn } from '../../base/next-turn.ts';
import type { KernelModule } from '../memory/kernels.ts';

/** Behaviour of a simulated cluster. */
export type Cluster = {
  readonly threads: readonly number[];
  readonly faults: FaultPlan;
  readonly transient: TransientStraggler | undefined;
  /** Virtual duration of a partition's push, in ms. */
  readonly pushMs: number;
  readonly seed: number;
  readonly sending: SendOptions;
};

/** Result of a run on virtual time. */
export type VirtualRun = {
  readonly seconds: number;
  readonly clocks: number;
  readonly lags: readonly number[];
  /** Share of their time that the workers have waited. */
  readonly waitFraction: number;
  /** Mean number of bytes that a host has sent. */
  readonly bytesSent: number;
  /** The most that a host has sent or received. */
  readonly busiest: { readonly bytes: number; readonly packets: number };
  /** Real time of the scheduler, which `seconds` does not include. */
  readonly schedulerMs: number;
  readonly traceHash: string;
  /** Real durations of pushes, in ms. */
  readonly pushesMs: readonly number[];
};

export type SimulatedRunOptions = Cluster & {
  readonly module: KernelModule;
  readonly run: number;
  readonly signal: AbortSignal;
  /** True if pushes take their real time, instead of `pushMs`. */
  readonly measures?: boolean;
  /** True if the model is copied during the run. */
  readonly observes?: boolean;
  /** Replaces the simulated network, with its sessions, faults and statistics. */
  readonly connect?: (hosts: readonly NetworkListener[], time: VirtualTime) => readonly Network[];
  /** Receives reports of workers, with their virtual time. */
  onEvent(event: Event, nowMs: number): void;
};

/** Real time after which the simulation yields to the event loop. One event, a push, may take seconds. */
const sliceMs = 50;
/** Maximum events per run: only a livelock has more. */
const eventsMax = 2_000_000_000;
const pushesMeasured = 2000;
/** Assumed length of a scheduled run when stragglers are drawn: its real length is not known beforehand. */
const scheduledClocks = 10_000;

/** Measures the real duration of the program's first pushes. */
function withPushTiming(program: AnyProgram, pushesMs: number[]): AnyProgram {
  return {
    ...program,
    push(ctx, work): unknown {
      if (pushesMs.length >= pushesMeasured) return program.push(ctx, work);
      const from = performance.now();
      const partial: unknown = program.push(ctx, work);
      pushesMs.push(performance.now() - from);
      return partial;
    },
  };
}

/** Draws stalls that cover the longest possible run. They are the same for every consistency policy. */
function drawStalls(options: SimulatedRunOptions, runs: readonly HostRun[]): readonly Slowdown[] {
  const { transient, pushMs, threads, seed } = options;
  const [firstRun] = runs;
  if (transient === undefined || firstRun === undefined) return [];
  const { program, request } = firstRun;
  const workers = threads.reduce((sum, n) => sum + n, 0);
  const clockMs = Math.ceil(request.partitions / workers) * pushMs;
  let first = 0;
  const hosts = threads.map((count) => ({ first, last: (first += count) }));
  const clocks = program.clocks?.({ ...request, workers, hosts }) ?? scheduledClocks;
  const stallMs = transient.clocks * clockMs;
  const { share } = transient;
  const horizonMs = (clocks * clockMs * 4) / (1 - share) + 100 * stallMs;
  const prng = createPrng(seed, 2);
  return drawTransientStragglers(prng, { size: threads.length, stallMs, share, horizonMs });
}

function createHost(options: SimulatedRunOptions, run: HostRun, state: RunState): SimulatedHost {
  const { threads, sending, pushMs, module, onEvent } = options;
  const { rank, arena, program, request, userModule, hooks } = run;
  const { time, slowdowns } = state;
  const roundTripMs = 2 * options.faults.link.latencyMs;
  return new SimulatedHost({
    program: withPushTiming(program, state.pushesMs),
    request,
    module,
    time,
    ...(userModule && { userModule }),
    arena,
    memory: arena.memory,
    place: { rank, size: threads.length, run: options.run, threads, sending, roundTripMs },
    slowdowns: slowdowns.filter((slowdown) => slowdown.rank === rank),
    pushMs: () => pushMs,
    realNowMs: options.measures === true ? () => performance.now() : undefined,
    ...(hooks.onKept && { keep: (snapshot) => hooks.onKept?.(snapshot) }),
    onEvent(event, thread) {
      onEvent(event, time.nowMs);
      hooks.onEvent?.(event, thread);
    },
  });
}

type RunState = {
  readonly time: VirtualTime;
  readonly slowdowns: readonly Slowdown[];
  readonly pushesMs: number[];
};

async function runToEnd(
  hosts: readonly SimulatedHost[],
  {
    time,
    observer,
    signal,
  }: { time: VirtualTime; observer: Observer | undefined; signal: AbortSignal },
): Promise<void> {
  const isOver = () => hosts.every(({ finished }) => finished) || hosts.some(({ fault }) => fault);
  while (!isOver()) {
    let events = 0;
    const endMs = performance.now() + sliceMs;
    const done = time.runWhile(() => {
      observer?.observe(time.nowMs);
      return (events++ === 0 || performance.now() < endMs) && !isOver();
    });
    if (done === 0 && !isOver()) {
      const where = hosts.map((host, rank) => `rank ${rank}: ${host.describe()}`).join('\n');
      throw new SystemError('ERR_INTERNAL', `the simulated hosts are deadlocked\n${where}`);
    }
    await nextTurn();
    if (signal.aborted) throw new SystemError('ERR_ABORTED', 'the simulation was stopped');
  }
  // A host may fail while it starts, before any event.
  const fault = hosts.find((host) => host.fault !== undefined)?.fault;
  if (fault !== undefined) throw fromFault(fault);
}

export type SimulatedRun = {
  readonly results: readonly RunResult[];
  readonly virtual: VirtualRun;
  /** Copies of the model during the run, if it was observed. */
  readonly observations: readonly Observation[];
};

/** Carries out a run of all hosts. */
export async function simulateRun(
  options: SimulatedRunOptions,
  runs: readonly HostRun[],
): Promise<SimulatedRun> {
  const { threads, seed, faults: planned } = options;
  const time = new VirtualTime({ eventsMax });
  const stalls = drawStalls(options, runs);
  const slowdowns = [...planned.slowdowns, ...stalls].sort((a, b) => a.fromMs - b.fromMs);
  const frozen = options.transient?.frozen === true;
  const faults = { ...planned, slowdowns: frozen ? slowdowns : planned.slowdowns };
  const network = createVirtualNetwork({ size: threads.length, seed, time, faults });
  const pushesMs: number[] = [];
  const state: RunState = { time, slowdowns, pushesMs };
  const hosts = runs.map((run) => createHost(options, run, state));
  const endpoints =
    options.connect?.(hosts, time) ?? hosts.map((host, rank) => network.open(rank, host));
  hosts.forEach((host, rank) => {
    const endpoint = endpoints[rank];
    if (endpoint !== undefined) host.start(endpoint);
  });
  const observer = options.observes === true ? new Observer(hosts, options.pushMs) : undefined;
  await runToEnd(hosts, { time, observer, signal: options.signal });
  const endMs = time.nowMs;
  const observations = observer?.end(endMs) ?? [];
  const results = hosts.map((host): RunResult => {
    const stalenessHistogram = sumLags(host.summaries.map(({ lags }) => lags));
    const { arena, plan, clock: clocks, tableBytes } = host;
    adoptTables({ arena, plan }, Infinity);
    const rests = host.summaries.some((summary) => summary.rests === true);
    return { plan, clocks, rests, stalenessHistogram, tableBytes };
  });
  const waitedMs = hosts.reduce((sum, host) => sum + host.waitedMs, 0);
  const workers = threads.reduce((sum, n) => sum + n, 0);
  return {
    results,
    observations,
    virtual: {
      seconds: endMs / 1000,
      clocks: results[0]?.clocks ?? 0,
      pushesMs,
      lags: sumLags(results.map(({ stalenessHistogram }) => stalenessHistogram)),
      waitFraction: endMs > 0 ? waitedMs / (workers * endMs) : 0,
      ...summarizeTraffic(network, threads.length),
      schedulerMs: hosts[0]?.schedulerMs ?? 0,
      traceHash: network.trace.hash,
    },
  };
}

function summarizeTraffic(network: VirtualNetwork, size: number) {
  const hosts = Array.from({ length: size }, (_, rank) => network.host(rank)?.statistics() ?? []);
  const sumByHost = (field: keyof LinkStatistics) =>
    hosts.map((links) => links.reduce((sum, link) => sum + link[field], 0));
  return {
    bytesSent: sumByHost('bytesSent').reduce((sum, bytes) => sum + bytes, 0) / size,
    busiest: {
      bytes: Math.max(maxBy(sumByHost('bytesSent')), maxBy(sumByHost('bytesReceived'))),
      packets: Math.max(maxBy(sumByHost('packetsSent')), maxBy(sumByHost('packetsReceived'))),
    },
  };
}
