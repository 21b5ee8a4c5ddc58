// The workers' part of target encoding: every pass over a host's rows, and the quantizers. A run has one task for each
// partition. Between the runs, fit.ts exchanges the sums with the other hosts.
import { unreachable } from '../../../base/assert.ts';
import { splitRange } from '../../../base/ranges.ts';
import type { Setup } from '../../../engine/program/program.ts';
import { findFold, isHeldOut, type HoldoutRule } from '../../core/holdout/inner-splits.ts';
import { readIndexedRow } from '../../core/holdout/visit-sample.ts';
import { addTerms, measureTerms, type TermVisitor } from '../../core/parallel/group-sums.ts';
import { Solver } from '../../core/solver/solver.ts';
import { toBinIndex } from '../encodings.ts';
import type { Groups } from '../groups.ts';
import { overwriteColumn, writeStrided, type BinnedTable } from './binned-column.ts';
import { createResponseReader, type Responses } from './responses.ts';
import { findSparseValue } from './rows.ts';
import { fitOwnedBins, foldCount, type Fit } from './statistics.ts';

/** A column of the data with `count` categories, of which the last is for missing values. */
export type Column = Readonly<Record<'column' | 'count', number>>;

/** This host's rows. `codes`: address of rows × columns u32. `folds`: of a byte for each row, `foldCount` if it is held out. */
export type EncodedRows = BinnedTable &
  Readonly<Record<'codes' | 'folds' | 'trainingBins', number>> & {
    readonly columns: readonly Column[];
    readonly responses: Responses;
  };

/** What is summed: the moments of all rows; the responses by category and fold; the rows by category. */
export type Terms = 'prior' | 'responses' | 'rows';

/** f64 values in the arena. */
type Vector = Readonly<Record<'at' | 'length', number>>;

/** `j` is an index of `columns`. */
export type EncodingTask =
  /** Finds the codes and folds of the partition. `first`: the number of this host's first row. */
  | {
      readonly kind: 'read';
      readonly rule: HoldoutRule;
      readonly plan: Parameters<typeof findFold>[1];
      readonly first: number;
      readonly groups: Pick<Groups, 'starts' | 'count'> | undefined;
    }
  | { readonly kind: 'measure'; readonly terms: Terms; readonly into: Vector }
  | {
      readonly kind: 'add';
      readonly terms: Terms;
      readonly j: number;
      readonly shifts: Float64Array;
      readonly highs: Vector;
      readonly lows: Vector;
    }
  /** Writes the result of `fitOwnedBins` to `table`. */
  | {
      readonly kind: 'quantize';
      readonly j: number;
      readonly fit: Fit;
      readonly sums: Vector;
      readonly byFold: Vector;
      readonly first: number;
      readonly table: number;
    }
  | { readonly kind: 'write'; readonly j: number; readonly table: number }
  /** Replaces the codes with the sparse rows of the category blocks. */
  | { readonly kind: 'entries'; readonly tables: readonly number[]; readonly starts: number };

type Task<Kind> = Extract<EncodingTask, { kind: Kind }>;

const solver = new Solver({
  name: 'target-encoding',
  shape: ({ options }: Setup<EncodedRows & { readonly tasks: readonly EncodingTask[] }>) => options,
  buffers: () => ({}),
  workBytes: () => 0,
});

type Worker = typeof solver.DirectWorker;

const ROWS_PER_POLL = 1 << 16;

function readCodes({ arena, data, shape }: Worker, partition: typeof solver.Partition): void {
  partition.scan(({ row, count: rows, directory }) => {
    for (let i = 0, to = shape.codes / 4 + row * shape.columns.length; i < rows; i++) {
      const {
        cells,
        from,
        count: entries,
        columns: indices,
      } = readIndexedRow(arena, data, directory + 16 * i, row + i);
      for (const { column, count } of shape.columns) {
        const code = indices
          ? findSparseValue(column, { indices, values: cells }, [from, from, entries])
          : cells[from + column]!;
        arena.u32[to++] = toBinIndex(code, count);
      }
    }
  });
}

function assignFolds(
  { arena, data, shape, partitions }: Worker,
  partition: number,
  task: Task<'read'>,
): void {
  const { rule, plan, groups } = task;
  const findStart = (unit: number) => (groups ? arena.i32[groups.starts / 4 + unit]! : unit);
  const { first, last } = splitRange(groups?.count ?? data.rows, partitions, partition);
  for (let unit = first; unit < last; unit++) {
    let row = findStart(unit);
    const fold = isHeldOut(arena, rule, row) ? foldCount : findFold(arena, plan, task.first + row);
    for (const end = findStart(unit + 1); row < end; row++) arena.u8[shape.folds + row] = fold;
  }
}

/** Returns a function that passes the terms of a training row to `add`. */
function createRowTerms(
  { arena, shape: { responses } }: Worker,
  terms: Terms,
  add: Parameters<TermVisitor>[0],
): (row: number, weight: number, code: number, fold: number) => void {
  if (terms === 'rows') return (_, weight, code) => add(code, 0, weight);
  const readResponse = createResponseReader(arena, responses);
  if (terms === 'responses') {
    let cell = 0;
    const addResponse = (k: number, term: number) => add(cell, 1 + k, term);
    return (row, weight, code, fold) => {
      cell = code * foldCount + fold;
      add(cell, 0, weight);
      readResponse(row, weight, addResponse);
    };
  }
  const response = new Float64Array(responses.dimensions);
  const collect = (k: number, term: number) => void (response[k]! += term);
  return (row, weight) => {
    readResponse(row, 1, collect);
    let squares = 0;
    for (let k = 0; k < response.length; k++) {
      if (response[k] === 0) continue;
      squares += weight * response[k]! * response[k]!;
      add(0, 3 + k, weight * response[k]!);
      response[k] = 0;
    }
    add(0, 0, weight);
    add(0, 1, weight * weight);
    add(0, 2, squares);
  };
}

const visitTerms =
  (ctx: Worker, terms: Terms, j: number): TermVisitor =>
  (add) => {
    const [{ u8, u32, f64 }, { codes, folds, columns, responses }, { rows }] = [
      ctx.arena,
      ctx.shape,
      ctx.data,
    ];
    const weights = terms === 'rows' ? responses.counts : responses.weights;
    const addRow = createRowTerms(ctx, terms, add);
    for (let row = 0, at = codes / 4 + j; row < rows; row++, at += columns.length) {
      if (row % ROWS_PER_POLL === 0) ctx.poll();
      const fold = u8[folds + row]!;
      if (fold !== foldCount)
        addRow(row, weights === 0 ? 1 : f64[weights / 8 + row]!, u32[at]!, fold);
    }
  };

function writeBins({ arena, data, shape }: Worker, { j, table }: Task<'write'>): void {
  const [{ u8, u32 }, { codes, folds, columns }] = [arena, shape];
  const rowBins = new Uint8Array(data.rows);
  for (let row = 0, at = codes / 4 + j; row < rowBins.length; row++, at += columns.length)
    rowBins[row] = u8[table + u32[at]! * (foldCount + 1) + u8[folds + row]!]!;
  writeStrided(u8, rowBins, { first: shape.trainingBins + j, stride: columns.length });
  overwriteColumn(arena, shape, {
    column: columns[j]!.column,
    rowBins,
    zeroBin: u8[table + foldCount]!,
  });
}

function writeEntries(
  { arena: { u32 }, data, shape }: Worker,
  { tables, starts }: Task<'entries'>,
): void {
  const [ends, list] = [u32.subarray(starts / 4), u32.subarray(shape.codes / 4)];
  ends[0] = 0;
  for (let row = 0, from = 0, count = 0; row < data.rows; row++) {
    for (const table of tables) {
      const entry = u32[table / 4 + list[from++]!]!;
      if (entry !== 0) list[count++] = entry;
    }
    ends[row + 1] = count;
  }
}

export const encodingProgram = solver.localProgram((ctx, partition) => {
  const { arena, shape } = ctx;
  const view = ({ at, length }: Vector) => arena.f64.subarray(at / 8, at / 8 + length);
  const task = shape.tasks[partition.index]!;
  switch (task.kind) {
    case 'read':
      readCodes(ctx, partition);
      return assignFolds(ctx, partition.index, task);
    case 'measure':
      return measureTerms(view(task.into), visitTerms(ctx, task.terms, 0));
    case 'add':
      return addTerms(
        [view(task.highs), view(task.lows)],
        task.shifts,
        visitTerms(ctx, task.terms, task.j),
      );
    case 'quantize': {
      const sums = {
        ...shape.columns[task.j]!,
        first: task.first,
        sums: view(task.sums),
        byFold: view(task.byFold),
      };
      return arena.u8.set(fitOwnedBins(task.fit, sums), task.table);
    }
    case 'write':
      return writeBins(ctx, task);
    case 'entries':
      return writeEntries(ctx, task);
    default:
      return unreachable(task);
  }
});
