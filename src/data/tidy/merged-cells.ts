// Fills in the merged cells of a sheet. The file stores a value only in the first cell, but it applies to all.
//
//   Region   Sales ───────      Region   Sales Q1   Sales Q2
//     │      Q1      Q2     →
//   North    1       2          North    1          2
//     │      3       4          North    3          4
import type { SheetRow, MergedRange } from '../convert/tables/sheet.ts';

/** A header of one or more rows that contain merged cells. */
export type Header = {
  readonly rows: readonly [number, number];
  /** Names by column. */
  readonly names: ReadonlyMap<number, string>;
};

type Sheet = {
  readonly merges: readonly MergedRange[];
  /** `head`: the first rows of the sheet. `columns`: the first and the last column that have values. */
  readonly head: readonly SheetRow[];
  readonly columns: readonly [number, number];
};

const isWide = ({ columns: [first, last] }: MergedRange) => last > first;
const isInRange = ([first, last]: readonly [number, number], index: number) =>
  index >= first && index <= last;
const isNumber = (text: string) => text.trim() !== '' && !Number.isNaN(Number(text));

/** True for a title row, above or inside the table: it has a single cell, in the first column. */
const isTitle = ({ cells }: SheetRow, first: number) =>
  cells.length === 1 && cells[0]?.[0] === first;

/** Number of columns that a cell of a row spans. */
function measureSpan({ merges, columns: [, last] }: Sheet, row: number, column: number): number {
  const merge = merges.find((one) => one.rows[0] === row && one.columns[0] === column);
  return Math.min(merge?.columns[1] ?? column, last) - column + 1;
}

/** True if the cells of `next` cover all columns under a wide cell, and have distinct texts. */
function areNamed(next: SheetRow, [from, to]: MergedRange['columns'], sheet: Sheet): boolean {
  const cells = next.cells.filter(([column]) => isInRange([from, to], column));
  const named = cells.reduce((sum, [column]) => sum + measureSpan(sheet, next.number, column), 0);
  const texts = new Set(cells.map(([, text]) => text));
  return texts.size === cells.length && named === Math.min(to, sheet.columns[1]) - from + 1;
}

/** True if `next` is another header row, under the wide cells of `row`. */
function isSubheader(row: SheetRow, next: SheetRow, sheet: Sheet): boolean {
  const [first, last] = sheet.columns;
  const wide = sheet.merges.filter((merge) => isWide(merge) && merge.rows[0] === row.number);
  if (!wide.every((merge) => areNamed(next, merge.columns, sheet))) return false;
  const isUnder = (column: number) => wide.some(({ columns }) => isInRange(columns, column));
  const isTall = (column: number) =>
    sheet.merges.some(({ rows, columns }) => {
      return (
        isInRange(columns, column) && isInRange(rows, row.number) && isInRange(rows, next.number)
      );
    });
  const above = new Map(row.cells);
  const below = new Map(next.cells);
  const otherColumns = Array.from({ length: last - first + 1 }, (_, i) => first + i).filter(
    (column) => !isUnder(column),
  );
  // If a column has no name yet, the header continues. A numeric index column needs no name.
  const isOpen = (column: number) => !above.has(column) && !isNumber(below.get(column) ?? '');
  if (otherColumns.some((column) => isTall(column) || isOpen(column))) return true;
  const hasNumber = next.cells.some(([column, text]) => isUnder(column) && isNumber(text));
  return !otherColumns.some((column) => below.has(column)) && !hasNumber;
}

/** Builds unique column names: stacked header cells are joined, and duplicates are numbered. */
function buildColumnNames(rows: readonly SheetRow[], sheet: Sheet): Map<number, string> {
  const parts = new Map<number, string[]>();
  for (const { number, cells } of rows) {
    for (const [column, text] of cells) {
      for (let i = 0; i < measureSpan(sheet, number, column); i++) {
        const known = parts.get(column + i) ?? [];
        if (known.at(-1) !== text) parts.set(column + i, [...known, text]);
      }
    }
  }
  const names = [...parts].map(([column, texts]) => [column, texts.join(' ')] as const);
  const once = new Set<string>();
  const repeated = new Map<string, number>();
  for (const [, name] of names) {
    if (once.has(name)) repeated.set(name, 0);
    once.add(name);
  }
  return new Map(
    names.map(([column, name]) => {
      const before = repeated.get(name);
      if (before === undefined) return [column, name];
      repeated.set(name, before + 1);
      return [column, `${name} ${before + 1}`];
    }),
  );
}

/** Finds a header that has cells merged across columns; undefined if the first row after the titles has none. */
export function findMergedHeader(sheet: Sheet): Header | undefined {
  const { head, merges, columns } = sheet;
  const hasWide = ({ number }: SheetRow) =>
    merges.some((merge) => isWide(merge) && merge.rows[0] === number);
  const begin = head.findIndex((row) => !isTitle(row, columns[0]));
  const first = head[begin];
  if (first === undefined || !hasWide(first)) return undefined;
  let end = begin;
  for (let next = head[end + 1]; next !== undefined; next = head[end + 1]) {
    const row = head[end]!;
    if (!hasWide(row) || next.number !== row.number + 1 || !isSubheader(row, next, sheet)) break;
    end += 1;
  }
  // pandas writes the names of its index in an extra row under the header.
  const named = buildColumnNames(head.slice(begin, end + 1), sheet);
  const next = head[end + 1];
  if (next?.cells.every(([column, text]) => !named.has(column) && !isNumber(text))) end += 1;
  const rows = head.slice(begin, end + 1);
  return {
    rows: [first.number, rows.at(-1)?.number ?? first.number],
    names: buildColumnNames(rows, sheet),
  };
}

/** Returns a function that copies each merged value to all cells of its range. Call it with the rows in order. */
export function createMergeFiller({
  merges,
  columns: [first],
}: Sheet): (row: SheetRow) => SheetRow {
  const pending = [...merges].sort((a, b) => b.rows[0] - a.rows[0]);
  let open: { readonly merge: MergedRange; readonly text: string }[] = [];
  return (row) => {
    const { number, cells } = row;
    open = open.filter(({ merge }) => merge.rows[1] >= number);
    const byColumn = new Map(cells);
    for (let merge = pending.at(-1); merge && merge.rows[0] <= number; merge = pending.at(-1)) {
      pending.pop();
      const text = merge.rows[0] === number ? byColumn.get(merge.columns[0]) : undefined;
      const isTall = merge.rows[1] > number;
      if (text !== undefined && (isTall || !isTitle(row, first))) open.push({ merge, text });
    }
    if (open.length === 0) return row;
    for (const { merge, text } of open) {
      for (let column = merge.columns[0]; column <= merge.columns[1]; column++)
        byColumn.set(column, text);
    }
    return { number, cells: [...byColumn].sort(([a], [b]) => a - b) };
  };
}
