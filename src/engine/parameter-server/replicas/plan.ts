// Plans the replicated tables of a run on several hosts: orders their rows by use, and allocates their bases.
import { SystemError } from '../../../base/errors.ts';
import { limits } from '../../../base/limits.ts';
import { upTo } from '../../../base/lists.ts';
import { forEachRange, type Steps } from '../../../base/steps.ts';
import { allocateCleared, type Arena } from '../../memory/arena.ts';
import { countHistoryBytes } from '../../memory/bindings/tables/replicas.ts';
import { getThreadKernels } from '../../memory/kernels.ts';
import type { TablePlan, TableSpec } from '../types.ts';
import type { Pace } from './pace.ts';
import {
  assignPeriods,
  computeBound,
  countHistoryRows,
  groupClasses,
  type ExchangedTable,
} from './rounds.ts';
import { planTaskBoard, type TaskBoardPlan } from './task-board.ts';

export type ReplicatedTable = ExchangedTable & {
  /** Address of the values that all hosts last agreed on. */
  readonly base: number;
  /** Address of the rows (i32) by descending use; 0 if all are in one class. */
  readonly order: number;
  /** Address of the last merged record of each of the `historyRows`. */
  readonly history: number;
  /** A hash of the order and the classes, which must be equal on all hosts. */
  readonly hash: number;
  /**
   * In an audited run, an i32 for each row. `stamps`: the clocks that every host had finished when it packed the row's last
   * applied round. `bounds`: its staleness bound.
   */
  readonly audit: Readonly<Record<'stamps' | 'bounds', number>> | undefined;
};

export type ReplicationPlan = {
  readonly pace: Pace;
  /** See merge-tree.ts. */
  readonly isFlat: boolean;
  readonly tables: readonly ReplicatedTable[];
  readonly firstClock: number;
  /** Address of an i32: the clock at which the round under way ends. */
  readonly roundEnd: number;
  /** It has a slot for each chunk under way. */
  readonly board: TaskBoardPlan;
};

type Request = Pick<ReplicationPlan, 'pace' | 'isFlat' | 'firstClock'> & {
  readonly workers: number;
  readonly audit: boolean;
  /** The largest staleness bound of any row. */
  readonly cap: number;
};

const codes = 256;

/** The smallest count that has a code of `encodeCount` in assembly/tables/replicas.ts. */
const decodeCount = (code: number) => code && (8 + ((code - 1) & 7)) * 2 ** (((code - 1) >> 3) - 3);

/** The address of an i32 for each row. @throws ERR_PROGRAM */
function storeUses(arena: Arena, { name, rows }: TablePlan, uses: NonNullable<TableSpec['uses']>) {
  if ('at' in uses && typeof uses.at === 'number') return uses.at;
  const list = uses as ArrayLike<number>;
  const fail = (found: string) =>
    new SystemError(
      'ERR_PROGRAM',
      `table "${name}": uses must have a number >= 0 for each of its ${rows} rows, got ${found}`,
    );
  if (list.length !== rows) throw fail(`${list.length} numbers`);
  const at = arena.allocate(4 * rows);
  for (let row = 0; row < rows; row++) {
    if (!(list[row]! >= 0)) throw fail(`${list[row]} for row ${row}`);
    arena.i32[at / 4 + row] = Math.min(2 ** 31 - 1, Math.ceil(list[row]!));
  }
  return at;
}

function* sortByUse(arena: Arena, table: TablePlan, uses: number) {
  const kernels = getThreadKernels(arena.memory);
  const [next, order] = [allocateCleared(arena, 4 * codes), arena.allocate(4 * table.rows)];
  let hash = 0;
  yield* forEachRange(table.rows, 1, (first, last) => {
    hash = kernels.replica_histogram(last - first, hash, uses + 4 * first, next);
  });
  let position = 0;
  const groups = upTo(codes).map((i) => {
    const code = codes - 1 - i;
    const rows = arena.i32[next / 4 + code]!;
    arena.i32[next / 4 + code] = position;
    position += rows;
    return { rows, uses: decodeCount(code) };
  });
  yield* forEachRange(table.rows, 1, (first, last) =>
    kernels.replica_sort(first, last, uses, next, order),
  );
  return { order, hash, groups };
}

function* planTable(
  arena: Arena,
  table: TablePlan,
  { uses, staleness = Infinity }: TableSpec,
  { pace: { passClocks, lag }, firstClock, audit: isAudited, cap }: Request,
): Steps<ReplicatedTable> {
  const { id, rows, rowBytes, columns, accumulators } = table;
  const { order, hash, groups } =
    uses === undefined
      ? { order: 0, hash: 0, groups: [{ rows, uses: Infinity }] }
      : yield* sortByUse(arena, table, storeUses(arena, table, uses));
  const maxPeriod = Math.min(staleness, cap) - lag + 1;
  const recordBytes = 2 + columns + accumulators;
  const classes = groupClasses(assignPeriods(groups, { passClocks, maxPeriod, recordBytes }));
  const audit = isAudited
    ? { stamps: arena.allocate(4 * rows), bounds: arena.allocate(4 * rows) }
    : undefined;
  if (audit) {
    const { replica_stamp } = getThreadKernels(arena.memory);
    replica_stamp(0, rows, firstClock, 0, audit.stamps);
    for (const { first, last, period } of classes)
      replica_stamp(first, last - first, computeBound(period, lag), order, audit.bounds);
  }
  const historyRows = countHistoryRows(classes);
  return {
    id,
    historyRows,
    history: allocateCleared(arena, historyRows * countHistoryBytes(recordBytes)),
    recordBytes,
    classes,
    base: arena.allocate(rows * rowBytes),
    order,
    hash: classes.reduce((sum, { last, period }) => Math.imul(sum, 31) ^ (last + period), hash),
    audit,
  };
}

/** `specs`: the declarations of `tables`. */
export function* planReplication(
  arena: Arena,
  tables: readonly TablePlan[],
  specs: readonly TableSpec[],
  request: Request,
): Steps<ReplicationPlan> {
  const planned: ReplicatedTable[] = [];
  for (const table of tables.filter(({ access }) => access === 'replicated'))
    planned.push(yield* planTable(arena, table, specs[table.id]!, request));
  const { pace, isFlat, firstClock, workers } = request;
  const board = planTaskBoard(arena, limits.replicaChunksMax, workers);
  return { tables: planned, pace, isFlat, firstClock, roundEnd: allocateCleared(arena, 4), board };
}
