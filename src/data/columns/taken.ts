// Rows of a column that nobody changes. If it lies in shared memory, the thread that reads a batch gathers its cells.
import { isArrayBuffer } from '../../base/built-ins.ts';
import type { Column } from './batch.ts';
import { compactColumn, countEntries, takeRows, type SimpleColumn } from './transform.ts';

export type TakenColumn = {
  readonly type: 'taken';
  readonly source: SimpleColumn;
  readonly rows: Int32Array;
};

export type LazyColumn = Column | TakenColumn;

export function resolveColumn(column: LazyColumn): Column {
  if (column.type !== 'taken') return column;
  const taken = takeRows(column.source, column.rows);
  // Every pass reads the whole dictionary.
  const isSparse = taken.type === 'strings' && countEntries(taken) > 2 * column.rows.length;
  return isSparse ? compactColumn(taken) : taken;
}

const listBuffers = (value: unknown): ArrayBufferLike[] =>
  ArrayBuffer.isView(value)
    ? [value.buffer]
    : typeof value === 'object' && !Array.isArray(value)
      ? Object.values(value!).flatMap(listBuffers)
      : [];

/** The shared memory that a column's source lies in; undefined if it is no taken column, or has private arrays. */
export function findSharedBuffers(column: LazyColumn): ArrayBufferLike[] | undefined {
  const buffers = column.type === 'taken' ? listBuffers(column.source) : undefined;
  return buffers?.some(isArrayBuffer) ? undefined : buffers;
}

/** About the size of the resolved column. */
export function estimateTakenBytes({ source, rows }: TakenColumn): number {
  if (source.type !== 'strings') return 8 * rows.length;
  const { codes, dictionary } = source;
  const textBytes = 'bytes' in dictionary ? dictionary.bytes.length : 0;
  return Math.ceil(rows.length * (4 + textBytes / codes.length));
}

/** For each value of a column its first row; undefined if that is not known without reading all cells. */
export function listFirstRows(column: LazyColumn): Iterable<number> | undefined {
  if (column.type !== 'taken') return undefined;
  const [{ source, rows }, firsts] = [column, new Map<number, number>()];
  if (source.type === 'strings' && source.numbers !== undefined) return undefined;
  const keys = source.type === 'strings' ? source.codes : source.values;
  for (let i = 0; i < rows.length; i++)
    if (!firsts.has(keys[rows[i]!]!)) firsts.set(keys[rows[i]!]!, i);
  return firsts.values();
}
