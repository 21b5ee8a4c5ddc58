// Divides a read or a fold into the steps of a sweep (lock.ts). The steps follow the rows that it touches, so they take
// about equally long however skewed these are.
import { upTo } from '../../base/lists.ts';
import type { Arena } from '../memory/arena.ts';
import { sweepEnd } from './lock.ts';
import type { ListedRows } from './row-lists.ts';
import type { RowRange, TablePlan } from './types.ts';

export type TableAccess = ListedRows & { readonly table: TablePlan };

export type SweepStep = { readonly position: number; selectRows(table: TablePlan): RowRange };

/** A step moves at least this many bytes for each access, which hides the cost of handing rows over. */
const stepBytes = 32 * 1024;
const samplesPerStep = 8;

const oneStep: readonly SweepStep[] = [
  { position: sweepEnd, selectRows: ({ rows }) => ({ first: 0, last: rows }) },
];

const findRow = ({ rows }: TablePlan, position: number) => Math.ceil((position / sweepEnd) * rows);
const countBytes = ({ table, count }: TableAccess) => count * table.rowBytes;

/** Positions that split the rows of an access into `steps` parts of about equal size. */
function findQuantiles({ i32 }: Arena, access: TableAccess, steps: number): readonly number[] {
  const { table, list, first, count } = access;
  const rows = new Int32Array(steps * samplesPerStep).map((_, i, { length }) => {
    const index = Math.floor((i * count) / length);
    return list === 0 ? first + index : i32[list / 4 + index]!;
  });
  rows.sort();
  return upTo(steps - 1).map(
    (i) => 1 + Math.floor((rows[(i + 1) * samplesPerStep]! / table.rows) * sweepEnd),
  );
}

/** Steps that together cover all rows of all tables. `workers`: the threads that may sweep at the same time. */
export function planSweep(
  arena: Arena,
  accesses: readonly TableAccess[],
  workers: number,
): readonly SweepStep[] {
  const bytes = accesses.reduce((sum, access) => sum + countBytes(access), 0);
  const steps = Math.min(8 * (workers - 1), Math.floor(bytes / accesses.length / stepBytes));
  if (!(steps > 1)) return oneStep;
  const largest = accesses.reduce((a, b) => (countBytes(b) > countBytes(a) ? b : a));
  const positions = [...findQuantiles(arena, largest, steps), sweepEnd];
  return positions.map((position, i) => ({
    position,
    selectRows: (table) => ({
      first: findRow(table, positions[i - 1] ?? 0),
      last: findRow(table, position),
    }),
  }));
}
