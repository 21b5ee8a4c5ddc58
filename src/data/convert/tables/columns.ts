// Merges the columns of records whose keys differ, as when a database omits null values. A new column is inserted
// before the column that follows it in its record:
//
//   {age, churned}, {age, income, churned}    →    age, income, churned
import { SystemError } from '../../../base/errors.ts';
import { limits } from '../../../base/limits.ts';
import {
  createKeyTest,
  hasManyKeys,
  type KeySelection,
  type TableSize,
} from '../../cells/sparse-keys.ts';
import type { CellType, ColumnCellTypes } from '../../columns/batch.ts';
import type { Cell } from './cells.ts';

/** Passes the cells of a record to `put`, in their order. */
export type RecordVisitor = (put: (column: string, cell: Cell) => void) => void;

type Column = {
  readonly name: string;
  /** True if any record has a non-null value in this column. */
  hasValues: boolean;
  /** True if any value is a boolean, or a number. */
  hasBooleans: boolean;
  hasNumbers: boolean;
  /** Number of records that have this column, and number of records that end with it. */
  recordCount: number;
  endCount: number;
  /** The columns form a doubly linked list. */
  next: Column | undefined;
  previous: Column | undefined;
};

/** The last column is ambiguous if another column ends at least this fraction as many records. */
const AMBIGUITY_RATIO = 0.1;

export type FieldNames = {
  readonly names: readonly string[];
  /** Those without a value, which other files may have as nested columns. */
  readonly emptyColumns: readonly string[];
};

export type MergedColumns = FieldNames & {
  /** Set if the last column is ambiguous: the other candidate. */
  readonly rival?: string;
  readonly cellTypes: ColumnCellTypes;
  readonly size: TableSize;
  /** Keys that the job does not use, and that have no column. */
  readonly omitted: ReadonlySet<string>;
  /** Returns the cells of a record in column order. */
  row(visit: RecordVisitor): Cell[];
};

/** Drops the all-null parent of nested columns: `{size: null}` creates an empty `size` next to `size.width`. */
function dropEmptyParents(all: readonly Column[]): readonly Column[] {
  if (all.every(({ hasValues }) => hasValues)) return all;
  const nested = new Set<string>();
  for (const { name } of all) {
    for (let dot = name.indexOf('.'); dot >= 0; dot = name.indexOf('.', dot + 1)) {
      nested.add(name.slice(0, dot));
    }
  }
  return all.filter(({ name, hasValues }) => hasValues || !nested.has(name));
}

const listCellTypes = ({ hasBooleans, hasNumbers }: Column): CellType[] => [
  ...(hasBooleans ? (['boolean'] as const) : []),
  ...(hasNumbers ? (['number'] as const) : []),
];

function arrange(all: readonly Column[]): Omit<MergedColumns, 'size' | 'omitted'> {
  const columns = dropEmptyParents(all);
  const candidates = columns.filter(
    ({ recordCount, endCount }) => recordCount - endCount < AMBIGUITY_RATIO * recordCount,
  );
  // The column that comes last in most records becomes the last column. On a tie, the later column wins.
  const [last, rival] = (candidates.length > 0 ? candidates : columns)
    .toReversed()
    .sort((a, b) => b.endCount - a.endCount);
  const ordered = [...columns.filter((column) => column !== last), ...(last ? [last] : [])];
  const indices = new Map(ordered.map(({ name }, index) => [name, index]));
  const isRival = rival !== undefined && rival.endCount >= last!.endCount * AMBIGUITY_RATIO;
  return {
    names: ordered.map(({ name }) => name),
    emptyColumns: ordered.flatMap(({ name, hasValues }) => (hasValues ? [] : [name])),
    cellTypes: Object.fromEntries(ordered.map((column) => [column.name, listCellTypes(column)])),
    ...(isRival && { rival: rival.name }),
    row(visit) {
      const cells = new Array<Cell>(indices.size).fill(null);
      visit((column, cell) => {
        const index = indices.get(column);
        if (index !== undefined) cells[index] = cell;
      });
      return cells;
    },
  };
}

const createColumn = (name: string): Column => ({
  name,
  hasValues: false,
  hasBooleans: false,
  hasNumbers: false,
  recordCount: 0,
  endCount: 0,
  next: undefined,
  previous: undefined,
});

export function createColumnMerger(path: string, keys?: KeySelection) {
  const [known, omitted] = [new Map<string, Column>(), new Set<string>()];
  const [size, needsColumn] = [{ rows: 0, columns: 0, values: 0 }, keys && createKeyTest(keys)];
  const [first, end] = [createColumn(''), createColumn('')];
  [first.next, end.previous] = [end, first];
  /** Links each new column of a record into the list, before its successor in the record. */
  const link = (record: readonly Column[]) => {
    let next = end;
    for (const column of record.toReversed()) {
      if (column.next === undefined) {
        [column.previous, column.next] = [next.previous, next];
        next.previous!.next = column;
        next.previous = column;
      }
      next = column;
    }
  };
  return {
    /** Adds the columns of a record. @throws ERR_DATA for more than `limits.keysMax` columns */
    add(visit: RecordVisitor): void {
      const record: Column[] = [];
      const before = known.size;
      size.rows += 1;
      visit((name, cell) => {
        size.values += 1;
        const column = known.get(name) ?? createColumn(name);
        if (column.recordCount === 0) {
          if (needsColumn?.(name) === false && hasManyKeys(size))
            return void (omitted.size < limits.keysMax && omitted.add(name));
          size.columns = known.set(name, column).size;
        }
        column.hasValues ||= cell !== null && cell !== undefined;
        column.hasBooleans ||= typeof cell === 'boolean';
        column.hasNumbers ||= typeof cell === 'number';
        column.recordCount += 1;
        record.push(column);
      });
      const last = record.at(-1);
      if (last !== undefined) last.endCount += 1;
      if (known.size > before) link(record);
      if (known.size <= limits.keysMax) return;
      const rule = `records can have at most ${limits.keysMax} distinct keys, one per column`;
      const next = 'write each key and its value as a separate record';
      throw new SystemError('ERR_DATA', `${path}: ${rule}; ${next}`);
    },
    /** The columns of all records that were seen. */
    end(): MergedColumns {
      const all: Column[] = [];
      for (let column = first.next!; column !== end; column = column.next!) all.push(column);
      return { ...arrange(all), size, omitted };
    },
  };
}
