// Phases of scheduled programs. The data is split into partitions, each on one host, and the schedule assigns the work
// of a phase to workers there: as ranges of partitions, or item by item (parts, chunks of the data, blocks of a grid).
//
//   yield* onEveryPartition(ctx, phase);                      every partition, on its host
//   yield* run('build', onParts(ctx, grid));                  every part, on its host
//   yield* run('sort', onEveryHost(ctx, chunks), { side });   every chunk, on every host
//
// Block (a, b) of a G × G grid has the number a·G + b. Stratum t is the blocks (a, (a + t) mod G): no two share a row
// part or a column part, so they may be updated at the same time, in any order, by any workers, with the same result.
import { hostPartitions, workerPartitions } from '../../../base/assignment.ts';
import { upTo } from '../../../base/lists.ts';
import { splitRange, type Range } from '../../../base/ranges.ts';
import type { ScheduleContext, Setup } from '../../../engine/program/program.ts';
import type { StepState } from '../../../engine/program/steps.ts';
import type { Costs } from '../../../engine/scheduler/costs.ts';
import { balance, ranges } from '../../../engine/scheduler/rotation.ts';
import type { Layout } from '../solver/buffers.ts';
import type { TypedPushContext, TypedScheduleContext } from '../solver/typed-program.ts';
import { listRoundBlocks, listUnorderedBlocks, pushRound, type Round } from './rotation.ts';

/** A phase, with the partitions [first, last) that a worker carries it out for. */
export type PartitionTask<Phase> = Phase & Range;
/** Steps of a schedule that end with a result of type T. */
export type ScheduleSteps<Work, Answer, T> = Generator<readonly Work[], T, readonly Answer[]>;

type WorkerLayout = Pick<ScheduleContext<unknown, unknown>, 'partitions' | 'workers' | 'hosts'>;

/** Divides the partitions of a phase among the workers, each partition on the host that has its rows. */
export function assignPartitions<Phase>(
  { partitions, workers, hosts }: WorkerLayout,
  phase: Phase,
): readonly PartitionTask<Phase>[] {
  const tasks =
    hosts.length > 1
      ? listWorkerParts({ hosts, workers }, partitions)
      : ranges(partitions, Math.min(workers, partitions));
  // `Object.assign`, because a spread of objects with many shapes is several times slower in V8.
  return tasks.map((range) => Object.assign({}, phase, range));
}

/** Runs a phase over all partitions; returns the workers' answers. */
export function* onEveryPartition<Phase, Answer = void>(
  ctx: WorkerLayout,
  phase: Phase,
): ScheduleSteps<PartitionTask<Phase>, Answer, readonly Answer[]> {
  return yield assignPartitions(ctx, phase);
}

export type MapArgument<Map> = Map extends (ctx: never, rows: never, argument: infer G) => void
  ? G
  : unknown;

type Topology = Pick<Setup<unknown>, 'hosts' | 'workers'>;

/** The items of each worker, on all hosts. */
export type Assignment = readonly (readonly number[])[];

export const rangeItems = ({ first, last }: Range): readonly number[] =>
  upTo(last - first).map((i) => first + i);

/** The range of parts that a host has. It may be empty. */
export const hostParts = ({ hosts }: Topology, parts: number, host: number): Range =>
  hostPartitions(hosts, parts, host);

/** Where each host's share begins, and the last one ends, if `count` items are split into the run's partitions. */
export function listHostBounds(layout: WorkerLayout, count: number): readonly number[] {
  const { hosts, partitions } = layout;
  const ends = hosts.map((_, host) => hostParts(layout, partitions, host).last);
  return [0, ...ends].map((partition) => splitRange(count, partitions, partition).first);
}

const listWorkerParts = ({ hosts, workers }: Topology, parts: number): readonly Range[] =>
  upTo(workers).map((worker) => workerPartitions(hosts, parts, worker));

export const hostOfWorker = ({ hosts }: Pick<Topology, 'hosts'>, worker: number): number =>
  hosts.findIndex(({ last }) => worker < last);

/** The first worker of the host that owns `part`. */
export const firstWorkerOfPart = (topology: Topology, parts: number, part: number): number =>
  topology.hosts.find((_, host) => part < hostParts(topology, parts, host).last)!.first;

/** The first worker of the host that needs a block's column part in the next stratum. */
export const findNextWorker = (topology: Topology, grid: number, block: number): number =>
  firstWorkerOfPart(topology, grid, (Math.floor(block / grid) + grid - 1) % grid);

/** Every part, on its host. */
export const onParts = (topology: Topology, parts: number): Assignment =>
  listWorkerParts(topology, parts).map(rangeItems);

/** Gives each worker one item: its own number. For phases that call collectives. */
export const onWorkers = (topology: Topology): Assignment => onParts(topology, topology.workers);

/** Gives each host's first worker one item: the host's number. With `only`, just on that host. */
export const onHosts = ({ hosts }: Topology, only?: number): Assignment =>
  hosts.flatMap(({ first, last }, host) => {
    const items = only === undefined || only === host ? [host] : [];
    return Array.from({ length: last - first }, (_, worker) => (worker === 0 ? items : []));
  });

/** Items of each host, distributed over its workers by their costs. */
export const balanceByCost = (
  { hosts }: Topology,
  hostItems: (host: number) => readonly number[],
  cost: (item: number) => number = () => 1,
): Assignment =>
  hosts.flatMap(({ first, last }, host) => balance(hostItems(host), last - first, cost));

/** The blocks of stratum t, on the hosts of their row parts. */
export const onStratum = (
  topology: Topology,
  { grid, t }: Readonly<Record<'grid' | 't', number>>,
  cost: (block: number) => number,
): Assignment =>
  balanceByCost(
    topology,
    (host) =>
      rangeItems(hostParts(topology, grid, host)).map((row) => row * grid + ((row + t) % grid)),
    cost,
  );

/** The blocks of a round, on the hosts of their row parts. A single stratum is balanced over a host's workers by `cost`. */
export function onRound(
  topology: Topology,
  round: Round,
  cost: (block: number) => number,
): Assignment {
  const { grid, first, last } = round;
  if (last - first > 1)
    return listWorkerParts(topology, grid).map((rows) => listRoundBlocks(rows, round));
  // The block of a host's first row part comes first, because its column part leaves the host.
  return onStratum(topology, { grid, t: first }, cost).map((blocks) =>
    blocks.toSorted((a, b) => a - b),
  );
}

/** Says why two blocks must not run at once, if they conflict. `rows`, `columns`: the axis names for the message. */
export function blockConflict(
  [a, b]: readonly [number, number],
  {
    grid,
    rows,
    columns,
  }: { readonly grid: number; readonly rows: string; readonly columns: string },
): string | undefined {
  const row = Math.floor(a / grid);
  if (row === Math.floor(b / grid)) return `they are blocks that share ${rows} part ${row}`;
  const column = a % grid;
  return column === b % grid ? `they are blocks that share ${columns} part ${column}` : undefined;
}

/** Work of a push: a phase for some items. These come last, since an order sends its works' common prefix only once. */
export type PhaseTask = {
  readonly phase: string;
  readonly argument: unknown;
  /** Set if the items are the blocks of a round of a rotation. */
  readonly round?: Round;
  readonly items: readonly number[];
};
export type Scheduler<Options, L extends Layout, Answer = void> = TypedScheduleContext<
  Options,
  StepState<PhaseTask, readonly Answer[]>,
  L
>;
export type PhaseSteps<T, Answer = void> = ScheduleSteps<PhaseTask, readonly Answer[], T>;

/** The work of each worker in a phase. */
export const listTasks = (phase: string, assignment: Assignment, argument?: unknown): PhaseTask[] =>
  assignment.map((items) => ({ phase, argument, items }));

/** Runs a phase; returns its answers for all items. */
export function* runPhase<Answer>(
  phase: string,
  assignment: Assignment,
  argument?: unknown,
): PhaseSteps<readonly Answer[], Answer> {
  const answers = yield listTasks(phase, assignment, argument);
  return answers.flat();
}

/** `runPhase`, typed with the names and arguments of a program's phases. */
export type PhaseRunner<Phases, Answer = void> = <Name extends keyof Phases & string>(
  phase: Name,
  assignment: Assignment,
  ...argument: unknown extends MapArgument<Phases[Name]> ? [] : [MapArgument<Phases[Name]>]
) => PhaseSteps<readonly Answer[], Answer>;

/** `runPhase` for the `blocks` that `onRound` has assigned. */
export function* runRound<Answer>(
  phase: string,
  { round, blocks }: { readonly round: Round; readonly blocks: Assignment },
  argument: unknown,
): PhaseSteps<readonly Answer[], Answer> {
  const answers = yield blocks.map((items) => ({ phase, argument, round, items }));
  return answers.flat();
}

/** Reports items as in flight, for watchers, while a phase runs. */
export function* inFlight<T, Answer>(
  ctx: Pick<ScheduleContext<unknown, unknown>, 'clock' | 'began' | 'ended'>,
  items: Assignment,
  body: PhaseSteps<T, Answer>,
): PhaseSteps<T, Answer> {
  const number = ctx.clock;
  ctx.began({ number, picked: items.flat() });
  const result = yield* body;
  ctx.ended(number);
  return result;
}

/**
 * Updates the blocks of a round by the task's phase, and returns their answers in any order. The blocks are distributed by
 * their measured time, because the time per entry depends on the cache. The result is the same whichever thread has a block.
 */
export function* updateRound<Answer>(
  ctx: ScheduleContext<unknown, unknown>,
  { phase, argument, round }: Required<Omit<PhaseTask, 'items'>>,
  costs: Costs,
): PhaseSteps<readonly Answer[], Answer> {
  const blocks = onRound(ctx, round, costs.estimate);
  const body = runRound<Answer>(phase, { round, blocks }, argument);
  const answers = yield* inFlight(ctx, [listUnorderedBlocks(blocks.flat(), round)], body);
  blocks.forEach((workerBlocks, worker) => costs.recordTime(workerBlocks, ctx.pushMs(worker)));
  return answers;
}

/** Builds the members of a typed program from its phases and its schedule. */
export const definePhases = <Options, State, L extends Layout, Answer = void>(
  phases: Readonly<
    Record<
      string,
      (ctx: TypedPushContext<Options, State, L>, item: number, argument: never) => Answer
    >
  >,
  steps: (ctx: Scheduler<Options, L, Answer>) => PhaseSteps<void, Answer>,
) => ({
  canStopEarly: true,
  tables: () => [],
  deltaBytes: () => 0,
  push(
    ctx: TypedPushContext<Options, State, L>,
    { phase, items, argument, round }: PhaseTask,
  ): readonly Answer[] {
    const process = (item: number) => {
      ctx.poll();
      return phases[phase]!(ctx, item, argument as never);
    };
    return round ? pushRound(ctx, { round, blocks: items }, process) : items.map(process);
  },
  steps,
});
