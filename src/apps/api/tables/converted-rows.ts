// Spares the folds of a cross-validation from converting the same row objects again. The list becomes typed columns once, and
// a fold gathers its cells from them. Only flat rows with the same keys and one type in each column qualify: their cells
// mean the same under any options.
import { cellCost, forEachRange, type Steps } from '../../../base/steps.ts';
import { expandVector } from '../../../data/cells/records.ts';
import type { Column } from '../../../data/load-samples.ts';
import { isRows } from '../inputs/rows.ts';
import type { Data } from '../inputs/selection.ts';
import type { ChunkColumn, ColumnChunk } from './chunk.ts';
import { isDataTable } from './data-table.ts';

type PlainRow = Readonly<Record<string, unknown>>;

/** `values`: numbers, 0 or 1, or indices of `codes`; NaN for a missing cell. `type`: of the other cells. */
type ConvertedColumn = {
  readonly name: string;
  readonly values: Float64Array;
  readonly codes: Map<string, number>;
  type: string | undefined;
};

/** False for a cell that does not qualify. */
function putCell(column: ConvertedColumn, row: number, cell: unknown): boolean {
  if (cell === null || cell === undefined) {
    column.values[row] = NaN;
    return true;
  }
  if (typeof cell !== (column.type ??= typeof cell)) return false;
  if (typeof cell === 'string') {
    const { codes } = column;
    const known = codes.get(cell);
    column.values[row] = known ?? codes.set(cell, codes.size).size - 1;
    return known !== undefined || (cell !== '' && expandVector(cell) === undefined);
  }
  if (typeof cell !== 'number' && typeof cell !== 'boolean') return false;
  column.values[row] = +cell;
  return true;
}

function putRow(columns: readonly ConvertedColumn[], index: number, row: PlainRow): boolean {
  if (row === null || row === undefined || Object.getPrototypeOf(row) !== Object.prototype)
    return false;
  let position = 0;
  for (const key in row) {
    const column = columns[position++];
    if (column?.name !== key || !putCell(column, index, row[key])) return false;
  }
  return position === columns.length;
}

/** Returns a function that gathers the cells of some rows, and the mean size of a cell in units of 8 bytes. */
function createGatherer({ values, codes, type }: ConvertedColumn) {
  const texts = [...codes.keys()];
  /** For each text, 1 + its index in the dictionary that is being written. */
  const entries = new Int32Array(texts.length);
  const gatherStrings = (rows: Int32Array): Column => {
    const [taken, used] = [new Int32Array(rows.length), [] as number[]];
    for (let i = 0; i < rows.length; i++) {
      const code = values[rows[i]!]!;
      taken[i] = code >= 0 ? (entries[code] ||= used.push(code)) - 1 : -1;
    }
    for (const code of used) entries[code] = 0;
    return { type: 'strings', codes: taken, dictionary: used.map((code) => texts[code]!) };
  };
  const gatherNumbers = (rows: Int32Array): Column => {
    const taken = new Float64Array(rows.length);
    for (let i = 0; i < rows.length; i++) taken[i] = values[rows[i]!]!;
    if (type === 'number') return { type: 'numbers', values: taken };
    return { type: 'booleans', values: new Int8Array(taken.map((x) => (x >= 0 ? x : -1))) };
  };
  const characters = texts.reduce((sum, text) => sum + text.length, 0);
  const gather = type === 'string' ? gatherStrings : gatherNumbers;
  return { gather, width: 1 + characters / 8 / values.length };
}

const chunks = new WeakMap<object, ColumnChunk>();

/** The columns of a list that is a part of converted rows. */
export const findConvertedRows = (list: object): ColumnChunk | undefined => chunks.get(list);

/** Returns a function that gives the columns of a part of the rows; undefined if they do not qualify. */
function* convertRows(all: readonly object[]) {
  const names = Object.keys(all[0]!);
  const columns = names.map((name): ConvertedColumn => {
    return { name, values: new Float64Array(all.length), codes: new Map(), type: undefined };
  });
  let qualifies = names.length > 0;
  const steps = forEachRange(all.length, cellCost * names.length, (first, last) => {
    for (let i = first; i < last; i++) qualifies &&= putRow(columns, i, all[i] as PlainRow);
  });
  while (qualifies && steps.next().done !== true) yield;
  if (!qualifies || columns.some(({ type }) => type === undefined)) return undefined;
  const gatherers = columns.map(createGatherer);
  return (list: readonly object[], rows: Int32Array): ColumnChunk => {
    const open = (index: number): ChunkColumn => {
      const [name, { gather, width }] = [names[index]!, gatherers[index]!];
      return {
        read: (row) => (list[row] as PlainRow)[name] ?? null,
        slice: (first, last) => gather(rows.subarray(first, last)),
        isVerbatim: true,
        width,
      };
    };
    return { rows: rows.length, names, open };
  };
}

/** Returns a function that notes which `rows` of `X` a part has. Nobody may change the part. The first calls share the conversion. */
export function createPartRegistry(X: Data) {
  let openPart: ((list: readonly object[], rows: Int32Array) => ColumnChunk) | undefined;
  const converting = (function* () {
    if (!isDataTable(X) && isRows(X)) openPart = yield* convertRows(X);
  })();
  return function* (part: Data, rows: Int32Array): Steps {
    while (converting.next().done !== true) yield;
    if (openPart) chunks.set(part, openPart(part as readonly object[], rows));
  };
}
