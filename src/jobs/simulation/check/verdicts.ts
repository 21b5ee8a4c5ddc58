// Turns the trainings of a checked program into findings, with their likely causes. Pure.
import { findDifference, type TableDifference } from '../../../engine/simulator/table-copies.ts';
import type { Overlap, WriteFindings } from '../../../engine/simulator/write-watch.ts';
import type { ProgramCheck } from './result.ts';
import type { Training } from './run.ts';

export type Verdict = Omit<ProgramCheck, 'name'>;

/** Nine digits tell all float32 apart. */
function formatCell(value: number | null): string {
  if (value === null) return 'missing';
  if (Object.is(value, -0)) return '-0';
  return String(Number.isInteger(value) ? value : Number(value.toPrecision(9)));
}

function describeDifference(
  { table, row, column, expected, actual, differingRows, rows }: TableDifference,
  baseline: string,
): string {
  const cell = `table "${table}", row ${row}, column ${column} is ${formatCell(actual)}`;
  return `${cell}, but ${formatCell(expected)} ${baseline}; ${differingRows} of its ${rows} ${rows === 1 ? 'row' : 'rows'} ${differingRows === 1 ? 'differs' : 'differ'}`;
}

/** Why the program's results may depend on timing by design. */
function findStaleReason({ plan }: Training): string | undefined {
  const stale = plan.scheduled
    ? undefined
    : plan.tables.find(({ policy }) => policy.consistency !== 'bsp');
  return stale && `table "${stale.name}" declares a staleness, so results may differ`;
}

type Comparison = {
  /** The expected training, as in `on one thread`. */
  readonly baseline: string;
  explain(): Promise<string> | string;
};

export async function compareTrainings(
  expected: Training,
  actual: Training,
  { baseline, explain }: Comparison,
): Promise<Verdict> {
  const difference = findDifference(expected.tables, actual.tables);
  if (difference === undefined)
    return { outcome: 'passed', message: `the same result as ${baseline}` };
  const stale = findStaleReason(actual);
  if (stale !== undefined) return { outcome: 'skipped', message: stale, difference };
  return {
    outcome: 'failed',
    message: `${describeDifference(difference, baseline)}\n${await explain()}`,
    difference,
  };
}

function describeOverlap({ table, row, worker, clock, other }: Overlap, verb: string): string {
  const when =
    clock === other.clock
      ? `in clock ${clock}`
      : `in clocks ${other.clock} and ${clock}, which are in flight together`;
  return `workers ${other.worker} and ${worker} both ${verb} row ${row} of table "${table}" ${when}`;
}

export const causes = {
  unseeded:
    'two runs on one thread differ too: use ctx.prng instead of Math.random, and no clock times',
  unsaved:
    'look for a value that is kept in a variable of the module or in ctx.state: a checkpoint holds only the tables and ctx.local, and of a low-level program also the state of walkPasses, the schedules created before it, and the buffers that checkpoint names',
} as const;

/** The likely cause of a result that depends on the number of workers. */
export function explainWorkers({ plan, writes }: Training): string {
  if (writes.overlap) return describeOverlap(writes.overlap, 'write');
  if (
    plan.pipeline > 0 &&
    plan.tables.some(({ access }) => access !== 'owned' && access !== 'none')
  )
    return 'with a pipeline, what a push reads from a table depends on timing: send those values in its work; and add up results in the order of partitions';
  const variables = 'no variable of the module or of ctx.state';
  return plan.scheduled
    ? `the result depends on the number of workers: divide work and add up results by partition, not by worker; the ctx.prng of a push differs by worker, and workers share ${variables}`
    : `the result depends on the number of workers, which share ${variables}: keep the values of a partition in ctx.local`;
}

/** The likely cause of a result that depends on the number of hosts, though not on that of threads. */
export function explainHosts({ writes: { unshared } }: Training): string {
  if (unshared === undefined)
    return 'each host has its own copy of buffers and owned tables: call ctx.share for what other hosts read';
  const { worker, host, table, row, clock, lackedBy } = unshared;
  const write = `worker ${worker} on host ${host} wrote row ${row} of table "${table}" in clock ${clock}`;
  return `${write}, and host ${lackedBy} never got it: call ctx.share for the row's next worker, and at the end for worker 0`;
}

export function judgeWrites(all: readonly WriteFindings[]): Verdict {
  const overlap = all.find((writes) => writes.overlap)?.overlap;
  if (overlap !== undefined) {
    const remedy =
      'the rows of an owned table have one writer at a time: schedule disjoint rows, or remove its access and use inc';
    return {
      outcome: 'failed',
      message: `${describeOverlap(overlap, 'write')}\n${remedy}`,
      overlap,
    };
  }
  const added = all.find((writes) => writes.addedOverlap)?.addedOverlap;
  if (added === undefined)
    return { outcome: 'passed', message: 'no two workers overwrite each other' };
  const message = `${describeOverlap(added, 'add to')}; it is not owned, so their deltas are summed`;
  return { outcome: 'passed', message, overlap: added };
}
