// Detects tables that do not have one sample per line, and returns a rewriter for all lines (tables/layouts.ts). A cell
// with a list of numbers, as in `6,51 38 38 …,Training`, gets a column for each. The tidy stage has the other layouts.
import { isVectorText, LONG_VECTOR, splitVectorText } from '../cells/lists.ts';
import { REGULAR_SHARE } from '../../engine/dataset/vector-columns.ts';
import { isIdListText } from '../cells/integer-tags.ts';
import { detectSplitRole } from '../convert/splits.ts';
import { isFilled, selectFilledCells, type CellRows } from './cells.ts';
import type { Dialect, TableRewriter } from './table-lines.ts';
import type { ProbeTask } from '../tasks.ts';
import { groupBy, upTo } from '../../base/lists.ts';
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

const countNumbers = (cell: string) => splitNumberCell(cell).length;

function countItems(columns: ReadonlySet<string>, list: string): number {
  let count = 0;
  while (columns.has(`${list}.${count}`)) count++;
  return count;
}

const quoteCell = (cell: string, count: number) =>
  count > 0 ? `a list of ${count} numbers` : cell.length > 20 ? `${cell.slice(0, 20)}…` : cell;

/**
 * Finds the first column whose cells are lists of equal length, apart from a few. Up to half of the cells may be missing. For a trained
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
    const [first = ''] = cells.slice(0, 3).sort((a, b) => countNumbers(b) - countNumbers(a));
    if (countNumbers(first) === 0) continue;
    if (isVector) return { column, count: countItems(modelColumns, name!) };
    const byCount = groupBy(cells, countNumbers);
    const [count, usual] = [...byCount].sort(([, a], [, b]) => b.length - a.length)[0]!;
    const isLong = name === undefined ? count >= LONG_VECTOR : isVectorText(usual[0]!, count);
    // The elements come first, so a position such as --label 2 would name one of them, not the file's column.
    const isShifted = (text: string) =>
      /^\d+$/.test(text) && Number(text) < Math.min(count, names.length);
    if (/^\s*[[{(]/.test(first) && scalars.some(isShifted)) continue;
    if (!isLong || 2 * cells.length < rows.length) continue;
    // Integer lists of several lengths are tags.
    const hasTwoLengths = byCount.size === 2 && !cells.every(isIdListText);
    if (hasTwoLengths || usual.length > REGULAR_SHARE * cells.length) return { column, count };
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
  return {
    was: 'a table of lists',
    names: [...numbered, ...others.map(columnName)],
    notes: splitColumn < 0 ? [listNote] : [listNote, splitNote],
    firstLine: first.number,
    take(cells, write) {
      const cell = cells[column] ?? '';
      const numbers = splitNumberCell(cell);
      // Any other cell takes the first item's place, where it is refused, or reported, like a word among numbers.
      const isOther =
        numbers.length > count || (numbers.length === 0 && !/^[[{]\s*[\]}]$/.test(cell));
      const values = isOther ? [isFilled(cell) ? quoteCell(cell, numbers.length) : ''] : numbers;
      write([...numbered.map((_, i) => values[i] ?? ''), ...others.map((i) => cells[i])]);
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
