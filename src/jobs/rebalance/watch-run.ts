// Runs a program while the hosts compare their speeds, and pauses it after a pass if partitions should move.
import { limits } from '../../base/limits.ts';
import type { World } from '../../base/world.ts';
import type { Snapshot } from '../../engine/program/passes.ts';
import {
  copyLocalState,
  openPausing,
  type Host,
  type RunHooks,
  type RunResult,
} from '../../engine/supervisor/host.ts';
import { decodeSnapshot, encodeSnapshot } from '../checkpoint/snapshot-codec.ts';
import type { TrainJob } from '../job.ts';
import { countFreeBytes } from '../memory/budget.ts';
import type { Monitor } from './monitor.ts';
import type { Move } from './policy.ts';
import { probeHosts } from './probe-hosts.ts';
import { estimateFromPasses, ProgressMeter } from './progress.ts';
import { readIteration, readMaxIter } from '../../engine/program/progress.ts';

type RunContext = {
  readonly host: Host;
  readonly world: World;
  readonly job: TrainJob;
  readonly monitor: Monitor;
  /** When the job began to load, and how long it took from the last load to this run. */
  readonly startMs: number;
  readonly costMs: number;
  /** The partitions that a move distributes. The run continues with these, even if it has fewer now. */
  readonly partitions: number;
  /** True if the training may finish on fewer hosts. */
  readonly mayLeaveOut: boolean;
  measureHeadroom(): number;
};

/** `pause`: the run is unfinished, and this host continues it from `state`. */
type WatchedRun = {
  readonly result: RunResult;
  readonly pause?: { readonly move: Move; readonly state: Snapshot };
};

/** Copies of a scheduled run's state that rank 0 holds at once: collected, taken, encoded and shared. */
const stateCopies = 4;

export async function watchRun(
  {
    host,
    world,
    job,
    monitor,
    startMs,
    costMs,
    partitions,
    mayLeaveOut,
    measureHeadroom,
  }: RunContext,
  ...[program, request, hooks = {}]: Parameters<Host['run']>
): Promise<WatchedRun> {
  const pausing = openPausing(host.arena, host.threads);
  const meter = new ProgressMeter();
  let taken: Snapshot | undefined;
  const watchingHooks: RunHooks = {
    ...hooks,
    onEvent(event, thread) {
      const values = event.kind === 'progress' ? event.values : {};
      const [done, total = job.maxIter] = [readIteration(values), readMaxIter(values)];
      if (done !== undefined && total !== undefined)
        meter.add({ done, total, atMs: performance.now() });
      hooks.onEvent?.(event, thread);
    },
    onKept(snapshot) {
      if (pausing.isPaused()) taken = snapshot;
      hooks.onKept?.(snapshot);
    },
  };
  pausing.reset();
  const pauseBytesMax = Math.min(limits.movedStateBytes, countFreeBytes(host, job) / stateCopies);
  const ended = host.run(program, { ...request, pauseBytesMax }, watchingHooks);
  // Of two hosts, only one can be to blame.
  const isProbing = mayLeaveOut && world.rank === 0 && world.size > 2;
  const takeRoundTrips = isProbing ? probeHosts(world, ended) : undefined;
  const watched = monitor.watch({
    world,
    partitions,
    ended,
    sample: () => ({
      busyMs: pausing.takeBusyMs(),
      overheadMs: mayLeaveOut ? pausing.takeOverheadMs() : 0,
      roundTripsMs: takeRoundTrips?.(),
      headroom: measureHeadroom(),
      remainingMs: world.rank === 0 ? estimateFromPasses(meter, performance.now() - startMs) : 0,
      costMs,
    }),
    onProposal: (isWorthwhile) => pausing.ask(isWorthwhile && !host.isEnding),
  });
  // The run reports a lost host, and a finished run outlives it.
  const proposed = watched.catch(() => undefined);
  const result = await ended;
  const move = await (pausing.isPaused() ? watched : proposed);
  if (move === undefined) return { result };
  const isPaused = result.plan.scheduled
    ? taken !== undefined
    : pausing.isPaused() && result.rests === true;
  const header = taken && { ...taken, state: null, parts: {} };
  const [first] = await monitor.allGather(world, { isPaused, clocks: result.clocks, header });
  if (!first?.isPaused) return { result };
  // The scheduler distributes its own state. Tables keep their owners, so each host keeps its part of them.
  const state = taken
    ? decodeSnapshot(encodeSnapshot(taken))
    : (first.header ?? copyLocalState(host.arena, { plan: result.plan, program }, first.clocks));
  return { result, pause: { move, state: { ...state, partitions } } };
}
