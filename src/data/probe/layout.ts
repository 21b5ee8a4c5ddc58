// Detects tables that do not have one sample per line, and returns a rewriter for all lines (tables/layouts.ts). A cell
// with a list of numbers, as in `6,51 38 38 …,Training`, gets a column for each. The tidy stage has the other layouts.
import { isVectorText, LONG_VECTOR, splitVectorText } from '../cells/lists.ts';
import { detectSplitRole } from '../convert/splits.ts';
import { isFilled, selectFilledCells, type CellRows } from './cells.ts';
import type { Dialect, TableRewriter } from './table-lines.ts';
import type { ProbeTask } from '../tasks.ts';
import { upTo } from '../../base/lists.ts';
import { selectTidyRules } from '#readers/data/tidy/stage';
import { matchSibling } from './shapes.ts';

/** Image bytes in hexadecimal. The minimum length excludes checksums. */
const BYTES = /^(?:0x|\\x)?((?:[\da-f]{2}){65,})$/i;

/** Splits a cell into numbers: a vector (cells/lists.ts) or hex bytes (`332626…`). Empty for any other cell. */
function splitNumberCell(cell: string): readonly string[] {
  const bytes = BYTES.exec(cell)?.[1];
  return Array.from(
    bytes === undefined ? (splitVectorText(cell.trim()) ?? []) : Buffer.from(bytes, 'hex'),
    String,
  );
}

/**
 * Finds the first column whose cells are lists of equal length. Up to half of the cells may be missing. For a trained
 * model, whose columns are `known`, it is a column whose items the model has.
 */
function findLists({ names, rows }: Dialect, { names: known, scalars = [] }: ProbeTask) {
  const modelColumns = new Set(known);
  for (const column of rows[0]?.keys() ?? []) {
    const name = names[column];
    const isVector = modelColumns.has(`${name}.0`) && !names.includes(`${name}.0`);
    if (
      name !== undefined &&
      (modelColumns.has(name) || scalars.some((text) => text.toLowerCase() === name.toLowerCase()))
    )
      continue;
    const cells = selectFilledCells(rows, column);
    const [first = ''] = cells;
    const count = splitNumberCell(first).length;
    const isLong = name === undefined ? count >= LONG_VECTOR : isVectorText(first, count);
    if (isVector && count > 0) return { column, count };
    // The elements come first, so a position such as --label 2 would name one of them, not the file's column.
    const isShifted = (text: string) =>
      /^\d+$/.test(text) && Number(text) < Math.min(count, names.length);
    if (/^\s*[[{(]/.test(first) && scalars.some(isShifted)) continue;
    if (!isLong || 2 * cells.length < rows.length) continue;
    if (cells.every((cell) => splitNumberCell(cell).length === count)) return { column, count };
  }
  return undefined;
}

/** The column that gives each row's split (Training, PublicTest), or −1. */
const findSplitColumn = (rows: CellRows): number =>
  (rows[0] ?? []).findIndex((_, column) => {
    const cells = selectFilledCells(rows, column);
    return cells.length > 0 && cells.every((cell) => detectSplitRole(cell) !== undefined);
  });

function detectListLayout(dialect: Dialect, task: ProbeTask): TableRewriter | undefined {
  const { names, rows, columns, first } = dialect;
  const list = findLists(dialect, task);
  if (first === undefined || list === undefined) return undefined;
  const { column, count } = list;
  const splitColumn = findSplitColumn(rows);
  const others = upTo(columns).filter((i) => i !== column && i !== splitColumn);
  const columnName = (at: number) => names[at] ?? String(at);
  const numbered = upTo(count).map((i) => `${columnName(column)}.${i}`);
  const splitNote = `"${columnName(splitColumn)}" marks the dataset split and is dropped`;
  const listNote = `the ${count} numbers in each cell of "${columnName(column)}" become one column each`;
  let uneven = 0;
  return {
    was: 'a table of lists',
    names: [...numbered, ...others.map(columnName)],
    notes: splitColumn < 0 ? [listNote] : [listNote, splitNote],
    firstLine: first.number,
    take(cells, write) {
      const numbers = splitNumberCell(cells[column] ?? '');
      if (numbers.length !== count && isFilled(cells[column] ?? '')) uneven++;
      const values = numbered.map((_, i) => (numbers.length === count ? numbers[i] : ''));
      write([...values, ...others.map((i) => cells[i])]);
    },
    end() {
      const what = `${uneven} cells of "${columnName(column)}" do not have ${count} numbers`;
      return uneven === 0 ? [] : [`${task.path}: ${what}, and are read as missing`];
    },
  };
}

/** The rewriter for a table; undefined if it already has one sample per line. */
export function detectLayout(dialect: Dialect, task: ProbeTask): TableRewriter | undefined {
  const tidy = selectTidyRules(task);
  // The other layouts are those of numbers.
  if (task.purpose === 'corpus') return tidy?.detectQuotedLayout(dialect);
  // The other layouts change the header.
  if (matchSibling(task.sibling, dialect.names)) return tidy?.detectPivotLayout(dialect);
  return (
    detectListLayout(dialect, task) ??
    tidy?.detectQuotedLayout(dialect) ??
    tidy?.detectTransposedLayout(dialect, task) ??
    tidy?.detectPivotLayout(dialect)
  );
}
