// Spares the folds of a cross-validation from converting the same row objects again. The list becomes typed columns once, and
// the workers gather a fold's cells from them. Only flat rows with the same keys and one type in each column qualify: their cells
// mean the same under any options.
import { sumBy } from '../../../base/lists.ts';
import { cellCost, forEachInSteps, forEachRange, type Steps } from '../../../base/steps.ts';
import { expandVector } from '../../../data/cells/records.ts';
import type { SimpleColumn } from '../../../data/load-samples.ts';
import { createSharedArray } from '../inputs/caller-arrays.ts';
import { isRows } from '../inputs/rows.ts';
import type { Data } from '../inputs/selection.ts';
import { createRowSlicer, type ChunkColumn, type ColumnChunk } from './chunk.ts';
import { isDataTable } from './data-table.ts';

type PlainRow = Readonly<Record<string, unknown>>;

/** A column is `values`, or `codes` in the same memory: 0 or 1, or those of `texts`. `type`: of its cells that are not missing. */
type ConvertedColumn = {
  readonly name: string;
  readonly values: Float64Array;
  readonly codes: Int32Array;
  readonly texts: Map<string, number>;
  type: string | undefined;
};

function putMissing({ type, values, codes }: ConvertedColumn, first: number, last: number) {
  if (type === 'number') values.fill(NaN, first, last);
  else codes.fill(-1, first, last);
}

/** False for a cell that does not qualify. */
function putCell(column: ConvertedColumn, row: number, cell: unknown): boolean {
  if (cell === null) {
    putMissing(column, row, row + 1);
    return true;
  }
  // Such a row lacks the column.
  if (cell === undefined) return false;
  if (column.type === undefined) {
    column.type = typeof cell;
    putMissing(column, 0, row);
  }
  if (typeof cell !== column.type) return false;
  if (typeof cell === 'string') {
    const { texts } = column;
    const known = texts.get(cell);
    column.codes[row] = known ?? texts.set(cell, texts.size).size - 1;
    return known !== undefined || (cell !== '' && expandVector(cell) === undefined);
  }
  if (typeof cell === 'number') column.values[row] = cell;
  else if (typeof cell === 'boolean') column.codes[row] = +cell;
  else return false;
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

const countCharacters = ({ texts }: ConvertedColumn) =>
  sumBy([...texts.keys()], ({ length }) => length);

/** The columns with their dictionaries, which share a buffer. Undefined if the texts are too long for 32-bit offsets. */
function* shareColumns(columns: readonly ConvertedColumn[]) {
  const dictionaries = columns.map(({ type, texts }) =>
    type === 'boolean' ? ['false', 'true'] : [...texts.keys()],
  );
  const entries = sumBy(dictionaries, ({ length }) => length + 1);
  const room = 4 * entries + sumBy(columns, (column) => 9 + 3 * countCharacters(column));
  if (room >= 2 ** 31) return undefined;
  const [memory, encoder] = [new Uint8Array(new SharedArrayBuffer(room)), new TextEncoder()];
  const shared: SimpleColumn[] = [];
  let [offsetsAt, at] = [0, 4 * entries];
  for (const [i, { type, values, codes }] of columns.entries()) {
    const [texts, start] = [dictionaries[i]!, at];
    const offsets = new Int32Array(memory.buffer, offsetsAt, texts.length + 1);
    offsetsAt += offsets.byteLength;
    yield* forEachInSteps(texts.length, 16 * cellCost, (entry) => {
      at += encoder.encodeInto(texts[entry]!, memory.subarray(at)).written;
      offsets[entry + 1] = at - start;
    });
    const dictionary = { bytes: memory.subarray(start, at), offsets };
    shared.push(
      type === 'number' ? { type: 'numbers', values } : { type: 'strings', codes, dictionary },
    );
  }
  return shared;
}

const chunks = new WeakMap<object, ColumnChunk>();

/** The columns of a list that is a part of converted rows. */
export const findConvertedRows = (list: object): ColumnChunk | undefined => chunks.get(list);

/** Returns a function that gives the columns of a part of the rows; undefined if they do not qualify. */
function* convertRows(all: readonly object[]) {
  const names = Object.keys(all[0]!);
  const { length } = all;
  const { buffer } = createSharedArray(Float64Array, names.length * length);
  const columns = names.map((name, i): ConvertedColumn => {
    const values = new Float64Array(buffer, 8 * i * length, length);
    const codes = new Int32Array(buffer, values.byteOffset, length);
    return { name, values, codes, texts: new Map(), type: undefined };
  });
  let qualifies = names.length > 0;
  const steps = forEachRange(all.length, cellCost * names.length, (first, last) => {
    for (let i = first; i < last; i++) qualifies &&= putRow(columns, i, all[i] as PlainRow);
  });
  while (qualifies && steps.next().done !== true) yield;
  if (!qualifies || columns.some(({ type }) => type === undefined)) return undefined;
  const sources = yield* shareColumns(columns);
  if (sources === undefined) return undefined;
  const widths = columns.map((column) => 1 + countCharacters(column) / 8 / length);
  return (list: readonly object[], rows: Int32Array): ColumnChunk => {
    const slice = createRowSlicer(rows);
    const open = (index: number): ChunkColumn => {
      const [name, source, width] = [names[index]!, sources[index]!, widths[index]!];
      return {
        read: (row) => (list[row] as PlainRow)[name] ?? null,
        slice: (first, last) => ({ type: 'taken', source, rows: slice(first, last) }),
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
