// linear-phases without threads: schedule, push and pull are called here, in an order that a seed
// draws where the runtime leaves it open. So every phase is seen, and a report may be as late as
// the pipeline lets it be.
import { createRowAccessors } from '../../src/engine/runtime/partition-rows.ts';
import type { BegunPhase, Context } from '../../src/engine/program/program.ts';
import type { Samples } from '../../src/engine/dataset/dataset.ts';
import { scheduledCdProgram } from '../../src/models/linear/solvers/scheduled-cd/program.ts';
import type { Host } from '../../src/engine/supervisor/host.ts';
import type { Design } from '../oracle/coordinate.ts';
import {
  phasesRequest,
  placeDesign,
  readSolution,
  type PhasesTestOptions,
  type Solution,
} from './designs.ts';
import { withHost } from './hosts.ts';
import { createTestPrng } from './lab.ts';
import type { TaskCall } from '../../src/models/core/solver/solver.ts';

type Driven = Solution & {
  /** In order: the dispatched works, and those in flight besides. */
  readonly dispatched: readonly { readonly picked: readonly number[]; readonly flying: number[] }[];
  /** Most works that a worker was behind the scheduler. */
  readonly latest: number;
};

type Flight = { readonly works: readonly TaskCall[]; readonly replies: unknown[]; done: number };

/** A host whose memory is driven. */
export function withDrivenHost(body: (host: Host) => void): Promise<void> {
  return withHost(1, (host) => Promise.resolve(body(host)));
}

/** A setup over the host's memory, whose threads have nothing to do with it. */
function createContext(
  host: Host,
  data: Samples,
  design: Design,
  ask: PhasesTestOptions & { workers: number },
) {
  const { options, partitions, seed } = phasesRequest(data, design, ask);
  const setup = {
    options: options as never,
    data,
    partitions,
    seed,
    workers: ask.workers,
    hosts: [{ first: 0, last: ask.workers }],
  };
  const buffers: Record<string, number> = {};
  for (const { name, bytes } of scheduledCdProgram.buffers?.(setup) ?? []) {
    buffers[name] = host.arena.allocate(bytes);
  }
  const context: Context<never> = {
    ...setup,
    arena: host.arena,
    kernels: host.kernels,
    userKernels: {},
    scratch: { at: host.arena.allocate(4096), bytes: 4096 },
    array: () => undefined as never,
    buffer: (name) => buffers[name]!,
    pieces: () => undefined as never,
    poll: () => undefined,
    report: () => undefined,
  };
  return { setup, context, plan: { ...setup, buffers } };
}

/** `late`: a seed for the order and delays of the steps; undefined: as soon as possible. */
export function drive(
  host: Host,
  design: Design,
  {
    workers = 2,
    late,
    ...ask
  }: PhasesTestOptions & { readonly workers?: number; readonly late?: number | undefined } = {},
): Driven {
  const mark = host.arena.mark();
  const data = placeDesign(host.arena, design, ask.storage);
  const { setup, context, plan } = createContext(host, data, design, { ...ask, workers });
  const prng = createTestPrng(late ?? 1);
  const flying = new Map<number, readonly number[]>();
  const dispatched: Driven['dispatched'][number][] = [];
  const shared = {
    share: () => undefined,
    send: () => undefined,
    pass: () => undefined,
    table: () => undefined as never,
    clock: 0,
    prng,
    prngAt: () => prng,
    ending: false,
  };
  const scheduling = {
    ...context,
    ...shared,
    state: scheduledCdProgram.startSchedule!(context),
    pushMs: () => 0,
    resume: () => undefined,
    saving: false,
    scatter: () => [],
    collect: () => [],
    passed: () => undefined,
    began({ number, picked }: BegunPhase) {
      const own = Array.from(picked);
      dispatched.push({ picked: own, flying: [...flying.values()].flat() });
      flying.set(number, own);
    },
    ended: (phase: number) => void flying.delete(phase),
  };
  const share = () => {
    throw new Error('linear-phases has a directory of its own');
  };
  const rows = createRowAccessors(host.arena, setup, { share, getState: () => ({}) });
  const states = Array.from({ length: workers }, (_, worker) =>
    scheduledCdProgram.start({ ...context, ...rows, worker }),
  );
  const behind = states.map((): { flight: Flight; work: TaskCall }[] => []);
  const flights: Flight[] = [];
  const depth = scheduledCdProgram.pipeline?.(setup) ?? 0;
  let latest = 0;
  let wants = true;
  const schedule = () => {
    const works = scheduledCdProgram.schedule!(scheduling);
    wants = works !== undefined;
    if (works === undefined) return;
    const flight = { works, replies: [], done: 0 };
    flights.push(flight);
    works.forEach((work, worker) => behind[worker]!.push({ flight, work }));
    latest = Math.max(latest, ...behind.map(({ length }) => length));
  };
  const push = (worker: number) => {
    const { flight, work } = behind[worker]!.shift()!;
    const own = {
      ...context,
      ...shared,
      ...rows,
      worker,
      state: states[worker]!,
      local: {},
      createTable: () => undefined,
      end: () => undefined,
    };
    // This program calls no collectives.
    flight.replies[worker] = scheduledCdProgram.push(own as never, work);
    flight.done += 1;
  };
  for (;;) {
    const oldest = flights[0];
    const acts: (() => void)[] = [];
    if (wants && flights.length <= depth) acts.push(schedule);
    else if (oldest === undefined) break;
    else if (oldest.done === oldest.works.length) {
      acts.push(() => {
        flights.shift();
        scheduledCdProgram.pull!(scheduling, oldest.replies);
        wants = true;
      });
    }
    behind.forEach(({ length }, worker) => length > 0 && acts.push(() => push(worker)));
    // With `late` workers are asked last, mostly.
    const pick = late === undefined ? acts.length - 1 : prng.below(acts.length);
    acts[prng.uniform() < 0.5 && late !== undefined ? 0 : pick]!();
  }
  const solved = readSolution(host, { plan: plan as never });
  host.arena.release(mark);
  return { ...solved, dispatched, latest };
}
