// Phases of a scheduled program: every partition has the same work, done by a worker on the host that has its rows.
import type { Range } from '../../../base/ranges.ts';
import type { ScheduleContext, Sharing } from '../../../engine/program/program.ts';
import { ranges } from '../../../engine/scheduler/rotation.ts';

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
  const taskCount = hosts.length > 1 ? workers : Math.min(workers, partitions);
  // `Object.assign`, because a spread of objects with many shapes is several times slower in V8.
  return ranges(partitions, taskCount).map((range) => Object.assign({}, phase, range));
}

/** Runs a phase over all partitions; returns the workers' answers. */
export function* onEveryPartition<Phase, Answer = void>(
  ctx: WorkerLayout,
  phase: Phase,
): ScheduleSteps<PartitionTask<Phase>, Answer, readonly Answer[]> {
  return yield assignPartitions(ctx, phase);
}

/**
 * For each phase: `run` processes one partition, and `writes` names the buffers that `run` fills for the scheduler.
 * Each such buffer has one section per partition.
 */
type PhaseHandlers<Ctx> = Readonly<
  Record<
    string,
    { run(ctx: Ctx, partition: number, phase: never): void; readonly writes: readonly string[] }
  >
>;

/** Runs a worker's share of a phase, and shares what it wrote. `bytes`: size of a partition's part, by buffer. */
export function runPartitionTask<Ctx extends Pick<Sharing, 'share'>>(
  ctx: Ctx,
  phases: PhaseHandlers<Ctx>,
  work: PartitionTask<{ readonly kind: string }>,
  bytes: Readonly<Record<string, number>>,
): void {
  const { kind, first, last } = work;
  const { run, writes } = phases[kind]!;
  for (let p = first; p < last; p++) run(ctx, p, work as never);
  for (const name of writes) ctx.share(name, first * bytes[name]!, (last - first) * bytes[name]!);
}
