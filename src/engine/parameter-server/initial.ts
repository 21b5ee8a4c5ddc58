// Values of tables before the first push. They depend only on the seed and the row, so nothing is sent.
import { createPrng } from '../../base/prng.ts';
import { SystemError } from '../../base/errors.ts';
import { splitRange } from '../../base/ranges.ts';
import { STEP_NUMBERS, type Steps } from '../../base/steps.ts';
import { allocateCleared, type Arena } from '../memory/arena.ts';
import { getThreadKernels } from '../memory/kernels.ts';
import type { Initial, RowRange, TablePlan } from './types.ts';

/** Rows of a step if each takes a call of a user's function. */
const calledRows = 256;

type Fill = {
  readonly initial: Initial;
  readonly seed: number;
  /** Fills only slice `part` out of `parts` of the rows that this host holds. */
  readonly part: number;
  readonly parts: number;
};

const invalid = ({ name }: TablePlan, problem: string) =>
  new SystemError('ERR_PROGRAM', `table "${name}": initial ${problem}`);

function createRowFiller(
  arena: Arena,
  table: TablePlan,
  { initial, seed }: Fill,
): (rows: RowRange) => void {
  const { id, type, columns, at, rowBytes } = table;
  if (typeof initial === 'function') {
    const words = type === 'i32' ? arena.i32 : arena.f32;
    return ({ first, last }) => {
      for (let row = first; row < last; row++) {
        const values = initial(row, createPrng(seed + id, row));
        if (values.length !== columns) {
          const rule = `must return ${columns} numbers, one per column`;
          throw invalid(table, `${rule}, got ${values.length} for row ${row}`);
        }
        words.set(values, (at + row * rowBytes) / 4);
      }
    };
  }
  if ('fill' in initial)
    return (rows) => initial.fill({ ...rows, at: at + rows.first * rowBytes, rowBytes }, arena);
  const { uniform = [] } = initial;
  const widths =
    typeof uniform === 'number' ? new Array<number>(columns).fill(uniform) : Array.from(uniform);
  if (type !== 'f32' || widths.length !== columns || !widths.every(Number.isFinite)) {
    const rule = `is a function or, for f32 values, { uniform } with one or ${columns} numbers`;
    throw invalid(table, `${rule}, got ${JSON.stringify(initial)}`);
  }
  const widthsAt = allocateCleared(arena, rowBytes);
  arena.f32.set(widths, widthsAt / 4);
  const kernels = getThreadKernels(arena.memory);
  const key = createPrng(seed, id).uint32();
  return ({ first, last }) => kernels.rows_randomize(first, last, rowBytes, key, widthsAt, at);
}

/** Gives a table its initial values, yielding between steps. */
export function* fillTable(arena: Arena, table: TablePlan, fill: Fill): Steps {
  if (table.layout !== 'dense') throw invalid(table, 'is for dense tables, this one is sparse');
  const fillRows = createRowFiller(arena, table, fill);
  const held = table.cache?.own ?? { first: 0, last: table.rows };
  const { first, last } = splitRange(held.last - held.first, fill.parts, fill.part);
  const stepRows =
    typeof fill.initial === 'function' ? calledRows : Math.ceil(STEP_NUMBERS / table.columns);
  for (let row = first; row < last; row += stepRows) {
    fillRows({ first: held.first + row, last: held.first + Math.min(last, row + stepRows) });
    yield;
  }
}
